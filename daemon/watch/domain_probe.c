/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * domain_probe.c: a job that asks winbindd about the domain controller, and NSS for a user of the domain.
 *
 * It does what `wbinfo --ping-dc` and `--check-secret` do, through libwbclient, because starting wbinfo costs many times
 * as much. The library is loaded at run time, so that cotdb is built without Samba. Its interface is public and
 * versioned (Samba's nsswitch/libwbclient). What it allocates ends with the job.
 *
 * Looking a user up may assign an id for good, which would then conflict with a restored mapping. So with a backend
 * that stores its ids, only users who have one are asked for.
 */
#include "config.h"
#include "watch.h"

#include <dlfcn.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <tdb.h>
#include <unistd.h>
#include "lib/fd.h"
#include "lib/protocol.h"

#define RID_ADMINISTRATOR "500"
#define CANDIDATES_MAX	  5U

/* The first members of struct wbcAuthErrorInfo */
struct winbind_error {
	uint32_t status;
	const char *name;
};

struct winbind_sid {
	uint32_t words[17];
};

/* Each returns 0 on success */
struct winbind {
	int (*ping)(void);
	int (*ping_dc)(const char *domain, struct winbind_error **error);
	int (*check_trust)(const char *domain, struct winbind_error **error);
	int (*dc_info)(const char *domain, size_t *n, const char ***names, const char ***addresses);
	int (*parse_sid)(const char *text, struct winbind_sid *sid);
	int (*find_uid)(const struct winbind_sid *sid, uid_t *uid);
	int (*find_user)(struct winbind_sid *sid, struct passwd **user);
};

static bool winbind_load(struct winbind *wb)
{
	void *library = dlopen("libwbclient.so.0", RTLD_LAZY);

	return library != NULL && function_load(library, "wbcPing", &wb->ping) &&
	       function_load(library, "wbcPingDc", &wb->ping_dc) &&
	       function_load(library, "wbcCheckTrustCredentials", &wb->check_trust) &&
	       function_load(library, "wbcDcInfo", &wb->dc_info) &&
	       function_load(library, "wbcStringToSid", &wb->parse_sid) &&
	       function_load(library, "wbcSidToUid", &wb->find_uid) &&
	       function_load(library, "wbcGetpwsid", &wb->find_user);
}

/* ---- the controller ---- */

static bool controller_test(const struct winbind *wb, bool is_thorough, struct admission_result *r)
{
	static const char prefix[] = "NT_STATUS_";
	static const char refusals[] =
	    "ACCESS_DENIED LOGON_FAILURE WRONG_PASSWORD NO_TRUST_SAM_ACCOUNT "
	    "NO_TRUST_LSA_SECRET CANT_ACCESS_DOMAIN_INFO ACCOUNT_DISABLED "
	    "ACCOUNT_LOCKED_OUT TRUSTED_RELATIONSHIP_FAILURE";
	struct winbind_error *error = NULL;
	const char *name = "no answer";

	if ((is_thorough ? wb->check_trust : wb->ping_dc)(NULL, &error) == 0)
		return true;
	if (error != NULL && error->name != NULL)
		name = error->name;
	if (strncmp(name, prefix, strlen(prefix)) == 0)
		name += strlen(prefix);
	r->state = smb_list_has(refusals, name) ? ADMISSION_UNTRUSTED : ADMISSION_FAILED;
	(void)snprintf(r->why, sizeof(r->why), "%s (%.28s)",
		       r->state == ADMISSION_UNTRUSTED ? "the machine account is refused"
						       : "no domain controller is usable",
		       name);
	return false;
}

/* The clock comes first: a node that is off cannot log in to the controller again, so a thorough probe would end the
 * connection on which it still checks passwords, and blame the machine account. winbindd names its controller only once
 * it has logged in, but the realm's name leads to one, too. */
static bool kerberos_test(const struct watch *w, const struct winbind *wb, struct domain_report *r)
{
	const struct admission_result *keytab = &w->keytab.result;
	const char **names, **addresses;
	size_t n = 0;

	if (wb->dc_info(NULL, &n, &names, &addresses) == 0 && n > 0)
		(void)snprintf(r->clock.address, sizeof(r->clock.address), "%s", addresses[0]);
	if (!clock_probe(w, r->clock.address, r))
		return false;
	if (!controller_test(wb, w->domain.is_thorough, &r->result)) {
		if (r->result.state == ADMISSION_UNTRUSTED && r->clock.address[0] == '\0')
			(void)clock_probe(w, smb_conf_text(&w->conf, 0, "realm", ""), r);
		return false;
	}
	if (keytab->state == ADMISSION_KEYTAB || keytab->not_tested[0] != '\0')
		r->result = *keytab;
	else if (!r->clock.is_known)
		(void)snprintf(r->result.not_tested, sizeof(r->result.not_tested),
			       "the clock against the domain controller's (%s)",
			       r->clock.address[0] != '\0' ? "its UDP port 389 does not answer"
							   : "winbindd does not name one");
	return r->result.state == ADMISSION_OK;
}

/* ---- a user ---- */

struct search {
	const struct winbind *winbind;
	struct domain_report *report;
	char domain_sid[SID_TEXT_SIZE];
	bool must_have_id;
	unsigned int tried;
};

/* Tries one account. Returns whether the search is over. */
static bool candidate_try(struct search *s, struct slice rid)
{
	char text[SID_TEXT_SIZE + 16];
	struct passwd *user = NULL;
	struct winbind_sid sid;

	(void)snprintf(text, sizeof(text), "%s-%.*s", s->domain_sid,
		       rid.len < 11 ? (int)rid.len : 11, (const char *)rid.p);
	if (s->winbind->parse_sid(text, &sid) != 0)
		return false;
	if (s->must_have_id && s->winbind->find_uid(&sid, &s->report->uid) != 0) {
		s->report->result =
		    (struct admission_result){ .state = ADMISSION_NO_MAPPING,
					       .why = "winbindd gives the domain's users no id" };
		return true;
	}
	s->report->has_searched = s->winbind->find_user(&sid, &user) != 0;
	if (s->report->has_searched)
		return ++s->tried == CANDIDATES_MAX;
	(void)snprintf(s->report->account, sizeof(s->report->account), "%s", user->pw_name);
	s->report->uid = user->pw_uid;
	return true;
}

static bool administrator_try(struct search *s)
{
	return candidate_try(s, slice_of(RID_ADMINISTRATOR, strlen(RID_ADMINISTRATOR)));
}

/* The keys are SIDs with a NUL. autorid has the domain's once it has a range for the lowest RIDs
 * (idmap_autorid_build_keystr()); tdb and tdb2 have "UID 1000" under a user's (idmap_tdb_common_set_mapping()). */
static int mapping_try(struct tdb_context *tdb, TDB_DATA key, TDB_DATA record, void *arg)
{
	struct cursor k = cursor_of(key.dptr, key.dsize), v = cursor_of(record.dptr, record.dsize);
	struct search *s = arg;
	struct slice domain, kind;
	uint8_t next;

	(void)tdb;
	if (cursor_bytes(&k, strlen(s->domain_sid), &domain) ||
	    memcmp(domain.p, s->domain_sid, domain.len) != 0 || cursor_u8(&k, &next) ||
	    cursor_skip(&v, CTDB_RECORD_HEADER_SIZE) || cursor_bytes(&v, 4, &kind))
		return 0;
	if (next == '\0')
		return administrator_try(s);
	return next == '-' && memcmp(kind.p, "UID ", 4) == 0 &&
	       candidate_try(s, slice_of(k.p, k.left));
}

static const char *backend_of(const struct smb_conf *conf, const char *domain)
{
	char name[128];

	(void)snprintf(name, sizeof(name), "idmap config %.64s : backend", domain);
	return smb_conf_text(conf, 0, name,
			     smb_conf_text(conf, 0, "idmap config * : backend", "tdb"));
}

/* Active Directory always has an administrator, and these backends compute that account's id */
static bool administrator_has_id(const struct smb_conf *conf, const char *domain)
{
	char name[128];

	(void)snprintf(name, sizeof(name), "idmap config %.64s : base_rid", domain);
	return strcasecmp(smb_conf_text(conf, 0, "security", ""), "ADS") == 0 &&
	       smb_list_has("rid autorid", backend_of(conf, domain)) &&
	       smb_conf_text(conf, 0, name, NULL) == NULL;
}

static void account_find(const struct watch *w, const struct winbind *wb, struct domain_report *r)
{
	const char *domain = smb_conf_text(&w->conf, 0, "workgroup", "WORKGROUP");
	const char *backend = backend_of(&w->conf, domain);
	const char *database = strcasecmp(backend, "autorid") == 0 ? "autorid.tdb"
			       : strcasecmp(backend, "tdb2") == 0  ? "idmap2.tdb"
			       : strcasecmp(backend, "tdb") == 0   ? "winbindd_idmap.tdb"
								   : NULL;
	struct search s = { .winbind = wb,
			    .report = r,
			    .must_have_id = administrator_has_id(&w->conf, domain) };
	struct tdb_context *tdb;

	r->account[0] = '\0';
	if (r->has_searched || !accounts_sid_read(w, domain, s.domain_sid))
		return;
	if (smb_list_has("rid ad rfc2307 hash nss sss", backend)) {
		(void)administrator_try(&s);
	} else if (database != NULL && (tdb = accounts_database_open(w, database)) != NULL) {
		(void)tdb_traverse_read(tdb, mapping_try, &s);
		(void)tdb_close(tdb);
	}
}

/* smbd looks for the name, and then for the uid (check_account(), source3/auth/auth_util.c) */
static bool nss_knows(const struct domain_report *r)
{
	return r->account[0] != '\0' && (getpwnam(r->account) != NULL || getpwuid(r->uid) != NULL);
}

/* The last account may have been deleted or renamed, so NSS is at fault only if winbindd has just named one */
static void account_test(const struct watch *w, const struct winbind *wb, struct domain_report *r)
{
	struct admission_result *to = &r->result;
	const size_t len = strlen(to->not_tested);

	if (nss_knows(r))
		return;
	account_find(w, wb, r);
	if (to->state != ADMISSION_OK)
		return;
	if (r->account[0] == '\0')
		(void)snprintf(to->not_tested + len, sizeof(to->not_tested) - len,
			       "%swhether NSS knows domain users (no user with an id is known yet)",
			       len > 0 ? "; " : "");
	else if (!nss_knows(r))
		*to = (struct admission_result){ .state = ADMISSION_NO_ID,
						 .why = "NSS does not know the domain's users" };
}

static struct admission_result without_winbind(const struct watch *w)
{
	pid_t pid = admission_daemon(w, "winbindd");

	if (pid < 0)
		return (struct admission_result){ .state = ADMISSION_UNTESTED };
	if (pid == 0)
		return (struct admission_result){ .state = ADMISSION_NO_WINBINDD,
						  .why = "winbindd does not run" };
	return (struct admission_result){
		.state = ADMISSION_UNCHECKED,
		.not_tested =
		    "the domain (libwbclient.so.0 is missing, or does not reach this winbindd)"
	};
}

int domain_probe_run(void *arg)
{
	const struct watch *w = arg;
	struct domain_report r = w->domain.last;
	struct winbind wb;

	r.result = (struct admission_result){ .state = ADMISSION_OK };
	if (!winbind_load(&wb) || wb.ping() != 0)
		r.result = without_winbind(w);
	else if (kerberos_is_used(w) ? kerberos_test(w, &wb, &r)
				     : controller_test(&wb, w->domain.is_thorough, &r.result))
		account_test(w, &wb, &r);
	return fd_write(STDOUT_FILENO, &r, sizeof(r));
}
