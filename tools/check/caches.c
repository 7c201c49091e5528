/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * caches.c: the findings about mounts whose caches lose writes (lib/samba/caches.h), with the commands that turn those
 * off. `cotdb setup` prints the same ones.
 *
 * A finding names no node if its fix is for the whole cluster, so that it is the same from each node, and is listed once.
 */
#include "config.h"
#include "smbd.h"

#include <string.h>
#include "lib/shell_word.h"
#include "lib/status/field.h"
#include "tools/common/caches.h"
#include "tools/common/text_list.h"

#define DIRECT_IO "direct-io-mode=enable"
#define OPTIONS	  "options" /* the parameter of ocf:heartbeat:Filesystem */

struct subject {
	json *mount;
	const char *directory, *node;
	uint32_t nodeid;
	const struct cib_primitive *resource; /* nullptr: Pacemaker does not mount it */
	struct cib_findings *findings;
};

/* Drops the finding that was added last if the list has it already */
static void repeat_drop(struct cib_findings *f)
{
	for (size_t i = 0; i + 1 < f->n; i++) {
		if (strcmp(f->list[i].text, f->list[f->n - 1].text) == 0) {
			f->n--;
			return;
		}
	}
}

/* The commands of filesystems.md, and one for each cache that is not on by default */
static void volume_report(const struct subject *s)
{
	const struct shell_word volume = shell_word(field_text(s->mount, "volume", ""));
	char **names = nullptr, **settings = nullptr, *caches, *commands, *command;
	size_t n_names = 0, n_settings = 0;

	text_list_add(&settings, &n_settings, "user.smb disable");
	text_list_add(&settings, &n_settings, "group samba");
	text_list_add(&settings, &n_settings, "performance." CACHE_QUICK_READ " off");
	FOR_EACH_IN (cache, field(s->mount, "caches")) {
		const char *name = json_object_get_string(cache);
		char *option = text_format("performance.%s", name);

		if (strcmp(name, CACHE_PAGES) != 0)
			text_list_add(&names, &n_names, "%s", name);
		if (!smb_list_has(CACHE_PAGES " " CACHE_WRITE_BEHIND " " CACHE_QUICK_READ, name))
			text_list_add(&settings, &n_settings, "%s off", shell_word(option).text);
		free(option);
	}
	caches = text_list_join(names, n_names, ", ");
	command = text_format(" && gluster volume set %s ", volume.text);
	commands = text_list_join(settings, n_settings, command);
	if (n_names > 0) {
		cib_findings_add(s->findings, CIB_RULE_FILESYSTEM_CACHES, 0,
				 "the GlusterFS volume %s uses %s", volume.text, caches);
		cib_findings_cure(s->findings,
				  "run this on a GlusterFS server: gluster volume set %s %s",
				  volume.text, commands);
		repeat_drop(s->findings);
	}
	free(commands);
	free(command);
	free(caches);
	text_list_free(settings, n_settings);
	text_list_free(names, n_names);
}

/* Of two values for one option, mount.glusterfs takes the last */
static void resource_report(const struct subject *s, const char *options)
{
	char *wanted = text_format("%s%s" DIRECT_IO, options, options[0] != '\0' ? "," : "");

	cib_findings_add(s->findings, CIB_RULE_FILESYSTEM_CACHES, 0,
			 "%s mounts %s with the page cache", cib_word(s->resource->id).text,
			 s->directory);
	cib_findings_cure(s->findings,
			  "run this, which also restarts all that needs the mount: "
			  "crm_resource --set-parameter %s --resource %s --parameter-value %s && "
			  "crm_resource --wait",
			  OPTIONS, cib_word(s->resource->id).text, shell_word(wanted).text);
	repeat_drop(s->findings);
	free(wanted);
}

static void page_cache_report(const struct subject *s)
{
	const char *options =
	    s->resource != nullptr ? cib_param(s->resource, OPTIONS).text : nullptr;
	const struct shell_word directory = shell_path(s->directory);
	const bool is_ceph = field(s->mount, "volume") == nullptr;

	if (!is_ceph && s->resource != nullptr &&
	    (options == nullptr || !smb_list_has_exactly(options, DIRECT_IO))) {
		resource_report(s, options != nullptr ? options : "");
		return;
	}
	cib_findings_add(s->findings, CIB_RULE_FILESYSTEM_CACHES, s->nodeid,
			 "%s uses the page cache on %s", s->directory, s->node);
	if (is_ceph)
		cib_findings_cure(
		    s->findings,
		    "files that are open keep their cache until they are closed; run this "
		    "on %s: printf '\\n[client]\\n" CEPH_NO_PAGES " = true\\n' "
		    ">>/etc/ceph/ceph.conf && ceph daemon %s config set " CEPH_NO_PAGES " true",
		    s->node, shell_path(field_text(s->mount, "socket", "")).text);
	else if (s->resource != nullptr)
		cib_findings_cure(s->findings,
				  "run this, which also restarts all that needs the mount on %s: "
				  "crm_resource --restart --resource %s --node %s",
				  s->node,
				  cib_word(s->resource->clone_id != nullptr ? s->resource->clone_id
									    : s->resource->id)
				      .text,
				  shell_word(s->node).text);
	else
		cib_findings_cure(s->findings,
				  "add " DIRECT_IO " to its options in /etc/fstab; then, while "
				  "neither cotdb nor smbd runs there, run this on %s: umount %s && "
				  "mount %s",
				  s->node, directory.text, directory.text);
}

static void mount_report(const struct subject *s, bool has_two_servers)
{
	const bool is_shared =
	    has_two_servers && (s->resource == nullptr || s->resource->clone_id != nullptr);

	if (field_count(s->mount, "caches") > 0 && !is_shared) {
		cib_findings_add(
		    s->findings, CIB_RULE_FILESYSTEM_UNTESTED, 0,
		    "only one node at a time serves %s, but its caches would not suit two",
		    s->directory);
		repeat_drop(s->findings);
		return;
	}
	if (field(s->mount, "why") != nullptr)
		cib_findings_add(s->findings, CIB_RULE_FILESYSTEM_UNTESTED, s->nodeid,
				 "%s on %s: %s", s->directory, s->node,
				 field_text(s->mount, "why", "?"));
	volume_report(s);
	FOR_EACH_IN (cache, field(s->mount, "caches"))
		if (strcmp(json_object_get_string(cache), CACHE_PAGES) == 0)
			page_cache_report(s);
}

void check_caches(const struct cib *cib, json *list, const char *node, uint32_t nodeid,
		  bool has_two_servers, struct cib_findings *f)
{
	struct mounts mounts;

	(void)mounts_read(MOUNTS_PATH, &mounts);
	FOR_EACH_IN (mount, list) {
		const char *directory =
		    field_text(mount, "mount", field_text(mount, "volume", "?"));
		const struct subject s = { .mount = mount,
					   .directory = directory,
					   .node = node,
					   .nodeid = nodeid,
					   .resource =
					       check_mount_resource(cib, &mounts, directory),
					   .findings = f };

		mount_report(&s, has_two_servers);
	}
	mounts_free(&mounts);
}

bool check_has_two_servers(const struct cib *cib)
{
	size_t servers = 0;

	for (const struct cib_node *node = cib->nodes; node < cib->nodes + cib->n_nodes; node++) {
		bool may_serve = false;

		for (size_t i = 0; i < cib->n_primitives && node->name != nullptr; i++)
			may_serve |= cib_is_smbd(&cib->primitives[i]) &&
				     cib->primitives[i].clone_id != nullptr &&
				     !cib_keeps_off(cib, i, node->name);
		servers += may_serve;
	}
	return servers > 1;
}

void check_own_caches(const struct cib *cib, const struct smb_conf *conf, unsigned int timeout_ms,
		      uint32_t nodeid, struct cib_findings *f)
{
	const struct cib_node *own = cib_node_of(cib, nodeid);
	const struct cib_primitive *cotdb = cib_cotdb(cib);
	const char *lock = cotdb != nullptr ? cib_param(cotdb, "recovery_lock").text : nullptr;
	json *list = json_object_new_array();
	struct mounts mounts;

	(void)mounts_read_details(MOUNT_DETAILS_PATH, &mounts);
	caches_add_shares(list, &mounts, conf, lock != nullptr ? lock : "");
	caches_read_all(list, timeout_ms);
	check_caches(cib, list, own != nullptr && own->name != nullptr ? own->name : "this node",
		     nodeid, check_has_two_servers(cib), f);
	mounts_free(&mounts);
	json_object_put(list);
}
