/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * write.c: the commands that put a ctdbd's cluster under Pacemaker, as a shell script for an admin to read and
 * run. All of them change the configuration in one go, so Pacemaker never sees half of it.
 */
#include "write.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "addresses.h"
#include "tools/common/text_list.h"

/* ---- what surrounds the commands ---- */

static void head_write(struct migrate_writer *w)
{
	fputs("#!/bin/sh\n", w->out);
	migrate_comment(w,
			"Puts cotdb, Samba and the public addresses under Pacemaker, as ctdbd had "
			"them. Written by cotdb "
			"migrate from %s.",
			w->spec->directory);
	migrate_comment(w, "%s", "");
	migrate_comment(w,
			"Read it, adjust it as needed, and run it once, as root, on one node. "
			"corosync and Pacemaker must be running on all nodes. %s",
			w->spec->output == LAYOUT_CRM
			    ? "Resources of the same names are replaced."
			    : "Nothing is changed if there are resources of the same names.");
	migrate_comment(w, "%s", "");
	migrate_comment(w, "Configure fencing first: cotdb does not start without it, and ctdbd's "
			   "configuration does not name your fencing devices.");
	if (w->spec->cib_note != NULL) {
		migrate_comment(w, "%s", "");
		migrate_comment(w, "%s", w->spec->cib_note);
	}
	fputs("set -eu\n\n", w->out);
}

/* ctdbd numbers nodes by their lines; cotdb's number is corosync's nodeid minus 1 */
static void nodes_write(struct migrate_writer *w)
{
	const struct migrate_config *c = w->c;

	migrate_comment(w, "---- corosync");
	if (c->nodes == 0)
		migrate_comment(w, "There is no nodes file: corosync.conf lists the nodes.");
	else
		migrate_comment(
		    w,
		    "nodes: corosync.conf lists them. With these nodeids they keep their numbers:");
	for (size_t i = 0; i < c->nodes; i++)
		if (!c->node[i].is_commented)
			migrate_comment(w,
					"    node { name: HOSTNAME  nodeid: %u  ring0_addr: %s }",
					c->node[i].number + 1, c->node[i].address);
	migrate_explain(w, MIGRATE_CLUSTER);
	fputc('\n', w->out);
}

static bool has_made(const struct migrate_writer *w, const char *id)
{
	for (size_t i = 0; i < w->mades; i++)
		if (strcmp(w->made[i], id) == 0)
			return true;
	return false;
}

/* pcs does not delete a clone that is in a resource set (0.11.5), so the addresses' constraints go first. The addresses
 * are disabled, or they would start then. */
static void pcs_addresses_untie(struct migrate_writer *w)
{
	fputs(" pcs resource disable", w->out);
	for (size_t i = 0; i < w->ids; i++)
		if (strncmp(w->id[i], "p_ip", strlen("p_ip")) == 0)
			fprintf(w->out, " %s", w->id[i]);
	fputs(" && pcs constraint delete " LAYOUT_IPS_ORDER " " LAYOUT_IPS_PLACE " &&", w->out);
}

static void end_write(struct migrate_writer *w)
{
	bool is_crm = w->spec->output == LAYOUT_CRM;

	layout_print_end(w->out, w->spec->output);
	fputc('\n', w->out);
	migrate_comment(
	    w,
	    "Next, import the databases from a directory with ctdbd's files, and then start smbd:");
	migrate_comment(w, "    cotdb migrate --databases DIR");
	migrate_comment(w, is_crm ? "    crm resource start c_smbd"
				  : "    pcs resource enable c_smbd");
	/* This is one line, so that doc/migration.md can run it. A resource is deleted before those that it needs, or
	 * it would start. */
	migrate_comment(
	    w, "To delete all these resources again, when c_smbd and c_cotdb are stopped:");
	fputc('#', w->out);
	if (has_made(w, MIGRATE_ALERT))
		fputs(is_crm ? " crm configure delete " MIGRATE_ALERT " &&"
			     : " pcs alert remove " MIGRATE_ALERT " &&",
		      w->out);
	if (!is_crm && has_made(w, LAYOUT_IPS_PLACE))
		pcs_addresses_untie(w);
	fputs(is_crm ? " crm configure delete --force" : " for id in", w->out);
	for (size_t i = w->ids; i-- > 0;)
		fprintf(w->out, " %s", w->id[i]);
	fputs(is_crm ? "\n" : "; do pcs resource delete $id || break; done\n", w->out);
}

/* ---- the daemon ---- */

typedef char *meaning(struct migrate_config *c, const struct migrate_item *i);

/* Adds a parameter, if the setting with this use needs one; returns whether it does */
static bool setting_param(struct migrate_writer *w, struct layout_object *p, const char *name,
			  enum migrate_use use, meaning *value_of)
{
	const struct migrate_item *i = migrate_find(w->c, use);
	char *value = value_of(w->c, i);

	if (value == NULL)
		return false;
	migrate_param(w, p, i, name, value);
	free(value);
	return true;
}

static void lock_param(struct migrate_writer *w, struct layout_object *p)
{
	if (!setting_param(w, p, "recovery_lock", MIGRATE_LOCK, migrate_lock))
		migrate_comment(w, "ctdbd had no lock. Add 'recovery_lock=DIR/.cotdb/lock', where "
				   "DIR is the mount point of the cluster "
				   "filesystem: it proves that the nodes share that filesystem.");
}

static void log_params(struct migrate_writer *w, struct layout_object *p)
{
	(void)setting_param(w, p, "log_level", MIGRATE_LOG_LEVEL, migrate_log_level);
	if (!setting_param(w, p, "log_file", MIGRATE_LOG_FILE, migrate_log_file))
		migrate_comment(w, "cotdb logs to syslog; for a file, add log_file=FILE.");
}

static void tunables_param(struct migrate_writer *w, struct layout_object *p)
{
	char list[1024] = "";
	size_t len = 0;

	for (size_t k = 0; k < w->c->items && len < sizeof(list); k++) {
		const struct migrate_item *i = &w->c->item[k];
		uint32_t value;

		if (i->row == NULL || i->row->use != MIGRATE_TUNABLES || i->is_void)
			continue;
		if (!migrate_tunable(i, &value))
			migrate_comment(w, "%s is left out: its value is not a number.",
					i->row->name);
		else
			len += (size_t)snprintf(list + len, sizeof(list) - len, "%s%s=%" PRIu32,
						len > 0 ? "," : "", i->row->name, value);
	}
	if (len > 0)
		migrate_param(w, p, NULL, "tunables", list);
}

static void cotdb_write(struct migrate_writer *w)
{
	const struct migrate_item *socket = migrate_find(w->c, MIGRATE_SOCKET);
	struct layout_spec spec = {
		.filesystems = w->spec->filesystems,
		.n_filesystems = w->carried.has_constraints ? 0 : w->spec->n_filesystems,
		.clone_max = w->carried.clone_max,
	};
	struct layout_plan plan = { .n = 0 };
	struct layout_object *p;

	layout_cotdb(&plan, &spec);
	p = layout_find(&plan, LAYOUT_COTDB);
	migrate_comment(w, "---- the daemon");
	migrate_explain(w, MIGRATE_COTDB);
	lock_param(w, p);
	log_params(w, p);
	tunables_param(w, p);
	if (socket != NULL && *socket->value == '/')
		migrate_param(w, p, socket, "socket", socket->value);
	if (w->carried.service_addresses != NULL)
		migrate_param(w, p, NULL, "service_addresses", w->carried.service_addresses);
	migrate_write_plan(w, &plan);
	if (!w->carried.has_constraints && spec.n_filesystems == 0)
		migrate_comment(
		    w, "The clone that mounts the cluster filesystem must start first: cotdb "
		       "migrate --filesystem=CLONE adds the order and the colocation.");
}

/* ---- smbd ---- */

static bool has_word(const char *text, const char *word)
{
	size_t len = strlen(word);

	for (const char *p = text; (p = strstr(p, word)) != NULL; p += len)
		if ((p == text || isspace((unsigned char)p[-1])) &&
		    (p[len] == '\0' || isspace((unsigned char)p[len])))
			return true;
	return false;
}

/* Whether ctdbd ran a service, by any of its ways to say so */
static bool is_managed(const struct migrate_config *c, enum migrate_use use, const char *name)
{
	const struct migrate_item *services = migrate_find(c, MIGRATE_SERVICES);

	for (size_t i = 0; i < c->items; i++)
		if (c->item[i].row != NULL && c->item[i].row->use == use && !c->item[i].is_void &&
		    (c->item[i].row->kind == MIGRATE_SCRIPT || migrate_is_true(&c->item[i])))
			return true;
	return services != NULL && has_word(services->value, name);
}

static void smbd_write(struct migrate_writer *w)
{
	uint32_t seconds = 0;
	struct layout_spec spec = { .is_smbd_stopped = true, .clone_max = w->carried.clone_max };
	struct layout_plan plan = { .n = 0 };
	struct layout_object *p;

	if (migrate_tunable(migrate_find(w->c, MIGRATE_INTERVAL), &seconds) && seconds <= 3600)
		spec.smbd_monitor_s = seconds;
	layout_smbd(&plan, &spec);
	p = layout_find(&plan, LAYOUT_SMBD);
	migrate_comment(w, "---- smbd");
	migrate_explain(w, MIGRATE_SMBD);
	if (!w->carried.has_smbd && !is_managed(w->c, MIGRATE_SAMBA, "samba"))
		migrate_comment(w, "ctdbd does not seem to have started smbd: disable whatever "
				   "did, because Pacemaker starts it now.");
	if (w->carried.has_winbindd || is_managed(w->c, MIGRATE_WINBIND, "winbind"))
		migrate_param(w, p, NULL, "winbindd", "true");
	else
		migrate_comment(w, "ctdbd does not seem to have started winbindd: add "
				   "winbindd=true if you need it.");
	(void)setting_param(w, p, "port", MIGRATE_PORT, migrate_port);
	if (w->carried.smb_conf != NULL)
		migrate_param(w, p, NULL, "config", w->carried.smb_conf);
	migrate_comment(w, "Before you start it, give each share these settings. cotdb check names "
			   "the shares that lack them, and prints the commands:");
	migrate_comment(w,
			"    sync always = yes     acknowledged writes survive the loss of a node, "
			"but each waits for the disk");
	migrate_comment(w, "    posix locking = no    if only SMB clients use its files: they keep "
			   "their locks in a move");
	migrate_comment(w,
			"    oplocks = no          instead, if NFS clients or local programs use "
			"its files too");
	migrate_comment(w, "It stays stopped until the databases are imported.");
	migrate_write_plan(w, &plan);
}

/* ---- nmbd ---- */

/* The name of nmbd's service on Debian or elsewhere, as ctdb's own detect_init_style() tells them apart */
static const char *nmbd_service(void)
{
	return access("/sbin/start-stop-daemon", X_OK) == 0 ? "nmbd" : "nmb";
}

/* Samba has had a script for nmbd from 4.13 on; before, the name of a service decided */
bool migrate_has_nmbd(const struct migrate_writer *w)
{
	const struct migrate_item *service = migrate_find(w->c, MIGRATE_NMBD_SERVICE);

	return w->carried.nmbd_agent != NULL || (service != NULL && *service->value != '\0') ||
	       is_managed(w->c, MIGRATE_NMBD, "nmb");
}

/* With clustering nmbd ends at once when it does not reach the daemon (cluster_probe_ok() in Samba's nmbd.c), and whenever
 * it loses it, so systemd cannot start it by itself */
static void nmbd_write(struct migrate_writer *w)
{
	static const char plain[] =
	    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.@-";
	const struct migrate_item *service = migrate_find(w->c, MIGRATE_NMBD_SERVICE);
	const char *name = service != NULL && *service->value != '\0' ? service->value
			   : w->carried.nmbd_service != NULL	      ? w->carried.nmbd_service
								      : nmbd_service();
	char agent[128];
	struct layout_plan plan = { .n = 0 };

	if (!migrate_has_nmbd(w)) {
		migrate_comment(w, "ctdbd does not seem to have started nmbd: if clients need "
				   "NetBIOS names, see ocf_cotdb_smbd(7).");
		return;
	}
	if (w->carried.nmbd_agent == NULL &&
	    (name[strspn(name, plain)] != '\0' ||
	     (size_t)snprintf(agent, sizeof(agent), "systemd:%s", name) >= sizeof(agent))) {
		migrate_problem(w->c, service != NULL ? service->file : "ctdb_service_nmb",
				service != NULL ? service->line : 0,
				"'%.80s' is not a valid service name", name);
		return;
	}
	migrate_comment(w,
			"nmbd directs clients to its own node, so it runs only where smbd does.");
	layout_nmbd(&plan, &(struct layout_spec){ .clone_max = w->carried.clone_max },
		    w->carried.nmbd_agent != NULL ? w->carried.nmbd_agent : agent);
	migrate_write_plan(w, &plan);
}

void migrate_write_settings(struct migrate_writer *w)
{
	nodes_write(w);
	migrate_comment(w, "---- settings that have no resource here");
	migrate_explain(w, MIGRATE_OTHER);
	fputc('\n', w->out);
}

void migrate_write_resources(struct migrate_writer *w)
{
	cotdb_write(w);
	fputc('\n', w->out);
	smbd_write(w);
	nmbd_write(w);
	fputc('\n', w->out);
	migrate_addresses(w);
	migrate_scripts(w);
}

void migrate_write(struct migrate_config *c, const struct migrate_spec *spec, FILE *out)
{
	struct migrate_writer w = { .c = c, .spec = spec, .out = out };

	head_write(&w);
	migrate_write_settings(&w);
	layout_print_begin(out, spec->output);
	migrate_write_resources(&w);
	end_write(&w);
	migrate_writer_free(&w);
}
