/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * setup.h: what the parts of `cotdb setup` share.
 *
 * A run looks first, and notes all that is missing (setup_lack()). Only if nothing is, it takes these steps:
 *
 *   1. Each node gets a smb.conf that points to the registry.      local.c, peers.c
 *   2. Pacemaker gets all resources at once, with smbd held.       pacemaker.c
 *   3. When cotdb serves, the registry gets settings and shares.   registry.c, takeover.h, domain.c
 *   4. smbd is released.                                           pacemaker.c
 *
 * The databases of an earlier setup can be read only in step 3, which therefore looks again before it writes.
 *
 * Nothing records how far a run has come. Each step can be seen in what it has made, so the next run continues.
 */
#ifndef COTDB_SETUP_H
#define COTDB_SETUP_H

#include <stdio.h>
#include <string.h>
#include "daemon/cib/cib.h"
#include "daemon/samba/mounts.h"
#include "daemon/samba/smb_conf.h"
#include "lib/status/field.h"
#include "tools/common/progress.h"
#include "tools/common/public_address.h"
#include "tools/common/text_list.h"
#include "tools/common/tool.h"

#define SETUP_MOST	 4096 /* shares */
#define SETUP_COMMAND_MS 30000U
#define SETUP_LOCK_NAME	 ".cotdb.lock"

typedef struct json_object json;

struct texts {
	char **text;
	size_t n;
};
#define texts_add(list, ...) text_list_add(&(list)->text, &(list)->n, __VA_ARGS__)

struct setup_share {
	char *name, *path;
	size_t old; /* its section in the configuration that is taken over; 0: it is new */
};

/* The filesystem of the shares */
struct setup_storage {
	const char *folder; /* NULL: not found */
	const char *type, *source;
	const struct cib_primitive *resource; /* NULL: Pacemaker does not mount it */
	bool is_single;			      /* one node at a time mounts it: active and passive */
};

enum setup_stage {
	SETUP_NEW,  /* Pacemaker has no cotdb */
	SETUP_HELD, /* it has, and smbd is still held */
	SETUP_DONE,
};

struct setup {
	struct tool *t;

	/* What is asked for */
	char name[16];
	const char *realm; /* NULL: no domain */
	struct setup_share share[SETUP_MOST];
	size_t n_shares;
	struct public_addresses addresses;
	struct texts voters; /* and those that are found */
	bool is_local, is_undo, is_dry, is_pcs, is_takeover;

	/* What is found */
	struct cib *cib; /* as it was at the beginning */
	char *node;	 /* this one */
	enum setup_stage stage;
	struct mounts mounts;
	struct smb_conf old; /* of the server that is taken over */
	struct setup_storage storage;
	struct texts servers;
	struct texts services; /* that systemd starts on this node, and must not */
	struct texts peers;    /* to be changed through ssh */
	struct texts by_hand;  /* to be changed, and ssh does not reach them */
	char *workgroup;       /* of the realm */
	bool has_old_usershares;
	bool has_old_users; /* the cluster has those of the server that is taken over already */

	struct texts lacks, plan, notes;
};

/* A reason not to begin: a sentence without full stop, with what to do about it */
#define setup_lack(s, ...) texts_add(&(s)->lacks, __VA_ARGS__)

/* Functions that return int give 0, or the exit code after tool_fail(). Those named *_look() change nothing: they add
 * to s->lacks, s->plan and s->notes. */

/* request.c */
int request_read(struct setup *s);
/* The command that does this run's part on another node, for a shell; the caller's to free() */
char *request_for_peer(const struct setup *s);

/* network.c */
void network_look(struct setup *s);

/* storage.c */
void storage_look(struct setup *s);
/* NULL: none. The caller's to free() */
char *storage_lock(const struct setup *s);
/* Whether the lock is in that directory, or below it */
bool storage_has_lock_in(const struct setup *s, const char *path);
/* For a cluster that is configured already: whether smbd waits for the filesystem */
void storage_dependency_look(struct setup *s);
int storage_make_directories(struct setup *s);

/* cluster.c */
int cluster_read(struct setup *s);
void cluster_look(struct setup *s);
/* NULL: there is none */
const struct cib_primitive *cluster_smbd(const struct cib *cib);
bool cluster_node_is_ready(const struct cib_node *node);

/* local.c */
bool local_is_prepared(void);
/* Where the smb.conf from before setup is now */
const char *local_old_conf(void);
void local_look(struct setup *s);
int local_prepare(struct setup *s);
int local_restore(struct setup *s);
/* old_server.c: whether ctdbd or a single server has something here that a new cluster would hide */
void old_server_look(struct setup *s);

/* peers.c */
void peers_look(struct setup *s);
int peers_change(struct setup *s);
/* What has to be the same on all nodes; the caller's to free() */
char *peers_view(const struct setup *s);
/* Lets the other nodes know whether this one is prepared */
int peers_notify(struct setup *s);

/* pacemaker.c */
void pacemaker_look(struct setup *s);
bool pacemaker_holds_smbd(const struct cib *cib);
/* Whether it is one that setup would give to an address */
bool pacemaker_is_address_id(const char *id);
/* For crmsh or pcs; the caller's to free() */
char *pacemaker_commands(const struct setup *s);
int pacemaker_configure(struct setup *s);
int pacemaker_release(struct setup *s);

/* wait.c */
int wait_for_cotdb(struct setup *s);
int wait_for_service(struct setup *s);
/* Until none of these primitives runs */
int wait_for_stop(struct setup *s, const struct texts *ids);

/* registry.c */
void registry_look(struct setup *s);
/* At what an earlier setup has left; it needs cotdb */
void registry_live_look(struct setup *s);
int registry_write_global(struct setup *s);
int registry_write_shares(struct setup *s);

/* domain.c */
void domain_look(struct setup *s);
int domain_join(struct setup *s);

/* undo.c */
void undo_look(struct setup *s);
int undo_resources(struct setup *s);

/* report.c */
int report_lacks(struct setup *s);
int report_dry_run(struct setup *s);
/* Shows the plan, and asks */
int report_confirm(struct setup *s);
#define report_step(s, ...) progress_say((s)->t, __VA_ARGS__)
/* The end of a run that has succeeded; returns the exit code */
int report_end(struct setup *s);

/* command.c */
#define WORDS(...) ((const char *const[]){ __VA_ARGS__, NULL })
/* What the program prints on standard output if it succeeds, without the last newline; otherwise NULL. The caller's to
 * free() */
char *command_output(const char *const *argv);
/* Runs one that changes something; if it fails, the error has its own words. input may be NULL. */
int command_change(struct setup *s, const char *const *argv, const char *input);
bool command_exists(const char *name);
bool texts_have(const struct texts *list, const char *text);
/* The caller's to free() */
char *texts_join(const struct texts *list, const char *between);
void texts_free(struct texts *list);

#endif
