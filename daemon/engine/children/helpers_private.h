/* SPDX-License-Identifier: GPL-3.0-or-later */
/* helpers_private.h: what helpers.c and the files of each helper share */
#ifndef COTDB_HELPERS_PRIVATE_H
#define COTDB_HELPERS_PRIVATE_H

#include <limits.h>
#include "channel.h"
#include "helpers.h"

/* A helper process that is kept running */
struct helper {
	struct engine *engine;
	const char *program;
	const struct channel_events *events;
	size_t queue_max;
	void (*started)(struct helper *h); /* after each start: sends it what it has to know */
	struct channel channel;
	bool is_configured, is_connected;
	uint32_t restarts;
	uint64_t started_ms, backoff_ms;
	bool is_restart_armed;
	loop_timer restart_timer;
	char text[256];
};

void helper_start(struct helper *h);
/* From the ended() of its channel: starts it again, a little later each time */
void helper_ended(struct helper *h);
void helper_close(struct helper *h);
void helper_status(const struct helper *h, struct helper_status *s);

/* Requests to the reclock helper that have no answer yet, oldest first */
struct reclock_request {
	enum ipc_type type;
	uint64_t sent_ms;
	bool is_test; /* the core has not asked */
};
enum { RECLOCK_REQUESTS = 16 };

struct reclock {
	struct helper helper;
	struct reclock_request request[RECLOCK_REQUESTS];
	size_t requests_n;
	bool is_holding;
	uint64_t answered_ms, last_latency_us;
	struct reclock_test test;
};

/* What the Pacemaker helper was sent about a node */
struct fence_watch {
	uint64_t boot_id;	       /* of the incarnation that is watched, 0: none */
	uint8_t base[FENCE_BASE_SIZE]; /* from when on: for the next helper */
	bool has_base;
	uint64_t
	    requested_boot_id; /* of the one whose fencing was asked for without an answer yet */
};

struct pacemaker {
	struct helper helper;
	struct fence_watch watch[CORE_MAX_NODES];
	char attribute_state[64], attribute_leader[CORE_NAME_SIZE];
	uint32_t attribute_generation;
	bool has_attributes;
	bool has_addresses;		   /* this helper has sent IPC_ADDRESSES */
	helpers_standby_done standby_done; /* NULL: nobody has asked yet */
};

struct floors_file {
	struct helper helper;
	uint8_t *table;		 /* that is being written; NULL: none */
	size_t len, members_len; /* the list of members follows the table */
	unsigned int deaths;
};

struct watcher {
	struct helper helper;
	/* From the Pacemaker helper */
	uint8_t smbd; /* enum smbd_state */
	char config_path[PATH_MAX];
	uint64_t cib_version;
};

struct forwarder {
	struct helper helper;
	unsigned int silent_s; /* counted, so that a pause of the engine is not held against it */
	bool has_dropped;      /* a message to it */
};

struct helpers {
	struct channel supervisor;
	loop_timer heartbeat_timer;
	bool is_heartbeat_armed;
	struct floors_file floors;
	struct reclock reclock;
	struct pacemaker pacemaker;
	struct watcher watch;
	struct forwarder forward;
	/* What the supervisor was last sent */
	enum reason told_reason;
	bool is_told, told_active;
	uint32_t told_generation, told_leader;
	char told_text[256];
};

/* IPC_OPTIONS */
void helpers_options_packet(struct engine *e, struct cursor *c);
void floors_open(struct engine *e);
/* Every second: a write fails if cotdb-floors keeps exiting, or cannot be started */
void floors_watch(struct engine *e);
void reclock_open(struct engine *e);
/* Every second: kills a helper that hangs with a lock that it is to release */
void reclock_watch(struct engine *e);
void pacemaker_open(struct engine *e);
void pacemaker_status_changed(struct engine *e, const struct core_status *s);
void watch_open(struct engine *e);
void watch_second(struct engine *e);
/* Every second, and after a reload: starts or ends cotdb-forward as the option says, and restarts one that hangs */
void forward_settle(struct engine *e);
/* IPC_SMBD; not 0: it is malformed */
int watch_smbd_packet(struct engine *e, struct cursor *c);

#endif
