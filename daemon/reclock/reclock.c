/* SPDX-License-Identifier: GPL-3.0-or-later */
/* reclock.c: the engine's requests in the steps of a backend (reclock.h) */
#include "reclock.h"

#include <stdio.h>

static const struct backend *const backends[] = {
	[RECLOCK_FCNTL] = &backend_fcntl, [RECLOCK_OFD] = &backend_fcntl,
	[RECLOCK_FLOCK] = &backend_flock, [RECLOCK_DLM] = &backend_dlm,
	[RECLOCK_DLMFS] = &backend_dlmfs, [RECLOCK_MUTEX] = &backend_mutex,
};

static void say(struct reclock *r, const char *text)
{
	snprintf(r->text, sizeof(r->text), "%s", text);
}

bool reclock_init(struct reclock *r, const struct options *o)
{
	*r = (struct reclock){ .options = o };
	(void)reclock_spec_parse(o->text[OPTION_recovery_lock], &r->spec);
	return r->spec.kind != RECLOCK_NONE;
}

static enum core_reclock_result keep_if_held(struct reclock *r, enum core_reclock_result result)
{
	r->is_held = result == CORE_RECLOCK_HELD;
	if (r->is_held)
		say(r, r->id.size == 0 ? "held" : "held, but the file is no longer empty");
	else
		backends[r->spec.kind]->release(r);
	if (result == CORE_RECLOCK_REFUSED)
		say(r, "held by another process");
	return result;
}

static enum core_reclock_result take(struct reclock *r, bool is_probe)
{
	r->id = (struct core_reclock_id){ 0 };
	return keep_if_held(r, backends[r->spec.kind]->take(r, is_probe));
}

enum core_reclock_result reclock_try(struct reclock *r)
{
	return r->is_held ? reclock_check(r) : take(r, false);
}

enum core_reclock_result reclock_probe(struct reclock *r)
{
	enum core_reclock_result result;

	if (r->is_held)
		return CORE_RECLOCK_HELD;
	result = take(r, true);
	if (result == CORE_RECLOCK_HELD) {
		reclock_release(r);
		say(r, "acquired and released");
	}
	return result;
}

enum core_reclock_result reclock_check(struct reclock *r)
{
	if (r->is_held)
		return keep_if_held(r, backends[r->spec.kind]->check(r));
	say(r, "not held");
	return CORE_RECLOCK_REFUSED;
}

void reclock_release(struct reclock *r)
{
	if (r->is_held)
		backends[r->spec.kind]->release(r);
	r->is_held = false;
	say(r, "released");
}

void reclock_leave(struct reclock *r)
{
	reclock_release(r);
	if (backends[r->spec.kind]->leave != NULL)
		backends[r->spec.kind]->leave(r);
}
