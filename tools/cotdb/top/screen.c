/* SPDX-License-Identifier: GPL-3.0-or-later */
/* screen.c: see screen.h. The sequences are those of console_codes(4) and xterm, which all terminal emulators have. */
#include "screen.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <unistd.h>
#include "tools/common/colour.h"

/* The alternate screen, no cursor, and no wrapping, since some characters are two columns wide */
#define ENTER "\033[?1049h\033[?25l\033[?7l"
#define LEAVE "\033[?7h\033[?25h\033[?1049l"

static void size_read(struct screen *s)
{
	struct winsize size;
	bool is_known =
	    ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 && size.ws_row > 0;

	s->columns = is_known ? size.ws_col : 80;
	s->rows = is_known ? size.ws_row : 24;
}

static void terminal_enter(struct screen *s)
{
	s->has_keyboard = tcgetattr(STDIN_FILENO, &s->saved) == 0;
	if (s->has_keyboard) {
		struct termios keys = s->saved;

		keys.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
		keys.c_cc[VMIN] = 1;
		keys.c_cc[VTIME] = 0;
		(void)tcsetattr(STDIN_FILENO, TCSANOW, &keys);
	}
	fputs(ENTER, stdout);
	size_read(s);
}

static void terminal_leave(const struct screen *s)
{
	fputs(LEAVE, stdout);
	(void)fflush(stdout);
	if (s->has_keyboard)
		(void)tcsetattr(STDIN_FILENO, TCSANOW, &s->saved);
}

int screen_open(struct screen *s)
{
	static const int handled[] = { SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP, SIGWINCH };
	static char frame[1U << 16]; /* written at once, so that nothing flickers */
	sigset_t signals;

	sigemptyset(&signals);
	for (size_t i = 0; i < sizeof(handled) / sizeof(handled[0]); i++)
		sigaddset(&signals, handled[i]);
	s->signal_fd = signalfd(-1, &signals, SFD_CLOEXEC);
	if (s->signal_fd < 0 || sigprocmask(SIG_BLOCK, &signals, NULL) != 0)
		return -errno;
	(void)setvbuf(stdout, frame, _IOFBF, sizeof(frame));
	terminal_enter(s);
	return 0;
}

void screen_close(struct screen *s)
{
	terminal_leave(s);
	(void)close(s->signal_fd);
}

/* Bytes of the line that fit into so many columns */
static int line_fit(const char *line, unsigned int columns)
{
	int len = 0;

	for (; line[len] != '\0' && line[len] != '\n'; len++)
		if (((unsigned char)line[len] & 0xC0U) != 0x80U && columns-- == 0)
			break;
	return len;
}

void screen_draw(const struct screen *s, const char *text)
{
	for (unsigned int row = 1; row <= s->rows; row++) {
		const char *line = text;

		text += strcspn(text, "\n");
		text += *text == '\n';
		if (row == s->rows && row > 1 && *text != '\0')
			line = "... more in a larger window, or with --once";
		printf("\033[%u;1H\033[K%s%.*s%s", row,
		       colour(stdout, line[0] != ' ' ? COLOUR_BOLD : COLOUR_NONE),
		       line_fit(line, s->columns), line, colour(stdout, COLOUR_NONE));
	}
	(void)fflush(stdout);
}

static enum screen_event signal_take(struct screen *s)
{
	struct signalfd_siginfo info;

	if (read(s->signal_fd, &info, sizeof(info)) != sizeof(info))
		return SCREEN_NOTHING;
	if (info.ssi_signo == SIGWINCH) {
		size_read(s);
	} else if (info.ssi_signo == SIGTSTP) {
		terminal_leave(s);
		(void)raise(SIGSTOP);
		terminal_enter(s);
	} else {
		return SCREEN_QUIT;
	}
	return SCREEN_REDRAW;
}

enum screen_event screen_wait(struct screen *s, unsigned int ms)
{
	struct pollfd p[] = { { .fd = s->signal_fd, .events = POLLIN },
			      { .fd = s->has_keyboard ? STDIN_FILENO : -1, .events = POLLIN } };
	char key;

	if (ferror(stdout))
		return SCREEN_QUIT;
	if (poll(p, 2, (int)ms) <= 0)
		return SCREEN_NOTHING;
	if (p[0].revents != 0)
		return signal_take(s);
	return read(STDIN_FILENO, &key, 1) != 1 || key == 'q' || key == 'Q' ? SCREEN_QUIT
									    : SCREEN_REDRAW;
}
