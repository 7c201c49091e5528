/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * old.h: a ctdbd that Pacemaker runs by ocf:heartbeat:CTDB, and what takes its place.
 *
 *   old.c       the resources of ctdbd and Samba, and the agent's parameters
 *   ties.c      their orders and colocations, and the addresses that these tie to them
 *   places.c    their locations, tickets and tags
 *   smb_conf.c  what the agent writes into smb.conf
 *   switch.c    the script
 *
 * What cannot be carried over is a problem of the configuration (migrate_problem()): then no script is printed.
 */
#ifndef COTDB_MIGRATE_OLD_H
#define COTDB_MIGRATE_OLD_H

#include "lib/cib/cib_xml.h"
#include "write.h"

struct tool;

enum migrate_daemon { OLD_CTDBD, OLD_SMBD, OLD_WINBINDD, OLD_NMBD, OLD_DAEMONS };

/* A resource with addresses for clients in it: a primitive, a group or a clone */
struct migrate_served {
	const char *id;
	/* It needs these constraints with c_smbd, because none that it keeps says the same or the opposite */
	bool needs_order, needs_colocation;
};

/* Strings and elements are lent from the CIB, unless they are in "added" */
struct migrate_old {
	struct migrate_config *c;
	const struct cib *cib;
	const struct cib_primitive *daemon[OLD_DAEMONS]; /* NULL: it has no resource */
	bool starts_smbd, starts_winbindd;		 /* ctdbd starts them itself */
	const xmlNode **gone;				 /* the elements that are deleted */
	size_t gones;
	xmlDoc *added;
	xmlNode *tags, *constraints; /* in it: what comes in their place */
	struct migrate_served *served;
	size_t serveds;
};

/* What becomes of a resource of any kind */
struct migrate_fate {
	enum {
		OLD_UNTOUCHED,
		OLD_REPLACED,
		OLD_BELOW, /* a cloned group that keeps its first members, which the daemons need */
		OLD_ABOVE, /* one that keeps its last members, which need the daemons */
	} is;
	bool has[OLD_DAEMONS];
};

/* ---- old.c ---- */

/* False: the CIB has no resource of that agent. Either way the caller ends it with migrate_old_free(). */
bool migrate_old_find(struct migrate_old *old, const struct cib *cib, struct migrate_config *c);
void migrate_old_free(struct migrate_old *old);
/* A parameter of the agent; dflt where it is not set, or empty */
const char *migrate_old_param(const struct migrate_old *old, const char *name, const char *dflt);
/* Adds the agent's parameters to the settings that were loaded, and makes void those that it overwrites */
void migrate_old_settings(struct migrate_old *old);
/* Whether the primitive has this id, or is in a group or clone that has */
bool migrate_is_in(const struct cib_primitive *p, const char *id);
struct migrate_fate migrate_fate(const struct migrate_old *old, const char *id);
/* The tag of that id; NULL: it is none */
const xmlNode *migrate_tag(const struct migrate_old *old, const char *id);
/* Whether a constraint or a tag names a resource that is not left untouched, perhaps by way of a tag */
bool migrate_is_concerned(struct migrate_old *old, const xmlNode *element);
void migrate_gone_add(struct migrate_old *old, const xmlNode *element);
bool migrate_is_gone(const struct migrate_old *old, const xmlNode *n);
/* Finds remaining objects that refer to a deleted one, or have the id of one that w has made */
void migrate_ids_check(struct migrate_old *old, const struct migrate_writer *w);
/* Sets an attribute, or removes it for NULL */
void migrate_attr_set(xmlNode *element, const char *name, const char *value);
/* Adds a copy as the last child of parent; is_deep: with its children */
xmlNode *migrate_copy_to(xmlNode *parent, const xmlNode *element, bool is_deep);
/* An element of old->added, which has no parent yet */
xmlNode *migrate_element_new(const struct migrate_old *old, const char *name);
/* Whether the element is the <nvpair> target-role=Stopped */
bool migrate_is_stop(const xmlNode *n);

/* ---- ties.c ---- */

/* cotdb needs the spec's filesystems, whatever the CIB says */
void migrate_ties(struct migrate_old *old, const struct migrate_spec *spec);
/* Writes those of old->constraints that crmsh and pcs say in few words, and takes them out; then the constraints of
 * the addresses */
void migrate_ties_write(struct migrate_old *old, struct migrate_writer *w);
/* Whether the primitive is, or is part of, a resource with addresses for clients */
bool migrate_is_served(const struct migrate_old *old, const struct cib_primitive *p);
/* The parameter service_addresses, the caller's to free(); "": it is not needed */
char *migrate_cloned_addresses(const struct migrate_old *old);

/* ---- places.c ---- */

void migrate_places(struct migrate_old *old, bool has_nmbd);

/* ---- smb_conf.c ---- */

/* The node attribute by which a node says that its smb.conf is ready */
#define MIGRATE_KEPT "cotdb-smb-conf"
/* The lines that the agent puts into [global], for text_list_free(). Returns their number. */
size_t migrate_smb_conf_lines(const struct migrate_old *old, char ***lines);
/* Runs cotdb migrate --smb-conf, and returns the exit code. is_live: the CIB is that of this node's cluster */
int migrate_smb_conf(struct tool *t, const struct migrate_old *old, bool is_live);

/* ---- switch.c ---- */

/* As migrate_write() */
void migrate_switch(struct migrate_old *old, const struct migrate_spec *spec, FILE *out);

#endif
