/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * log.c: the keeper's few lines for syslog. syslog(3) would wait for a daemon that does not read, and the keeper could
 * then neither stop smbd nor report its end. So lines are dropped and counted.
 */
#include "config.h"
#include "keeper.h"

#include <errno.h>
#include <stdarg.h>
#include <string.h>
#include <sys/socket.h>
#include <syslog.h>
#include <time.h>
#include <unistd.h>

static unsigned int dropped;

/* 0 or -errno. On a stream, a NUL ends the line. */
static int socket_send(int type, const char *line)
{
	const struct sockaddr_un to = { .sun_family = AF_UNIX, .sun_path = "/dev/log" };
	int fd = socket(AF_UNIX, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), rc = 0;

	if (fd < 0)
		return -errno;
	if (connect(fd, (const struct sockaddr *)&to, sizeof(to)) != 0 ||
	    send(fd, line, strlen(line) + (type == SOCK_STREAM), MSG_NOSIGNAL) < 0)
		rc = -errno;
	(void)close(fd);
	return rc;
}

/* In the format of RFC 3164, without the host. False: the daemon's queue is full. */
static bool line_send(const char *text)
{
	char line[PATH_MAX + 400], stamp[32] = "";
	time_t now = time(NULL);
	struct tm local;
	int rc;

	if (localtime_r(&now, &local) != NULL)
		(void)strftime(stamp, sizeof(stamp), "%b %e %T ", &local);
	(void)snprintf(line, sizeof(line), "<%d>%scotdb-smbd-keeper: %s", LOG_DAEMON | LOG_WARNING,
		       stamp, text);
	rc = socket_send(SOCK_DGRAM, line);
	if (rc == -EPROTOTYPE)
		rc = socket_send(SOCK_STREAM, line);
	return rc != -EAGAIN;
}

void keeper_log_dropped(void)
{
	char text[128];

	if (dropped == 0)
		return;
	(void)snprintf(text, sizeof(text),
		       "log lines were dropped, because the syslog daemon did not take them in "
		       "time | lines=%u",
		       dropped);
	if (line_send(text))
		dropped = 0;
}

void keeper_log(const char *format, ...)
{
	char text[PATH_MAX + 256];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	if (!line_send(text))
		dropped++;
}
