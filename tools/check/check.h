/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * check.h: `cotdb check`: the configuration of corosync and Pacemaker, as far as cotdb depends on
 * it. The rules are rules.def and lib/cib/cib_rules.def, the schema is cotdb.rng.
 */
#ifndef COTDB_CHECK_H
#define COTDB_CHECK_H

#include "findings.h"
#include "sbd_conf.h"
#include "tools/common/tool.h"

#define CHECK_SCHEMA  PKGDATADIR "/cotdb.rng"
#define CHECK_SYSTEMD "/etc/systemd/system"

/* space.c: the folders and sockets that the CIB gives the daemon, lent from it; whatever the shell's
 * $CTDB_SOCKET says */
void check_paths(const struct cib *cib, struct options *o);
/* Findings about this node's folders, where no engine reports on them; space_look() decides for both */
void check_space(const struct cib *cib, uint32_t nodeid, struct cib_findings *f);
/* daemons.c: findings about the daemons that answer, asked through this node's. Returns a list of their statuses with
 * this node's first, the caller's to put; NULL: no daemon runs here. */
struct json_object *check_daemons(const struct cib *cib, struct cib_findings *f);
/* What the nodes of these statuses publish (doc/design/serving.md), as a list, the caller's to put. It lacks those that
 * do not answer. */
struct json_object *check_serving(const struct cib *cib, struct json_object *statuses);
/* problems.c: what the rules of `cotdb health` find on these nodes about databases, disks and named streams, and what the
 * other nodes have found about their firewalls and network cards */
void check_problems(const struct cib *cib, struct json_object *statuses, uint32_t nodeid,
		    struct cib_findings *f);
/* options.c: a finding for each option that is not as in the CIB; statuses: a list, one for each node */
void check_in_force(const struct cib *cib, struct json_object *statuses, struct cib_findings *f);
/* systemd.c: a finding when systemd starts ctdbd or Samba beside the cluster's resources;
 * folder: that of its configuration, /etc/systemd/system */
void check_systemd(const struct cib *cib, const char *folder, uint32_t nodeid,
		   struct cib_findings *f);
/* address_failures.c: findings about service addresses that do not recover from a failure. is_live: the CIB is this
 * node's, so its IPaddr2 may be asked. */
void check_address_failures(const struct cib *cib, bool is_live, struct cib_findings *f);
/* firewall.c: a finding for each of this node's files for nftables that has cotdb-forward's tables */
void check_firewall(const struct cib *cib, uint32_t nodeid, struct cib_findings *f);
/* lro.c: with keep_connections, a finding for each of this node's cards below a service address that has LRO on */
void check_lro(const struct cib *cib, uint32_t nodeid, struct cib_findings *f);
/* watchdog.c: the findings about fencing by watchdog. sbd: this node's settings; NULL: the CIB is not this node's */
void check_watchdog(const struct cib *cib, const struct cib_corosync *corosync,
		    const struct sbd_conf *sbd, struct cib_findings *f);
/* Whether Pacemaker relies on a node's watchdog: never, after its devices have failed, or for lack of a device */
enum watchdog_use { WATCHDOG_UNUSED, WATCHDOG_FALLBACK, WATCHDOG_ALONE };
enum watchdog_use check_watchdog_use(const struct cib *cib, const char *node);
bool check_is_watchdog_device(const struct cib_primitive *p);
/* How long Pacemaker waits for a watchdog; 0 also if that is not known. sbd: as above */
uint64_t check_watchdog_wait_ms(const struct cib *cib, const struct sbd_conf *sbd);
/* fencing_time.c: a finding if clients give up before a lost node is fenced. sbd: as above; with it, SBD's disks are
 * read, which may take 2 s for each fencing device. */
void check_fencing_time(const struct cib *cib, const struct cib_corosync *corosync,
			const struct sbd_conf *sbd, struct cib_findings *f);
/* The rules that every caller applies, because they wait for no other program. is_live: the CIB is this node's.
 * Returns 0, or -errno if the schema cannot be used. */
int check_configuration(const struct cib *cib, struct cib_corosync *corosync, const char *schema,
			bool is_live, struct cib_findings *f);
/* Reads, checks, prints; the exit code, which warnings leave 0. cib_file: "-" is standard input; NULL: the running
 * cluster's */
int check_run(struct tool *t, const char *cib_file);
/* The list in its JSON, the caller's to put */
struct json_object *check_findings_json(const struct cib_findings *f,
					const struct cib_corosync *corosync);
/* survey.c: prints what `cotdb health` needs; cib_file as above */
void check_survey(const char *cib_file);
/* The same without the findings that cotdb-watch publishes */
void check_state(const char *cib_file);
/* own_findings.c: prints, for cotdb-watch, those that need no daemon's status; the exit code. Standard input is a file
 * with the three texts of struct testparm_run and the member "smbd_build" of the last output, each with its NUL.
 * Descriptor 3 is the memory of check_failover(). */
int check_findings(void);

#endif
