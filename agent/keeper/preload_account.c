/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * preload_account.c: the part of cotdb-preload.so that keeps a login from undoing a change to its account.
 *
 * Samba reads an account, updates its tally (the count and time of bad passwords, and the lockout), and stores the
 * whole account. Only the store takes the transaction lock. If `smbpasswd -d` commits in between, the user is enabled
 * again, and that window lasts as long as the commit waits for a fencing. Samba updates the tally in these places:
 *
 *   - after pdb_update_login_attempts(), in check_sam_security() (source3/auth/check_samsec.c) and in SAMR's changes of
 *     a password. A bad password is stored even if no policy counts it. A good one resets the count.
 *   - inside pdb_getsampwnam() and pdb_getsampwsid(), which end a lockout that has expired (pdb_try_account_unlock(),
 *     source3/passdb/pdb_interface.c).
 *
 * A store that would change nothing is skipped. For the others, tdb_update_sam() (source3/passdb/pdb_tdb.c) helps:
 * under the transaction lock it decodes the current record, and then encodes the caller's account. This file takes a
 * copy at the first step, and repeats the update on it. At the second, it has that copy encoded instead. Other
 * backends do neither, and ldapsam writes only the attributes that have changed.
 *
 * Every other store is passed on, and so is one that differs in more than the tally from the account as it was read.
 * All functions are in the published ABI of libsamba-passdb (source3/passdb/ABI), and accounts stay opaque. Samba
 * uses them in its main thread only.
 */
#include "config.h"

#include <dlfcn.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "lib/jenkins.h"

struct samu;
struct dom_sid;

/* Samba's NTSTATUS. Some processors return a struct in another way than a number. */
struct nt_status {
	uint32_t v;
};

static constexpr uint32_t ACB_AUTOLOCK = 0x400;
static constexpr int PDB_CHANGED = 2;
static constexpr uint32_t NOT_ENCODED = UINT32_MAX;

/* ---- Samba's functions ---- */

#pragma GCC visibility push(default)
bool pdb_getsampwnam(struct samu *account, const char *name);
bool pdb_getsampwsid(struct samu *account, const struct dom_sid *sid);
struct nt_status pdb_update_login_attempts(struct samu *account, bool is_success);
bool pdb_increment_bad_password_count(struct samu *account);
struct nt_status pdb_update_sam_account(struct samu *account);
bool init_samu_from_buffer(struct samu *account, uint32_t level, uint8_t *record, uint32_t len);
uint32_t init_buffer_from_samu(uint8_t **record, struct samu *account, bool is_size_only);
#pragma GCC visibility pop

/* The first seven are wrapped. This library calls the others only if Samba has all of them. */
#define FUNCTIONS(X)                                                                               \
	X(pdb_getsampwnam, bool, struct samu *, const char *)                                      \
	X(pdb_getsampwsid, bool, struct samu *, const struct dom_sid *)                            \
	X(pdb_update_login_attempts, struct nt_status, struct samu *, bool)                        \
	X(pdb_increment_bad_password_count, bool, struct samu *)                                   \
	X(pdb_update_sam_account, struct nt_status, struct samu *)                                 \
	X(init_samu_from_buffer, bool, struct samu *, uint32_t, uint8_t *, uint32_t)               \
	X(init_buffer_from_samu, uint32_t, uint8_t **, struct samu *, bool)                        \
	X(samu_new, struct samu *, void *)                                                         \
	X(pdb_copy_sam_account, bool, struct samu *, struct samu *)                                \
	X(pdb_get_user_rid, uint32_t, const struct samu *)                                         \
	X(pdb_get_acct_ctrl, uint32_t, const struct samu *)                                        \
	X(pdb_set_acct_ctrl, bool, struct samu *, uint32_t, int)                                   \
	X(pdb_get_bad_password_count, uint16_t, const struct samu *)                               \
	X(pdb_set_bad_password_count, bool, struct samu *, uint16_t, int)                          \
	X(pdb_get_bad_password_time, time_t, const struct samu *)                                  \
	X(pdb_set_bad_password_time, bool, struct samu *, time_t, int)                             \
	X(pdb_update_autolock_flag, bool, struct samu *, bool *)                                   \
	X(talloc_unlink, int, const void *, void *)

static struct {
#define FIELD(name, result, ...) result (*name)(__VA_ARGS__);
	FUNCTIONS(FIELD)
#undef FIELD
} samba;

/* The second place is for a program that has loaded Samba as a plug-in, as Python does */
static bool function_find(void *function, const char *name)
{
	void *symbol = dlsym(RTLD_NEXT, name), *library;

	if (symbol == nullptr &&
	    (library = dlopen("libsamba-passdb.so.0", RTLD_LAZY | RTLD_NOLOAD)) != nullptr)
		symbol = dlsym(library, name);
	memcpy(function, &symbol, sizeof(symbol));
	return symbol != nullptr;
}

/* Fills in `samba`, and returns whether it is complete. A function that has called its wrapper is always found. */
static bool samba_load(void)
{
	static bool is_loaded, is_complete = true;

	if (!is_loaded) {
#define FIND(name, ...) is_complete &= function_find(&samba.name, #name);
		FUNCTIONS(FIND)
#undef FIND
		is_loaded = true;
	}
	return is_complete;
}

/* ---- the tally ---- */

struct tally {
	uint16_t count;
	time_t time;
	bool is_locked;
};

static struct tally tally_get(const struct samu *account)
{
	return (struct tally){ samba.pdb_get_bad_password_count(account),
			       samba.pdb_get_bad_password_time(account),
			       (samba.pdb_get_acct_ctrl(account) & ACB_AUTOLOCK) != 0 };
}

static bool tally_equals(const struct samu *account, struct tally other)
{
	const struct tally own = tally_get(account);

	return own.count == other.count && own.time == other.time &&
	       own.is_locked == other.is_locked;
}

static bool tally_clear(struct samu *account)
{
	const uint32_t flags = samba.pdb_get_acct_ctrl(account) & ~ACB_AUTOLOCK;

	return samba.pdb_set_bad_password_count(account, 0, PDB_CHANGED) &&
	       samba.pdb_set_bad_password_time(account, 0, PDB_CHANGED) &&
	       samba.pdb_set_acct_ctrl(account, flags, PDB_CHANGED);
}

static void account_free(struct samu *account)
{
	if (account != nullptr)
		(void)samba.talloc_unlink(nullptr, account);
}

/* Hashes all of the account except its tally. Unlike a copy, a hash leaves no password in memory. */
static bool account_hash(struct samu *account, uint32_t *hash)
{
	struct samu *copy = samba.samu_new(nullptr);
	uint8_t *record = nullptr;
	uint32_t len = NOT_ENCODED;

	if (copy != nullptr && samba.pdb_copy_sam_account(copy, account) && tally_clear(copy))
		len = samba.init_buffer_from_samu(&record, copy, false);
	if (len != NOT_ENCODED) {
		*hash = jenkins_hash(slice_of(record, len));
		explicit_bzero(record, len);
	}
	free(record);
	account_free(copy);
	return len != NOT_ENCODED;
}

/* ---- an update of the tally ---- */

enum update_kind {
	UPDATE_RESET,  /* after a good password, or because the bad ones are old */
	UPDATE_COUNT,  /* after a bad password */
	UPDATE_UNLOCK, /* while the account is read */
};

struct update {
	struct samu *
	    account; /* nullptr: there is no update. Only compared, since Samba may have freed it. */
	enum update_kind kind;
	struct tally before; /* this and the hash are unknown for UPDATE_UNLOCK */
	uint32_t hash;
};

static struct update expected; /* what the next store of its account may be */
static struct update storing;  /* what Samba is storing now */
static struct samu *current;   /* that account as Samba has found it under the transaction lock */

static bool update_is_all(const struct update *u, struct samu *account)
{
	uint32_t hash;

	if (u->kind != UPDATE_COUNT && !tally_equals(account, (struct tally){}))
		return false;
	return u->kind == UPDATE_UNLOCK || (account_hash(account, &hash) && hash == u->hash);
}

/* Bad passwords that have been counted meanwhile, on any node, stay counted. */
static bool update_repeat(const struct update *u, struct samu *account)
{
	bool is_updated = false;

	switch (u->kind) {
	case UPDATE_RESET:
		return !tally_equals(account, u->before) || tally_clear(account);
	case UPDATE_COUNT:
		/* As in Samba, an attempt does not prolong a lockout, or give an admin's lockout an end */
		return tally_get(account).is_locked ||
		       samba.pdb_increment_bad_password_count(account);
	case UPDATE_UNLOCK:
		return samba.pdb_update_autolock_flag(account, &is_updated);
	}
	return false;
}

/* Returns what to expect after the read. A new account can have the address of one that was freed without a store. */
static struct update read_begin(struct samu *account)
{
	const struct update after = expected.account != account ? expected : (struct update){};

	if (samba_load())
		expected = (struct update){ .account = account, .kind = UPDATE_UNLOCK };
	return after;
}

/* ---- the wrappers ---- */

bool pdb_getsampwnam(struct samu *account, const char *name)
{
	const struct update after = read_begin(account);
	const bool is_found = samba.pdb_getsampwnam(account, name);

	expected = after;
	return is_found;
}

bool pdb_getsampwsid(struct samu *account, const struct dom_sid *sid)
{
	const struct update after = read_begin(account);
	const bool is_found = samba.pdb_getsampwsid(account, sid);

	expected = after;
	return is_found;
}

struct nt_status pdb_update_login_attempts(struct samu *account, bool is_success)
{
	struct update u = { .account = account, .kind = UPDATE_RESET };

	expected = (struct update){};
	if (samba_load()) {
		u.before = tally_get(account);
		if ((!is_success || u.before.count > 0) && account_hash(account, &u.hash))
			expected = u;
	}
	return samba.pdb_update_login_attempts(account, is_success);
}

bool pdb_increment_bad_password_count(struct samu *account)
{
	if (samba_load() && account == expected.account && expected.kind == UPDATE_RESET)
		expected.kind = UPDATE_COUNT;
	return samba.pdb_increment_bad_password_count(account);
}

struct nt_status pdb_update_sam_account(struct samu *account)
{
	const struct update u = expected;
	struct nt_status status;

	if (!samba_load() || account != u.account || storing.account != nullptr)
		return samba.pdb_update_sam_account(account);
	expected = (struct update){};
	if (!update_is_all(&u, account))
		return samba.pdb_update_sam_account(account);
	if (u.kind == UPDATE_COUNT && tally_equals(account, u.before))
		return (struct nt_status){};

	storing = u;
	status = samba.pdb_update_sam_account(account);
	storing = (struct update){};
	account_free(current);
	current = nullptr;
	return status;
}

/* A failure cancels Samba's transaction (tdb_update_sam()). Another RID means that the user was deleted and added again. */
bool init_samu_from_buffer(struct samu *account, uint32_t level, uint8_t *record, uint32_t len)
{
	if (samba_load() && storing.account != nullptr && current == nullptr) {
		current = samba.samu_new(nullptr);
		if (current == nullptr ||
		    !samba.init_samu_from_buffer(current, level, record, len) ||
		    samba.pdb_get_user_rid(current) != samba.pdb_get_user_rid(storing.account) ||
		    !update_repeat(&storing, current))
			return false;
	}
	return samba.init_samu_from_buffer(account, level, record, len);
}

uint32_t init_buffer_from_samu(uint8_t **record, struct samu *account, bool is_size_only)
{
	if (!samba_load() || account != storing.account || current == nullptr)
		return samba.init_buffer_from_samu(record, account, is_size_only);
	return samba.init_buffer_from_samu(record, current, is_size_only);
}
