/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * registry.h: what the files registry*.c share.
 *
 * They compare s->registry, which counts as empty until it is read, with what is wanted. What is missing becomes a
 * change. What has another value is the admin's: it stays, and is named in s->kept.
 */
#ifndef COTDB_SETUP_REGISTRY_H
#define COTDB_SETUP_REGISTRY_H

#include "setup.h"

struct registry_change {
	char *section;
	bool is_new;
	struct layout_pairs pairs; /* to be set */
	const char *deleted;	   /* one of the pairs that is deleted instead; may be NULL */
	char *effect;		   /* for the plan, with the section as its subject; may be NULL */
	bool closes_share;	   /* its locking changes */
};

struct registry_changes {
	struct registry_change *of;
	size_t n;
	json *places; /* in the list, by the section's folded name */
};

/* The time that Samba takes to write or read a registry grows with the square of its shares */
#define REGISTRY_BATCH 100U

static inline size_t registry_batch_size(const struct registry_changes *changes, size_t first)
{
	return changes->n - first < REGISTRY_BATCH ? changes->n - first : REGISTRY_BATCH;
}

/* Finds or adds the section's change. The result is lent until the next call. */
struct registry_change *registry_change_of(struct registry_changes *changes, const char *section);
/* NULL: the section has no change yet */
struct registry_change *registry_change_find(struct registry_changes *changes, const char *section);
bool registry_change_has(const struct registry_change *change, const char *name);
void registry_changes_free(struct registry_changes *changes);
/* The section's text, with "\n\t" between the settings as smb.conf has it, or with " " on one line; the caller's to
 * free() */
char *section_text(const char *name, const struct layout_pairs *pairs, const char *between);
/* These changes as a text for `net conf import`; the caller's to free() */
char *registry_changes_text(const struct registry_change *changes, size_t n);
/* Writes changes of shares, all or none. Returns 0, or the exit code after tool_fail(). */
int registry_changes_write(struct setup *s, const struct registry_changes *changes);
/* Whether the installed Samba knows that setting */
bool samba_has_setting(const char *name);
/* For each section of conf, whether the admin has written that setting there or in [global], even with its default
 * value. The server that is taken over counts, too. The caller frees the result. */
bool *registry_choices_find(const struct setup *s, const struct smb_conf *conf, const char *name);
/* The section of a share that an option names; 0: setup cannot change it, and has refused */
size_t registry_share_named(struct setup *s, const struct smb_conf *conf, const char *option,
			    const char *share, struct registry_changes *changes);
/* Names these shares in s->kept, if there are any, and empties the list */
void registry_kept_add(struct setup *s, struct texts *shares, const char *text);

/* Adds at most one change. parts: a set of enum global_part */
void global_compare(struct setup *s, unsigned int parts, struct registry_changes *changes);
/* changes may have one for [global] already */
void shares_compare(struct setup *s, struct registry_changes *changes);
/* For these three, conf has the shares that changes adds, too */
void kinds_compare(struct setup *s, const struct smb_conf *conf, struct registry_changes *changes);
void write_through_compare(struct setup *s, const struct smb_conf *conf,
			   struct registry_changes *changes);
void continuous_shares_compare(struct setup *s, const struct smb_conf *conf,
			       struct registry_changes *changes);
void continuous_global_compare(const struct setup *s, struct layout_pairs *pairs);
/* Whether --continuous gives that share persistent handles */
bool continuous_is_persistent(const struct setup *s, const char *share);
/* Names the price, if a change turns write-through on */
void write_through_plan(struct setup *s, const struct registry_changes *changes);

/* share_close.c */
struct closing {
	struct texts shares; /* that must have no client when the changes are written */
	struct texts marked; /* that setup makes or has made unavailable, and opens again */
};
/* The result is the caller's until closing_free() */
struct closing closing_find(const struct setup *s, const struct registry_changes *changes);
void closing_free(struct closing *c);
void closing_plan(struct setup *s, const struct closing *c);
/* Returns when the shares are unavailable, and have no client */
int closing_begin(struct setup *s, struct closing *c);
/* Makes them available again. smbd has yet to reload. */
int closing_end(struct setup *s, const struct closing *c);

#endif
