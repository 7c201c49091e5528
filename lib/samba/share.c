/* SPDX-License-Identifier: GPL-3.0-or-later */
/* share.c: see share.h. The functions that are named are Samba's, in its source3. */
#include "config.h"
#include "share.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

const char *share_reach_name(enum share_reach reach)
{
	static const char *const names[] = {
		[SHARE_PARENT] = "parent-only",
		[SHARE_VARIABLES] = "variables",
		[SHARE_HOMES] = "homes",
		[SHARE_NO_PATH] = "no-path",
		[SHARE_PROXY] = "msdfs-proxy",
		[SHARE_VFS_CEPH] = "vfs-ceph",
		[SHARE_VFS_GLUSTERFS] = "vfs-glusterfs",
	};

	return names[reach];
}

bool share_is_for_files(const struct smb_conf *conf, size_t section)
{
	return !smb_conf_bool(conf, section, "printable", false) &&
	       strcmp(conf->sections[section].name, "IPC$") != 0;
}

bool share_has_files(const struct smb_conf *conf, size_t section)
{
	return share_is_for_files(conf, section) && smb_conf_bool(conf, section, "available", true);
}

bool share_is_writable(const struct smb_conf *conf, size_t section)
{
	return !smb_conf_bool(conf, section, "read only", true) ||
	       smb_conf_text(conf, section, "write list", "")[0] != '\0';
}

bool share_turns_on(const struct smb_conf *conf, size_t section, const char *name)
{
	return smb_section_text(&conf->sections[section], name) != NULL &&
	       smb_conf_bool(conf, section, name, false);
}

/* connect_acl_xattr() */
const char *share_acl_attribute(const struct smb_conf *conf, size_t section)
{
	if (!smb_list_has(smb_conf_text(conf, section, "vfs objects", ""), "acl_xattr"))
		return NULL;
	return smb_conf_text(conf, section, "acl_xattr:security_acl_name", "security.NTACL");
}

/* ---- the path ---- */

/* Quotes stay if there are more of them inside (loadparm_s3_global_substitution_fn()) */
static size_t quotes_trim(const char **text)
{
	const char *inner = *text + strspn(*text, "\"");
	size_t len = strlen(inner);

	while (len > 0 && inner[len - 1] == '"')
		len--;
	if (memchr(inner, '"', len) != NULL)
		return strlen(*text);
	*text = inner;
	return len;
}

/* The variables are those of talloc_sub_basic() and talloc_sub_advanced(), which leave any other '%' alone */
bool smb_text_expand(const char *text, const char *share, char expanded[PATH_MAX])
{
	size_t len = quotes_trim(&text), n = 0;
	char host[HOST_NAME_MAX + 1] = "";

	expanded[0] = '\0';
	for (size_t i = 0; i < len && n < PATH_MAX - 1; i++) {
		int name = text[i] == '%' && i + 1 < len ? text[i + 1] : ' ';

		if (name == 'h' && gethostname(host, sizeof(host) - 1) == 0)
			host[strcspn(host, ".")] = '\0';
		if (name == 'h' || (name == 'S' && share != NULL)) {
			n += (size_t)snprintf(expanded + n, PATH_MAX - n, "%s",
					      name == 'h' ? host : share);
			i++;
		} else if (strchr("$DGHIJLMNPRSTUVadgijmptuvw", name) != NULL) {
			return false;
		} else {
			expanded[n++] = text[i];
			expanded[n] = '\0';
		}
	}
	return true;
}

enum share_reach share_path(const struct smb_conf *conf, size_t section, char path[PATH_MAX])
{
	const char *name = conf->sections[section].name;
	const char *text = smb_conf_text(conf, section, "path", "");
	const char *modules = smb_conf_text(conf, section, "vfs objects", "");
	bool is_homes = strcasecmp(name, "homes") == 0, is_whole;

	path[0] = '\0';
	if (smb_list_has(modules, "ceph") || smb_list_has(modules, "ceph_new"))
		return SHARE_VFS_CEPH;
	if (smb_list_has(modules, "glusterfs"))
		return SHARE_VFS_GLUSTERFS;
	/* Without DFS, smbd serves the path (smbd_smb2_tree_connect()) */
	if (smb_conf_text(conf, section, "msdfs proxy", "")[0] != '\0' &&
	    smb_conf_bool(conf, 0, "host msdfs", true))
		return SHARE_PROXY;
	/* lp_add_home() */
	if (is_homes && strcmp(text, smb_conf_text(conf, 0, "path", "")) == 0)
		return SHARE_HOMES;
	is_whole = smb_text_expand(text, is_homes ? NULL : name, path);
	if (path[0] != '/')
		path[0] = '\0';
	if (is_whole)
		return path[0] != '\0' ? SHARE_WHOLE : SHARE_NO_PATH;
	if (path[0] != '\0')
		*strrchr(path, '/') = '\0';
	return path[0] != '\0' ? SHARE_PARENT : SHARE_VARIABLES;
}

bool share_has_own_files(const struct smb_conf *conf, size_t section)
{
	char path[PATH_MAX];

	return share_has_files(conf, section) && share_path(conf, section, path) != SHARE_PROXY;
}

const char *share_below_home(const struct smb_conf *conf, size_t section)
{
	const char *text = smb_conf_text(conf, section, "path", "");
	char path[PATH_MAX];
	const enum share_reach reach = share_path(conf, section, path);

	text += strspn(text, "\"");
	if (reach == SHARE_HOMES)
		return "";
	return reach == SHARE_VARIABLES && strncmp(text, "%H", 2) == 0 ? text + 2 : NULL;
}

/* ---- file ids ---- */

const char *share_fileid_algorithm(const struct smb_conf *conf, size_t section)
{
	return smb_conf_text(conf, section, "fileid:algorithm",
			     smb_conf_text(conf, section, "fileid:mapping", "fsname"));
}

static const struct {
	const char *name;
	bool is_of_types, allows;
} lists[] = {
	{ "fileid:fstype deny", true, false },
	{ "fileid:fstype allow", true, true },
	{ "fileid:mntdir deny", false, false },
	{ SHARE_MOUNTS_SETTING, false, true },
};
#define N_LISTS (sizeof(lists) / sizeof(lists[0]))

/* fileid_mount_entry_allowed(). An empty list counts as none (str_list_make_v3()). */
const char *share_fileid_excluding_list(const struct smb_conf *conf, size_t section,
					const struct mount *m)
{
	for (size_t i = 0; i < N_LISTS; i++) {
		const char *list = smb_conf_text(conf, section, lists[i].name, "");
		const char *word = lists[i].is_of_types ? m->type : m->directory;

		if (list[0] != '\0' && word[0] != '\0' &&
		    smb_list_has_exactly(list, word) != lists[i].allows)
			return lists[i].name;
	}
	return NULL;
}

bool share_fileid_skips(const struct smb_conf *conf, size_t section, const struct mount *m)
{
	return share_fileid_excluding_list(conf, section, m) != NULL;
}

bool share_fileid_has_lists(const struct smb_conf *conf, size_t section)
{
	for (size_t i = 0; i < N_LISTS; i++)
		if (smb_conf_text(conf, section, lists[i].name, "")[0] != '\0')
			return true;
	return false;
}

/* The old hash of TDB, in 64 bits, which both modules use */
static uint64_t name_hash(const char *name)
{
	uint64_t sum = UINT64_C(0x238F13AF) * strlen(name);

	for (unsigned int shift = 0; *name != '\0'; shift = (shift + 5) % 24)
		sum += (uint64_t)(unsigned char)*name++ << shift;
	return sum * 1103515243U + 12345U;
}

/* Both modules take the first line of the table whose directory has the file's st_dev. That is so for all mounts at one
 * directory, so a mount over another one, such as over autofs, goes by the source of the lower one. */
static uint64_t fileid_of_mount(const struct smb_conf *conf, size_t section,
				const struct mount *top, uint64_t dev, const uint64_t *fsid)
{
	for (const struct mount *m = top->lowest; m <= top; m++) {
		if (share_fileid_skips(conf, section, m))
			continue;
		if (fsid != NULL)
			return *fsid;
		return name_hash(m->source + (strncmp(m->source, "/dev/", 5) == 0 ? 5 : 0));
	}
	return dev;
}

/* fileid_connect() */
static int fileid_device_id(const struct smb_conf *conf, size_t section, const struct mount *m,
			    uint64_t dev, uint64_t fsid, uint64_t *id)
{
	const char *algorithm = share_fileid_algorithm(conf, section);
	char host[HOST_NAME_MAX + 1] = "", text[sizeof(host) + 24];

	if (smb_list_has("fsname fsname_nodirs fsname_norootdir fsname_norootdir_ext", algorithm)) {
		*id = fileid_of_mount(conf, section, m, dev, NULL);
	} else if (strcmp(algorithm, "fsid") == 0) {
		*id = fileid_of_mount(conf, section, m, dev, &fsid);
	} else if (strcmp(algorithm, "hostname") == 0) {
		(void)gethostname(host, sizeof(host) - 1);
		(void)snprintf(text, sizeof(text), "%s%" PRIu64, host, dev);
		*id = name_hash(text);
	} else {
		return -EINVAL;
	}
	return 0;
}

static bool has_module(const struct smb_conf *conf, size_t section, const char *name)
{
	return smb_list_has(smb_conf_text(conf, section, "vfs objects", ""), name);
}

/* The first module of the list that makes ids has the last word */
static bool has_gluster_ids(const struct smb_conf *conf, size_t section)
{
	const char *modules = smb_conf_text(conf, section, "vfs objects", "");
	const char *fileid = smb_list_find(modules, "fileid");
	const char *gluster = smb_list_find(modules, "glusterfs_fuse");

	return gluster != NULL &&
	       (fileid == NULL || gluster < fileid ||
		strcmp(share_fileid_algorithm(conf, section), "next_module") == 0);
}

bool share_fileid_reads_mounts(const struct smb_conf *conf, size_t section)
{
	return has_module(conf, section, "fileid") && !has_gluster_ids(conf, section) &&
	       !smb_list_has("hostname next_module", share_fileid_algorithm(conf, section));
}

int share_device_id(const struct smb_conf *conf, size_t section, const struct mount *m,
		    uint64_t dev, uint64_t fsid, uint64_t *id)
{
	const char *volume = strrchr(m->lowest->source, ':');
	int rc = 0;

	*id = dev;
	if (has_module(conf, section, "fileid") &&
	    strcmp(share_fileid_algorithm(conf, section), "next_module") != 0)
		rc = fileid_device_id(conf, section, m, dev, fsid, id);
	/* vfs_glusterfs_fuse_load_devices() */
	if (has_gluster_ids(conf, section))
		*id = name_hash(volume != NULL ? volume + 1 : m->lowest->source);
	return rc;
}

bool share_has_local_ids(const struct smb_conf *conf, size_t section)
{
	return has_module(conf, section, "fileid") &&
	       smb_conf_bool(conf, section, "fileid:nolock_all_inodes",
			     strcmp(share_fileid_algorithm(conf, section), "hostname") == 0);
}

static bool is_setting_equal(const struct smb_conf *conf, size_t a, size_t b, const char *name,
			     const char *dflt)
{
	return strcmp(smb_conf_text(conf, a, name, dflt), smb_conf_text(conf, b, name, dflt)) == 0;
}

/* fileid_mapping_nolock_extid() */
bool share_nolock_alike(const struct smb_conf *conf, size_t a, size_t b)
{
	return share_has_local_ids(conf, a) == share_has_local_ids(conf, b) &&
	       (!share_has_local_ids(conf, a) ||
		is_setting_equal(conf, a, b, "fileid:nolock_max_slots", "1"));
}

bool share_algorithms_alike(const struct smb_conf *conf, size_t a, size_t b)
{
	if (has_module(conf, a, "fileid") != has_module(conf, b, "fileid") ||
	    has_gluster_ids(conf, a) != has_gluster_ids(conf, b))
		return false;
	if (!has_module(conf, a, "fileid"))
		return true;
	return strcmp(share_fileid_algorithm(conf, a), share_fileid_algorithm(conf, b)) == 0 &&
	       share_nolock_alike(conf, a, b);
}

bool share_ids_alike(const struct smb_conf *conf, size_t a, size_t b)
{
	for (size_t i = 0; i < N_LISTS; i++)
		if (!is_setting_equal(conf, a, b, lists[i].name, "") &&
		    has_module(conf, a, "fileid"))
			return false;
	return share_algorithms_alike(conf, a, b);
}

const char *share_nolock_paths(const struct smb_conf *conf, size_t section)
{
	return has_module(conf, section, "fileid")
		   ? smb_conf_text(conf, section, "fileid:nolock_paths", "")
		   : "";
}

bool share_nolock_next(const char **list, const char *directory, char path[PATH_MAX])
{
	char word[PATH_MAX];

	return smb_list_next(list, word, sizeof(word)) &&
	       snprintf(path, PATH_MAX, "%s%s%s", *word != '/' ? directory : "",
			*word != '/' ? "/" : "", word) > 0;
}

bool share_hashes_device(const struct smb_conf *conf, size_t section)
{
	const char *modules = smb_conf_text(conf, section, "vfs objects", "");

	return smb_list_has(modules, "streams_xattr") || smb_list_has(modules, "fruit");
}
