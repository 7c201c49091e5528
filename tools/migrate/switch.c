/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * switch.c: the script that puts cotdb in the place of ocf:heartbeat:CTDB, and goes back (old.h).
 *
 * Either way it makes the whole change on a copy of the CIB first, while clients are served, so what is wrong with it
 * shows before anything is stopped. Then it stops the old resources, and hands the difference to Pacemaker in one
 * piece.
 *
 * The stop cannot be left to that piece. Pacemaker stops a deleted resource as an orphan, without its constraints: ctdbd
 * could end under smbd, and cotdb start while ctdbd still has the port and the socket.
 *
 * The databases are taken from the node that runs the script, so it must have the last commit. That is so if no smbd
 * outlives its ctdbd: Samba's resources are stopped on all nodes first. Where ctdbd runs Samba itself, this node is
 * stopped last.
 *
 * That piece also sets the cluster property PENDING, which is deleted when the databases have arrived. While it is set,
 * the script goes on from there, and does not take the other way: that would replace the databases with ones that lack
 * their content.
 */
#include "config.h"
#include "old.h"

#include <stdlib.h>
#include <strings.h>
#include "tools/common/clean.h"
#include "tools/common/text_list.h"

#define LAST	"cotdb-migrate-last"	/* the constraint that stops the other nodes first */
#define PENDING "cotdb-migrate-pending" /* "from:NODE", "back:DIR", or "back:" for --give-up */

/*
 * What is stopped gets its target-role in $cib.before, too, so that the difference fits the cluster's CIB also where
 * an old and a new resource have one name. --force keeps crm_resource from setting it on the clone instead, which
 * may have a filesystem in it.
 */
/* clang-format off */
static const char functions[] =
	"work=$(mktemp -d)\n"
	"cib=$work/cib held='' banned='' offline=''\n"
	"# After a failure before the push, what was stopped is started again\n"
	"trap 'rm -rf \"$work\"; unban; release $held' EXIT\n"
	"trap 'exit 1' HUP INT TERM\n"
	"\n"
	"fail() { echo \"$0: $*\" >&2; exit 1; }\n"
	"on() (export CIB_file=\"$1\"; shift; \"$@\")\n"
	"copy() {\n"
	"    cibadmin --query >\"$cib\"\n"
	"    cp \"$cib\" \"$cib.before\"\n"
	"    pending=$(on \"$cib\" crm_attribute --name " PENDING " --query --quiet --default none)\n"
	"}\n"
	"unfinished() {\n"
	"    [ \"$pending\" = back: ] && set -- --give-up || set -- --back \"${pending#back:}\"\n"
	"    fail \"the way back is not finished: run this script with $* again\"\n"
	"}\n"
	"pend() { on \"$cib\" crm_attribute --name " PENDING " --update \"$1\"; }\n"
	"has() {\n"
	"    on \"$cib\" cibadmin --query --xpath \"//primitive[@id='$1'][@type='$2' or @template]\" >/dev/null 2>&1\n"
	"}\n"
	"add() { on \"$cib\" cibadmin --create --scope \"$1\" --xml-text \"$2\"; }\n"
	"replace() { on \"$cib\" cibadmin --replace --scope resources --xml-text \"$1\"; }\n"
	"delete() {\n"
	"    ids=$(printf \"@id='%s' or \" \"$@\")\n"
	"    on \"$cib\" cibadmin --delete-all --force \\\n"
	"        --xpath \"/cib/configuration//*[${ids% or }][not(self::resource_ref or self::obj_ref)]\" ||\n"
	"        fail \"something else refers to one of these now, so nothing was changed: $*\"\n"
	"}\n"
	"primitives_differ_by() {\n"
	"    [ $(($(grep -c '<primitive ' \"$cib\") - $(grep -c '<primitive ' \"$cib.before\"))) = \"$1\" ] ||\n"
	"        fail \"the resources have changed since this script was written, so nothing was changed\"\n"
	"}\n"
	"set_on() { id=$1; shift; crm_resource --force --quiet --resource \"$id\" \"$@\" >/dev/null; }\n"
	"hold() { set_on \"$1\" --meta --set-parameter target-role --parameter-value Stopped; }\n"
	"release() { for id; do set_on \"$id\" --meta --delete-parameter target-role; done; }\n"
	"unban() {\n"
	"    [ -z \"$banned\" ] || cibadmin --delete --xml-text '<rsc_location id=\"" LAST "\"/>'\n"
	"    banned=\n"
	"}\n"
	"runs() {\n"
	"    crm_mon --output-as=xml >\"$cib.state\" || fail \"Pacemaker does not answer\"\n"
	"    grep -Eq \"<resource id=\\\"$1(:[0-9]+)?\\\" .* active=\\\"true\\\"\" \"$cib.state\"\n"
	"}\n"
	"stop() {\n"
	"    for id; do\n"
	"        if runs \"$id\"; then held=\"$held $id\"; fi\n"
	"        hold \"$id\"\n"
	"        on \"$cib.before\" hold \"$id\"\n"
	"    done\n"
	"    unban\n"
	"    crm_resource --wait\n"
	"    for id; do ! runs \"$id\" || fail \"Pacemaker has not stopped $id: see crm_mon\"; done\n"
	"}\n";

static const char push_crm[] =
	"    crm_diff --no-version --original \"$cib.before\" --new \"$cib\" >\"$cib.diff\" || [ $? = 1 ]\n"
	"    cibadmin --patch --xml-file \"$cib.diff\"\n";

static const char push_pcs[] =
	"    pcs cluster cib-push \"$cib\" diff-against=\"$cib.before\"\n";
/* clang-format on */

struct script {
	struct migrate_old *old;
	struct migrate_writer w;
	FILE *out;
	const char *ctdbd; /* the primitive */
	bool is_crm;
};

/* ---- words ---- */

/* Prints a blank, and then any text as one word of a command */
static void word(struct script *s, const char *text)
{
	char *quoted = migrate_quote(text);

	if (migrate_has_odd_characters(text))
		migrate_problem(s->old->c, s->ctdbd, 0,
				"'%.200s' contains a control character, or is not valid UTF-8",
				text);
	fprintf(s->out, " %s", quoted);
	free(quoted);
}

/* Prints a name that stands in XPath, in an expression or in a list of the shell */
static void name(struct script *s, const char *id)
{
	if (!migrate_is_name(id))
		migrate_problem(s->old->c, id, 0, "rename it: " MIGRATE_NAMES);
	fprintf(s->out, " %s", id);
}

static int daemons_count(const struct migrate_old *old)
{
	int n = 0;

	for (size_t d = 0; d < OLD_DAEMONS; d++)
		n += old->daemon[d] != NULL;
	return n;
}

static void samba_names(struct script *s, const char *command)
{
	bool has_any = false;

	for (size_t d = OLD_SMBD; d < OLD_DAEMONS; d++) {
		if (s->old->daemon[d] == NULL)
			continue;
		fputs(has_any ? "" : command, s->out);
		name(s, s->old->daemon[d]->id);
		has_any = true;
	}
	fputs(has_any ? "\n" : "", s->out);
}

/* Removes the blanks between elements, so that libxml2 indents them */
static void blanks_remove(xmlNode *parent)
{
	for (xmlNode *n = parent->children, *next; n != NULL; n = next) {
		next = n->next;
		if (n->type == XML_ELEMENT_NODE) {
			blanks_remove(n);
		} else if (n->type != XML_COMMENT_NODE) {
			xmlUnlinkNode(n);
			xmlFreeNode(n);
		}
	}
}

static void xml_command(struct script *s, const char *command, xmlNode *element)
{
	xmlBuffer *text = xmlBufferCreate();
	char *quoted, *rest;

	blanks_remove(element);
	if (text == NULL || xmlNodeDump(text, element->doc, element, 0, 1) < 0)
		abort();
	quoted = migrate_quote((const char *)xmlBufferContent(text));
	fprintf(s->out, "%s ", command);
	for (char *line = strtok_r(quoted, "\n", &rest); line != NULL;
	     line = strtok_r(NULL, "\n", &rest))
		print_line(s->out, "%s", line);
	free(quoted);
	xmlBufferFree(text);
}

static void section_add(struct script *s, xmlNode *section)
{
	char command[32];

	(void)snprintf(command, sizeof(command), "add %s", (const char *)section->name);
	if (child_of(section, NULL) != NULL)
		xml_command(s, command, section);
}

/* ---- the way there ---- */

static void head_write(struct script *s)
{
	struct migrate_writer *w = &s->w;

	fputs("#!/bin/sh\n", s->out);
	migrate_comment(w,
			"Replaces the resource %s (ocf:heartbeat:CTDB) with cotdb. Written by "
			"cotdb migrate from Pacemaker's configuration and %s.",
			s->ctdbd, w->spec->directory);
	migrate_comment(w, "%s", "");
	migrate_comment(w, "Read it, and run it as root on one node where ctdbd is running. Keep "
			   "it, in case you want to return to ctdbd.");
	migrate_comment(w, "%s", "");
	migrate_comment(w, "    sh SCRIPT               to cotdb, with the databases; then: %s",
			s->is_crm ? "crm resource start c_smbd" : "pcs resource enable c_smbd");
	migrate_comment(w, "    sh SCRIPT --back DIR    back to ctdbd, with the databases, which "
			   "are saved in DIR");
	migrate_comment(
	    w, "    sh SCRIPT --give-up     back to ctdbd, and to the databases that it had");
	fputs("set -eu\n\n", s->out);
}

/* A node that is offline cannot be asked, so smbd is banned from it until the admin has seen to its smb.conf */
static void smb_conf_ask(struct script *s)
{
	const struct cib *cib = s->old->cib;
	char **lines;
	size_t n = migrate_smb_conf_lines(s->old, &lines);

	if (n == 0)
		return;
	migrate_comment(&s->w, "The agent's stop deletes these lines of smb.conf. cotdb migrate "
			       "--smb-conf, on every node, keeps them:");
	for (size_t i = 0; i < n; i++)
		migrate_comment(&s->w, "    %s", lines[i]);
	text_list_free(lines, n);
	fputs("for node in", s->out);
	for (size_t i = 0; i < cib->n_nodes; i++)
		if (!cib->nodes[i].is_remote && cib->nodes[i].name != NULL &&
		    !cib_keeps_off(cib, (size_t)(s->old->daemon[OLD_CTDBD] - cib->primitives),
				   cib->nodes[i].name))
			word(s, cib->nodes[i].name);
	fputs("; do\n"
	      "    if ! crm_node --partition | tr ' ' '\\n' | grep -qxF \"$node\"; then\n"
	      "        offline=\"$offline $node\"\n"
	      "    elif ! attrd_updater --query --name " MIGRATE_KEPT
	      " --node \"$node\" 2>&1 | grep -q 'value=\"kept\"'; then\n"
	      "        fail \"run cotdb migrate --smb-conf on $node first, or its users would get "
	      "other uids\"\n"
	      "    fi\n"
	      "done\n",
	      s->out);
}

static void conditions_write(struct script *s)
{
	fputs("has", s->out);
	name(s, s->ctdbd);
	fprintf(s->out,
		" CTDB || fail \"the cluster has no resource %1$s any more\"\n"
		"if ! runs %1$s; then\n"
		"    echo \"$0: ctdbd is stopped already: the databases of this node have to be "
		"the newest\" >&2\n"
		"elif !",
		s->ctdbd);
	word(s, migrate_old_param(s->old, "ctdb_binary", "ctdb"));
	fputs(" pnn >/dev/null 2>&1; then\n"
	      "    fail \"run this on a node where ctdbd runs: the databases here may be old\"\n"
	      "fi\n",
	      s->out);
	smb_conf_ask(s);
	fputc('\n', s->out);
}

/* The addresses that stay get a failure-timeout unless they have one, and lose it on the way back */
static void failure_timeouts_write(struct script *s, bool is_back)
{
	const struct migrate_old *old = s->old;

	for (size_t i = 0; i < old->cib->n_primitives; i++) {
		const struct cib_primitive *p = &old->cib->primitives[i];
		const struct cib_value v = cib_meta(old->cib, p, "failure-timeout");

		if (!migrate_is_served(old, p) || cib_address_param(p) == NULL || v.text != NULL ||
		    v.open_set != NULL)
			continue;
		fputs("on \"$cib\" set_on", s->out);
		word(s, p->id);
		if (is_back) /* the admin may have deleted the address by then */
			fputs(" --meta --delete-parameter failure-timeout || true\n", s->out);
		else
			fprintf(s->out,
				" --meta --set-parameter failure-timeout --parameter-value %s\n",
				layout_address_failure_timeout(old->cib, p));
	}
}

static void change_write(struct script *s)
{
	struct migrate_old *old = s->old;
	struct migrate_writer *w = &s->w;

	migrate_comment(
	    w, "---- the old resources, and what names them; the way back has them in full");
	fputs("delete", s->out);
	for (size_t i = 0; i < old->gones; i++) {
		fputs(i % 6 == 5 ? " \\\n   " : "", s->out);
		name(s, attr_of(old->gone[i], "id"));
	}
	fprintf(s->out, "\nprimitives_differ_by %d\n\n", -daemons_count(old));
	fputs(s->is_crm ? "grep -v '^ *#' <<'END' | on \"$cib\" crm configure load update -\n" : "",
	      s->out);
	migrate_write_resources(w);
	fputc('\n', s->out);
	migrate_comment(w, "---- the constraints of the old resources");
	migrate_ties_write(old, w);
	fputs(s->is_crm ? "END\n" : "", s->out);
	section_add(s, old->tags);
	section_add(s, old->constraints);
	failure_timeouts_write(s, false);
	FOR_EACH_CHILD (section, xmlDocGetRootElement(old->added), NULL)
		FOR_EACH_CHILD (n, section, NULL)
			text_list_add(&w->made, &w->mades, "%s", attr_of(n, "id"));
	fputs("cotdb check --cib \"$cib\" || fail \"cotdb would not work like this, so "
	      "nothing was changed\"\n",
	      s->out);
	if (old->starts_smbd)
		fputs("for node in $offline; do\n"
		      "    on \"$cib\" set_on c_smbd --ban --node \"$node\"\n"
		      "    echo \"$0: $node is offline, so smbd is banned from it. Give it the "
		      "smb.conf of "
		      "this node; then: crm_resource --clear --resource c_smbd --node $node\" >&2\n"
		      "done\n",
		      s->out);
	fputc('\n', s->out);
}

/* Pacemaker bans a cloned group only as a whole, so a filesystem in it goes for that time, too */
static void others_stop(struct script *s)
{
	const char *clone = s->old->daemon[OLD_CTDBD]->clone_id;

	if ((!s->old->starts_smbd && !s->old->starts_winbindd) || clone == NULL)
		return;
	migrate_comment(&s->w, "ctdbd stops Samba itself. This node stops last, so it has "
			       "everything that the others have stored.");
	if (migrate_fate(s->old, clone).is == OLD_BELOW)
		migrate_comment(&s->w,
				"On the other nodes the rest of %s stops, too, and starts again.",
				clone);
	fprintf(s->out, "clone=%s", clone);
	if (!migrate_is_name(clone))
		migrate_problem(s->old->c, clone, 0, "rename it: " MIGRATE_NAMES);
	fputs(" here=$(crm_node --name) banned=yes\n"
	      "cibadmin --create --scope constraints --xml-text \"<rsc_location id='" LAST
	      "' rsc='$clone'>\n"
	      "  <rule id='" LAST "-rule' score='-INFINITY'>\n"
	      "    <expression id='" LAST
	      "-node' attribute='#uname' operation='ne' value='$here'/>\n"
	      "  </rule>\n"
	      "</rsc_location>\"\n"
	      "crm_resource --wait\n",
	      s->out);
}

/* The agent's default is /var/ctdb where only that directory is there */
static void dbdir_set(struct script *s)
{
	const char *directory = migrate_old_param(s->old, "ctdb_dbdir", NULL);

	if (directory == NULL) {
		fputs("[ -d /var/lib/ctdb ] && dbdir=/var/lib/ctdb || dbdir=/var/ctdb\n", s->out);
		return;
	}
	fputs("dbdir=$(printf %s", s->out);
	word(s, directory);
	fputs(")\n", s->out);
}

/* If cotdb has databases, they are from before a return to ctdbd, and so older than ctdbd's */
static void databases_write(struct script *s)
{
	migrate_comment(
	    &s->w, "The databases come from this node, so cotdb need not wait for offline nodes.");
	fputs("for _ in $(seq 30); do\n"
	      "    if cotdb recovery --wait 2s; then break; fi\n"
	      "    cotdb begin || cotdb accept-loss --yes || true\n"
	      "done >/dev/null 2>&1\n"
	      "cotdb migrate --databases --replace \"$dbdir/persistent\" ||\n"
	      "    fail \"do not start Samba yet: run this script again, or go "
	      "back with --give-up\"\n"
	      "crm_attribute --name " PENDING " --delete >/dev/null\n",
	      s->out);
}

static void forward_write(struct script *s)
{
	fputs("replace_ctdbd() {\n", s->out);
	conditions_write(s);
	change_write(s);
	migrate_comment(&s->w, "---- from here on clients are disconnected");
	samba_names(s, "stop");
	others_stop(s);
	fprintf(s->out, "stop %s\npend \"from:$(crm_node --name)\"\npush\n}\n\n", s->ctdbd);
	fputs("there() {\n"
	      "copy\n"
	      "case $pending in\n"
	      "none) replace_ctdbd ;;\n"
	      "back:*) unfinished ;;\n"
	      "\"from:$(crm_node --name)\")\n"
	      "    crm_resource --wait\n"
	      "    ! runs p_smbd || fail \"cotdb does not have the databases yet: stop c_smbd "
	      "first\" ;;\n"
	      "*) fail \"this was begun on ${pending#from:}: run the script there\" ;;\n"
	      "esac\n",
	      s->out);
	databases_write(s);
	fprintf(s->out, "echo 'cotdb has the databases. Now start Samba: %s'\n}\n\n",
		s->is_crm ? "crm resource start c_smbd" : "pcs resource enable c_smbd");
}

/* ---- the way back ---- */

/* An admin may have stopped a resource before the script was written */
static void stops_remove(xmlNode *parent)
{
	for (xmlNode *n = child_of(parent, NULL), *next; n != NULL; n = next) {
		next = next_of(n->next, NULL);
		if (migrate_is_stop(n)) {
			xmlUnlinkNode(n);
			xmlFreeNode(n);
		} else {
			stops_remove(n);
		}
	}
}

/* Copies a clone of a group, or a group, with its daemons not stopped; its other members stay as they were */
static xmlNode *group_copy(const struct migrate_old *old, xmlNode *list, const xmlNode *outer)
{
	xmlNode *copy = migrate_copy_to(list, outer, true);
	xmlNode *group = is_element(copy, "group") ? copy : child_of(copy, "group");

	for (xmlNode *n = child_of(group, "primitive"); n != NULL;
	     n = next_of(n->next, "primitive"))
		if (migrate_fate(old, attr_of(n, "id")).is == OLD_REPLACED)
			stops_remove(n);
	return copy;
}

/* Groups that have kept members come first: the others may share sets with what was in them */
static void originals_write(struct script *s)
{
	static const char *const sections[] = { "resources", "tags", "constraints" };
	const struct migrate_old *old = s->old;
	xmlNode *list = migrate_element_new(s->old, "resources");

	for (size_t d = 0; d < OLD_DAEMONS; d++) {
		bool is_new = old->daemon[d] != NULL && !migrate_is_gone(old, old->daemon[d]->xml);

		for (size_t k = 0; k < d && is_new; k++)
			is_new =
			    old->daemon[k] == NULL || old->daemon[k]->xml != old->daemon[d]->xml;
		if (is_new)
			xml_command(s, "replace", group_copy(old, list, old->daemon[d]->xml));
	}
	xmlFreeNode(list);
	for (size_t i = 0; i < sizeof(sections) / sizeof(sections[0]); i++) {
		list = migrate_element_new(s->old, sections[i]);
		FOR_EACH_CHILD (n, child_of(cib_configuration(old->cib), sections[i]), NULL)
			if (migrate_is_gone(old, n))
				stops_remove(migrate_copy_to(list, n, true));
		section_add(s, list);
		xmlFreeNode(list);
	}
}

/* is_on: the parameters get their old values; otherwise ctdbd does not start Samba */
static void manages_set(struct script *s, bool is_on)
{
	const struct {
		const char *name;
		bool is_set;
	} params[] = { { "ctdb_manages_samba", s->old->starts_smbd },
		       { "ctdb_manages_winbind", s->old->starts_winbindd } };

	for (size_t i = 0; i < sizeof(params) / sizeof(params[0]); i++)
		if (params[i].is_set)
			fprintf(s->out,
				"on \"$cib\" set_on %s --set-parameter %s --parameter-value %s\n",
				s->ctdbd, params[i].name,
				is_on ? migrate_old_param(s->old, params[i].name, "yes") : "no");
}

static void back_write(struct script *s)
{
	migrate_comment(&s->w, "==== The way back. $1: a directory for the databases, or nothing");
	fputs("replace_cotdb() {\n"
	      "has p_cotdb cotdbd || fail \"the cluster has no resource p_cotdb\"\n"
	      "if [ -n \"$1\" ] && [ \"$pending\" != none ]; then\n"
	      "    fail \"cotdb has not imported ctdbd's databases: run this script without "
	      "arguments, or with --give-up. If you have brought them over yourself: crm_attribute "
	      "--name " PENDING " --delete\"\n"
	      "fi\n"
	      "for file in ${1:+\"$1\"/*.bak}; do\n"
	      "    [ ! -e \"$file\" ] || fail \"$1 has databases already: use another directory\"\n"
	      "done\n"
	      "on \"$cib\" set_on c_smbd --clear\ndelete",
	      s->out);
	for (size_t i = 0; i < s->w.mades; i++) {
		fputs(i % 6 == 5 ? " \\\n   " : "", s->out);
		name(s, s->w.made[i]);
	}
	fputc('\n', s->out);
	originals_write(s);
	failure_timeouts_write(s, true);
	fprintf(s->out, "primitives_differ_by %d\n", daemons_count(s->old) - (int)s->w.ids);
	migrate_comment(&s->w, "Samba waits until ctdbd has the databases, or it would allocate "
			       "uids that are in use.");
	for (size_t d = OLD_SMBD; d < OLD_DAEMONS; d++)
		if (s->old->daemon[d] != NULL)
			fprintf(s->out, "on \"$cib\" hold %s\n", s->old->daemon[d]->id);
	manages_set(s, false);
	fputs("stop p_smbd\n"
	      "if [ -n \"$1\" ]; then\n"
	      "    cotdb migrate --back \"$1\"\n"
	      "    [ ! -d \"$dbdir/persistent\" ] || cp -a \"$dbdir/persistent\" \"$1/ctdbd-had\"\n"
	      "fi\n"
	      "stop p_cotdb\n"
	      "pend \"back:$1\"\n"
	      "push\n"
	      "}\n\n"
	      "back() {\n"
	      "copy\n"
	      "case $pending in\n"
	      "\"back:$1\") crm_resource --wait ;;\n"
	      "back:*) unfinished ;;\n"
	      "*) replace_cotdb \"$1\" ;;\n"
	      "esac\n"
	      "for file in ${1:+\"$1\"/*.bak}; do\n   ",
	      s->out);
	word(s, migrate_old_param(s->old, "ctdb_binary", "ctdb"));
	fputs(" restoredb \"$file\" || fail \"$file is not restored, so Samba stays stopped: run "
	      "this again when ctdbd is healthy\"\ndone\ncopy\n",
	      s->out);
	samba_names(s, "on \"$cib\" release");
	manages_set(s, true);
	fputs("on \"$cib\" crm_attribute --name " PENDING " --delete >/dev/null\npush\n}\n\n",
	      s->out);
}

/* ---- all of it ---- */

static void carried_fill(struct script *s, char **nmbd, char **addresses)
{
	const struct migrate_old *old = s->old;
	const struct cib_primitive *p = old->daemon[OLD_NMBD];
	const char *most = cib_clone_meta(old->cib, old->daemon[OLD_CTDBD], "clone-max").text;

	*nmbd = NULL;
	if (p != NULL)
		*nmbd = text_format("%s:%s", p->cls, p->type);
	*addresses = migrate_cloned_addresses(old);
	s->w.carried = (struct migrate_carried){
		.has_constraints = true,
		.has_smbd = old->starts_smbd || old->daemon[OLD_SMBD] != NULL,
		.has_winbindd = old->starts_winbindd || old->daemon[OLD_WINBINDD] != NULL,
		.nmbd_agent = *nmbd,
		.nmbd_service = migrate_old_param(old, "ctdb_service_nmb", NULL),
		.smb_conf = old->starts_smbd ? migrate_old_param(old, "smb_conf", NULL) : NULL,
		.service_addresses = **addresses != '\0' ? *addresses : NULL,
		.config_dir = migrate_old_param(old, "ctdb_config_dir", NULL),
		.clone_max = cib_score(most),
	};
}

void migrate_switch(struct migrate_old *old, const struct migrate_spec *spec, FILE *out)
{
	struct script s = {
		.old = old,
		.w = { .c = old->c, .spec = spec, .out = out },
		.out = out,
		.ctdbd = old->daemon[OLD_CTDBD]->id,
		.is_crm = spec->output == LAYOUT_CRM,
	};
	char *nmbd, *addresses;

	migrate_old_settings(old);
	migrate_ties(old, spec);
	carried_fill(&s, &nmbd, &addresses);
	migrate_places(old, migrate_has_nmbd(&s.w));
	head_write(&s);
	migrate_write_settings(&s.w);
	forward_write(&s);
	back_write(&s);
	migrate_comment(&s.w, "==== What both ways use. The change is made on a copy, $cib, and "
			      "pushed in one piece.");
	dbdir_set(&s);
	fputs(functions, out);
	fprintf(out, "push() {\n%s    held=\n    crm_resource --wait\n}\n",
		s.is_crm ? push_crm : push_pcs);
	fputs("\ncase $#:${1-}:${2:+DIR} in\n"
	      "0::) there ;;\n"
	      "2:--back:DIR) back \"$2\" ;;\n"
	      "1:--give-up:) back '' ;;\n"
	      "*) fail \"the arguments are: none, --back DIR, or --give-up\" ;;\n"
	      "esac\n",
	      out);
	migrate_ids_check(old, &s.w);
	migrate_writer_free(&s.w);
	free(nmbd);
	free(addresses);
}
