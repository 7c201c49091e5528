/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * watch.h: cotdb-watch tests what this node serves, and reports it to the engine (doc/design/serving.md). The process
 * itself touches no filesystem that could hang; its jobs do.
 *
 *   config.c    reads Samba's configuration when it has changed
 *   digest.c    digests of the settings that all nodes must share
 *   accounts.c  the server's SID, and the Unix accounts of its users
 *   account_peers.c  those of the other nodes
 *   agreement.h which node is wrong when their accounts differ
 *   agreement_json.c  ... from the facts and the file "accounts"
 *   cache_lag.c for how long accounts from a directory service have differed
 *   directories.c  the groups and homes of the shares' directories
 *   changes.c   changes that a running smbd does not follow
 *   findings.c  this node's findings of `cotdb check`
 *   installed.c whether the Samba that runs is the installed one
 *   shares.c    which share is on which storage
 *   storage.c   starts the probes, and judges their results
 *   probe.c     what a probe does
 *   other_mounts.c  probes the further mounts that Samba's modules ask
 *   mount_caches.c  whether the caches of the shares' mounts lose writes
 *   other_ports.c   counts the connections of other servers
 *   places.c    the parts of filesystems that each share reaches
 *   file_ids.c  whether shares that reach the same files give them the same ids
 *   admission.h whether smbd and the domain let a client in
 *   kerberos.h  the clock, the keytab and the name in DNS of a domain member
 *   tests.c     all of this as the tests by which the node is judged
 *   report.c    ... and as JSON
 */
#ifndef COTDB_WATCH_H
#define COTDB_WATCH_H

#include "admission.h"
#include "daemon/common/options.h"
#include "daemon/common/serving.h"
#include "lib/samba/account_table.h"
#include "lib/samba/share.h"
#include "kerberos.h"
#include "task.h"
#include "lib/json_add.h"
#include "lib/smbd/build.h"
#include "lib/smbd/listen.h"

#define PROBE_EVERY_MS 2000U
#define PROBE_SLOW_MS  2000U /* without an answer: the storage is no longer known to work */
#define PROBE_HANG_MS  5000U
/* A probe that hangs is replaced early only while fewer abandoned jobs than this remain */
#define STRAYS_FEW 16U

/* The state of a share or a storage */
enum state {
	STATE_UNTESTED,
	STATE_OK,
	STATE_UNCHECKED, /* it cannot be tested */
	STATE_MISSING,
	STATE_READ_ONLY,
	STATE_FAILED,
	STATE_HANGS,
	STATE_NOT_MOUNTED,
};

/* What a full filesystem has run out of */
enum shortage { SHORTAGE_NONE, SHORTAGE_SPACE, SHORTAGE_INODES };

#define PROBE_STORAGE UINT32_MAX
#define PROBE_MDS     (UINT32_MAX - 1) /* comes first on CephFS, when the MDS has answered */
/* A probe writes one result about its storage, and then one for each share */
struct probe_result {
	uint32_t share; /* its index, or one of the above */
	int32_t error;	/* an errno */
	uint32_t mount; /* index of the mount that the directory is really on */
	uint16_t is_read_only, shortage;
	uint64_t dev, fsid, inode, birth_ns, free_bytes;
};

struct share {
	size_t section;
	enum share_reach reach;
	bool is_optional;	 /* by its own setting */
	char *path;		 /* as configured, with its variables replaced */
	struct storage *storage; /* NULL: it has no path, or that is not resolved yet */
	struct share *next;	 /* on that storage */

	/* By the last probe; share_state() also looks at the storage */
	struct probe_result seen;
	enum state state;
	const char *why;
	uint64_t device_id, directory_id;
};

/* A mount that has shares */
struct storage {
	TAILQ_ENTRY(storage) link;
	char *directory, *source, *type;
	bool is_shared, is_mounted, is_optional;
	bool is_automount;	    /* not mounted now; a probe triggers it */
	struct share *first, *turn; /* turn: the next one to be tested */
	size_t n_shares;

	struct job probe;
	size_t read_bytes;    /* of its output */
	uint64_t probe_plan;  /* the plan that it was started with */
	uint64_t progress_ms; /* since when an answer is awaited; 0: none is */
	uint64_t answered_ms, started_ms, all_due_ms;
	bool wants_all; /* the next probe should test all shares */
	bool is_probing_all;
	bool awaits_monitor; /* of Ceph */
	/* Since when storage_doubt() has waited for a probe of all shares; 0: it does not */
	uint64_t doubted_ms;

	struct probe_result seen;
	enum state state;
	uint64_t state_ms;
};

/* A mount for which new connections to the shares of other mounts wait, if it hangs */
struct awaited_mount {
	char mount[SERVING_NAME_SIZE], share[104]; /* share: the first one that waits */
	size_t shares;
	enum serving_fault fault;
};

struct other_mounts {
	struct job probe;
	uint64_t plan, due_ms;
	bool are_asked; /* some share has a module that reads the table of mounts */
	bool hangs;
	struct awaited_mount awaited; /* if one hangs */
};

struct other_ports {
	struct listen_use use;
	bool is_known;
	uint64_t due_ms;
};

#define SID_TEXT_SIZE	256
#define FORMER_SIDS_MAX 8U

struct changes {
	char sid[SID_TEXT_SIZE]; /* the last one that the server had; "": none */
	struct {
		char sid[SID_TEXT_SIZE];
		uint64_t until_ms;
	} former[FORMER_SIDS_MAX]; /* the oldest first */
	size_t n_former;
	char ids_share[104]; /* whose file ids have changed last under a running smbd */
	uint64_t ids_ms;     /* when; 0: none have */
};

struct watch {
	struct options options;
	uint64_t now_ms;
	unsigned int changed; /* a bit for each enum serving_part */

	/* From the engine */
	uint32_t pnn;
	bool is_active;
	enum smbd_state smbd;
	uint64_t smbd_since_ms; /* in that state */
	char config_path[PATH_MAX];
	uint64_t cib_version, registry_version, accounts_version, secrets_version;
	uint64_t stalled_ms; /* when the engine last kept its clients waiting */
	struct serving_mounts elsewhere;

	/* config.c */
	struct task stamp, config;
	char *stamps, *dump, *log; /* the last outputs */
	json *files;		   /* its keys are the files to watch */
	struct smb_conf conf;	   /* no sections: not read yet */

	struct task accounts, directories, check;
	json *accounts_json, *directories_json, *findings_json;
	json *cache_clocks;    /* of cache_lag.c */
	uint64_t agreement_ms; /* when the result of the test "accounts" last changed */
	struct changes changes;
	int check_memory_fd; /* a file in which cotdb-check keeps the scheduler's answer */

	struct smbd_stamp installed; /* of Samba's files, at the last report */

	/* shares.c */
	struct task resolve;
	struct mounts mounts;
	struct share *shares;
	size_t n_shares;
	char *resolved; /* the shares' paths, each with its NUL; NULL: not yet */
	size_t resolved_len;
	uint64_t plan; /* grows when the indexes of shares or mounts change */
	TAILQ_HEAD(, storage) storages;
	json *had; /* its keys are the directories at which this process has seen shared storage */

	/* file_ids.c */
	struct task file_ids;
	json *file_ids_json;
	const char *mount_details_path;

	/* mount_caches.c */
	struct task caches;
	json *caches_json;

	struct connect_test connect;
	struct domain_test domain;
	struct keytab_test keytab;
	struct dns_name_test dns_name;
	struct other_mounts other_mounts;
	struct other_ports other_ports;

	/* storage.c */
	uint64_t interval_start_ms;
	unsigned int probes; /* started since then */
};

static inline void watch_changed(struct watch *w, enum serving_part part)
{
	w->changed |= 1U << part;
}

static inline void watch_shares_changed(struct watch *w)
{
	watch_changed(w, PART_SHARES);
	task_request(&w->file_ids, w->now_ms);
	task_request(&w->directories, w->now_ms);
	task_request(&w->caches, w->now_ms);
}

/* Each NAME_settle() takes the results of the jobs that have ended, and starts those that are due */

void config_init(struct watch *w);
void config_settle(struct watch *w);
/* Whether testparm may run now */
bool config_may_read(const struct watch *w);
/* Forgets all that was read, because smbd has another file, or none */
void config_forget(struct watch *w);
/* Takes what testparm has printed, and its log. 0 or -EBADMSG */
int config_take(struct watch *w, char *dump, char *log);
void config_registry_changed(struct watch *w);
/* The name that the server has; lent until the next call */
const char *config_netbios_name(const struct watch *w);

/* Elements of the facts, the caller's to put. The configuration must have been read. */
json *digests_json(const struct watch *w);
json *digest_of_share(const struct watch *w, const struct share *s);

void accounts_init(struct watch *w);
void accounts_settle(struct watch *w);
/* In a job: this node's replica, without locks; the caller's to close. NULL: there is none */
struct tdb_context *accounts_database_open(const struct watch *w, const char *name);
/* In a job: whether secrets.tdb has the SID of that server or domain */
bool accounts_sid_read(const struct watch *w, const char *name, char text[SID_TEXT_SIZE]);

/* In a job: adds what Samba's databases and configuration name. False: they cannot be read, as standard error says. */
bool accounts_scope_read(const struct watch *w, json *scope);

/* The other active nodes that may run smbd */
struct account_peers {
	json *facts;	  /* a list, of those that have published their users */
	bool has_silent;  /* one has not answered */
	bool has_unknown; /* one has not published its accounts yet */
};
/* In a job. The caller puts peers->facts. */
void account_peers_ask(const struct watch *w, struct account_peers *peers);
/* In a job: the member "agreement" of the facts; the caller's to put */
json *agreement_judge(const struct watch *w, json *table, json *scope,
		      const struct account_peers *peers);

/* In a job: adds the members "cache_lag" and "cache_clocks" to its result */
void cache_lag_judge(const struct watch *w, json *table, json *scope,
		     const struct account_peers *peers, json *result);
/* Moves the clocks from w->accounts_json to w->cache_clocks, so that they are not published */
void cache_lag_take(struct watch *w);
/* The longest pause between two comparisons that leaves the caches nearly all of their time */
uint64_t cache_lag_pause_ms(const struct watch *w);

void directories_init(struct watch *w);
void directories_settle(struct watch *w);
/* Whether the username map is a file of this node alone; sets its path in any case, which may be "" */
bool username_map_is_local(const struct watch *w, char path[PATH_MAX]);

/* sid may be NULL */
void changes_note_sid(struct watch *w, const char *sid);
/* Call before conf replaces w->conf */
void changes_note_config(struct watch *w, const struct smb_conf *conf);
/* The caller's to put */
json *changes_json(const struct watch *w);

void findings_init(struct watch *w);
void findings_settle(struct watch *w);

/* Before each report: notices that Samba's files have changed */
void installed_check(struct watch *w);
/* The caller's to put */
json *installed_json(const struct watch *w);

void file_ids_init(struct watch *w);
void file_ids_settle(struct watch *w);

void mount_caches_init(struct watch *w);
void mount_caches_settle(struct watch *w);

void other_mounts_settle(struct watch *w);

void other_ports_settle(struct watch *w);
/* The caller's to put; NULL: they could not be counted */
json *other_ports_json(const struct watch *w);

void shares_init(struct watch *w);
void shares_settle(struct watch *w);
/* Whether each share has a result. Until then a job cannot keep off storage that hangs. */
bool shares_are_probed(const struct watch *w);
/* Call after w->conf has changed */
void shares_renew(struct watch *w);
void shares_mounts_changed(struct watch *w, const char *mounts_path);
/* Borrows *mounts until return, and changes it */
void shares_elsewhere(struct watch *w, struct serving_mounts *mounts);

/* Adds a storage without shares; mount: NULL if nothing is mounted at the directory */
struct storage *storage_new(struct watch *w, const char *directory, const struct mount *mount);
void storage_free(struct watch *w, struct storage *s);
/* The storage's test has begun or ceased to fail on another node */
void storage_doubt(const struct watch *w, struct storage *s);
void storages_settle(struct watch *w);
enum state share_state(const struct share *s);
/* Whether the admin has said that the share, or its mount, does not count for the addresses */
bool share_is_optional(const struct share *s);
/* Whether the share's directory exists, so that its ids are known */
bool share_has_ids(const struct share *s);
/* Why a share is not ok, or only partly tested; NULL: there are no details */
const char *share_why(const struct share *s);

/* In a job: tests the storage, and `count` shares from s->turn on */
int probe_run(const struct watch *w, const struct storage *s, size_t count);
/* Whether that error only means that root has no rights there */
bool probe_is_denied(const struct storage *s, int error);

#define REPORT_STYLE (JSON_C_TO_STRING_PLAIN | JSON_C_TO_STRING_NOSLASHESCAPE)
/* Ends a task whose output is a JSON object, which replaces *result and is that part of the facts */
void task_take_json(struct watch *w, struct task *t, json **result, enum serving_part part);
/* Ends such a task's job, and forgets its result */
void task_forget(struct task *t, json **result);
/* The caller's to put */
json *report_part(const struct watch *w, enum serving_part part);
/* How much room in the facts the accounts take from the shares */
size_t report_accounts_excess(const struct watch *w);
/* Whether users may be working in the share */
bool share_may_work(const struct watch *w, const struct share *s);
bool socket_is_there(const struct watch *w);
/* t->list must hold SERVING_TESTS_MAX */
void report_tests(const struct watch *w, struct serving_tests *t);

#endif
