/* SPDX-License-Identifier: GPL-3.0-or-later */
/* watch_main.c: libexec/cotdb/cotdb-watch: its loop, and its channel to the engine (watch.h) */
#include "config.h"
#include "watch.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "daemon/common/child.h"
#include "daemon/common/helper_begin.h"
#include "daemon/common/ipc.h"
#include "daemon/common/log.h"
#include "daemon/common/loop.h"
#include "daemon/common/serving_judge.h"
#include "lib/monotonic.h"
#include "lib/payload.h"

#define TICK_MS	    500U
#define REPORT_MS   900U /* so: every other tick */
#define PIECE_BYTES (IPC_MAX - 64U)

static struct loop *loop;
static int mounts_fd;
static uint64_t reported_ms;
static uint8_t buf[IPC_MAX];

static void packet_send(const struct writer *packet)
{
	if (ipc_send(IPC_FD, packet) != 0)
		loop_stop(loop);
}

static void part_send(const struct watch *w, enum serving_part part)
{
	json *object = report_part(w, part);
	const char *text = json_object_to_json_string_ext(object, REPORT_STYLE);

	for (size_t left = strlen(text), len; left > 0; left -= len, text += len) {
		struct writer packet = ipc_begin(buf, IPC_WATCH_FACTS);

		len = left < PIECE_BYTES ? left : PIECE_BYTES;
		writer_u8(&packet, (uint8_t)part);
		writer_u8(&packet, len == left);
		writer_block(&packet, text, len);
		packet_send(&packet);
	}
	json_object_put(object);
}

/* A move also resets the clients of other servers, such as NFS, and the engine knows only Samba's. It is slow to list
 * the kernel's connections, so that is done here. The engine needs them only during a fault. */
static void addresses_in_use_write(struct writer *packet)
{
	static struct listen_use use;

	static_assert(sizeof(use.at[0]) == ctdb_address_SIZE, "it is sent as it is");
	static_assert(SERVING_TESTS_BYTES + sizeof(use.at) <= PIECE_BYTES, "one packet holds both");
	(void)listen_in_use(NULL, &use);
	writer_bytes(packet, use.at, use.n * sizeof(use.at[0]));
}

static void report_send(struct watch *w)
{
	static struct serving_test list[SERVING_TESTS_MAX];
	struct serving_tests tests = { list, 0 };
	struct writer packet;

	installed_check(w);
	for (int part = SERVING_PARTS - 1; part >= 0; part--)
		if (part == PART_NOW || (w->changed & 1U << part) != 0)
			part_send(w, (enum serving_part)part);
	w->changed = 0;
	report_tests(w, &tests);
	packet = ipc_begin(buf, IPC_WATCH_TESTS);
	serving_tests_write(&tests, &packet);
	if (serving_fault(&tests) != NULL)
		addresses_in_use_write(&packet);
	packet_send(&packet);
	reported_ms = w->now_ms;
}

static void settle(struct watch *w)
{
	w->now_ms = monotonic_ms();
	config_settle(w);
	accounts_settle(w);
	findings_settle(w);
	shares_settle(w);
	storages_settle(w);
	other_mounts_settle(w);
	file_ids_settle(w);
	mount_caches_settle(w);
	directories_settle(w);
	connect_settle(w);
	keytab_settle(w);
	domain_settle(w);
	dns_name_settle(w);
	other_ports_settle(w);
	if (w->changed != 0 || w->now_ms - reported_ms >= REPORT_MS)
		report_send(w);
}

/* The table of mounts has POLLPRI once after each change: proc_pid_mounts(5) */
static void tick(void *data)
{
	struct pollfd mounts = { .fd = mounts_fd, .events = POLLPRI };
	struct watch *w = data;
	loop_timer timer;

	w->now_ms = monotonic_ms();
	if (poll(&mounts, 1, 0) > 0)
		shares_mounts_changed(w, MOUNTS_PATH);
	jobs_reap();
	settle(w);
	if (loop_timer_add(loop, TICK_MS, w, tick, &timer) != 0)
		loop_stop(loop);
}

static int child_ended(int number, void *data)
{
	(void)number;
	jobs_reap();
	settle(data);
	return 0;
}

static bool version_take(uint64_t *known, uint64_t version)
{
	bool is_other = *known != version;

	*known = version;
	return is_other;
}

static bool state_take(struct watch *w, struct cursor *c)
{
	struct serving_mounts mounts;
	uint64_t cib, registry, accounts;
	uint8_t is_active, smbd, is_stalled;
	char path[PATH_MAX];

	if (cursor_u32(c, &w->pnn) || cursor_u8(c, &is_active) || cursor_u8(c, &smbd) ||
	    smbd > SMBD_STARTED || cursor_text(c, path, sizeof(path)) || cursor_u64(c, &cib) ||
	    cursor_u64(c, &registry) || cursor_u64(c, &accounts) ||
	    serving_mounts_read(&mounts, c) != 0 || cursor_u64(c, &w->secrets_version) ||
	    cursor_u8(c, &is_stalled))
		return false;
	w->now_ms = monotonic_ms();
	if (!w->is_active && is_active != 0)
		task_request(&w->accounts, w->now_ms);
	w->is_active = is_active != 0;
	if (is_stalled != 0)
		w->stalled_ms = w->now_ms;
	if (w->smbd != (enum smbd_state)smbd) {
		w->smbd_since_ms = w->now_ms;
		task_request(&w->accounts, w->now_ms);
		watch_changed(w, PART_NOW);
	}
	w->smbd = (enum smbd_state)smbd;
	if (strcmp(path, w->config_path) != 0) {
		memcpy(w->config_path, path, strlen(path) + 1);
		config_forget(w);
	}
	if (version_take(&w->cib_version, cib)) {
		task_request(&w->check, w->now_ms);
		watch_changed(w, PART_NOW);
	}
	if (version_take(&w->registry_version, registry))
		config_registry_changed(w);
	if (version_take(&w->accounts_version, accounts))
		task_request(&w->accounts, w->now_ms);
	shares_elsewhere(w, &mounts);
	return true;
}

static int engine_ready(int fd, int revents, void *data)
{
	struct cursor c;
	int type = ipc_receive(fd, buf, &c);

	(void)revents;
	if (type <= 0 || (type == IPC_WATCH_STATE && !state_take(data, &c)))
		loop_stop(loop);
	else
		settle(data);
	return 0;
}

int main(int argc, char **argv)
{
	static struct watch w;
	int rc = helper_begin(argc, argv, "cotdb-watch", &w.options);

	if (rc != 0)
		return rc;
	(void)oom_score_set("0"); /* no client depends on this process or its jobs */
	mounts_fd = open(MOUNTS_PATH, O_RDONLY | O_CLOEXEC);
	loop = loop_new();
	if (chdir("/") != 0 || mounts_fd < 0 || loop == NULL ||
	    loop_signal_add(loop, SIGCHLD, &w, child_ended) != 0 ||
	    loop_add(loop, IPC_FD, POLLIN, &w, engine_ready) != 0)
		return 1;
	w.now_ms = monotonic_ms();
	config_init(&w);
	accounts_init(&w);
	findings_init(&w);
	file_ids_init(&w);
	mount_caches_init(&w);
	directories_init(&w);
	shares_init(&w);
	shares_mounts_changed(&w, MOUNTS_PATH);
	tick(&w);
	loop_run(loop);
	log_close();
	return 0;
}
