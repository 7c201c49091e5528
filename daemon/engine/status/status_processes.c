/* SPDX-License-Identifier: GPL-3.0-or-later */
/* status_processes.c: the processes of cotdb and of Samba on this node, and Samba's connections, for status.c */
#include "daemon/engine/controls/control.h"

#include <limits.h>
#include <stdlib.h>
#include <unistd.h>
#include "daemon/engine/children/helpers.h"
#include "daemon/engine/realtime.h"
#include "daemon/engine/store/store.h"
#include "lib/proc.h"
#include "status_json.h"

/* How many of Samba's processes without a connection are searched. There are few, and each costs two files of /proc. */
#define SEARCHED_MAX 512U
/* rpcd_witness registers its connections, too. They are to Samba's "rpc server dynamic port range". */
#define RPC_PORT_MIN 49152U

/* A process starts at a number of ticks of CLOCK_BOOTTIME (proc(5)) */
static uint64_t process_age_ms(const struct process *p)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_BOOTTIME, &now);
	return ms_since((uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000,
			p->start * 1000 / (uint64_t)sysconf(_SC_CLK_TCK));
}

static void process_add(json *list, const char *program, pid_t pid, bool is_restarted)
{
	struct process p;
	json *to;

	if (pid <= 0 || !proc_stat(pid, &p))
		return;
	to = json_object_new_object();
	add_text(to, "program", program);
	add_number(to, "pid", (uint64_t)pid);
	add_number(to, "age_ms", process_age_ms(&p));
	add_bool(to, "is_suspended", p.state == 'T');
	add_bool(to, "is_restarted", is_restarted);
	json_object_array_add(list, to);
}

static void worker_add(void *list, pid_t pid, bool is_restarted)
{
	process_add(list, "cotdb-tdb-worker", pid, is_restarted);
}

/* The main process of smbd or winbindd; before Samba 4.18 most of its children have the same name. 0: none runs */
static pid_t samba_find(struct clients *s, const char *program)
{
	size_t searched = 0;

	for (size_t i = 0; i < s->slots && searched < SEARCHED_MAX; i++) {
		const struct client *cl = client_at(s, i);
		struct process p, parent;

		if (cl == NULL || !cl->is_samba || cl->tcp_n > 0)
			continue;
		searched++;
		if (proc_stat(cl->pid, &p) && strcmp(p.program, program) == 0 &&
		    !(proc_stat(p.parent, &parent) && strcmp(parent.program, program) == 0))
			return cl->pid;
	}
	return 0;
}

/* A package unlinks the old file, and the kernel then marks the link (proc(5)). This touches no disk. */
bool status_is_replaced(void)
{
	char path[PATH_MAX] = "";

	return readlink("/proc/self/exe", path, sizeof(path) - 1) < 0 ||
	       strstr(path, " (deleted)") != NULL;
}

json *status_realtime_json(void)
{
	json *to = json_object_new_object();

	add_text(to, "state", realtime_name());
	add_text(to, "text", realtime_text());
	return to;
}

json *status_processes_json(struct clients *s)
{
	struct engine *e = s->engine;
	json *list = json_object_new_array();
	struct helper_status lock = { 0 }, pacemaker = { 0 }, floors = { 0 }, watch = { 0 };
	struct helper_status forward = { 0 };

	helpers_reclock_status(e, &lock);
	helpers_pacemaker_status(e, &pacemaker);
	helpers_floors_status(e, &floors);
	helpers_watch_status(e, &watch);
	helpers_forward_status(e, &forward);
	process_add(list, "cotdbd", getppid(), false);
	process_add(list, "cotdb-engine", getpid(), getenv(IPC_ENV_RESTARTED) != NULL);
	process_add(list, "cotdb-reclock", (pid_t)lock.pid, lock.restarts > 0);
	process_add(list, "cotdb-pacemaker", (pid_t)pacemaker.pid, pacemaker.restarts > 0);
	process_add(list, "cotdb-floors", (pid_t)floors.pid, floors.restarts > 0);
	process_add(list, "cotdb-watch", (pid_t)watch.pid, watch.restarts > 0);
	process_add(list, "cotdb-forward", (pid_t)forward.pid, forward.restarts > 0);
	store_each_process(e, worker_add, list);
	process_add(list, "smbd", samba_find(s, "smbd"), false);
	process_add(list, "winbindd", samba_find(s, "winbindd"), false);
	return list;
}

/* Samba's version, as smbd's keeper has noted it (lib/smbd/build.h) */
static void version_add(json *to, const struct engine *e)
{
	char path[4200], line[256] = "";
	FILE *f;

	snprintf(path, sizeof(path), "%s/samba-version", e->options->text[OPTION_run_dir]);
	f = fopen(path, "re");
	if (f != NULL && fgets(line, sizeof(line), f) != NULL)
		line[strcspn(line, "\n")] = '\0';
	if (f != NULL)
		(void)fclose(f);
	add_text(to, "version", line[0] != '\0' ? line : NULL);
}

/* The names of the databases that a process has attached, on any of its connections; pid 0: none */
static json *attached_json(struct clients *s, pid_t pid)
{
	json *list = json_object_new_array();
	struct core_db_info db;

	for (size_t k = 0; pid > 0 && core_db_info(s->engine->core, k, &db) == 0; k++) {
		for (size_t i = 0; i < s->slots; i++) {
			const struct client *cl = client_at(s, i);

			if (cl != NULL && cl->pid == pid && client_has_attached(cl, db.db_id)) {
				json_object_array_add(list, json_object_new_string(db.name));
				break;
			}
		}
	}
	return list;
}

json *status_samba_json(struct clients *s)
{
	json *to = json_object_new_object();
	uint64_t connections = 0, first_ms = monotonic_ms();
	const pid_t smbd = samba_find(s, "smbd");

	for (size_t i = 0; i < s->slots; i++) {
		const struct client *cl = client_at(s, i);

		for (size_t k = 0; cl != NULL && k < cl->tcp_n; k++) {
			if (client_tcp_at(cl, k)->dst.port >= RPC_PORT_MIN)
				continue;
			connections++;
			if (cl->since_ms < first_ms)
				first_ms = cl->since_ms;
		}
	}
	version_add(to, s->engine);
	add_number(to, "connections", connections);
	add_number(to, "oldest_connection_ms",
		   connections > 0 ? ms_since(monotonic_ms(), first_ms) : 0);
	json_object_object_add(to, "databases", attached_json(s, smbd));
	add_number(to, "recent_crashes", client_crashes_recent(smbd));
	return to;
}
