/* SPDX-License-Identifier: GPL-3.0-or-later */
/* authentication_file.c: see authentication_file.h */
#include "config.h"
#include "authentication_file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>
#include "lib/fd.h"
#include "lib/utf8.h"
#include "saved_text.h"

#define MOST_BYTES 65536

static bool is_utf8(const uint8_t *text, size_t len)
{
	uint32_t number;

	for (size_t i = 0, bytes; i < len; i += bytes) {
		bytes = utf8_character(text + i, len - i, &number);
		if (bytes == 0)
			return false;
	}
	return true;
}

/* A comment may have any encoding. That of a value is not guessed, because wrong passwords can lock the account. */
static bool has_utf8_values(const char *text)
{
	while (*text != '\0') {
		size_t len = strcspn(text, "\n"), name_len = strcspn(text, "=#;\n");

		if (text[name_len] == '=' && !is_utf8((const uint8_t *)text, len))
			return false;
		text += len + (text[len] == '\n');
	}
	return true;
}

/* Returns NULL, or what is wrong with the file */
static const char *text_read(const char *path, char text[MOST_BYTES + 1])
{
	int fd = open(path, O_RDONLY | O_NOCTTY | O_CLOEXEC);
	const char *why;
	ssize_t len;

	if (fd < 0)
		return strerror(errno);
	len = fd_read(fd, text, MOST_BYTES + 1);
	(void)close(fd);
	if (len < 0)
		return strerror((int)-len);
	if (len > MOST_BYTES)
		return "it is larger than 64 KiB, and so no authentication file";
	text[len] = '\0';
	why = saved_text_convert(text, (size_t)len);
	if (why == NULL && !has_utf8_values(text))
		why = "it is not in UTF-8: save it as UTF-8, and try again";
	return why;
}

int authentication_file_open(const char *path, const char **why)
{
	char text[MOST_BYTES + 1] = "";
	int fd, rc;

	*why = text_read(path, text);
	if (*why != NULL)
		return -1;
	fd = fd_memory();
	rc = fd >= 0 ? fd_write(fd, text, strlen(text)) : -errno;
	if (rc == 0)
		return fd;
	*why = strerror(-rc);
	if (fd >= 0)
		(void)close(fd);
	return -1;
}
