/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * old.c: finds the resources of ctdbd and Samba in a CIB (old.h).
 *
 * The guides of SUSE and Red Hat have them in one cloned group, or ctdbd in a clone and Samba's daemons in others. All
 * of these are replaced. A group that has other members, too, keeps those.
 *
 * What is said here of the agent is from its source, heartbeat/CTDB.in of resource-agents, with ctdbd 4.9 or later.
 */
#include "config.h"
#include "old.h"

#include <search.h>
#include <stdlib.h>

#include "tools/common/text_list.h"

#define AS_BEFORE  "cotdb migrate --smb-conf keeps it in smb.conf, if ctdb_manages_samba is true."
#define NO_SERVICE "ocf:cotdb:smbd starts Samba's programs itself."
#define NO_PROGRAM "cotdb's agent needs no such setting."

#define PARAMETER(name, place, use, text)                                                          \
	{                                                                                          \
		MIGRATE_PARAMETER, name, MIGRATE_##place, MIGRATE_##use, text                      \
	}
static const struct migrate_row parameters[] = {
	PARAMETER("ctdb_recovery_lock", COTDB, LOCK, "Corresponds to the parameter recovery_lock."),
	PARAMETER("ctdb_debuglevel", COTDB, LOG_LEVEL, "Corresponds to the parameter log_level."),
	PARAMETER("ctdb_logfile", COTDB, LOG_FILE, "Corresponds to the parameter log_file."),
	PARAMETER("ctdb_dbdir", COTDB, NONE,
		  "cotdb has its own directories; this script imports the databases."),
	PARAMETER(
	    "ctdb_socket", COTDB, NONE,
	    "ctdbd does not use it: it listens where Samba was built to look, as cotdb does."),
	PARAMETER("ctdb_config_dir", SCRIPTS, NONE,
		  "Corresponds to the parameter config_dir of ocf:cotdb:events."),
	PARAMETER("ctdb_binary", COTDB, NONE, NO_PROGRAM),
	PARAMETER("ctdbd_binary", COTDB, NONE, NO_PROGRAM),
	PARAMETER("ctdb_rundir", COTDB, NONE, NO_PROGRAM),
	PARAMETER("ctdb_timeout", COTDB, NONE, NO_PROGRAM),
	PARAMETER("ctdb_monitor_free_memory", OTHER, NONE, "ctdbd does not use it."),
	PARAMETER("ctdb_max_open_files", OTHER, NONE,
		  "Corresponds to LimitNOFILE of pacemaker.service; resources inherit its limits."),
	PARAMETER("ctdb_start_as_disabled", CLUSTER, NONE,
		  "A node serves as soon as it can; use standby to prevent that."),
	PARAMETER("ctdb_manages_samba", SMBD, NONE, "ocf:cotdb:smbd runs smbd."),
	PARAMETER("ctdb_manages_winbind", SMBD, NONE,
		  "If true, ocf:cotdb:smbd runs winbindd, too."),
	PARAMETER("ctdb_service_smb", SMBD, NONE, NO_SERVICE),
	PARAMETER("ctdb_service_winbind", SMBD, NONE, NO_SERVICE),
	PARAMETER("ctdb_service_nmb", SMBD, NONE,
		  "Names the service by which Pacemaker runs nmbd, if ctdbd ran it."),
	PARAMETER(
	    "ctdb_samba_skip_share_check", SMBD, NONE,
	    "ocf:cotdb:smbd probes smbd over SMB, and does not check the shares' directories."),
	PARAMETER("smb_conf", SMBD, NONE,
		  "Corresponds to the parameter config, if ctdb_manages_samba is true."),
	PARAMETER("smb_private_dir", SMBD, NONE, AS_BEFORE),
	PARAMETER("smb_passdb_backend", SMBD, NONE, AS_BEFORE),
	PARAMETER("smb_idmap_backend", SMBD, NONE, AS_BEFORE),
	PARAMETER("smb_fileid_algorithm", SMBD, NONE, AS_BEFORE),
	PARAMETER(NULL, OTHER, NONE, "ocf:heartbeat:CTDB has no such parameter."),
};

/* ---- XML ---- */

void migrate_attr_set(xmlNode *element, const char *name, const char *value)
{
	if (value == NULL)
		(void)xmlUnsetProp(element, (const xmlChar *)name);
	else if (xmlSetProp(element, (const xmlChar *)name, (const xmlChar *)value) == NULL)
		abort();
}

xmlNode *migrate_copy_to(xmlNode *parent, const xmlNode *element, bool is_deep)
{
	xmlNode *copy = xmlDocCopyNode((xmlNode *)(uintptr_t)element, parent->doc, is_deep ? 1 : 2);

	if (copy == NULL || xmlAddChild(parent, copy) == NULL)
		abort();
	return copy;
}

xmlNode *migrate_element_new(const struct migrate_old *old, const char *name)
{
	return allocated(xmlNewDocNode(old->added, NULL, (const xmlChar *)name, NULL));
}

bool migrate_is_gone(const struct migrate_old *old, const xmlNode *n)
{
	for (size_t i = 0; i < old->gones; i++)
		if (old->gone[i] == n)
			return true;
	return false;
}

void migrate_gone_add(struct migrate_old *old, const xmlNode *element)
{
	if (migrate_is_gone(old, element))
		return;
	old->gone = migrate_grow(old->gone, old->gones, sizeof(const xmlNode *));
	old->gone[old->gones++] = element;
}

/* ---- what becomes of a resource ---- */

static bool is_same(const char *a, const char *b)
{
	return a != NULL && b != NULL && strcmp(a, b) == 0;
}

bool migrate_is_in(const struct cib_primitive *p, const char *id)
{
	return is_same(p->id, id) || is_same(p->group_id, id) || is_same(p->clone_id, id);
}

/* Returns OLD_DAEMONS if the resource is none of the daemons */
static enum migrate_daemon daemon_of(const struct migrate_old *old, const struct cib_primitive *p)
{
	enum migrate_daemon d = OLD_CTDBD;

	while (d < OLD_DAEMONS && old->daemon[d] != p)
		d++;
	return d;
}

/* The members of a resource */
struct members {
	struct migrate_fate fate;
	const struct cib_primitive *before, *behind, *between; /* members other than the daemons */
	const struct cib_primitive *daemon;
};

static struct members members_of(const struct migrate_old *old, const char *id)
{
	struct members m = { .daemon = NULL };

	for (size_t i = 0; i < old->cib->n_primitives; i++) {
		const struct cib_primitive *p = &old->cib->primitives[i];
		enum migrate_daemon d = daemon_of(old, p);

		if (!migrate_is_in(p, id))
			continue;
		if (d == OLD_DAEMONS) {
			*(m.daemon == NULL ? &m.before : &m.behind) = p;
			continue;
		}
		m.fate.has[d] = true;
		m.daemon = p;
		m.between = m.behind;
	}
	return m;
}

/* A group that is not cloned keeps its addresses, so nothing changes for its constraints */
struct migrate_fate migrate_fate(const struct migrate_old *old, const char *id)
{
	struct members m = members_of(old, id);

	if (m.daemon != NULL && m.before == NULL && m.behind == NULL)
		m.fate.is = OLD_REPLACED;
	else if (m.daemon != NULL && m.daemon->clone_id != NULL)
		m.fate.is = m.before != NULL ? OLD_BELOW : OLD_ABOVE;
	return m.fate;
}

const xmlNode *migrate_tag(const struct migrate_old *old, const char *id)
{
	FOR_EACH_CHILD (tag, child_of(cib_configuration(old->cib), "tags"), "tag")
		if (is_same(attr_of(tag, "id"), id))
			return tag;
	return NULL;
}

/* The element of a primitive, which may be nested in other resources */
static const xmlNode *element_of(const xmlNode *outer, const char *id)
{
	const xmlNode *found = NULL;

	if (is_element(outer, "primitive"))
		return is_same(attr_of(outer, "id"), id) ? outer : NULL;
	FOR_EACH_CHILD (n, outer, NULL)
		found = found != NULL ? found : element_of(n, id);
	return found;
}

static bool is_touched(struct migrate_old *old, const xmlNode *by, const char *id)
{
	for (size_t d = 0; d < OLD_DAEMONS; d++) {
		const struct cib_primitive *p = old->daemon[d];

		if (p != NULL && is_same(attr_of(element_of(p->xml, p->id), "template"), id))
			migrate_problem(
			    old->c, attr_of(by, "id"), 0,
			    "it refers to %s through the template %s: name the resource instead",
			    p->id, id);
	}
	return migrate_fate(old, id).is != OLD_UNTOUCHED;
}

static bool is_named(struct migrate_old *old, const xmlNode *by, const char *id)
{
	bool is = is_touched(old, by, id);

	FOR_EACH_CHILD (ref, migrate_tag(old, id), "obj_ref")
		is |= is_touched(old, by, attr_of(ref, "id"));
	return is;
}

bool migrate_is_concerned(struct migrate_old *old, const xmlNode *element)
{
	static const char *const names[] = { "rsc", "with-rsc", "first", "then" };
	bool is = is_element(element, "tag") && is_named(old, element, attr_of(element, "id"));

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		is |= is_named(old, element, attr_of(element, names[i]));
	FOR_EACH_CHILD (set, element, "resource_set")
		FOR_EACH_CHILD (ref, set, "resource_ref")
			is |= is_named(old, element, attr_of(ref, "id"));
	return is;
}

/* ---- what stays in the CIB ---- */

static bool is_reference(const xmlNode *n)
{
	return is_element(n, "resource_ref") || is_element(n, "obj_ref");
}

enum { ID_FREE, ID_STAYS, ID_GOES };

static void ids_note(const struct migrate_old *old, void **ids, const xmlNode *parent, size_t fate)
{
	FOR_EACH_CHILD (n, parent, NULL) {
		size_t own = migrate_is_gone(old, n) ? ID_GOES : fate;

		if (attr_of(n, "id") != NULL && !is_reference(n))
			*migrate_number(ids, attr_of(n, "id")) = own;
		ids_note(old, ids, n, own);
	}
}

/* Sets, operations and rules can be shared, and access rights name resources */
static void references_check(struct migrate_old *old, void **ids, const xmlNode *parent,
			     const char *owner)
{
	FOR_EACH_CHILD (n, parent, NULL) {
		const char *to =
		    attr_of(n, is_element(n, "acl_permission") ? "reference" : "id-ref");
		const char *id = attr_of(n, "id") != NULL ? attr_of(n, "id") : owner;

		if (migrate_is_gone(old, n))
			continue;
		if (to != NULL && *migrate_number(ids, to) == ID_GOES)
			migrate_problem(
			    old->c, id, 0,
			    "it refers to %s, which has to be deleted: change that first", to);
		references_check(old, ids, n, id);
	}
}

/* crmsh would replace an existing object that has the id of a new one */
void migrate_ids_check(struct migrate_old *old, const struct migrate_writer *w)
{
	const xmlNode *configuration = cib_configuration(old->cib);
	void *ids = NULL;

	ids_note(old, &ids, configuration, ID_STAYS);
	references_check(old, &ids, configuration, "CIB");
	for (size_t i = 0; i < w->mades && cib_cotdb(old->cib) == NULL; i++) {
		size_t *fate = migrate_number(&ids, w->made[i]);

		if (*fate == ID_STAYS)
			migrate_problem(old->c, w->made[i], 0,
					"the script needs this id: rename the element that has it");
		*fate = ID_STAYS;
	}
	tdestroy(ids, free);
}

/* ---- the agent's parameters ---- */

const char *migrate_old_param(const struct migrate_old *old, const char *name, const char *dflt)
{
	const char *value = cib_param(old->daemon[OLD_CTDBD], name).text;

	return value != NULL && *value != '\0' ? value : dflt;
}

/* ocf_is_true() of ocf-shellfuncs, which differs from Pacemaker's booleans */
static bool is_set(const struct migrate_old *old, const char *name)
{
	static const char *const yes[] = { "yes",  "true", "1",	 "YES", "TRUE",
					   "True", "ja",   "on", "ON" };

	for (size_t i = 0; i < sizeof(yes) / sizeof(yes[0]); i++)
		if (strcmp(migrate_old_param(old, name, "no"), yes[i]) == 0)
			return true;
	return false;
}

/* The agent writes ctdb.conf and script.options anew at each start, and enables these two scripts or disables them */
static void overwritten_void(struct migrate_config *c)
{
	for (size_t k = 0; k < c->items; k++) {
		struct migrate_item *i = &c->item[k];
		enum migrate_use use = i->row != NULL ? i->row->use : MIGRATE_NONE;

		if (strcmp(i->file, "ctdb.conf") == 0 || strcmp(i->file, "script.options") == 0 ||
		    use == MIGRATE_SAMBA || use == MIGRATE_WINBIND)
			migrate_void(i,
				     "ocf:heartbeat:CTDB overwrites it, so its parameters count.");
	}
}

void migrate_old_settings(struct migrate_old *old)
{
	const struct cib_primitive *p = old->daemon[OLD_CTDBD];

	overwritten_void(old->c);
	for (size_t i = 0; i < p->n_params; i++) {
		const struct cib_pair *pair = &p->params[i];
		const struct migrate_row *row = parameters;

		if (pair->name == NULL || pair->value == NULL || *pair->value == '\0' ||
		    cib_param(p, pair->name).text != pair->value)
			continue;
		while (row->name != NULL && strcmp(row->name, pair->name) != 0)
			row++;
		migrate_add(old->c, MIGRATE_FILE, p->id, 0, pair->name, pair->value, false)->row =
		    row;
	}
}

/* ---- finding ---- */

/* Pacemaker ensures that elements have ids, but a file may contain anything */
static bool ids_are_there(struct migrate_old *old, const xmlNode *parent)
{
	static const char *const named[] = { "primitive", "group",   "clone",	    "master",
					     "tag",	  "obj_ref", "resource_ref" };
	bool are = true;

	FOR_EACH_CHILD (n, parent, NULL) {
		bool needs_id = is_element(parent, "constraints");

		for (size_t i = 0; i < sizeof(named) / sizeof(named[0]); i++)
			needs_id |= is_element(n, named[i]);
		if (needs_id && attr_of(n, "id") == NULL) {
			migrate_problem(old->c, "CIB", 0, "an element %s has no id",
					(const char *)n->name);
			are = false;
		}
		are &= ids_are_there(old, n);
	}
	return are;
}

static enum migrate_daemon daemon_run_by(const struct cib_primitive *p)
{
	bool is_ocf = is_same(p->cls, "ocf");

	return p->is_in_bundle		   ? OLD_DAEMONS
	       : cib_is_ctdbd(p) && is_ocf ? OLD_CTDBD
	       : cib_is_smbd(p) && !is_ocf ? OLD_SMBD
	       : cib_is_winbindd(p)	   ? OLD_WINBINDD
	       : cib_is_nmbd(p)		   ? OLD_NMBD
					   : OLD_DAEMONS;
}

static void group_check(struct migrate_old *old, const struct cib_primitive *daemon)
{
	struct members m = members_of(old, daemon->group_id);
	const struct cib_primitive *other = m.between != NULL  ? m.between
					    : m.before != NULL ? m.behind
							       : NULL;

	if (daemon != m.daemon) /* once for a group */
		return;
	if (daemon->clone_id != NULL && other != NULL)
		migrate_problem(old->c, daemon->group_id, 0,
				"cotdb's clones cannot be in the middle of a group: move %s to a "
				"clone of its own",
				other->id);
	for (size_t i = 0; i < old->cib->n_primitives && daemon->clone_id == NULL; i++) {
		other = &old->cib->primitives[i];
		if (migrate_is_in(other, daemon->group_id) && !cib_is_address(other) &&
		    daemon_of(old, other) == OLD_DAEMONS)
			migrate_problem(old->c, daemon->group_id, 0,
					"it puts %s on one node with %s, but cotdb runs Samba on "
					"all nodes: take %s out of the group",
					daemon->id, other->id, daemon->id);
	}
}

bool migrate_is_stop(const xmlNode *n)
{
	const char *value = attr_of(n, "value");

	return is_element(n, "nvpair") && is_same(attr_of(n, "name"), "target-role") &&
	       value != NULL && strcasecmp(value, "Stopped") == 0;
}

/* Whether the resource is stopped by target-role of the clone or group itself, or of the group in it */
static bool is_stopped(const xmlNode *outer)
{
	FOR_EACH_CHILD (set, outer, "meta_attributes")
		FOR_EACH_CHILD (n, set, "nvpair")
			if (migrate_is_stop(n))
				return true;
	return child_of(outer, "group") != NULL && is_stopped(child_of(outer, "group"));
}

static void daemon_take(struct migrate_old *old, const struct cib_primitive *p)
{
	enum cib_hands_off why = cib_hands_off(old->cib, p, NULL);
	bool is_alone = migrate_fate(old, attr_of(p->xml, "id")).is == OLD_REPLACED;

	migrate_gone_add(old, is_alone ? p->xml : element_of(p->xml, p->id));
	if (p->group_id != NULL)
		group_check(old, p);
	if (p == old->daemon[OLD_CTDBD] && migrate_fate(old, p->clone_id).is == OLD_BELOW &&
	    is_stopped(p->xml))
		migrate_problem(
		    old->c, p->clone_id, 0,
		    "it is stopped, but cotdb needs the members that remain in it: start it");
	if (why != CIB_MANAGED)
		migrate_problem(old->c, p->id, 0, "Pacemaker would not stop it: %s",
				cib_hands_off_text(why));
}

static void agent_check(struct migrate_old *old)
{
	const struct cib_primitive *p = old->daemon[OLD_CTDBD], *cotdb = cib_cotdb(old->cib);

	if (cotdb != NULL)
		migrate_problem(old->c, p->id, 0,
				"the cluster already has cotdb, as %s: cotdb check says what to do",
				cotdb->id);
	if (p->clone_id == NULL)
		migrate_problem(old->c, p->id, 0, "it is not a clone, so it runs on one node only");
	for (size_t i = 0; i < p->n_params; i++) {
		const char *name = p->params[i].name;

		if (name != NULL && p->params[i].ruled != NULL &&
		    cib_param(p, name).open_set != NULL)
			migrate_problem(old->c, p->id, 0,
					"%s depends on a rule: give it one value for all nodes",
					name);
	}
}

static void added_make(struct migrate_old *old)
{
	xmlNode *root;

	old->added = allocated(xmlNewDoc((const xmlChar *)"1.0"));
	root = allocated(xmlNewDocNode(old->added, NULL, (const xmlChar *)"configuration", NULL));
	(void)xmlDocSetRootElement(old->added, root);
	old->tags = allocated(xmlNewChild(root, NULL, (const xmlChar *)"tags", NULL));
	old->constraints = allocated(xmlNewChild(root, NULL, (const xmlChar *)"constraints", NULL));
}

bool migrate_old_find(struct migrate_old *old, const struct cib *cib, struct migrate_config *c)
{
	bool has_agent = false;

	*old = (struct migrate_old){ .c = c, .cib = cib };
	for (size_t i = 0; i < cib->n_primitives; i++)
		has_agent |= daemon_run_by(&cib->primitives[i]) == OLD_CTDBD;
	if (!has_agent || !ids_are_there(old, cib_configuration(cib)))
		return false;
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];
		enum migrate_daemon d = daemon_run_by(p);

		if (d != OLD_DAEMONS && old->daemon[d] != NULL)
			migrate_problem(
			    c, p->id, 0,
			    "%s runs the same daemon: delete the one that is not in use",
			    old->daemon[d]->id);
		else if (d != OLD_DAEMONS)
			old->daemon[d] = p;
	}
	old->starts_smbd = is_set(old, "ctdb_manages_samba");
	old->starts_winbindd = is_set(old, "ctdb_manages_winbind");
	added_make(old);
	agent_check(old);
	for (size_t d = 0; d < OLD_DAEMONS; d++)
		if (old->daemon[d] != NULL)
			daemon_take(old, old->daemon[d]);
	return true;
}

void migrate_old_free(struct migrate_old *old)
{
	free(old->gone);
	free(old->served);
	xmlFreeDoc(old->added);
}
