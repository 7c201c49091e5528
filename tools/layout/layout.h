/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * layout.h: the one description of a correct cluster. A spec becomes a plan, which is a list of Pacemaker's objects;
 * a plan is printed for crmsh or pcs, or merged into a CIB. Nothing here looks at the machine or runs a program.
 *
 * With all nodes active the plan is, in crmsh's words:
 *
 *     property transition-delay=300ms
 *     primitive p_fs, p_cotdb and p_smbd, each with a clone: c_fs, c_cotdb, c_smbd
 *     order o_stack Mandatory: c_fs c_cotdb c_smbd
 *     colocation l_stack inf: ( c_smbd ) ( c_cotdb ) ( c_fs )
 *     primitive p_ip1 ocf:heartbeat:IPaddr2 ...                   these four for each address
 *     location l_ip1_served p_ip1 rule 1000: smbd-p_smbd eq 1
 *     location l_ip1_ready p_ip1 rule -inf: smbd-p_smbd ne 1
 *     location l_ip1_link p_ip1 rule -inf: cotdb-link-p_ip1 eq down
 *     order o_ips Optional: ( p_ip1:stop p_ip2:stop ) c_smbd:stop symmetrical=false
 *     colocation l_ips inf: ( p_ip1 p_ip2 ) c_smbd
 *     colocation l_ip_apart -5: p_ip2 p_ip1                       one for each subnet
 *
 * That is the short form; in the long form each address also has its own order and colocations. Why it is not shorter:
 *
 *   - A rule with a pattern would also apply to another service's resource that happens to have such a name. crmsh
 *     and pcs delete a resource's own rules with it.
 *   - A cloned group leaves a node as a whole when one member fails to start there. With three clones, a node keeps
 *     its databases when smbd fails, and its mount, which others may use, when cotdb does.
 *   - pcs cannot make a template, and `pcs resource config` fails on a primitive that has one (0.11.5).
 *   - A location has only one rule from Pacemaker 3.0 on (constraints-4.0.rng).
 *
 * All functions copy the texts that they are given, and end the program when there is no memory.
 */
#ifndef COTDB_LAYOUT_H
#define COTDB_LAYOUT_H

#include <stddef.h>
#include <stdio.h>

#define LAYOUT_COTDB	   "p_cotdb"
#define LAYOUT_COTDB_CLONE "c_cotdb"
#define LAYOUT_SMBD	   "p_smbd"
#define LAYOUT_SMBD_CLONE  "c_smbd"
#define LAYOUT_GROUP	   "g_files" /* for active and passive nodes */
#define LAYOUT_IPS_ORDER   "o_ips"
#define LAYOUT_IPS_PLACE   "l_ips"	/* a cluster that has this is in the short form */
#define LAYOUT_IPS_APART   "l_ip_apart" /* further ones have a number, from 2 */
/* A meta attribute, "true" on the primitives of cotdb, smbd and the addresses that cotdb has configured */
#define LAYOUT_MARK "cotdb-managed"

/* What the layout of release 0.4 is known by (tools/setup/old_layout.c) */
#define LAYOUT_OLD_PATTERN     "^p_ip[0-9]+$"
#define LAYOUT_OLD_APART_SCORE (-100)

/* Values that `cotdb check` proposes too. Times are in seconds. */
#define LAYOUT_START_S		 60
#define LAYOUT_STOP_S		 60
#define LAYOUT_MONITOR_S	 10
#define LAYOUT_MONITOR_TIMEOUT_S 20
#define LAYOUT_SMBD_TIMEOUT_S	 30 /* of its monitor */
#define LAYOUT_MOUNT_MONITOR_S	 20
#define LAYOUT_MOUNT_TIMEOUT_S	 600
#define LAYOUT_FAILURE_TIMEOUT	 "30s"
/* Of an address that comes after another one in a group. If it fails on all nodes, each expiry moves the whole group,
 * with the clients of the addresses that work. */
#define LAYOUT_LATER_FAILURE_TIMEOUT "1h"
#define LAYOUT_STICKINESS	     "200"
/* One of these numbers as a string */
#define LAYOUT_TEXT(number) LAYOUT_QUOTE(number)
#define LAYOUT_QUOTE(word)  #word

/* ---- the spec: all texts are borrowed, and 0 or NULL is the default ---- */

struct layout_setting {
	const char *name, *value;
};

struct layout_filesystem {
	/* A resource that exists: its outermost id. NULL: it is made from the next four, as p_fs, p_fs2, ... */
	const char *id;
	const char *device, *directory, *fstype, *options;
	bool is_for_shares; /* it does not have the lock, so smbd needs it and cotdb does not */
	bool
	    is_promotable; /* with id, for active and passive: DRBD. The group runs where it is promoted */
};

struct layout_address {
	const char *id; /* NULL: p_ipN, with the lowest N that no other address of the spec has */
	const char *ip;
	unsigned int prefix;
	const char *nic; /* NULL: IPaddr2 looks for it */
	bool
	    exists; /* with id: its primitive is not made, and ip may be NULL if the subnet is unknown */
};

/* A resource that decides where a filesystem of active and passive nodes is mounted */
struct layout_anchor {
	const char *id;	  /* outermost */
	const char *role; /* of a promotable clone, as the CIB spells it: "Promoted" or "Master" */
};

/* The ids of the main resources; NULL: LAYOUT_COTDB and so on */
struct layout_ids {
	const char *cotdb, *cotdb_clone, *smbd, *smbd_clone, *group;
};

struct layout_spec {
	/* cotdb is cloned, and the filesystems that are made, smbd and the addresses are the group LAYOUT_GROUP */
	bool is_active_passive;
	bool is_marked; /* with LAYOUT_MARK */
	struct layout_ids ids;
	const char *lock; /* recovery_lock */
	const struct layout_filesystem *filesystems;
	size_t n_filesystems;
	/* With active and passive, from layout_anchors_find(). None: the filesystems that exist are their own anchors. */
	const struct layout_anchor *anchors;
	size_t n_anchors;
	const char
	    *dlm; /* the clone of a DLM that exists; NULL: one is made, if a filesystem needs it */
	bool has_winbindd;
	bool is_smbd_stopped;
	const struct layout_setting *cotdb_params, *smbd_params; /* additional parameters */
	size_t n_cotdb_params, n_smbd_params;
	const struct layout_address *addresses;
	size_t n_addresses;
	/* An order makes the addresses start after smbd, as up to release 0.5. That needs no node attribute, but they wait
	 * for the starts on all nodes. */
	bool has_start_order;
	/* IPaddr2 has the parameter check_link_status, which new addresses then turn off: their link rule moves them only
	 * if that helps */
	bool has_link_check;
	const char *stickiness;				 /* of the addresses */
	unsigned int start_s, stop_s, monitor_timeout_s; /* of cotdb */
	unsigned int smbd_monitor_s;			 /* the interval */
	long clone_max;
	const char *const *voters; /* names of nodes that run nothing of this */
	size_t n_voters;
	bool has_remote_nodes; /* or guest nodes */
};

#define LAYOUT_ANCHORS_MAX 8
struct cib;
struct cib_primitive;
/* Finds the resources that place a mount: the last ones in its chains of mandatory colocations, or else the mount
 * itself. Returns their number, which is 0 for a cloned mount. The CIB lends the texts. */
size_t layout_anchors_find(const struct cib *cib, const struct cib_primitive *mount,
			   struct layout_anchor anchors[LAYOUT_ANCHORS_MAX]);

/* ---- the plan: it owns all of its texts ---- */

enum layout_kind {
	LAYOUT_PROPERTY,
	LAYOUT_PRIMITIVE,
	LAYOUT_GROUP_OF,
	LAYOUT_CLONE,
	LAYOUT_ORDER,
	LAYOUT_COLOCATION,
	LAYOUT_APART, /* a colocation: each member keeps away from those before it, or else base from all */
	LAYOUT_LOCATION,
};

struct layout_pair {
	char *name, *value;
};

struct layout_pairs {
	struct layout_pair *pair;
	size_t n;
};

struct layout_op {
	const char *name;
	unsigned int interval_s, timeout_s;
	bool is_fenced; /* on-fail=fence */
};

struct layout_object {
	enum layout_kind kind;
	char *id;      /* of a property: its name */
	bool replaces; /* an object with this id may exist, and has to go */
	char *agent;   /* of a primitive: CLASS:PROVIDER:TYPE or CLASS:TYPE */
	struct layout_pairs params, meta;
	struct layout_op op[3];
	size_t n_ops;
	/* The members of a group or clone, or the resources that a constraint orders or places */
	char **members;
	size_t n_members;
	/* What the members start after, or are placed with. NULL in an order or colocation: each needs the one before */
	char *base;
	bool is_promoted; /* ... as its promoted instance */
	bool
	    is_for_stops; /* of an order with a base: the members stop before it, and start regardless of it */
	char *role;  /* of a colocation's one member; NULL: any */
	char *score; /* as in the CIB: "-INFINITY"; of an order: "Mandatory" or "Optional" */
	/* A location is about its member or a pattern, and has a rule: attribute, comparison, value */
	char *pattern, *attribute, *comparison;
	char *value; /* also of a property */
	bool is_never_probed;
};

/* Begins as { 0 }. Whatever an object refers to is before it, or exists already. */
struct layout_plan {
	struct layout_object **object;
	size_t n;
};

void layout_free(struct layout_plan *plan);
/* Lent by the plan; NULL: there is none */
struct layout_object *layout_find(const struct layout_plan *plan, const char *id);

/* Adds the whole cluster */
void layout_cluster(struct layout_plan *plan, const struct layout_spec *spec);

/* The cluster's parts, in their order. Each brings its own order and colocation, in place of o_stack and l_stack. */
void layout_properties(struct layout_plan *plan, const struct layout_spec *spec);
void layout_filesystems(struct layout_plan *plan, const struct layout_spec *spec);
void layout_cotdb(struct layout_plan *plan, const struct layout_spec *spec);
void layout_smbd(struct layout_plan *plan, const struct layout_spec *spec);
/*
 * Also adds or removes an address in a cluster in the short form: the spec lists all wanted addresses, and sets
 * `exists` for those that the cluster has. Their constraints then replace the old ones. With active and passive the new
 * addresses have to be added to the group by the caller.
 */
void layout_addresses(struct layout_plan *plan, const struct layout_spec *spec);
void layout_bans(struct layout_plan *plan, const struct layout_spec *spec);

/*
 * Adds the addresses of the spec that do not exist, for a cluster in the long form: each with constraints of its own,
 * and nothing is replaced. smbd: the outermost id of smbd's resource; smbd_primitive: that of its primitive.
 */
void layout_addresses_long(struct layout_plan *plan, const struct layout_spec *spec,
			   const char *smbd, const char *smbd_primitive);

/* The failure-timeout that an existing address should have, as a static text */
const char *layout_address_failure_timeout(const struct cib *cib,
					   const struct cib_primitive *address);

/* Returns the number of each address's subnet, counted from 0; the caller's to free() */
size_t *layout_subnets(const struct layout_address *addresses, size_t n);
/* The pattern of a ban, which matches exactly these ids; the caller's to free() */
char *layout_pattern(char *const *ids, size_t n);

/* Adds the clone c_witness, and its constraints with smbd and the spec's addresses */
void layout_witness(struct layout_plan *plan, const struct layout_spec *spec);
/* Adds the clone c_nmbd, of that agent */
void layout_nmbd(struct layout_plan *plan, const struct layout_spec *spec, const char *agent);

/* Adds an NFS server for each address of the spec. exports: the path of their file */
void layout_nfs(struct layout_plan *plan, const struct layout_spec *spec, const char *exports);
/* Adds the clone c_events, and lends its primitive. The times are ctdbd's MonitorInterval and EventScriptTimeout, or 0. */
struct layout_object *layout_events(struct layout_plan *plan, const struct layout_spec *spec,
				    unsigned int monitor_s, unsigned int event_s);
/* Adds what an address needs beside that clone. address: its id */
void layout_address_events(struct layout_plan *plan, const char *address, const char *ip);

/* These add single objects, and the plan lends the result. kind: "Mandatory" or "Optional" */
struct layout_object *layout_order(struct layout_plan *plan, const char *id, const char *kind,
				   const char *first, const char *then);
struct layout_object *layout_colocation(struct layout_plan *plan, const char *id,
					const char *resource, const char *with);
/* An optional order that applies only to stops */
struct layout_object *layout_stop_order(struct layout_plan *plan, const char *id,
					const char *earlier, const char *later);
/* The address leaves a node without a link. It runs only on nodes where that primitive of smbd serves. It prefers
 * them. */
struct layout_object *layout_link_rule(struct layout_plan *plan, const char *id,
				       const char *address);
struct layout_object *layout_ready_rule(struct layout_plan *plan, const char *id,
					const char *address, const char *smbd_primitive);
struct layout_object *layout_served_rule(struct layout_plan *plan, const char *id,
					 const char *address, const char *smbd_primitive);
/* The address, or its group, avoids the nodes on which this attribute is "true" */
#define LAYOUT_EMPTIED "cotdb-emptied"
struct layout_object *layout_emptied_rule(struct layout_plan *plan, const char *address);
/* most: its clone-max, or 0 */
struct layout_object *layout_clone(struct layout_plan *plan, const char *id, const char *inner,
				   long most);
/* Keeps that resource off remote and guest nodes. NULL: the caller sets a pattern */
struct layout_object *layout_remote_ban(struct layout_plan *plan, const char *id,
					const char *resource);
/* These add an empty object, and a member to an object */
struct layout_object *layout_add(struct layout_plan *plan, enum layout_kind kind, const char *id);
void layout_member(struct layout_object *o, const char *id);
/* Sets the pair, replacing any earlier value */
void layout_set(struct layout_pairs *pairs, const char *name, const char *value);
void layout_pairs_free(struct layout_pairs *pairs);

/* ---- output ---- */

enum layout_tool {
	LAYOUT_CRM, /* statements for `crm configure load update` */
	LAYOUT_PCS, /* commands of a shell that change the file "$cib" */
	LAYOUT_XML, /* <configuration>, for `cibadmin --modify --allow-create --scope configuration`, which adds
		     * and cannot replace: see layout_merge() */
};

/* NULL, or a sentence about the first text that this tool would change or refuse; the caller's to free().
 * Print or merge only a plan that has no such problem. */
char *layout_problem(const struct layout_plan *plan, enum layout_tool tool);

void layout_print(FILE *out, const struct layout_plan *plan, enum layout_tool tool);
/* One line for a shell that adds this clone or constraint with crmsh or pcs; the caller's to free() */
char *layout_command(const struct layout_object *o, enum layout_tool tool);
/* Print the beginning and end of a shell script that makes all commands between them one transaction */
void layout_print_begin(FILE *out, enum layout_tool tool);
void layout_print_end(FILE *out, enum layout_tool tool);

/*
 * The text of a CIB (<cib> or <configuration>) with the plan's objects in it, in place of those of the same ids; for
 * `cibadmin --replace` or crm_diff. The caller frees the result. NULL: the text is no CIB.
 */
char *layout_merge(const struct layout_plan *plan, const char *cib, size_t len);

/* ---- Samba: the settings are added to pairs, which begins as { 0 } ---- */

/* The settings of [global]. name: the server's name, which is the same on all nodes */
void layout_samba_global(struct layout_pairs *pairs, const char *name);
/* The settings of a writable share. is_root_local: each node may have its own locks for the root (configure.md, "A
 * share's root") */
void layout_samba_share(struct layout_pairs *pairs, const char *path, bool is_root_local);

#endif
