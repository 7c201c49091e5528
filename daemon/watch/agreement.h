/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * agreement.h: which node is wrong when two have different Unix accounts. That one fails the test "accounts", and so gives
 * up its service addresses.
 *
 * agreement_decide() is a function of its argument alone. Each rule has its story in tests/unit/daemon/watch/agreement/.
 */
#ifndef COTDB_AGREEMENT_H
#define COTDB_AGREEMENT_H

#include "daemon/common/serving.h"
#include "lib/samba/account_table.h"

enum id_state {
	ID_NONE, /* the node lacks the account, or remembers nothing about it */
	ID_KNOWN,
	/* Remembered in place of an id on which the nodes have never agreed, so that none settles its own while it is alone */
	ID_DISPUTED,
};

struct account_id {
	enum id_state state;
	uint32_t uid; /* 0 in a group */
	uint32_t gid; /* of a group, or of a user's primary group */
};

/* An account as one node has it */
struct account_entry {
	struct account_id id;
	enum account_origin origin;
	bool counts; /* it decides access: it is a user, or a group of the scope */
};

/* What another node says about an account */
struct account_claim {
	struct account_entry entry;
	bool is_settled; /* it has the id that it remembers */
	bool is_awaited; /* it has yet to look up this user, whom Samba has just got */
};

/* A user or group of this node's table */
struct agreement_account {
	const char *name;
	bool is_group;
	struct account_entry own;
	struct account_id remembered;
	struct account_claim *claims; /* one for each peer */
};

/* Another node that has published its accounts. Only the differences that change access are noted. */
struct agreement_peer {
	bool is_new;
	bool knows_scope; /* it has searched the shares' directories for their groups */
	bool has_other_members_or_homes;
	bool has_more_users, has_fewer_users;
};

/* What a node remembers about itself */
struct agreement_standing {
	bool is_new;  /* it has never agreed with the others */
	bool has_met; /* another node, ever */
	bool is_wrong;
};

struct agreement {
	struct agreement_standing before;
	bool is_serving, knows_scope;
	struct agreement_account *accounts;
	struct agreement_peer *peers;
	size_t n_accounts, n_peers;
	bool has_silent;  /* an active node has not answered */
	bool has_unknown; /* one has not published its accounts yet */
};

enum settlement {
	SETTLEMENT_NONE, /* the node lacks the account, or it has never counted */
	SETTLEMENT_SETTLED,
	SETTLEMENT_UNSETTLED,
};

struct account_verdict {
	struct account_id remembered;
	enum settlement settlement;
};

struct agreement_verdict {
	enum serving_result result;
	struct agreement_standing standing;
	bool is_open;			  /* the comparison should be repeated soon */
	struct account_verdict *accounts; /* in the order of the input; the caller frees them */
};

struct agreement_verdict agreement_decide(const struct agreement *in);

#endif
