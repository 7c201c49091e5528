/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_socket_path.c: what may be in the place of the socket, or of a link to it */
#include "config.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>
#include "daemon/common/socket_path.h"

static char directory[32], own[64], other[64];

static int set_up(void **state)
{
	(void)state;
	(void)snprintf(directory, sizeof(directory), "/tmp/cotdb-socket-XXXXXX");
	assert_non_null(mkdtemp(directory));
	(void)snprintf(own, sizeof(own), "%s/ctdb/socket", directory);
	(void)snprintf(other, sizeof(other), "%s/samba/socket", directory);
	return 0;
}

static int entry_remove(const char *path, const struct stat *st, int type, struct FTW *at)
{
	(void)st;
	(void)type;
	(void)at;
	return remove(path);
}

static int tear_down(void **state)
{
	(void)state;
	return nftw(directory, entry_remove, 4, FTW_DEPTH | FTW_PHYS);
}

static int listener(const char *path)
{
	struct sockaddr_un addr = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_STREAM, 0);

	(void)snprintf(addr.sun_path, sizeof(addr.sun_path), "%s", path);
	assert_int_equal(socket_path_prepare(path), 0);
	assert_int_equal(bind(fd, (struct sockaddr *)&addr, sizeof(addr)), 0);
	assert_int_equal(listen(fd, 16), 0);
	return fd;
}

static void a_link_leads_to_each_engine(void **state)
{
	(void)state;
	for (int i = 0; i < 2; i++) {
		int fd;

		assert_int_equal(socket_path_link(other, own), 0);
		assert_false(socket_path_is_busy(other));
		fd = listener(own);
		assert_int_equal(socket_path_link(other, own), 0);
		assert_true(socket_path_is_busy(other));
		close(fd);
	}
}

static void another_daemon_keeps_its_socket(void **state)
{
	int fd = listener(other);
	struct stat st;

	(void)state;
	assert_int_equal(socket_path_link(other, own), -EADDRINUSE);
	assert_true(socket_path_is_busy(other));
	close(fd);
	assert_int_equal(socket_path_link(other, own), 0);
	assert_true(lstat(other, &st) == 0 && S_ISLNK(st.st_mode));
	close(listener(other));
	assert_true(lstat(other, &st) == 0 && S_ISSOCK(st.st_mode));
}

static void a_file_is_not_replaced(void **state)
{
	(void)state;
	assert_int_equal(socket_path_prepare(other), 0);
	assert_int_equal(close(creat(other, 0600)), 0);
	assert_int_equal(socket_path_link(other, own), -EEXIST);
	assert_int_equal(socket_path_prepare(other), -EEXIST);
}

/* Between two engines there is no socket to compare with */
static void another_spelling_gets_no_link_to_itself(void **state)
{
	char same[64];
	struct stat st;

	(void)state;
	(void)snprintf(same, sizeof(same), "%s/samba", directory);
	assert_int_equal(symlink("ctdb", same), 0);
	assert_int_equal(socket_path_link(other, own), 0);
	assert_int_equal(lstat(own, &st), -1);
}

static void a_socket_is_made_again_unless_another_daemon_has_the_path(void **state)
{
	struct socket_listener first, second;
	char displaced[80];
	int fd;

	(void)state;
	assert_int_equal(socket_path_listen(&first, own, SOCK_STREAM, 16), 0);
	assert_true(socket_path_is_ours(&first, own));
	assert_int_equal(unlink(own), 0);
	assert_false(socket_path_is_ours(&first, own));
	fd = listener(own);
	assert_false(socket_path_is_ours(&first, own));
	assert_int_equal(socket_path_listen_again(&second, own, SOCK_STREAM, 16), -EADDRINUSE);
	close(fd);
	assert_int_equal(socket_path_listen_again(&second, own, SOCK_STREAM, 16), 0);
	assert_true(socket_path_is_ours(&second, own) && socket_path_is_busy(own));
	close(second.fd);

	assert_int_equal(unlink(own), 0);
	assert_int_equal(close(creat(own, 0600)), 0);
	assert_int_equal(socket_path_listen(&second, own, SOCK_STREAM, 16), -EEXIST);
	assert_int_equal(socket_path_listen_again(&second, own, SOCK_STREAM, 16), 0);
	(void)snprintf(displaced, sizeof(displaced), "%s" SOCKET_DISPLACED, own);
	assert_int_equal(access(displaced, F_OK), 0);
	close(second.fd);
	close(first.fd);
}

#define IN_DIRECTORY(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		IN_DIRECTORY(a_link_leads_to_each_engine),
		IN_DIRECTORY(another_daemon_keeps_its_socket),
		IN_DIRECTORY(a_file_is_not_replaced),
		IN_DIRECTORY(another_spelling_gets_no_link_to_itself),
		IN_DIRECTORY(a_socket_is_made_again_unless_another_daemon_has_the_path),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
