/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_filesystem.c: the rules about GlusterFS and CephFS. Their clients talk to servers that Pacemaker knows nothing
 * of. When one of those is lost, the mounts of all nodes stall together; after a power loss they may come up later than
 * Pacemaker. So Pacemaker has to be patient with the mount, and try again. GFS2 and OCFS2 are in the kernel, and wait for
 * Pacemaker's own fencing.
 *
 * No filesystem that Samba needs may have a monitor that writes. When it is full, that monitor fails on all nodes, and
 * users cannot even delete files.
 */
#include "config.h"
#include "cib_check.h"
#include "fix_layout.h"

#include <inttypes.h>
#include <stdlib.h>
#include <strings.h>
#include "lib/cib/cib_graph.h"
#include "lib/cib/cib_xml.h"
#include "lib/samba/smb_conf.h"
#include "tools/layout/layout.h"

/* With their defaults, GlusterFS stalls for up to two periods of 42 s, and CephFS for about 70 s */
#define STALL_MS 90000U
#define PATIENCE LAYOUT_TEXT(LAYOUT_MOUNT_TIMEOUT_S) "s"
/* At this depth, ocf:heartbeat:Filesystem writes a file (Filesystem_monitor_20()) */
#define DEPTH	    "OCF_CHECK_LEVEL"
#define DEPTH_WRITE "20"

static bool has_servers_of_its_own(const char *type)
{
	return type != NULL && type[0] != '\0' &&
	       smb_list_has("glusterfs fuse.glusterfs ceph fuse.ceph fuse.ceph-fuse", type);
}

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

/* A parameter of the resource is overridden in the operation, because changing it would restart the resource */
static void depth_report(const struct check *c, const struct cib_primitive *p,
			 const struct cib_op *op)
{
	const xmlNode *own = depth_of(op);
	const struct cib_word id = cib_word(attr_of(own != NULL ? own : op->xml, "id"));

	cib_findings_add(c->f, CIB_RULE_FILESYSTEM_MONITOR, 0,
			 "%s has " DEPTH "=" DEPTH_WRITE
			 ", which fails when the filesystem is full",
			 shown(p->id));
	if (id.text[0] == '\'') /* no valid id has anything to quote */
		return;
	if (own != NULL)
		cib_findings_cure(c->f,
				  "cibadmin --modify --xml-text '<nvpair id=\"%s\" value=\"0\"/>'",
				  id.text);
	else
		cib_findings_cure(
		    c->f,
		    "cibadmin --modify --xml-text '<op id=\"%s\"><instance_attributes "
		    "id=\"%s-depth\"><nvpair id=\"%s-level\" name=\"" DEPTH
		    "\" value=\"0\"/></instance_attributes></op>'",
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
		check_fix_op(c, p, op, "monitor", "timeout", PATIENCE);
	}
	if (check_is_known(c, p->id, "on-fail", on_fail) && on_fail.text != NULL &&
	    strcasecmp(on_fail.text, "fence") == 0) {
		cib_findings_add(c->f, CIB_RULE_FILESYSTEM_MONITOR, 0,
				 "%s has on-fail=fence, so a stall can get all nodes fenced",
				 shown(p->id));
		check_fix_op(c, p, op, "monitor", "on-fail", "restart");
	}
}

static bool is_needed_by_smbd(const struct check *c, const struct cib_primitive *p)
{
	const size_t n = c->cib->n_primitives;
	struct cib_graph *graph = cib_graph_new(c->cib, CIB_NEEDS);
	bool *from = calloc(2 * n, sizeof(*from)), is_needed = false;

	if (from != NULL)
		from[p - c->cib->primitives] = true;
	if (graph == NULL || from == NULL || cib_graph_reach(graph, from, from + n) != 0)
		c->f->is_out_of_memory = true;
	else
		for (size_t i = 0; i < n; i++)
			is_needed |= from[n + i] && cib_is_smbd(&c->cib->primitives[i]);
	free(from);
	cib_graph_free(graph);
	return is_needed;
}

void check_filesystem_resource(const struct check *c, const struct cib_primitive *p)
{
	bool has_servers, has_monitor = false;

	if (p->type == NULL || strcmp(p->type, "Filesystem") != 0)
		return;
	has_servers = p->clone_id != NULL && has_servers_of_its_own(cib_param(p, "fstype").text);
	for (size_t i = 0; i < p->n_ops; i++) {
		const struct cib_op *op = &p->ops[i];

		if (!check_is_monitor(op))
			continue;
		has_monitor = true;
		if (has_servers)
			check_patience(c, p, op);
		if (is_writing(p, op) && (has_servers || is_needed_by_smbd(c, p)))
			depth_report(c, p, op);
	}
	if (!has_servers)
		return;
	if (!has_monitor) {
		cib_findings_add(c->f, CIB_RULE_FILESYSTEM_MONITOR, 0, "%s has none", shown(p->id));
		fix_add_monitor(c->f, p->id, LAYOUT_MOUNT_MONITOR_S, LAYOUT_MOUNT_TIMEOUT_S, false);
	}
	check_start_retry(c, p);
}
