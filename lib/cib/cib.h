/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib.h: what cotdb reads out of Pacemaker's configuration (CIB), and what it thinks of it.
 *
 * A CIB comes as text, as a file or as the tree that libcib hands out; it is read once into plain
 * structs (struct cib). cib_verdict() says whether it keeps this node out (cib_rules.def); the
 * other rules are those of `cotdb check`, in tools/check.
 *
 * Text is not trusted: size limit, no DTD (so no entities), no network, libxml2's own depth limit.
 */
#ifndef COTDB_CIB_H
#define COTDB_CIB_H

#include <stddef.h>
#include <stdint.h>
#include "cib_enums.h"
#include "lib/reason.h"

#define CIB_MAX_BYTES (16U << 20)
#define CIB_TEXT_SIZE 512 /* a sentence with names in it */
#define CIB_MAX_NODES 1024
#define CIB_NAME_SIZE 256

struct _xmlNode;
struct _xmlDoc;

/* ---- what is in it: strings lent until cib_free(), NULL when absent ------------------------- */

/* In a list of these the one that counts is first */
struct cib_pair {
	const char *name, *value;
	const struct _xmlNode *ruled; /* its set, when that stands under a rule */
};

struct cib_node {
	const char *id, *name;
	bool is_remote; /* Pacemaker Remote: no corosync there, ids are names */
	struct cib_pair *permanent, *transient; /* its attributes */
	size_t n_permanent, n_transient;
	const struct _xmlNode *state; /* its <node_state> */
};

struct cib_op {
	const char *name, *interval, *role;
	const char *timeout, *on_fail; /* its attributes; cib_op_value() tells what counts */
	struct cib_pair *meta;
	size_t n_meta;
	bool is_enabled;
	const struct _xmlNode *xml;
};

/* A primitive, with the values that it has by its template, group and clone behind its own */
struct cib_primitive {
	const char *id, *cls, *provider, *type;
	const char *clone_id; /* the clone it is in, directly or in a group */
	const char *group_id;
	bool is_in_group, is_in_bundle, is_stopped; /* target-role=Stopped */
	bool is_in_master; /* <master>: a promotable clone, up to Pacemaker 2 */
	struct cib_pair *params, *meta, *clone_meta; /* clone_meta: the clone's own */
	struct cib_op *ops;
	size_t n_params, n_meta, n_clone_meta, n_ops;
	size_t n_own_params;  /* the first of params: not of its group or clone */
	struct _xmlNode *xml; /* of the outermost of group and clone, or of the primitive itself */
};

struct cib {
	struct _xmlDoc *doc;
	struct cib_node *nodes;
	struct cib_pair *properties; /* cluster options */
	struct cib_pair *op_defaults, *rsc_defaults;
	struct cib_primitive *primitives;
	size_t n_nodes, n_properties, n_op_defaults, n_rsc_defaults, n_primitives;
};

/* Takes nothing; *cib is the caller's until cib_free(). 0; -EBADMSG: not XML, a DTD in it, or no
 * CIB; -EFBIG: above CIB_MAX_BYTES; -E2BIG: its references make too many settings; -ENOMEM; for the
 * file also -errno. error gets the sentence. */
[[nodiscard]] int cib_of_text(const char *text, size_t len, struct cib **cib, char *error,
			      size_t error_size);
/* "-": stdin. Either may be compressed by bzip2, as Pacemaker's own files are (pe-input-*.bz2). */
[[nodiscard]] int cib_of_file(const char *path, struct cib **cib, char *error, size_t error_size);
/* The tree (<cib> or <configuration>) is borrowed until return */
[[nodiscard]] int cib_of_tree(const struct _xmlNode *tree, struct cib **cib, char *error,
			      size_t error_size);
void cib_free(struct cib *cib);

/* A setting as Pacemaker looks it up (cib_settings.c, cib_rule.c) */
struct cib_value {
	const char *text;     /* NULL: not set */
	const char *open_set; /* a set that may count before: its rule is about time or node */
};
struct cib_value cib_meta(const struct cib *cib, const struct cib_primitive *p, const char *name);
struct cib_value cib_clone_meta(const struct cib *cib, const struct cib_primitive *p,
				const char *name);
struct cib_value cib_param(const struct cib_primitive *p, const char *name);
/* "timeout" or "on-fail" of an operation; op: NULL when it is not configured */
struct cib_value cib_op_value(const struct cib *cib, const struct cib_primitive *p,
			      const struct cib_op *op, const char *op_name, const char *name);

/* What a rule is asked about */
struct cib_about {
	bool is_resource, is_on_node;
	const struct cib_primitive *primitive; /* NULL: a clone, which has no agent */
	const char *op;
	uint64_t interval_ms;
};
/* Fills *value from this list; whether it has a text now */
bool cib_value_find(const struct cib_pair *pairs, size_t n, const char *name,
		    const struct cib_about *about, struct cib_value *value);

/* A cluster option's value, or NULL when it is not set. What stands under a rule is left out here
 * and in cib_pair_value(). */
const char *cib_property(const struct cib *cib, const char *name);
const char *cib_pair_value(const struct cib_pair *pairs, size_t n, const char *name);
/* Pacemaker's spellings of true and false; dflt for anything else and for NULL */
bool cib_is_true(const char *value, bool dflt);
/* Pacemaker's scores: a number up to +-1000000, INFINITY, and the colours that mean one of these; 0
 * for NULL */
long cib_score(const char *text);
/* Pacemaker's spellings of a time ("20", "20s", "500ms", "2min", "1h", "PT20S") in milliseconds, at
 * most UINT32_MAX; dflt_ms for NULL and for what is none */
uint64_t cib_time_ms(const char *value, uint64_t dflt_ms);
/* The same for an operation's time-out, for which Pacemaker does not take ISO 8601's form */
uint64_t cib_timeout_ms(const char *value, uint64_t dflt_ms);
/* The options about fencing have two names: fencing-NAME counts before stonith-NAME from Pacemaker
 * 3.0.2 on, and is not known before that. name: "enabled", "action", "timeout", "watchdog-timeout"
 */
#define CIB_FENCING_NAME_SIZE 32
struct cib_fencing_option {
	const char *text;		 /* that counts, or NULL */
	const char *new_text, *old_text; /* what each name has */
	/* name: the one to show and to set, which is the old one unless the new one counts */
	char name[CIB_FENCING_NAME_SIZE], new_name[CIB_FENCING_NAME_SIZE],
	    old_name[CIB_FENCING_NAME_SIZE];
};
struct cib_fencing_option cib_fencing_option(const struct cib *cib, const char *name);
/* Whether Pacemaker is of this version or a later one, by what the node noted that decides. Without that the newest
 * is assumed. */
bool cib_is_pacemaker(const struct cib *cib, unsigned int major, unsigned int minor,
		      unsigned int patch);
bool cib_is_fencing_enabled(const struct cib *cib);
/* The first one that is stopped by its target-role, or the first that is not; NULL: none */
const struct cib_primitive *cib_fencing_device(const struct cib *cib, bool is_stopped);
/* A fencing device that is not stopped, or fencing by watchdog */
bool cib_has_fencing_device(const struct cib *cib);
/* Fencing by the nodes' own watchdogs */
bool cib_has_watchdog_fencing(const struct cib *cib);
/* Whether it is a fencing device that is not stopped; and whether such a device may be for the node of this name */
bool cib_is_running_device(const struct cib_primitive *p);
bool cib_device_may_fence(const struct cib_primitive *p, const char *name);
/* Whether a device, or a watchdog, can have a node of this name fenced, as far as the CIB tells */
bool cib_may_fence(const struct cib *cib, const char *name);
/* Sets of lib/veto.h: what forbids the fencing of every node, and of this one besides (cib_vetoes.c) */
uint16_t cib_cluster_vetoes(const struct cib *cib);
uint16_t cib_node_vetoes(const struct cib *cib, uint32_t nodeid);
/* Its id in corosync, from 1 to CIB_MAX_NODES; 0: it has no such id */
uint32_t cib_node_id(const struct cib_node *n);
/* "off" or "reboot" */
const char *cib_fence_action(const struct cib *cib);
uint64_t cib_fence_timeout_ms(const struct cib *cib);
bool cib_is_cotdb(const struct cib_primitive *p);
/* The first one that is, or NULL */
const struct cib_primitive *cib_cotdb(const struct cib *cib);
/* Samba's file server, by cotdb's agent or as a service of the system */
bool cib_is_smbd(const struct cib_primitive *p);
/* Whether it is ocf:cotdb:witness, ocf:cotdb:nfs, or ocf:cotdb:events */
bool cib_is_witness(const struct cib_primitive *p);
bool cib_is_nfs(const struct cib_primitive *p);
bool cib_is_events(const struct cib_primitive *p);
/* The same of its other daemons, which cotdb has no agents for */
bool cib_is_nmbd(const struct cib_primitive *p);
bool cib_is_winbindd(const struct cib_primitive *p);
/* Samba's ctdbd, by ocf:heartbeat:CTDB or as a service of the system */
bool cib_is_ctdbd(const struct cib_primitive *p);
/* The parameter that has the address, for IPaddr2, IPv6addr and the older IPaddr; otherwise NULL */
const char *cib_address_param(const struct cib_primitive *p);
/* An address that is on one node at a time: one of these agents of ocf:heartbeat, and no clone */
bool cib_is_address(const struct cib_primitive *p);
/* is_movable[i]: cib->primitives[i] is an address that moves with smbd: a colocation or a group ties
 * one to the other, perhaps by way of others. Also while it is stopped or not managed. 0 or -ENOMEM. */
[[nodiscard]] int cib_movable(const struct cib *cib, bool *is_movable);

/* The interface that an address would get on the node of that name, which may be NULL (cib_link.c). nic: its name for
 * NIC_NAMED, otherwise "". One that is too long for the kernel stays so, by one byte. */
#define CIB_NIC_SIZE 17
enum address_nic cib_address_nic(const struct cib *cib, const struct cib_primitive *p,
				 const char *node, char nic[CIB_NIC_SIZE]);
/* Whether a rule on its link could be written for that address, and there is none */
bool cib_lacks_link_rule(const struct cib *cib, const struct cib_primitive *p);
/* While smbd serves, its agent sets a node attribute to 1. The name is this and the id of the primitive. */
#define CIB_SMBD_ATTRIBUTE "smbd-"
/* Whether a rule keeps the address off the nodes without that attribute */
bool cib_has_ready_rule(const struct cib *cib, const struct cib_primitive *address,
			const struct cib_primitive *smbd);
/* Whether such a rule would work: smbd is a clone of cotdb's agent, and has the attribute wherever it is started. The
 * agent of release 0.1 does not set it. */
bool cib_smbd_is_announced(const struct cib *cib, const struct cib_primitive *smbd);

/* Nodes (cib_node.c); NULL: there is none such */
const struct cib_node *cib_node_of(const struct cib *cib, uint32_t nodeid);
const struct cib_node *cib_node_named(const struct cib *cib, const char *name);
/* LOST: it has gone without a word, and is not fenced yet. OFFLINE: it was shut down, or has never been seen. */
enum cib_presence { CIB_NODE_ONLINE, CIB_NODE_LOST, CIB_NODE_FENCED, CIB_NODE_OFFLINE };
enum cib_presence cib_node_presence(const struct cib_node *node);
/* The attribute that counts now, transient or permanent */
const char *cib_node_value(const struct cib_node *node, const char *name);
/* The name of the remote or guest node that this resource makes, and that node's #kind */
const char *cib_remote_node(const struct cib *cib, const struct cib_primitive *p,
			    const char **kind);

/* Why Pacemaker neither starts nor stops a resource on a node. p, node: NULL for any that has no such setting */
enum cib_hands_off {
	CIB_MANAGED,
	CIB_CLUSTER_MAINTENANCE,
	CIB_RESOURCE_MAINTENANCE,
	CIB_RESOURCE_UNMANAGED,
	CIB_NODE_MAINTENANCE,
};
enum cib_hands_off cib_hands_off(const struct cib *cib, const struct cib_primitive *p,
				 const struct cib_node *node);
/* By its own meta attributes alone */
enum cib_hands_off cib_primitive_hands_off(const struct cib *cib, const struct cib_primitive *p);
const char *cib_hands_off_text(enum cib_hands_off why);

/* What Pacemaker has noted of a resource on a node (cib_status.c); nothing, if the CIB came without its status */
struct cib_history {
	bool is_probed, is_started, has_failed;
	bool is_pending;   /* a start, stop or probe has not ended */
	bool is_stopped;   /* the last action was a stop that has succeeded */
	bool is_absent;	   /* ... was a probe that has found nothing */
	bool is_unfit;	   /* an action has found that this node cannot run it: OCF_ERR_INSTALLED */
	bool is_monitored; /* a recurring monitor has answered since the start */
	/* The latest result is a failure. is_started can outlast that of a monitor. */
	bool is_failing;
	const char *degraded; /* the exit reason, while its monitor says so; lent by the CIB */
	const char *failure;  /* the exit reason of the latest failure, or NULL; lent too */
	int64_t changed_s;    /* when the last action's result changed, since 1970; 0: not known */
	int64_t started_s;    /* the same for its start, unless a stop or a probe has followed */
	int64_t failed_s;     /* the same for its latest failure */
	uint64_t start_ms;    /* how long its start took */
};
struct cib_history cib_history(const struct cib_node *node, const struct cib_primitive *p);
/* Also of a node that is offline */
struct cib_history cib_last_history(const struct cib_node *node, const struct cib_primitive *p);

/* What keeps a node from running resources (cib_standby.c) */
#define CIB_STANDBY_OURS "yes" /* the value of "standby" beside which the word counts */
#define CIB_STANDBY_WORD "cotdb-standby"
#define CIB_LEAVING	 "cotdb-leaving"
#define CIB_BAN_ID	 "cotdb-ban-"
#define CIB_HOLD_ID	 "cotdb-temporary-" /* lasts as long as a command (tools/change/hold.c) */
struct cib_standby {
	enum standby is;
	enum cib_hands_off hands_off;	       /* of cotdb there */
	bool has_transient;		       /* an attribute standby in the status */
	bool has_attribute, has_word, has_ban; /* what is there, also when it does not count */
	bool is_leaving;		       /* a command is about to take it out of service */
	int64_t ban_end_s;		       /* since 1970; 0: no ban */
};
void cib_standby(const struct cib *cib, uint32_t nodeid, int64_t now_s, struct cib_standby *s);
/* The constraint that bans the node of that id and name; the caller frees it. NULL: no memory */
char *cib_ban_xml(const struct cib *cib, uint32_t nodeid, const char *name, int64_t end_s);

/* Whether it is certain that the configuration keeps cib->primitives[i], or cotdb, off the node of that name
 * (cib_places.c). Standby is not that. */
bool cib_keeps_off(const struct cib *cib, size_t i, const char *node);
bool cib_keeps_cotdb_off(const struct cib *cib, const char *node);
/* The same by its own location constraints, which takes less time */
bool cib_bans(const struct cib *cib, const struct cib_primitive *p, const char *node);
/* Whether rsc-pattern, an extended expression that "!" inverts, means the outermost resource of that id */
bool cib_pattern_matches(const char *pattern, const char *id);
/* cib_param() on the node of that name: rules about what is written down of a node are decided */
struct cib_value cib_param_on(const struct cib *cib, const struct cib_primitive *p,
			      const char *name, const char *node);
/* Whether it is certain that Pacemaker would start an instance of that clone there now, if it had one to spare */
bool cib_lets_run(const struct cib *cib, size_t i, const struct cib_node *node);

/* ---- what keeps a node out (cib_verdict.c) --------------------------------------------------- */

enum cib_severity { CIB_INFO, CIB_WARNING, CIB_ERROR };

enum cib_refusal {
#define CIB_RULE(id, name, severity, reason, sentence, affected, cure) CIB_REFUSAL_##id,
#include "cib_rules.def"
#undef CIB_RULE
	CIB_REFUSAL_NONE
};

struct cib_rule_row {
	const char *name; /* "node-id": stable, for scripts */
	enum cib_severity severity;
	enum reason reason;   /* REASON_NONE: never keeps a node out */
	const char *sentence; /* without full stop; what is special about a case goes behind it */
	const char *cure;
};
const struct cib_rule_row *cib_refusal_row(enum cib_refusal rule);

/* Corosync's side, from cmap (cib_corosync.h) or from the engine */
struct cib_member {
	uint32_t nodeid;
	char name[CIB_NAME_SIZE]; /* "" when the nodelist has none: ids alone are compared */
	bool is_missing;	  /* corosync does not see it now */
};

struct cib_corosync {
	bool is_known;	     /* false: rules about corosync are skipped */
	uint32_t own_nodeid; /* 0: not known */
	bool is_two_node, has_auto_tie_breaker;
	bool is_crypto_off, can_encrypt; /* can_encrypt: not on the transports udp and udpu */
	bool is_waiting_for_all; /* wait_for_all: no quorum before all nodes were seen once */
	bool is_without_quorum;
	uint32_t token_ms, consensus_ms; /* 0: not known */
	uint32_t device_sync_ms;	 /* sync_timeout of the quorum device; 0: there is none */
	uint32_t device_timeout_ms;	 /* its timeout */
	struct cib_member *members;
	size_t n_members;
	/* By cib_corosync_addresses(): addresses that are loopback here, and those of which corosync
	 * has made an id; "": none */
	char loopback[CIB_TEXT_SIZE / 4], made_ids[CIB_TEXT_SIZE / 4];
};

/* Why nothing starts on this node: the rule wait-for-all or no-quorum, and whom it lacks.
 * CIB_REFUSAL_NONE: corosync is no reason */
enum cib_refusal cib_corosync_waits(const struct cib_corosync *c, char *text, size_t size);

/* One way in which a rule of cib_rules.def is broken */
struct cib_objection {
	enum cib_refusal rule;
	uint32_t nodeid;  /* whom it is about, 0: the cluster */
	bool is_accepted; /* by allow_unfenced=true */
	bool is_too_late; /* Pacemaker has started the daemon here, which stays */
	char details[CIB_TEXT_SIZE / 2];
};
/* Calls found() for each; the objection is lent until that returns. A missing entry is no proof. */
void cib_objections(const struct cib *cib, const struct cib_corosync *corosync, bool allow_unfenced,
		    void (*found)(void *arg, const struct cib_objection *o), void *arg);
/* Whether this node may be admitted: REASON_NONE, or the reason of the first objection that is about the cluster or
 * about corosync->own_nodeid. text gets its sentence and details. */
enum reason cib_verdict(const struct cib *cib, const struct cib_corosync *corosync,
			bool allow_unfenced, char *text, size_t text_size);

/* Whether it is in corosync's nodelist, or that is not known. The node has an id. */
bool cib_is_member(const struct cib_corosync *corosync, const struct cib_node *n);
/* SIZE_MAX: there is no limit, or it is open */
size_t cib_clone_max(const struct cib *cib, const struct cib_primitive *p);
struct cib_names {
	char text[CIB_TEXT_SIZE / 4]; /* "a, b" */
	size_t n;
};
void cib_names_add(struct cib_names *all, const char *name);
/* Adds the cluster nodes that cib->primitives[i] is not kept off, and those of them that would run it */
void cib_servers_find(const struct cib *cib, const struct cib_corosync *corosync, size_t i,
		      struct cib_names *possible, struct cib_names *proved);

#endif
