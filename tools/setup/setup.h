/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * setup.h: what the parts of `cotdb setup` share.
 *
 * Every run compares what is wanted with the nodes, the CIB, the registry and the domain. What is wanted is what the
 * options ask for, and what the cluster has already. Each difference becomes one of these:
 *
 *   s->plan    it is missing or outdated, and is mended
 *   s->kept    it is the admin's choice, and stays
 *   s->refusals   it is a reason not to begin
 *
 * If there is no such reason, the run takes these steps, of which each does only what is still to be done:
 *
 *   1. Each node gets a smb.conf that points to the registry.      local.c, peers.c
 *   2. Pacemaker gets all changes at once; a new smbd is held.     pacemaker.c, compare.h
 *   3. When cotdb serves, the registry gets settings and shares.   registry.h, takeover.h, domain.c
 *   4. smbd is released, and the result is compared again.         pacemaker.c, main.c
 *
 * The databases of an earlier setup can be read only in step 3, which therefore compares again before it writes.
 */
#ifndef COTDB_SETUP_H
#define COTDB_SETUP_H

#include <stdio.h>
#include <string.h>
#include "lib/cib/cib.h"
#include "lib/reclock_spec.h"
#include "lib/samba/mounts.h"
#include "lib/samba/smb_conf.h"
#include "lib/json_add.h"
#include "lib/status/field.h"
#include "tools/change/address_config.h"
#include "tools/common/domain_dns.h"
#include "tools/common/fix_text.h"
#include "tools/common/progress.h"
#include "tools/common/service_address.h"
#include "tools/common/text_list.h"
#include "tools/common/tool.h"
#include "tools/layout/layout.h"
#include "tools/smb_conf/load.h"

#define SETUP_MOST 4096 /* shares */
/* The recovery lock, below the mount point; and where release 0.4 has put it */
#define SETUP_LOCK     RECLOCK_DIRECTORY "/lock"
#define SETUP_OLD_LOCK ".cotdb.lock"
/* The copy of a username map, below the mount point */
#define SETUP_MAP RECLOCK_DIRECTORY "/username.map"
/* In a share that setup has made unavailable for a change */
#define CLOSED_SETTING "cotdb:closed by setup"

#define COUNT(list) (sizeof(list) / sizeof((list)[0]))

struct texts {
	char **text;
	size_t n;
};
#define texts_add(list, ...) text_list_add(&(list)->text, &(list)->n, __VA_ARGS__)

struct setup_share {
	char *name, *path; /* path: "" for a DFS proxy; those come last */
	size_t old;	   /* its section in the configuration that is taken over; 0: it is new */
	bool
	    is_homes; /* each user has a directory somewhere on the filesystem, whose mount point is `path` */
};

/* A filesystem for shares */
struct setup_storage {
	const char *mount_point; /* NULL: not found */
	const char *type, *source;
	const struct cib_primitive *resource; /* NULL: Pacemaker does not mount it */
	bool is_single;			      /* one node at a time mounts it: active and passive */
};

/* The file server's resources in a CIB, which lends them */
struct setup_owned {
	const struct cib_primitive *cotdb, *smbd; /* NULL: there is none */
	bool *is_own;				  /* by primitive */
	bool *is_tied;	/* by primitive: an address that moves with smbd */
	bool has_marks; /* on cotdb or smbd */
	bool is_by_setup;
};

struct setup_registry {
	char *text;		   /* testparm's output; NULL: it has not been read */
	struct smb_conf effective; /* of that text */
	struct smb_conf own;	   /* what the registry itself has */
	struct samba_index own_index;
	/* testparm's log, which also has settings at their default; freed with text */
	const char *log;
};

/* The configuration that this node had before setup. Only --take-over and --undo read it. */
struct old_server {
	struct smb_conf
	    conf; /* the settings that are not at their default; no sections: not read */
	struct samba_index index; /* of conf */
	struct samba_config all;  /* all settings, and testparm's log, which may be NULL */
};

/* What --take-over has found and decided (takeover.h) */
struct takeover {
	bool is_conf_usable; /* the registry can hold the old text, and gets at least one share */
	bool has_usershares;
	bool has_id_mappings;
	bool needs_winbindd; /* although it is no member */
	/* The cluster has served since the old server stopped, so its databases are the newer ones. This is known only when
	 * cotdb is active. */
	bool has_served;
	bool is_member; /* of Active Directory */
	const char
	    *realm; /* of that member until the cluster is finished; lent by its configuration */
	bool has_new_name;  /* that member's account stays behind, and so do its keytabs */
	bool keeps_account; /* the cluster has that member's name, and so its machine account */
	char *map_source, *map_copy; /* a username map that is copied; NULL: none */
	char *interfaces;	     /* for "bind interfaces only"; NULL: that is not taken over */
	bool binds_nonlocal;	     /* smbd has to listen at addresses that its node lacks */
};

/* What --undo has found and decided (undo.h) */
struct undo {
	bool was_server;	  /* this node had users or shares before setup */
	bool has_newest_replicas; /* cotdb is active here, and has all that is copied back */
	bool is_same_member;	  /* the old server and the cluster have one machine account */
	struct texts to_delete;	  /* ids in the CIB */
};

enum setup_stage {
	SETUP_NEW,  /* Pacemaker has no file server */
	SETUP_HELD, /* it has, and smbd has yet to be released for the first time */
	SETUP_DONE,
};

struct setup {
	struct tool *t;
	struct operation operation; /* for tools/change */

	/* What is asked for */
	char name[16];
	const char *realm; /* NULL: no domain */
	struct setup_share share[SETUP_MOST];
	size_t n_shares;
	struct texts continuous, smb_only, mixed; /* names of shares */
	bool keeps_connections;
	struct service_addresses addresses;
	struct texts voters; /* those that were named, and those that are found */
	bool is_local, is_undo, is_dry, is_pcs, is_takeover;
	bool may_be_old_server; /* --take-over, also with --local */

	/* What is found */
	struct cib *cib; /* as it was at the beginning */
	char *node;	 /* this node's name */
	enum setup_stage stage;
	struct setup_owned owned;
	bool is_cotdb_active;	   /* on this node, at the beginning */
	bool holds_smbd;	   /* until the registry is written */
	bool may_change_ids;	   /* of files: no smbd runs, or is about to */
	bool samba_has_persistent; /* persistent handles; false without --continuous */
	struct setup_registry registry;
	struct mounts mounts;
	struct old_server old;
	struct setup_storage storage;		 /* of the shares that are asked for */
	const struct setup_share *storage_share; /* the first of those; may be NULL */
	struct setup_storage base;		 /* that cotdb and smbd are placed by */
	struct service_addresses new_addresses;
	struct texts servers;
	struct texts services; /* that systemd starts on this node, and must not */
	struct texts peers;    /* to be changed through ssh */
	struct texts by_hand;  /* to be changed, and ssh does not reach them */
	bool has_failed_peer;  /* smbd has failed on one of those, or --undo on any */
	struct texts reached;  /* the other servers that ssh reaches */
	char *workgroup;       /* of the realm */
	bool has_old_lock;     /* SETUP_OLD_LOCK */

	/* What is to be done */
	struct layout_plan wanted;
	struct _xmlDoc *after; /* the CIB with the changes */
	bool adds_resources, makes_lock_directory;
	bool writes_conf; /* smb.conf of this node */
	bool is_joining, sets_winbindd, restarts_smbd, turns_off_multichannel;
	bool changes_shares;	   /* that exist; known only once they are written */
	char *password;		   /* for the join; NULL: it is in a file */
	char *authentication_copy; /* the path at which net reads that file */
	struct domain_dns dns;
	char *dns_realm, *dns_hostname;
	bool adopts_dns_name;
	struct takeover takeover;
	struct undo undo;

	struct texts refusals, plan, kept, notes;
	json *kept_seen; /* its keys are those texts of `kept` that are added only once */
	size_t n_kept_shown;
};

/* Adds a reason not to begin: a sentence without full stop, with what to do about it */
#define setup_refuse(s, ...) texts_add(&(s)->refusals, __VA_ARGS__)

/* Functions that return int give 0, or the exit code after tool_fail(). Those that return nothing change nothing in the
 * cluster unless their comment says so: they add to the lists above. */

/* request.c */
int request_read(struct setup *s);
/* Whether the options name a server and its shares */
bool request_is_complete(const struct setup *s);
/* Whether no option asks for anything, so that the run is to bring the whole cluster up to date */
bool request_is_plain(const struct setup *s);
/* Checks that the options are enough for this cluster */
int request_check(struct setup *s);
/* These are for a shell, and the caller's to free(): this run's command, and the one for its part on another node */
char *request_command(const struct setup *s);
char *request_for_peer(const struct setup *s, bool has_mount);

/* owned.c */
void owned_find(const struct cib *cib, struct setup_owned *owned);
void owned_free(struct setup_owned *owned);
/* NULL: there is none */
const struct cib_primitive *owned_smbd(const struct cib *cib);
bool owned_has_mark(const struct cib *cib, const struct cib_primitive *p);
/* Adds the ids of the primitives, and of the groups and clones that have no others */
void owned_list(const struct cib *cib, const struct setup_owned *owned, struct texts *ids);

/* network.c */
void network_check(struct setup *s);
/* After pacemaker_configure(): takes new addresses back that a finished cluster cannot serve */
int network_prove(struct setup *s);

/* storage.c */
/* Fills s->mounts, which the other functions need */
void storage_read(struct setup *s);
void storage_check(struct setup *s);
/* Plans root's directory on the filesystem, if the recovery lock has not brought it */
void storage_root_directory_plan(struct setup *s);
/* The recovery lock for a new cotdb; NULL: none. The caller frees the result. */
char *storage_lock(const struct setup *s);
/* The name that a share of that directory has to veto; NULL: it contains neither a lock nor a map of setup's */
const char *storage_lock_veto(const struct setup *s, const char *path);
/* The mount point of the shared filesystem, or of the one that Pacemaker mounts, with that directory; NULL: it is local */
const char *storage_mount_point(const struct setup *s, const char *directory);
/* Whether this node has all that Pacemaker mounts above or below a resolved directory */
bool storage_is_all_mounted(const struct setup *s, const char *target);
/* For a cluster that is configured already: whether smbd waits for the filesystem */
void storage_dependency_check(struct setup *s);
int storage_make_directories(struct setup *s);

/* caches.c; after storage_check() and cluster_check() */
void caches_check(struct setup *s);

/* cluster.c */
int cluster_read(struct setup *s);
void cluster_check(struct setup *s);
/* Whether Pacemaker would start and fence what setup adds */
void cluster_properties_check(struct setup *s);
bool cluster_has_active_cotdb(void);
/* True, too, if cotdb does not say */
bool cluster_has_database(const char *name);
/* node may be NULL */
bool cluster_node_is_ready(const struct cib_node *node);

/* crypto.c: refuses a first setup on a corosync that does not encrypt */
void crypto_check(struct setup *s);

/* local.c */
bool local_is_prepared(void);
/* Where the smb.conf from before setup is now */
const char *local_old_conf(void);
/* A smb.conf with which Samba's tools reach the cluster, also on a node that is not prepared */
const char *local_cluster_conf(void);
void local_plan(struct setup *s);
int local_prepare(struct setup *s);
/* Puts the old smb.conf back; or that text instead, and keeps the old one at that path */
int local_restore(struct setup *s, const char *text, const char *old_path);

/* old_server.c; conf is loaded with SAMBA_ALL */
void old_server_free(struct old_server *old);
/* Whether ctdbd or a single server has something here that a new cluster would hide */
void old_server_check(struct setup *s);
/* Refuses a daemon of this node's old server that is running, unless setup stops it through systemd */
void old_server_running_check(struct setup *s);
/* Adds what its databases name to a scope of accounts. False: they cannot be read. */
bool old_server_scope_add(const struct smb_conf *conf, json *scope);
/* Whether it has users, a domain, or shares that an admin has made */
bool old_server_is_used(const struct smb_conf *conf);
/* What two nodes that are one server have in common; the caller's to free(). NULL: this node was no server. */
char *old_server_digest(void);
/* Refuses another node whose server, with that digest, is not the one that is taken over */
void old_server_compare(struct setup *s, const char *node, const char *digest);

/* accounts.c */
/* This node's table for that scope (lib/samba/account_table.h); the caller's to put. NULL: it cannot be read. */
json *accounts_here(json *scope);
/* It needs the rest of the plan */
void accounts_check(struct setup *s);
/* For a new cluster whose users have been copied */
int accounts_check_live(struct setup *s);
/* accounts_mend.c: how that node, with the table `present`, gets the accounts of `wanted`; the caller's to free(). With
 * only_users, it just adds the users that it lacks. */
char *accounts_advice(json *wanted, json *present, const char *node, json *scope, bool only_users);

/* sid.c */
/* The SID of the server with that smb.conf; NULL: it has none. The caller frees the result. */
char *sid_of(const char *conf);
void sid_plan(struct setup *s);
int sid_record(struct setup *s);

/* peers.c */
void peers_check(struct setup *s);
int peers_change(struct setup *s);
/* What a shell command prints on that node, through root's ssh; may be NULL. The caller frees the result. */
char *peers_run(const char *node, const char *command, const char *input);
/* The same for a command that prints JSON */
json *peers_ask(const char *node, const char *command);
/* What has to be the same on all nodes; the caller's to free() */
char *peers_view(const struct setup *s);
/* Lets the other nodes know whether this one is prepared */
int peers_notify(struct setup *s);

/* pacemaker.c */
int pacemaker_fetch(struct setup *s, struct cib **cib);
/* Makes s->wanted and s->after */
void pacemaker_compare(struct setup *s);
/* The same, and asks the scheduler about the result */
void pacemaker_plan(struct setup *s);
bool pacemaker_holds_smbd(const struct cib *cib);
/* Whether smbd is held and has never served */
bool pacemaker_holds_new_smbd(const struct cib *cib);
/* Whether smbd may be running on some node, or may start at any moment */
bool pacemaker_runs_smbd(const struct cib *cib);
/* The commands for a new cluster, for crmsh or pcs; the caller's to free() */
char *pacemaker_commands(struct setup *s);
/* Fails if resources or constraints have changed since they were read */
int pacemaker_check_unchanged(struct setup *s);
int pacemaker_configure(struct setup *s);
/* Stops an smbd that has served, until pacemaker_release() */
int pacemaker_hold(struct setup *s);
int pacemaker_release(struct setup *s);

/* winbindd.c */
/* smbd may be NULL */
bool winbindd_is_set(const struct cib_primitive *smbd);
/* For a standalone server that is taken over: decides whether the cluster runs winbindd */
void winbindd_takeover_plan(struct setup *s);
/* What this node has of winbind, as a word for another node's winbindd_peer_check() */
const char *winbindd_state(void);
#define WINBIND_WITH_NSS "yes"
/* Refuses a node that could not give ids as the standalone server that is taken over; state may be NULL */
void winbindd_peer_check(struct setup *s, const char *node, const char *state);
bool winbindd_needs_restart(const struct setup *s);
void winbindd_compare(struct setup *s);
int winbindd_set(struct setup *s);

/* restart.c */
bool restart_is_needed(const struct setup *s);
void restart_plan(struct setup *s);
/* Does nothing if no change needs it, or if smbd is about to start */
int smbd_reload(struct setup *s);

/* failures.c */
void failures_find(struct setup *s);
int failures_clear(struct setup *s);

/* unfinished.c */
void unfinished_find(struct setup *s);
bool unfinished_is_continued(const struct setup *s);
int unfinished_begin(struct setup *s);
int unfinished_end(struct setup *s);

/* wait.c */
int wait_for_cotdb(struct setup *s);
int wait_for_service(struct setup *s);
/* Waits until none of these primitives runs */
int wait_for_stop(struct setup *s, const struct texts *ids);

/* registry.c and the other files of registry.h */
/* GLOBAL_AT_START: the settings that Samba reads only when it starts */
enum global_part { GLOBAL_SERVER = 1, GLOBAL_AT_START = 2, GLOBAL_ALL = 3 };
/* Fills s->registry, and s->name if none was given; it needs cotdb */
void registry_read(struct setup *s);
void registry_free(struct setup_registry *registry);
/* A setting of [global]; lent until the next registry_read() */
const char *registry_setting(const struct setup *s, const char *name, const char *dflt);
void registry_plan(struct setup *s);
/* Checks the registry just before it is written. Adds nothing to the plan. */
void registry_live_check(struct setup *s);
int registry_write_global(struct setup *s, enum global_part part);
int registry_write_shares(struct setup *s);
/* That value of "veto files" with one more name; the caller's to free() */
char *registry_veto_add(const char *list, const char *name);

/* share_close.c: makes conf show the shares that setup has closed as they will be when they are open again */
void closing_disregard(struct smb_conf *conf);

/* registry_kinds.c */
/* Whether an option that names the section's kind decides that setting */
bool kinds_explain(const struct setup *s, const char *section, const char *name);
bool kinds_need_restart(const struct setup *s);

/* registry_continuous.c */
/* Asks the installed Samba what it can do */
void continuous_read(struct setup *s);
bool continuous_needs_restart(const struct setup *s);
/* Whether --continuous gives the section that value, as testparm prints it */
bool continuous_explains(const struct setup *s, const char *section, const char *name,
			 const char *value);
/* Says what the shares' clients can still lose */
void continuous_notes_add(struct setup *s);

/* domain.c */
/* The domain that the registry makes the cluster a member of; NULL: none, or not known yet */
const char *domain_of_registry(const struct setup *s);
/* The realm of --join, of the member that is taken over, or else of the registry */
const char *domain_realm(const struct setup *s);
/* Whether --join is new to a cluster that exists */
bool domain_is_joined_later(const struct setup *s);
/* Whether this node has winbindd, and NSS uses it */
bool domain_has_winbind(void);
/* Whether the domain accepts the machine account of the server with that smb.conf */
bool domain_accepts(const char *conf);
void domain_plan(struct setup *s);
void domain_live_check(struct setup *s);
int domain_join(struct setup *s);

/* dns.c */
void dns_compare(struct setup *s);
/* Changes the records, or leaves a note */
void dns_update(struct setup *s);

/* undo.c */
void undo_plan(struct setup *s);
int undo_resources(struct setup *s);

/* undo_server.c: gives a server that was taken over the cluster's users and shares */
void undo_server_plan(struct setup *s);
/* After peers_check(): adds to the plan which nodes cannot be asked whether they have the newest databases */
void undo_server_warn(struct setup *s);
/* Before the resources are deleted: notes for each node whether it has the newest databases */
int undo_server_begin(struct setup *s);
/* After that; it also restores the smb.conf of a node that was no server */
int undo_server_end(struct setup *s);
/* For a node that is being prepared: notes that the cluster has not taken over its server yet */
int undo_server_prepare(struct setup *s);
/* Whether this node has that note, or is about to get it */
bool undo_server_is_newer(const struct setup *s);
/* For a cluster that serves: forgets all such notes */
int undo_server_forget(struct setup *s);

/* report.c */
/* state: what setup leaves behind */
int report_refusals(struct setup *s, const char *state);
int report_dry_run(struct setup *s);
/* Shows the plan, and asks */
int report_confirm(struct setup *s);
#define report_step(s, ...) progress_say((s)->t, __VA_ARGS__)
/* The end of a run that has succeeded; returns the exit code */
int report_end(struct setup *s);

/* command.c */
/* Takes the time limits of programs from --timeout, if it was given */
void command_timeouts_set(const struct tool *t);
/* The limit for a program that only answers a question, and for one that changes or converts something */
unsigned int command_query_ms(void);
unsigned int command_change_ms(void);
#define WORDS(...) ((const char *const[]){ __VA_ARGS__, NULL })
/* What the program prints on standard output if it succeeds, without the last newline; otherwise NULL. The caller's to
 * free() */
char *command_output(const char *const *argv);
/* Runs a program that changes something; if it fails, the error quotes its output. input may be NULL. */
int command_change(struct setup *s, const char *const *argv, const char *input);
/* What work() prints in a child process, as JSON; the caller's to put. NULL: it has failed, or hangs. */
json *command_json(int (*work)(const void *arg), const void *arg);
/* As command_change(), without reporting. Returns NULL, or why it has failed. *output, unless that is NULL, gets all that it has
 * printed, on one line. Both are the caller's to free(). */
char *command_try(const char *const *argv, const char *input, char **output);
/* A text in memory, which children can open by its path until this program ends */
struct command_file {
	int fd;
	char path[48];
};
struct command_file command_file_open(const char *text);
/* The caller frees the result. NULL, with errno: the file cannot be read. */
char *file_text(const char *path);
void texts_add_once(struct texts *list, const char *text);
/* As texts_add_once(), for a list that may have some texts for each share */
void kept_add_once(struct setup *s, const char *text);
/* Adds one step for all that is in the list, if anything is */
void plan_add_list(struct setup *s, const char *step, const struct texts *list);
bool texts_have(const struct texts *list, const char *text);
/* The same for the name of a share, whatever its case */
bool texts_have_name(const struct texts *list, const char *name);
/* The caller frees the result. */
char *texts_join(const struct texts *list, const char *between);
void texts_free(struct texts *list);

#endif
