/* SPDX-License-Identifier: GPL-3.0-or-later */
/* membership.h: which nodes are here, which may be active, and what has to be true before a
 * generation begins */
#ifndef COTDB_CORE_MEMBERSHIP_MEMBERSHIP_H
#define COTDB_CORE_MEMBERSHIP_MEMBERSHIP_H

#include "daemon/core/content.h"
#include "daemon/core/wire/wire.h"
#include "lib/veto.h"

#define SLOT_COUNT     1024
#define STARTED_COUNT  128
#define FACT_COUNT     64
#define GATE_TEXT_SIZE 256
#define SETTLE_MS      3000 /* longer views are reported as a reason for not serving in full */

/* ---- view.c ---- */

/* A database in a member's STATE */
struct db_told {
	uint32_t db_id, flags;
	char name[CORE_NAME_SIZE];
	struct core_content content; /* of persistent and replicated ones */
	const struct core_history
	    *past; /* of that; in the member's pasts, NULL: it has sent none */
	struct core_checksum checksum;
	bool is_behind;
	bool is_wiping; /* its file is frozen for a wipe */
};

/* A database in a member's HISTORY */
struct past_told {
	uint32_t db_id;
	bool has_all;
	struct core_history past;
};

/* A commit in a member's HOLDING */
struct held_commit {
	uint32_t db_id;
	struct pnn coordinator;
	uint64_t id;
};

/* One engine process in the group, and its STATE for this view */
struct member {
	struct pnn pnn;
	uint32_t pid;
	bool has_state;
	uint64_t boot_id, round;
	uint32_t last_generation;   /* the newest it knows: active, promised, or on its disk */
	uint32_t active_generation; /* of this very incarnation, 0: never active */
	struct incarnation *known, *active; /* that may be, and that are active in the two */
	struct incarnation *started;
	size_t known_n, active_n, started_n;
	struct db_told *dbs;
	size_t dbs_n;
	struct past_told *pasts; /* in the order of dbs */
	size_t pasts_n;
	uint64_t pasts_round; /* of the STATE that follows them */
	/* Its FLOORS: the table is one allocation, the checksums are in the order of dbs */
	struct floor_table *floors;
	struct core_checksum *checksums;
	uint64_t floors_round;
	size_t checksums_n;
	struct held_commit *held; /* its HOLDING */
	size_t held_n;
	uint64_t held_round;
	bool has_sent_holding; /* before this STATE, which does not mean that it has arrived */
	bool has_other_db;     /* than the cluster has under this name or id: evicted (db.c) */
	bool has_told_links;   /* as joiner */
	struct node_set cut;   /* it cannot exchange data with these */
	bool is_leader;	       /* of active_generation */
	bool is_outside;       /* it was not in last_generation */
	bool is_readable;      /* all of its STATE could be read */
	bool is_compatible;    /* ... and it may share a generation with this node */
	bool lacks_fencer;     /* as its last FENCER has said (asker.c) */
	bool has_failed_lock;  /* as leader of this view */
	uint64_t lock_ino;     /* of the file that it tried; 0: not reported */
	uint64_t held_ino;     /* of the file that it holds as the leader */
	enum reason topology;
	/* What the refused try brought */
	bool is_joiner, has_tried;
	bool has_other_inode; /* only of this node: it was refused, but not on the leader's file */
	bool is_planned, has_accepted; /* in the leader's plan; it promised to take part */
	enum reason kept_out;
};
/* A joiner that was not refused the recovery lock */
static inline bool member_got_lock(const struct member *m)
{
	return m->is_joiner && m->kept_out == REASON_LOCK_NOT_SHARED;
}

enum reclock_question {
	RECLOCK_Q_TRY,
	RECLOCK_Q_PROBE,
	RECLOCK_Q_CHECK,
	RECLOCK_Q_IS_UP, /* a probe that no leader has asked for, and that proves nothing */
};
enum reclock_state {
	RECLOCK_FREE,	 /* this node does not hold the lock */
	RECLOCK_HELD,	 /* it holds the lock, as far as it knows */
	RECLOCK_CHECKED, /* it still held it after this view's joiners were refused */
};
struct reclock {
	struct fsm fsm; /* enum reclock_state */
	/* What the helper was asked and has not answered yet, oldest first */
	struct reclock_asked {
		enum reclock_question what;
		uint64_t digest, asked_ms;
		struct pnn holder; /* whose HELD a PROBE answers */
	} asked[8];
	size_t asked_n;
	uint64_t owed_digest; /* a PROBE for that view found no room; 0: none */
	struct pnn owed_holder;
	uint64_t since_ms, retry_ms; /* trying since; not before */
	bool was_refused;	     /* in this view */
	struct core_reclock_id id;
	enum reason error;   /* what the last try found wrong with the file; REASON_NONE: nothing */
	enum reason failure; /* why no node has got it in this wait */
	char error_text[CORE_NAME_SIZE]; /* the backend's words, if its last answer was an error */
	char text[CORE_NAME_SIZE];	 /* of a joiner that is kept out: where the fault is */
	uint64_t active_ms, look_ms; /* since when the view is active; when the next check is due */
	/* Of a joiner whose lock manager or server is down: its next try; the views it has asked for */
	uint64_t probe_ms;
	unsigned int rounds_asked;
	/* step_down.c */
	enum reason declined; /* why this node does not want to lead; REASON_NONE: it does */
	uint32_t declined_generation; /* the one that it led */
	uint64_t pause_end_ms;
	unsigned int doublings;
};

struct view {
	struct fsm fsm; /* states: enum core_view */
	struct core_ring ring, quorum_ring;
	bool is_quorate;
	struct member *member;
	size_t n;
	uint64_t group;	 /* digest of the members and restarts: names the view in STATE, RESTART */
	uint64_t digest; /* ... and of each member's round: in all others; 0 before STATE is in */
	uint64_t round;	 /* how often this node began to gather: no STATE of its is like another */
	uint32_t restarts;
	struct pnn candidate; /* pnn of the node that is to lead, or CORE_UNKNOWN_PNN */
	bool is_held_sent, is_activate_sent, is_lock_failed_sent;
	size_t got_lock_n;    /* joiners that had got the lock before the last HELD */
	bool is_without_lock; /* this leader keeps joiners out until it has the recovery lock */
	uint32_t least_generation; /* the plan's is above this one, too */
	uint32_t plan_generation;
	struct pnn plan_leader; /* ACTIVATE was delivered; 0: not yet */
	bool owes_accept;	/* until the plan is on disk, and the files are */
	bool is_plan_active;	/* every node in it has accepted it */
	bool owes_state;	/* until what was decided is in the files */
	/* link.c: what this node has reported; when it reports that a cut pair of it is due, 0: it has
	 * none; since when its joiners' links are waited for; when the last STATE came */
	struct node_set told_cut;
	uint64_t due_ms, link_wait_ms, gated_ms;
	bool has_told_links, has_told_due, has_asked_again;
	/* begin: since when no view has been active; gather: since when this one is being made */
	uint64_t begin_ms, gather_ms, held_ms, relead_ms, silent_ms, settle_ms;
	uint64_t serving_ms; /* since when this node has served without a break that it reports */
	uint64_t frozen_ms;  /* while it is frozen: since when it has not served */
	/* when a node came into the ring, or its daemon went: that may be about to come */
	uint64_t company_ms;
	uint32_t silent_turn;		  /* of those that owe an answer */
	char silent_text[GATE_TEXT_SIZE]; /* why one that is overdue is not fenced; "": none is */
	bool may_begin;			  /* an admin has opened the data gate */
	bool is_loss_accepted;		  /* ... knowing that the cluster is not new */
	bool is_recover_asked;
	uint64_t recover_ms; /* before that no new generation begins only for being asked for */
};

#define VIEW_EACH(m, view)                                                                         \
	for (const struct member *m = (view)->member; m < (view)->member + (view)->n; m++)

/* corosync has reported the group and the quorum for the same ring */
static inline bool view_has_one_ring(const struct view *v)
{
	return v->ring.node.v == v->quorum_ring.node.v && v->ring.seq == v->quorum_ring.seq;
}

enum fact_kind { FACT_LEFT, FACT_REVOKED, FACT_FENCED };
struct fact {
	struct incarnation inc;
	enum fact_kind kind;
};

/* One departed incarnation that the fencing gate waits for */
struct departed {
	struct incarnation inc;
	uint64_t since_ms, request_ms; /* when to ask for fencing */
	uint32_t wait_ms; /* that this is after, from when it became so; 0: it is not waited yet */
	uint32_t tries;
	uint64_t asked_ms;  /* for a fencing that has not failed since; 0: no */
	bool has_left_ring; /* its node did: it may be starting again */
	bool was_vetoed;    /* the admin has ruled out its fencing for a while */
	bool is_stop_sent;  /* the fact that Pacemaker has stopped it */
	char result[160];
};

struct gate {
	bool is_open;
	enum reason reason;
	char text[GATE_TEXT_SIZE];
	uint64_t since_ms;
};

struct membership {
	struct gate gate[CORE_GATE_COUNT];
	struct reclock reclock;
	enum reason reason;	     /* why kept out by the last ACTIVATE */
	uint16_t slot[SLOT_COUNT];   /* of the active generation */
	uint16_t deputy[SLOT_COUNT]; /* the same as slot: it has inherited that one */
	bool has_deputies;
	size_t writing_n;	  /* files being written: STATE and ACCEPT wait for them */
	uint64_t tick_settled_ms; /* the settle_ms that status_changed() reported the end of */
	uint64_t link_due_ms;	  /* when link_tick() has to look */
	uint64_t link_looked_ms;  /* the last look at all links */
	uint32_t link_asks;	  /* of a joiner that was kept out for want of one */

	/* What corosync's and Pacemaker's configuration say */
	enum reason topology;
	char topology_text[256];
	struct node_set listed;		 /* core_node_listed() */
	struct node_set kept_off;	 /* core_node_kept_off() */
	uint16_t vetoes[CORE_MAX_NODES]; /* core_fencing_vetoes() */
	bool lacks_fencer;		 /* core_fencer() */

	/* Which incarnations may be active */
	uint32_t generation; /* the newest that it knows: active, promised, or on its disk */
	uint32_t persisted_generation; /* on disk */
	bool was_outside; /* generation was reported by others, or planned without this node */
	struct incarnation *known; /* those that are or may be active (known.c) */
	size_t known_n;
	struct incarnation *past; /* ... when this engine started, in config.past.generation */
	size_t past_n;
	struct incarnation started[STARTED_COUNT]; /* others that may be (core_started()) */
	size_t started_n;

	/* Which have ended, and which the fencing gate waits for */
	struct fact fact[FACT_COUNT];
	size_t fact_n;
	struct departed *departed;
	size_t departed_n;
};

enum mcast_type {
	MCAST_STATE = 1,
	MCAST_HELD,
	MCAST_TRIED,
	MCAST_LOCK_FAILED,
	MCAST_ACTIVATE,
	MCAST_FACT,
	MCAST_ATTACH,
	MCAST_RESTART,
	MCAST_ACCEPT,
	MCAST_DETACH = 11, /* 10 is no longer sent, and stays taken */
	MCAST_VOTE,
	MCAST_LINKS,
	MCAST_WIPE,
	MCAST_WIPE_VOTE,
	MCAST_HISTORY,
	MCAST_BEGIN,
	MCAST_FENCER,
	MCAST_FLOORS,
	MCAST_WITNESS,
	MCAST_LOSS,
	MCAST_HOLDING
};

/* membership.c */
void membership_init(struct core *c, const struct core_past *past);
void membership_free(struct core *c);

/* view.c */
void view_init(struct core *c);
void view_tick(struct core *c);
uint64_t view_deadline(const struct core *c);
void view_restart(struct core *c, const char *why);
/* Since when nodes that are in the ring, and have no daemon here, are waited for */
uint64_t view_company_ms(const struct core *c);
struct member *view_member(const struct core *c, struct pnn pnn);
/* Nothing is being written any more: what waited for that is sent */
void view_written(struct core *c);
/* Of an active set: no other has the same incarnations. All know it in the same order. */
uint32_t view_tag(const struct incarnation *in, size_t n);
void view_lead(struct core *c); /* take the next step as leader, if this node is to lead */
bool view_is_leading(const struct core *c);
/* The view is active, and this node is its leader */
static inline bool view_is_led_here(const struct core *c)
{
	return c->view->fsm.state == CORE_VIEW_ACTIVE && node_is_self(c, c->active.leader) &&
	       !c->is_retired;
}
void view_free(struct core *c);

/* version.c */
void version_read(struct member *m, uint32_t lowest, uint32_t highest); /* from its STATE */
/* Once the joiners are known. False: this node has retired, because a member's release is too old. */
bool version_check(struct core *c);
/* False: the plan has such a member, or comes from one. This node has then retired, or asked for a new view. */
bool version_check_plan(struct core *c, const struct member *leader, const struct incarnation *plan,
			size_t n);

/* mcast.c: what members multicast */
/* The type is in it. size: of the whole message at most, the byte of the type included. Lent until the next one */
struct writer mcast_begin(struct core *c, enum mcast_type type, size_t size);
/* The same for one that is of this view only, and names it. size: of what follows the name */
struct writer mcast_view(struct core *c, enum mcast_type type, size_t size);
void mcast_send(struct core *c, const struct writer *w);
uint64_t mcast_view_name(const struct core *c,
			 uint8_t type); /* of this view, in a message of that type */
void mcast_send_state(struct core *c);
void mcast_send_activate(struct core *c);
void mcast_send_accept(struct core *c, uint32_t generation);
void mcast_send_held(struct core *c);
void mcast_send_tried(struct core *c, uint64_t digest, struct pnn holder, enum reason result,
		      uint64_t ino);
void mcast_send_lock_failed(struct core *c, enum reason why);
void mcast_send_restart(struct core *c);
void mcast_send_begin(struct core *c);
void mcast_send_fencer(struct core *c);
void mcast_send_fact(struct core *c, struct incarnation inc, enum fact_kind kind);
void mcast_send_links(struct core *c, const struct node_set *cut, bool is_due);
/* ... and what comes in, from a member: 0 or -EBADMSG. The table is in parts.c. */
int mcast_state_in(struct core *c, struct member *from, uint8_t type, struct cursor *s);
int mcast_lock_in(struct core *c, struct member *from, uint8_t type, struct cursor *s);
int mcast_activate_in(struct core *c, struct member *from, uint8_t type, struct cursor *s);
int mcast_accept_in(struct core *c, struct member *from, uint8_t type, struct cursor *s);
int mcast_links_in(struct core *c, struct member *from, uint8_t type, struct cursor *s);
int mcast_fact_in(struct core *c, struct member *from, uint8_t type, struct cursor *s);
int mcast_begin_in(struct core *c, struct member *from, uint8_t type, struct cursor *s);
int mcast_fencer_in(struct core *c, struct member *from, uint8_t type, struct cursor *s);
int mcast_restart_in(struct core *c, struct member *from, uint8_t type, struct cursor *s);
/* what comes of it, in view.c */
void view_state_in(struct core *c);
void view_promise(struct core *c, struct pnn leader, uint32_t generation,
		  const struct incarnation *in, size_t n);
void view_accepted(struct core *c, struct member *from, uint32_t generation);

/* progress.c: for status only */
void progress_gather(struct core *c);
void progress_gated(struct core *c);
void progress_fencing(struct core *c, bool is_open);
void progress_active(struct core *c);
void progress_swept(struct core *c);

/* silent.c */
void silent_begin(struct core *c); /* from now on the members owe an answer */
void silent_tick(struct core *c);
uint64_t silent_deadline(const struct core *c);

/* recover.c */
void recover_gather(struct core *c);
void recover_swept(struct core *c);
void recover_tick(struct core *c);
uint64_t recover_deadline(const struct core *c);

/* gate.c */
void gate_set(struct core *c, enum core_gate g, bool is_open, enum reason why, const char *format,
	      ...) __attribute__((format(printf, 5, 6)));
bool gate_is_closed(const struct core *c, enum core_gate g); /* and has been looked at */
bool gate_quorum(struct core *c);
void gate_assert_open(const struct core *c);
void gate_observe(struct core *c); /* as a follower */
void gate_freeze(struct core *c);  /* after a change of quorum */
uint64_t gate_deadline(const struct core *c);

/* fencing.c */
const struct departed *departed_find(const struct core *c, struct incarnation inc); /* or NULL */
bool fencing_check(struct core *c); /* is no node waited for? */
bool gate_fencing(struct core *c);  /* and ask for it, if it is this node's turn; needs quorum */
void fencing_reset_waits(struct core *c); /* without quorum: time does not count */
uint64_t fencing_deadline(const struct core *c);

/* asker.c */
void asker_gather(struct core *c);
bool asker_is_self(const struct core *c); /* for departed nodes, this member asks */
const struct veto_row *asker_veto(const struct core *c, struct pnn pnn); /* NULL: there is none */
bool asker_may_ask(const struct core *c, struct pnn pnn);
void asker_request(struct core *c, struct incarnation inc); /* if it may */
/* True if it may not: text says why, and what to type */
bool asker_text(const struct core *c, struct pnn pnn, char *text, size_t size);

/* awaited.c: those of corosync's nodelist that do not take part; those whose end is not certain */
#define AWAITED_SIZE 192
/* A server is a node of the nodelist on which the daemon may run, or does */
bool awaited_is_server(const struct core *c, struct pnn pnn);
bool node_is_listed(const struct core *c, struct pnn pnn); /* in corosync's nodelist */
/* A new node can be in the ring before this node has reloaded its nodelist */
bool node_may_exist(const struct core *c, struct pnn pnn);
uint32_t awaited_servers(const struct core *c);
/* It stands for whatever a node may have run, and that node never runs the daemon */
bool awaited_is_voter(const struct core *c, struct incarnation inc);
void awaited_name(const struct core *c, struct pnn pnn, char *text, size_t size);
void awaited_nodes(const struct core *c, const struct node_set *nodes, char *text, size_t size);
void awaited_departed(const struct core *c, char *text, size_t size);

/* peer.c */
struct node *node_get(struct core *c, struct pnn pnn); /* makes it; NULL: no such number */
/* Takes the address from a member's STATE */
void peer_state_in(struct core *c, const struct member *m, const struct core_peer *peer);
void peer_silent(struct core *c, struct node *n);
void peers_resume(struct core *c); /* packets that were held (R1) are offered again */
void peers_tick(struct core *c);
uint64_t peers_deadline(const struct core *c);

/* link.c */
#define LINK_EVICTED_TEXT "it cannot exchange data"
void link_gather(struct core *c);   /* a view begins */
void link_state_in(struct core *c); /* every member has sent its STATE */
void link_activate(struct core *c);
/* A joiner has reported that it lacks a link */
bool link_is_missing(const struct core *c, const struct member *m);
bool gate_link(struct core *c);
void link_text(struct core *c, const struct node *n, char *text,
	       size_t size); /* that there is none */
void gate_link_observe(struct core *c);
void link_told(struct core *c, struct member *from, const struct node_set *cut, bool is_due);
void link_up(struct core *c, struct node *n);
void link_tell(struct core *c); /* a link may have become usable */
void link_down(struct core *c, struct node *n);
void link_tick(struct core *c);
/* Whether it has left, or nothing had moved at the last look */
bool link_is_silent(const struct core *c, const struct node *n);
uint64_t link_deadline(const struct core *c);

/* probe.c */
void probe_send(struct core *c, struct node *n); /* unless one is under way */
void probe_link_up(struct core *c, struct node *n);
/* There is a connection, and large packets have passed it */
bool probe_has_passed(const struct core *c, const struct node *n);
void probe_packet(struct core *c, struct pnn from, const struct packet *p);

/* reclock.c */
void reclock_drop(struct core *c);   /* if it is held */
void reclock_gather(struct core *c); /* a view begins */
void reclock_activate(struct core *c);
/* The leader of an active view takes it, or checks it; a joiner looks whether its server is back */
void reclock_tick(struct core *c);
bool gate_reclock(struct core *c);
bool reclock_is_spared(const struct core *c); /* members that were active go on without it */
bool reclock_may_another(const struct core *c, enum reason why);
void reclock_give_up(struct core *c, enum reason why);
void gate_reclock_probe(struct core *c, uint64_t digest,
			struct pnn holder); /* the leader has sent HELD */
uint64_t reclock_deadline(const struct core *c);

/* admission.c */
/* A joiner that is kept out for this has learned nothing about its lock */
static inline bool admission_is_unanswered(enum reason why)
{
	return why == REASON_LOCK_HUNG || why == REASON_ADMISSION_NO_ANSWER;
}
size_t admission_joiners(const struct core *c); /* that are not kept out */
bool admission_is_early(const struct core *c);
bool admission_is_over(struct core *c);
bool admission_step_aside(struct core *c);
enum reason admission_verdict(struct core *c, enum reason why);
/* Whether a refused try was for the file that this leader holds; logs it if not */
bool admission_check_file(struct core *c, struct pnn leader, uint64_t ino);
uint64_t admission_deadline(const struct core *c);

/* step_down.c */
#define STEP_DOWN_ASKED REASON_LOCK_PENDING /* by an admin; nothing is wrong with the lock */
void step_down_for(struct core *c, enum reason why); /* if this node leads, and may */
bool step_down_declines(struct core *c); /* it is this node's turn to lead: does it pass? */

/* known.c */
void known_replace(struct core *c, uint32_t generation, const struct incarnation *list, size_t n);
void known_learn(struct core *c, const struct member *m);
void known_settle(struct core *c);
bool known_is_evicted(const struct core *c, const struct member *m);

/* fact.c */
void fact_add(struct core *c, struct incarnation inc, enum fact_kind kind);
bool fact_known(const struct core *c, struct incarnation inc);

/* slot.c */
void slot_assign(struct core *c);
struct pnn slot_lmaster(const struct core *c, uint64_t hash);
static inline bool slot_has_deputies(const struct core *c)
{
	return c->membership->has_deputies;
}
struct pnn slot_deputy(const struct core *c, uint64_t hash); /* CORE_UNKNOWN_PNN: it has none */
/* Until the generation ends, the deputies are the lmasters of that member's slots */
void slot_inherit(struct core *c, struct pnn lost);
bool slot_is_inherited(const struct core *c, uint64_t hash);
/* The active node that would be, if there were no others than those that may; CORE_UNKNOWN_PNN: none */
struct pnn slot_best(const struct core *c, uint64_t hash,
		     bool (*may)(const struct core *c, struct pnn pnn));

#endif
