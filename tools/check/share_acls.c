/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * share_acls.c: the shares through which users get past the Windows ACLs of another share (smbd.h).
 *
 * With "ignore system acls", smbd creates files with mode 0666 and directories with 0777 (connect_acl_xattr()). A share that
 * has the module but not that setting goes by these modes too, because the hash that is stored with the ACL does not match
 * them (validate_nt_acl_blob()). tests/system/samba/test_acls_bypassed.py shows both.
 */
#include "config.h"
#include "smbd.h"

#include <stdlib.h>
#include <string.h>
#include "lib/samba/share.h"

struct place {
	size_t section;
	char *path; /* resolved */
	/* If not, the share is somewhere below the path, depending on the client */
	bool is_whole;
	const char *attribute; /* that has the ACLs by which the share goes; "": it does not */
};

bool share_relies_on_acls(const struct smb_conf *conf, size_t section)
{
	return share_acl_attribute(conf, section) != NULL &&
	       smb_conf_bool(conf, section, "acl_xattr:ignore system acls", false);
}

/* False: the share serves no known directory. Borrows `resolved`. */
static bool place_find(const struct smb_conf *conf, const struct mounts *mounts, size_t section,
		       char resolved[PATH_MAX], struct place *place)
{
	char path[PATH_MAX];
	const enum share_reach reach = share_path(conf, section, path);

	if (!share_has_files(conf, section) || path[0] == '\0')
		return false;
	mounts_resolve(mounts, path, resolved);
	*place = (struct place){ section, resolved, reach == SHARE_WHOLE, "" };
	if (share_relies_on_acls(conf, section))
		place->attribute = share_acl_attribute(conf, section);
	return resolved[0] != '\0';
}

/* A share such as /clusterfs/%U is not taken to reach all other shares on its filesystem */
static bool place_bypasses(const struct place *place, const struct place *guarded)
{
	return strcmp(place->attribute, guarded->attribute) != 0 &&
	       (path_is_below(place->path, guarded->path) ||
		(place->is_whole && path_is_below(guarded->path, place->path)));
}

size_t *share_acls_find_bypassed(const struct smb_conf *conf, const struct mounts *mounts)
{
	size_t *bypassed = calloc(conf->n_sections, sizeof(*bypassed)), n = 0;
	struct place *guarded = calloc(conf->n_sections, sizeof(*guarded)), place;
	bool is_ok = bypassed != NULL && guarded != NULL, has_one_attribute = true;
	char resolved[PATH_MAX];

	for (size_t i = 1; is_ok && i < conf->n_sections; i++) {
		if (!share_relies_on_acls(conf, i) ||
		    !place_find(conf, mounts, i, resolved, &place))
			continue;
		place.path = strdup(resolved);
		is_ok = place.path != NULL;
		guarded[n++] = place;
		has_one_attribute &= strcmp(place.attribute, guarded[0].attribute) == 0;
	}
	for (size_t i = 1; is_ok && n > 0 && i < conf->n_sections; i++) {
		if ((has_one_attribute && share_relies_on_acls(conf, i)) ||
		    share_turns_on(conf, i, REVIEWED_ACLS) ||
		    !place_find(conf, mounts, i, resolved, &place))
			continue;
		for (const struct place *p = guarded; p < guarded + n && bypassed[i] == 0; p++)
			if (place_bypasses(&place, p))
				bypassed[i] = p->section;
	}
	while (n > 0)
		free(guarded[--n].path);
	free(guarded);
	if (is_ok)
		return bypassed;
	free(bypassed);
	return NULL;
}
