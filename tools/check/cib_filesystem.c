/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_filesystem.c: the rules about GlusterFS and CephFS. Their clients talk to servers that Pacemaker knows nothing
 * of. When one of those is lost, the mounts of all nodes stall together; after a power loss they may come up later than
 * Pacemaker; and a client can die while its mount is still listed. So Pacemaker has to test the mount, be patient with
 * it, and try again. GFS2 and OCFS2 are in the kernel, and wait for Pacemaker's own fencing.
 */
#include "config.h"
#include "cib_check.h"

#include <inttypes.h>
#include <strings.h>
#include "daemon/cib/cib_xml.h"
#include "cib_filesystem.h"
#include "tools/layout/layout.h"

/* With their defaults, GlusterFS stalls for up to two periods of 42 s, and CephFS for about 70 s */
#define STALL_MS 90000U
#define PATIENCE LAYOUT_TEXT(LAYOUT_MOUNT_TIMEOUT_S) "s"
/* Below 20, ocf:heartbeat:Filesystem looks only at the table of mounts, or at a block device (Filesystem_monitor()) */
#define DEPTH	    "OCF_CHECK_LEVEL"
#define DEPTH_WRITE LAYOUT_TEXT(LAYOUT_MOUNT_CHECK_LEVEL)

static const struct {
	const char *name, *types, *modules[2];
} kinds[] = {
	{ "GlusterFS", "glusterfs fuse.glusterfs", { "glusterfs", "glusterfs_fuse" } },
	{ "CephFS", "ceph fuse.ceph fuse.ceph-fuse", { "ceph", "ceph_new" } },
};
#define N_KINDS (sizeof(kinds) / sizeof(kinds[0]))

/* N_KINDS: it is another filesystem */
static size_t kind_of_type(const char *type)
{
	size_t i = type != NULL && type[0] != '\0' ? 0 : N_KINDS;

	while (i < N_KINDS && !smb_list_has(kinds[i].types, type))
		i++;
	return i;
}

/* ---- the resource ---- */

static const xmlNode *depth_of(const struct cib_op *op)
{
	FOR_EACH_CHILD (set, op->xml, "instance_attributes") {
		FOR_EACH_CHILD (pair, set, "nvpair") {
			const char *name = attr_of(pair, "name");

			if (name != NULL && strcmp(name, DEPTH) == 0)
				return pair;
		}
	}
	return NULL;
}

static bool is_writing(const struct cib_primitive *p, const struct cib_op *op)
{
	const xmlNode *own = depth_of(op);
	const char *depth = own != NULL ? attr_of(own, "value") : cib_param(p, DEPTH).text;

	return depth != NULL && strcmp(depth, DEPTH_WRITE) == 0;
}

static void depth_report(const struct check *c, const struct cib_primitive *p,
			 const struct cib_op *op)
{
	const xmlNode *own = depth_of(op);
	const struct cib_word id = cib_word(attr_of(own != NULL ? own : op->xml, "id"));

	cib_findings_add(c->f, CIB_RULE_FILESYSTEM_MONITOR, 0,
			 "%s lacks " DEPTH "=" DEPTH_WRITE ", so a dead mount passes",
			 shown(p->id));
	if (id.text[0] == '\'') /* no valid id has anything to quote */
		return;
	if (own != NULL)
		cib_findings_cure(
		    c->f,
		    "cibadmin --modify --xml-text '<nvpair id=\"%s\" value=\"" DEPTH_WRITE "\"/>'",
		    id.text);
	else
		cib_findings_cure(
		    c->f,
		    "cibadmin --modify --xml-text '<op id=\"%s\"><instance_attributes "
		    "id=\"%s-depth\"><nvpair id=\"%s-level\" name=\"" DEPTH
		    "\" value=\"" DEPTH_WRITE "\"/></instance_attributes></op>'",
		    id.text, id.text, id.text);
}

/* Also at depth 0 the agent touches the mount point, and so waits with the filesystem */
static void check_patience(const struct check *c, const struct cib_primitive *p,
			   const struct cib_op *op)
{
	struct cib_value timeout = cib_op_value(c->cib, p, op, "monitor", "timeout");
	struct cib_value on_fail = cib_op_value(c->cib, p, op, "monitor", "on-fail");
	uint64_t has_ms = cib_timeout_ms(timeout.text, DEFAULT_TIMEOUT_MS);

	if (check_is_known(c, p->id, "timeout", timeout) && has_ms < STALL_MS) {
		cib_findings_add(c->f, CIB_RULE_FILESYSTEM_MONITOR, 0,
				 "%s times out after %" PRIu64 " s, but a stall can last %u s",
				 shown(p->id), has_ms / 1000, STALL_MS / 1000);
		check_cure_op_alone(c, op, "timeout", PATIENCE);
	}
	if (check_is_known(c, p->id, "on-fail", on_fail) && on_fail.text != NULL &&
	    strcasecmp(on_fail.text, "fence") == 0) {
		cib_findings_add(c->f, CIB_RULE_FILESYSTEM_MONITOR, 0,
				 "%s has on-fail=fence, so a stall can get all nodes fenced",
				 shown(p->id));
		check_cure_op_alone(c, op, "on-fail", "restart");
	}
}

void check_filesystem_resource(const struct check *c, const struct cib_primitive *p)
{
	const char *options = cib_param(p, "options").text;
	bool is_tested = options != NULL && smb_list_has(options, "ro"); /* as well as it can be */
	const struct cib_op *first = NULL;

	if (p->clone_id == NULL || p->type == NULL || strcmp(p->type, "Filesystem") != 0 ||
	    kind_of_type(cib_param(p, "fstype").text) == N_KINDS)
		return;
	for (const struct cib_op *op = p->ops; op < p->ops + p->n_ops; op++) {
		if (!check_is_monitor(op))
			continue;
		first = first != NULL ? first : op;
		is_tested = is_tested || is_writing(p, op);
		check_patience(c, p, op);
	}
	if (first == NULL) {
		cib_findings_add(c->f, CIB_RULE_FILESYSTEM_MONITOR, 0, "%s has none", shown(p->id));
		cib_findings_cure(
		    c->f,
		    "crm configure monitor %s %ds:" PATIENCE "; with pcs: pcs resource op "
		    "add %s monitor interval=%ds timeout=" PATIENCE " " DEPTH "=" DEPTH_WRITE,
		    cib_word(p->id).text, LAYOUT_MOUNT_MONITOR_S, cib_word(p->id).text,
		    LAYOUT_MOUNT_MONITOR_S);
	} else if (!is_tested) {
		depth_report(c, p, first);
	}
	check_start_retry(c, p);
}

/* ---- the shares ---- */

void check_share_caches(const struct smb_conf *conf, size_t section, const char *mount_type,
			unsigned int *reported, uint32_t nodeid, struct cib_findings *f)
{
	const char *has = smb_conf_text(conf, section, "vfs objects", "");
	size_t kind = kind_of_type(mount_type);

	for (size_t i = 0; i < N_KINDS; i++) {
		if (smb_list_has(has, kinds[i].modules[0]) ||
		    smb_list_has(has, kinds[i].modules[1]))
			kind = i;
	}
	if (kind == N_KINDS || (*reported & 1U << kind) != 0)
		return;
	*reported |= 1U << kind;
	cib_findings_add(f, CIB_RULE_FILESYSTEM_CACHES, nodeid, "[%.80s] is on %s",
			 conf->sections[section].name, kinds[kind].name);
}
