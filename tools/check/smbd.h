/* SPDX-License-Identifier: GPL-3.0-or-later */
/* smbd.h: does this node's smbd fit the cluster: does it serve the cluster's addresses, does it
 * find the daemon, are its locks those of the cluster, and is it of the version that the others run? */
#ifndef COTDB_CHECK_SMBD_H
#define COTDB_CHECK_SMBD_H

#include "lib/samba/smb_conf.h"
#include "findings.h"

struct json_object;
struct mounts;

/* The setting that is "no" for local opens */
#define CLUSTERED_OPENS "ctdb:smbXsrv_open_global.tdb"
#define MULTICHANNEL	"server multi channel support"
#define POSIX_LOCKING	"posix locking"
#define OPLOCKS		"oplocks"
#define SYNC_ALWAYS	"sync always"
#define STRICT_SYNC	"strict sync"
/* The settings with which the admin ends a finding about the old server, and acls-bypassed. They count only in a
 * share's own section: in [global] they would also cover every share that is yet to be made. */
#define REVIEWED      "cotdb:reviewed"
#define REVIEWED_ACLS REVIEWED " acls"

#define CHECK_SAMBA_MS 10000U /* testparm waits for the daemon if it reads the registry */

/* Adds findings about each resource of smbd, as it runs and is configured on this node. reads_storage: also those for
 * which the cluster filesystem has to answer, and check_left_behind()'s even if smbd has no resource yet. Each program of
 * Samba gets timeout_ms, and the filesystem half of that. */
void check_smbd(const struct cib *cib, bool reads_storage, unsigned int timeout_ms, uint32_t nodeid,
		struct cib_findings *f);
/* What testparm has printed for the file at `path`, and its log; dump is "" if it has failed, path if it has not
 * run */
struct testparm_run {
	const char *path, *dump, *log;
};
/* Like check_smbd(), for the background check, which uses no database and runs no testparm for it: only that file
 * counts. smbd is asked how it was built only if it is another program than at the last call; the JSON object `build`
 * keeps the answers. */
void check_smbd_after(const struct cib *cib, const struct testparm_run *run,
		      struct json_object *build, uint32_t nodeid, struct cib_findings *f);

/* Checks only the addresses of one such resource. With "bind interfaces only = yes", smbd listens at the addresses that
 * existed at its start, but Pacemaker may place others on its node. */
void check_smbd_addresses(const struct cib *cib, const struct cib_primitive *smbd, uint32_t nodeid,
			  struct cib_findings *f);

/* multichannel.c: whether the admin has set multichannel, even to its default; log: testparm's */
bool multichannel_is_chosen(const char *log);
void check_multichannel(const struct cib *cib, const struct smb_conf *conf, const char *log,
			uint32_t nodeid, struct cib_findings *f);

/* Checks only the shares' locks, handles and ACLs. mounts_path: the table of this node's mounts, such as
 * /proc/self/mounts; version: smbd's, such as "4.25.4-Debian", or "" if it is unknown */
void check_shares(const struct smb_conf *conf, const char *mounts_path, const char *version,
		  uint32_t nodeid, struct cib_findings *f);

/* share_acls.c: for each section, a share that relies on ACLs and whose files it serves without them; or 0. Shares
 * without a local path, and symbolic links on a shared filesystem, are not seen (mounts_resolve()). The caller frees the
 * result. NULL: out of memory */
size_t *share_acls_find_bypassed(const struct smb_conf *conf, const struct mounts *mounts);
/* Whether only Windows ACLs protect that share's files */
bool share_relies_on_acls(const struct smb_conf *conf, size_t section);

/* share_kind.c: SHARE_UNDECIDED is Samba's default, which has both leases and POSIX locks */
enum share_kind { SHARE_UNDECIDED, SHARE_SMB_ONLY, SHARE_MIXED };
enum share_kind share_kind_of(const struct smb_conf *conf, size_t section);
/* Whether the admin has to choose a kind for that section */
bool share_lacks_kind(const struct smb_conf *conf, size_t section);
/* log: testparm's, for conf */
void check_share_kinds(const struct smb_conf *conf, const char *log, uint32_t nodeid,
		       struct cib_findings *f);

/* write_through.c: what is known of the shares' filesystems, until write_through_end() */
struct write_through {
	const struct cib *cib;
	const struct mounts *mounts;
	/* For each mount of GlusterFS. 0: none is touched, and each is taken to have replicas. */
	unsigned int timeout_ms;
	struct json_object *replicates; /* by mount point; NULL at first */
};
/* Whether the share's filesystem may hold an acknowledged write only in this node's memory */
bool share_lacks_write_through(struct write_through *w, const struct smb_conf *conf,
			       size_t section);
void write_through_end(struct write_through *w);
/* timeout_ms: as above */
void check_write_through(const struct cib *cib, const struct smb_conf *conf, const char *log,
			 unsigned int timeout_ms, uint32_t nodeid, struct cib_findings *f);

/* share_mounts.c: whether that is an ocf:heartbeat:Filesystem with an absolute "directory" */
bool check_is_filesystem(const struct cib_primitive *p);
/* Checks whether that smbd is tied to the resources that mount its shares */
void check_share_mounts(const struct cib *cib, const struct cib_primitive *smbd,
			const struct smb_conf *conf, const char *mounts_path,
			struct cib_findings *f);

/* The resource that mounts a resolved directory, or NULL */
const struct cib_primitive *check_mount_resource(const struct cib *cib, const struct mounts *mounts,
						 const char *directory);

/* caches.c: reports a node's list of tested mounts (lib/samba/caches.h) */
void check_caches(const struct cib *cib, struct json_object *list, const char *node,
		  uint32_t nodeid, bool has_two_servers, struct cib_findings *f);
/* Whether smbd may run on several nodes at once */
bool check_has_two_servers(const struct cib *cib);
/* Tests and reports the mounts of this node's shares, which get timeout_ms */
void check_own_caches(const struct cib *cib, const struct smb_conf *conf, unsigned int timeout_ms,
		      uint32_t nodeid, struct cib_findings *f);

/* lock_exposure.c: the shares whose users can reach the recovery lock's file. Its filesystem gets timeout_ms. */
void check_lock_exposure(const struct cib *cib, const struct smb_conf *conf,
			 unsigned int timeout_ms, uint32_t nodeid, struct cib_findings *f);

/* nfs.c: the exports of ocf:cotdb:nfs that overlap a share or contain cotdb's files. mounts_path: a file like
 * /proc/self/mountinfo. The filesystem gets timeout_ms. */
void check_nfs(const struct cib *cib, const struct smb_conf *conf, const char *mounts_path,
	       unsigned int timeout_ms, uint32_t nodeid, struct cib_findings *f);

struct nfs_places {
	struct nfs_place {
		char *path,
		    *place; /* as in the file, and as in place.h; place NULL: it is not known */
	} *list;
	size_t n;
	bool is_complete; /* all files of exports were read, and all places are known */
};
/* The exports of ocf:cotdb:nfs, which are the caller's until nfs_places_free(). Like place.h, it is for a child process.
 * timeout_ms: for Ganesha to print its version */
struct nfs_places nfs_places_find(const struct cib *cib, const struct mounts *mounts,
				  unsigned int timeout_ms);
/* Lends the path of an export that overlaps the place; NULL: none does */
const char *nfs_places_overlap(const struct nfs_places *exports, const char *place);
void nfs_places_free(struct nfs_places *exports);

/* takeover.c: what the registry grants, and the single server before it did not; log: testparm's, for conf. In the
 * background only write lists and "copy" are checked, and the old smb.conf is loaded only for a suspect share.
 * timeout_ms: for each run of testparm. */
void check_takeover(const struct smb_conf *conf, const char *log, bool is_background,
		    unsigned int timeout_ms, uint32_t nodeid, struct cib_findings *f);

/* left_behind.c: the node's files from before clustering whose id mappings or share permissions the cluster lacks or
 * contradicts. path: that of conf. timeout_ms: for each file, and each run of testparm. */
void check_left_behind(const struct smb_conf *conf, const char *path, const char *socket,
		       unsigned int timeout_ms, uint32_t nodeid, struct cib_findings *f);

/* databases.c: the databases that smb.conf keeps out of the cluster */
void check_databases(const struct smb_conf *conf, uint32_t nodeid, struct cib_findings *f);
/* The same for a registry that is read before clustering is on. log: testparm's */
void check_registry_order(const struct smb_conf *conf, const char *log, uint32_t nodeid,
			  struct cib_findings *f);
/* Checks that the running smbd keeps the same databases out; status: of this node's daemon, or NULL */
void check_databases_in_force(const struct cib *cib, const struct smb_conf *conf,
			      struct json_object *status, uint32_t nodeid, struct cib_findings *f);
/* Checks that all running smbds keep the same databases out; statuses: a list, one for each node */
void check_databases_agree(const struct cib *cib, struct json_object *statuses,
			   struct cib_findings *f);

/* handles.c: whether that share has the continuous availability that it asks for. has_local_ids: nodes may
 * have different ids for one of its files; version: as for check_shares() */
void check_handles(const struct smb_conf *conf, size_t section, bool has_local_ids,
		   const char *version, uint32_t nodeid, struct cib_findings *f);
/* Whether the module fruit sets the share up for durable handles, whatever its settings say (fruit_connect()) */
bool share_is_time_machine(const struct smb_conf *conf, size_t section);
/* Calls found() for each setting that rules out persistent handles on that share; the texts are lent until it returns */
typedef void handles_obstacle(const char *name, const char *value, const char *fix, void *arg);
void handles_obstacles_find(const struct smb_conf *conf, size_t section, handles_obstacle *found,
			    void *arg);
/* Reports the shares that ask for continuous availability if Samba is too old to know the setting; log: as for struct
 * smb_log_reader */
void check_handles_ignored(const char *log, uint32_t nodeid, struct cib_findings *f);

#endif
