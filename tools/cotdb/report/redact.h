/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * redact.h: takes passwords, keys and records out of what goes into a report, in two steps.
 *
 * What has a structure is parsed, and only the values of the names in public.def stay. Free text, such as logs, has no
 * names to go by. A secret gets there only as a quotation of some configuration: so the values that the first step has
 * removed are searched for in it, and so are a few forms that secrets have, such as URLs.
 *
 * A filter thus learns from its input. To have each one know what all have learned, run them twice.
 */
#ifndef COTDB_REDACT_H
#define COTDB_REDACT_H

#define REDACTED "REMOVED"

enum redact_place {
	REDACT_XML,
	REDACT_CIB,
	REDACT_COROSYNC,
	REDACT_SAMBA,
	REDACT_JSON,
	REDACT_TOP
};

struct redactor;
struct redactor *redactor_new(void);
void redactor_free(struct redactor *r);

/* The result is the caller's to free(). NULL: the text cannot be parsed, so nothing of it may be shown. */
typedef char *redact_filter(struct redactor *r, const char *text);
redact_filter redact_text, redact_cib, redact_corosync, redact_samba, redact_json, redact_top;

/* For the filters */
bool redact_is_public(enum redact_place place, const char *name);
/* What to show of a setting, the caller's to free() */
char *redact_setting(struct redactor *r, const char *name, const char *value, bool is_public);
/* The value is shown as it is, so it is no secret where it stands under another name */
void redact_publish(struct redactor *r, const char *value);

/* A parameter of the first resource of the type ocf:cotdb:TYPE, the caller's to free(); NULL: there is none */
char *cib_text_parameter(const char *cib, const char *type, const char *name);

#endif
