/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * looping.c: preloaded into a node's programs. cotdb-engine does not return to its events while one of these exists:
 *
 *   /run/loop          it never sleeps
 *   /run/loop-dozing   it sleeps for a moment every 10 ms
 *
 * With /run/unprivileged it gives up the right to real-time priority, and sees corosync with it on any host.
 */
#include <errno.h>
#include <linux/capability.h>
#include <sched.h>
#include <stdbool.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static void privilege_drop(void)
{
	struct __user_cap_header_struct header = { .version = _LINUX_CAPABILITY_VERSION_3 };
	struct __user_cap_data_struct data[2] = { 0 };

	(void)syscall(SYS_capget, &header, data);
	data[0].effective &= ~(1U << CAP_SYS_NICE);
	(void)syscall(SYS_capset, &header, data);
	(void)setrlimit(RLIMIT_RTPRIO, &(struct rlimit){ 0 });
}

static bool is_engine(void)
{
	return strcmp(program_invocation_short_name, "cotdb-engine") == 0;
}

int sched_getparam(pid_t pid, struct sched_param *param)
{
	if (!is_engine() || access("/run/unprivileged", F_OK) != 0)
		return (int)syscall(SYS_sched_getparam, pid, param);
	privilege_drop();
	param->sched_priority = 99;
	return 0;
}

int epoll_wait(int fd, struct epoll_event *events, int n, int timeout_ms)
{
	if (is_engine()) {
		while (access("/run/loop", F_OK) == 0)
			;
		while (access("/run/loop-dozing", F_OK) == 0) {
			for (clock_t end = clock() + CLOCKS_PER_SEC / 100; clock() < end;)
				;
			usleep(100);
		}
	}
	return epoll_pwait(fd, events, n, timeout_ms, NULL);
}
