/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * pacemaker.h: the parts of the Pacemaker helper (cotdb-pacemaker). One GLib main loop, because
 * Pacemaker's libraries are made for it; their calls may block, which is why this is a process
 * of its own.
 *
 * Connections come and go together: when either the CIB manager or the fencer is lost, both are
 * closed and connected again after a pause that doubles up to five seconds.
 */
#ifndef COTDB_PACEMAKER_H
#define COTDB_PACEMAKER_H

#include <stdint.h>
#include <glib.h>
#include "lib/cib/cib.h"
#include "fence_history.h"
#include "daemon/common/ipc.h"
#include "node_names.h"
#include "daemon/common/options.h"
#include "lib/veto.h"

#define PACEMAKER_CLIENT	   "cotdb"
#define PACEMAKER_TEXT_SIZE	   256	/* what the engine takes, with NUL */
#define PACEMAKER_MAX_INCARNATIONS 2048 /* watches, and requests under way */

struct cib_s;
struct stonith_s;

/* ---- pacemaker_fencer.c: what the fencer did, and requests to it ---- */

/* An incarnation of a node whose fencing matters */
struct fencer_node {
	uint32_t nodeid;
	uint64_t boot_id;
	char name[CIB_NAME_SIZE]; /* Pacemaker's; "": not known, so no fencing can be told to be of
				     it */
	struct fence_watch watch;
	bool is_told;	     /* IPC_FENCED was sent */
	bool is_requested;   /* an operation that we asked for is under way */
	bool is_request_new; /* nothing was going on at the watch: what was asked for since began
				after it */
	bool is_in_ring;     /* as the engine has said with its last request */
	guint ask_timer;     /* we are to ask, and wait for what others have asked for */
	guint waited_ms;
	char by[CIB_NAME_SIZE], requester[CIB_NAME_SIZE]; /* of its last fencing; "": not known */
};

struct fencer {
	struct stonith_s *st;
	GArray *nodes; /* struct fencer_node */
	guint look_timer;
};

/* ---- pacemaker_cib.c: the CIB, and this node's verdict over it ---- */

struct topology {
	struct cib_s *connection;
	struct cib *cib; /* the last one read; NULL: none yet */
	struct cib_corosync corosync;
	bool has_members; /* the engine has told corosync's nodelist */
	bool has_verdict;
	enum reason verdict;
	char text[PACEMAKER_TEXT_SIZE];
	guint read_timer;
};

/* ---- pacemaker_program.c: programs of Pacemaker ---- */

struct pacemaker;

struct program {
	GPid pid; /* 0: none runs */
	guint limit_timer;
	struct pacemaker *owner;
	void (*ended)(struct pacemaker *p, int status); /* as of wait() */
};

/* ---- pacemaker_attribute.c: transient node attributes ---- */

enum { ATTRIBUTE_STATE, ATTRIBUTE_GENERATION, ATTRIBUTE_LEADER, ATTRIBUTES };

struct attributes {
	char wanted[ATTRIBUTES][CIB_NAME_SIZE];
	char set[ATTRIBUTES][CIB_NAME_SIZE]; /* what Pacemaker has */
	bool is_wanted[ATTRIBUTES], is_set[ATTRIBUTES];
	unsigned int current; /* being set by the running program */
	struct program program;
	guint timer; /* begins the next try */
};

/* ---- pacemaker_addresses.c: addresses that move with smbd ---- */

struct addresses {
	bool is_wanted; /* the engine has asked for them */
	uint8_t *told;	/* the packet with them; NULL: none was sent */
	size_t told_len;
	char *wrong; /* what the log has said of those that cannot be used */
};

/* ---- pacemaker_links.c: node attributes for addresses that have no link here ------------------- */

struct links {
	GArray *down;	    /* struct ctdb_address, as the engine has said; NULL: it has not */
	GHashTable *handed; /* name: value ("": deleted) of what was handed over lately */
	struct program program;
	guint timer; /* the CIB should have all that was handed over */
};

/* ---- pacemaker_standby.c: nodes that run no resources ---- */

struct standbys {
	bool is_told[CIB_MAX_NODES]; /* by nodeid - 1, as the next one */
	enum standby told[CIB_MAX_NODES];
	guint timer; /* a ban ends */
	struct program program;
	GQueue *requests; /* struct standby_request; the first one is under way */
	bool has_cleaned;
};

/* ---- pacemaker_vetoes.c: what forbids a fencing ------------------------------------------------- */

struct vetoes {
	bool is_wanted;		    /* the engine has asked for them */
	uint16_t of[CIB_MAX_NODES]; /* by nodeid - 1 */
};

/* ---- pacemaker.c ---- */

struct pacemaker {
	GMainLoop *loop;
	struct options options;
	struct fencer fencer;
	struct topology topology;
	struct attributes attributes;
	struct addresses addresses;
	struct links links;
	struct standbys standby;
	struct vetoes vetoes;
	struct node_names names;
	bool is_kept_off[CIB_MAX_NODES]; /* by nodeid - 1, as the engine was told */
	bool wants_smbd;		 /* the engine has asked for IPC_SMBD */
	bool is_up;
	bool is_losing; /* pacemaker_lost() was called, the connections are about to be closed */
	guint connect_timer, backoff_ms;
	uint8_t packet[IPC_MAX];
};

/* One packet to the engine: begun, filled by the caller, sent. A channel that takes nothing more
 * ends the process: the engine is gone. */
struct writer pacemaker_begin(struct pacemaker *p, enum ipc_type type);
void pacemaker_send(const struct writer *w);
/* A connection was lost; may be called from its own callbacks */
void pacemaker_lost(struct pacemaker *p, const char *what);

/* pacemaker_fencer.c. 0 or -errno; nothing is left open on failure */
int fencer_connect(struct pacemaker *p);
void fencer_disconnect(struct pacemaker *p, const char *why);
void fencer_watch(struct pacemaker *p, uint32_t nodeid, uint64_t boot_id);
/* The same with a watch that an earlier helper had begun */
void fencer_resume(struct pacemaker *p, uint32_t nodeid, uint64_t boot_id,
		   const struct fence_watch *watch);
void fencer_request(struct pacemaker *p, uint32_t nodeid, uint64_t boot_id, bool is_in_ring);
/* The names of nodes may have changed */
void fencer_names_changed(struct pacemaker *p);

/* pacemaker_vetoes.c: the engine wants them; the CIB was read; veto_find() by that CIB */
void vetoes_want(struct pacemaker *p);
void vetoes_learn_cib(struct pacemaker *p);
const struct veto_row *vetoes_find(const struct pacemaker *p, uint32_t nodeid, bool is_in_ring);

/* pacemaker_smbd.c: the CIB was read */
void smbd_tell(struct pacemaker *p);

/* pacemaker_names.c: by the CIB, on which nodes cotdb never runs */
void names_tell_places(struct pacemaker *p);
/* Reads what was kept */
void names_open(struct pacemaker *p);
/* The engine says so, of a node that the CIB may not know */
void names_learn(struct pacemaker *p, uint32_t nodeid, const char *name);
/* The CIB was read */
void names_learn_cib(struct pacemaker *p);
/* "": Pacemaker has no name for it that could be used; lent until the next packet or CIB */
const char *names_find(const struct pacemaker *p, uint32_t nodeid);

/* pacemaker_cib.c */
int topology_connect(struct pacemaker *p);
void topology_disconnect(struct pacemaker *p);
/* Takes the members, an array of g_malloc() */
void topology_members(struct pacemaker *p, struct cib_member *members, size_t n);
/* Reads the CIB now; a connection that fails is lost */
void topology_read(struct pacemaker *p);
/* Sends the verdict, when it is known and not the same as before */
void topology_judge(struct pacemaker *p);

/* pacemaker_addresses.c: the engine wants them; the CIB was read */
void addresses_want(struct pacemaker *p);
void addresses_tell(struct pacemaker *p);

/* pacemaker_links.c. Takes down, an array of struct ctdb_address */
void links_want(struct pacemaker *p, GArray *down);
/* The CIB was read */
void links_settle(struct pacemaker *p);

/* pacemaker_program.c: whether it was begun; ended() follows then, and not before the return. One at a
 * time. Borrows argv until return. */
bool program_run(struct program *r, char **argv, guint limit_ms);
/* What a wait status other than 0 means */
const char *program_failure(int status);

/* pacemaker_standby.c */
void standby_open(struct pacemaker *p);
/* The CIB was read, or the time has changed what it means */
void standby_tell(struct pacemaker *p);
/* Answered by IPC_STANDBY_DONE. others: the nodeids of IPC_STANDBY; a reference is kept */
void standby_want(struct pacemaker *p, uint64_t ticket, uint32_t nodeid, const char *name,
		  enum standby wanted, uint32_t seconds, GArray *others);

/* pacemaker_attribute.c */
void attributes_want(struct pacemaker *p, const char *state, uint32_t generation,
		     const char *leader);
/* Pacemaker is there (again): whatever is wanted has to be set */
void attributes_connected(struct pacemaker *p);

#endif
