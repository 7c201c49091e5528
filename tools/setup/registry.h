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
	const char *section; /* borrowed */
	bool is_new;
	struct layout_pairs pairs; /* to be set */
	const char *effect;	   /* for the plan, with the section as its subject; may be NULL */
};

struct registry_changes {
	struct registry_change *of;
	size_t n;
};

/* The result is lent until the next call */
struct registry_change *registry_change_add(struct registry_changes *changes, const char *section);
/* NULL: the section has no change yet */
struct registry_change *registry_change_find(struct registry_changes *changes, const char *section);
void registry_changes_free(struct registry_changes *changes);
/* The section's text, with "\n\t" between the settings as smb.conf has it, or with " " on one line; the caller's to
 * free() */
char *section_text(const char *name, const struct layout_pairs *pairs, const char *between);
/* Writes one setting after the other. Returns 0, or the exit code after tool_fail(). */
int section_set(struct setup *s, const struct registry_change *change);
/* Whether the installed Samba knows that setting */
bool samba_has_setting(const char *name);

/* Adds at most one change. parts: a set of enum global_part */
void global_compare(struct setup *s, unsigned int parts, struct registry_changes *changes);
/* changes may have one for [global] already */
void shares_compare(struct setup *s, struct registry_changes *changes);
/* conf: with the shares that changes adds */
void mount_lists_compare(struct setup *s, const struct smb_conf *conf,
			 struct registry_changes *changes);
void continuous_shares_compare(struct setup *s, const struct smb_conf *conf,
			       struct registry_changes *changes);
void continuous_global_compare(const struct setup *s, struct layout_pairs *pairs);
/* Whether --continuous gives that share persistent handles */
bool continuous_is_persistent(const struct setup *s, const char *share);

#endif
