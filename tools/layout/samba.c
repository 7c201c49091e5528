/* SPDX-License-Identifier: GPL-3.0-or-later */
/* samba.c: the settings of Samba that a correct cluster needs (layout.h) */
#include "config.h"
#include "layout.h"

/* With different names, a user would have a different SID on each node. A mount's device number may differ from node
 * to node, so files are known by its source (doc/filesystems.md, "File ids"). */
void layout_samba_global(struct layout_pairs *pairs, const char *name)
{
	layout_set(pairs, "clustering", "yes");
	layout_set(pairs, "netbios name", name);
	layout_set(pairs, "vfs objects", "fileid");
	layout_set(pairs, "fileid:algorithm", "fsname");
}

void layout_samba_share(struct layout_pairs *pairs, const char *path, bool is_root_local)
{
	layout_set(pairs, "path", path);
	layout_set(pairs, "read only", "no");
	if (is_root_local)
		layout_set(pairs, "fileid:nolock_paths", ".");
}
