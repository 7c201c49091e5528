/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * old_database.c: compares a single server's id mappings and share permissions with the cluster's (old_database.h).
 *
 * A local group takes its gid from winbindd's counter, and only group_mapping.tdb records it (pdb_default_create_alias()
 * in Samba). So a cluster that has the groups but a lower counter gives their gids to other SIDs.
 */
#include "old_database.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "array.h"
#include "lib/cursor.h"
#include "meaning.h"
#include "restore_rules.h"

#define ID_SIZE	  32
#define SID_SIZE  80
#define GROUP_KEY "UNIXGROUP/"
#define SHARE_KEY "SECDESC/"

static struct slice key_of(const char *text)
{
	return slice_of(text, strlen(text) + 1);
}

static bool slice_begins(struct slice s, const char *prefix)
{
	return s.len >= strlen(prefix) && memcmp(s.p, prefix, strlen(prefix)) == 0;
}

/* The little-endian u32 at the start of the value, or 0 */
static uint32_t number_of(struct slice value)
{
	struct cursor c = cursor_of(value.p, value.len);
	uint32_t n;

	return cursor_le32(&c, &n) ? 0 : n;
}

static void difference_add(struct old_difference *d, bool is_contradicted, const char *example)
{
	if (d->contradicted == 0 && (is_contradicted || d->lacking == 0))
		(void)snprintf(d->example, sizeof(d->example), "%.*s", (int)sizeof(d->example) - 1,
			       example);
	d->contradicted += is_contradicted;
	d->lacking += !is_contradicted;
}

/* ---- claims: which SID has which id ---- */

struct claim {
	char id[ID_SIZE]; /* the key of its record: "UID 7", "GID 7", or the number of a range */
	struct slice sid;
	bool is_group; /* from group_mapping.tdb */
};

struct claims {
	struct claim *of; /* by id; the caller's to free() */
	size_t n;
};

static int claim_order(const void *a, const void *b)
{
	return strcmp(((const struct claim *)a)->id, ((const struct claim *)b)->id);
}

/* The lowest id of idmap_autorid; 0 with another backend */
static uint32_t autorid_low(const struct content *idmap)
{
	static const char prefix[] = "minvalue:";
	char layout[100];

	meaning_text(content_value(idmap, key_of("CONFIG")), layout, sizeof(layout));
	return strncmp(layout, prefix, strlen(prefix)) == 0
		   ? (uint32_t)strtoul(layout + strlen(prefix), NULL, 10)
		   : 0;
}

static uint32_t gid_counter(const struct content *idmap)
{
	const char *key = content_find(idmap, key_of("CONFIG")) ? "NEXT ALLOC GID" : "GROUP HWM";

	return number_of(content_value(idmap, key_of(key)));
}

/* The database does not say where the range of idmap_tdb began. A Unix group from `net groupmap add` has a gid outside
 * it, and is a domain group by default; winbindd's are aliases (SID_NAME_ALIAS) or BUILTIN's (SID_NAME_WKN_GRP). */
static bool group_is_allocated(const struct content_record *r, const struct content *idmap)
{
	enum { ALIAS = 4, WELL_KNOWN = 5 };
	struct cursor c = cursor_of(r->value.p, r->value.len);
	uint32_t gid, type, low = autorid_low(idmap);

	return !cursor_le32(&c, &gid) && !cursor_le32(&c, &type) && gid != UINT32_MAX &&
	       (type == ALIAS || type == WELL_KNOWN) &&
	       (low > 0 ? gid >= low : gid < gid_counter(idmap));
}

/* has_all_groups: also those whose gids are not from winbindd */
static struct claims claims_of(const struct id_databases *d, bool has_all_groups)
{
	struct claims all = { array_zeroed(d->idmap.n + d->groups.n + 1, sizeof(*all.of)), 0 };

	for (size_t i = 0; i < d->idmap.n; i++) {
		const struct content_record *r = &d->idmap.record[i];

		if (meaning_role(KIND_AUTORID, r->key) != ROLE_SID) /* its rows cover idmap_tdb's */
			continue;
		all.of[all.n].sid = r->key;
		meaning_value(r->value, all.of[all.n++].id, ID_SIZE);
	}
	for (size_t i = 0; i < d->groups.n; i++) {
		const struct content_record *r = &d->groups.record[i];
		const size_t skip = strlen(GROUP_KEY);

		if (!slice_begins(r->key, GROUP_KEY) ||
		    (!has_all_groups && !group_is_allocated(r, &d->idmap)))
			continue;
		all.of[all.n].sid = slice_of(r->key.p + skip, r->key.len - skip);
		all.of[all.n].is_group = true;
		(void)snprintf(all.of[all.n++].id, ID_SIZE, "GID %" PRIu32, number_of(r->value));
	}
	qsort(all.of, all.n, sizeof(*all.of), claim_order);
	return all;
}

/* Another SID that has the claim's id, or NULL. Calls come in the order of ids; *next is 0 at first. */
static const struct claim *rival_find(const struct claims *live, size_t *next,
				      const struct claim *c)
{
	while (*next < live->n && claim_order(&live->of[*next], c) < 0)
		++*next;
	/* The SID itself has the id at most twice: as a mapping, and as a group */
	for (size_t i = *next; i < live->n && claim_order(&live->of[i], c) == 0; i++)
		if (!slice_equal(live->of[i].sid, c->sid))
			return &live->of[i];
	return NULL;
}

/* ---- id mappings ---- */

/* Those of a domain or a server, and those that Windows derives from a name or gives to a cloud account */
static bool sid_is_specific(struct slice sid)
{
	return slice_begins(sid, "S-1-5-21-") || slice_begins(sid, "S-1-5-8") ||
	       slice_begins(sid, "S-1-12-");
}

bool old_ids_exist(const struct id_databases *old, bool counts_well_known)
{
	struct claims all = claims_of(old, false);
	bool exist = false;

	for (size_t i = 0; i < all.n; i++)
		exist |= counts_well_known || sid_is_specific(all.of[i].sid);
	free(all.of);
	return exist;
}

/* idmap_autorid does not start with another layout (idmap_autorid_saveconfig() in Samba). The other backends never map a
 * SID again whose id is outside the range, and allocate nothing once a counter is above it. */
bool old_ids_fit(const struct id_databases *old, struct id_range range)
{
	const struct slice layout = content_value(&old->idmap, key_of("CONFIG"));
	char expected[100];

	(void)snprintf(expected, sizeof(expected), "minvalue:%" PRIu32 " rangesize:%" PRIu32 " ",
		       range.low, range.size);
	if (layout.len > 0 || range.size > 0)
		return slice_begins(layout, expected);
	for (size_t i = 0; i < old->idmap.n; i++) {
		const struct content_record *r = &old->idmap.record[i];
		const enum meaning_role role = meaning_role(KIND_IDMAP, r->key);
		char key[ID_SIZE];
		unsigned long id;

		if (role == ROLE_COUNTER && number_of(r->value) > (uint64_t)range.high + 1)
			return false;
		if (role != ROLE_ID)
			continue;
		meaning_text(r->key, key, sizeof(key));
		id = strtoul(key + strlen("UID "), NULL, 10);
		if (id < range.low || id > range.high)
			return false;
	}
	return range.high > 0;
}

/* The id that the claim's SID has in the cluster, or "" */
static void live_id_find(const struct claim *c, const struct id_databases *live, char id[ID_SIZE])
{
	char sid[SID_SIZE], key[sizeof(GROUP_KEY) + SID_SIZE];
	struct slice group;

	meaning_text(c->sid, sid, sizeof(sid));
	(void)snprintf(key, sizeof(key), GROUP_KEY "%s", sid);
	group = content_value(&live->groups, key_of(key));
	if (c->is_group && group.len > 0)
		(void)snprintf(id, ID_SIZE, "GID %" PRIu32, number_of(group));
	else if (content_find(&live->idmap, c->sid) != NULL)
		meaning_value(content_value(&live->idmap, c->sid), id, ID_SIZE);
	else
		id[0] = '\0';
}

struct comparison {
	const struct id_databases *live;
	bool can_merge;
	bool is_counter_lower; /* the cluster's for gids */
	struct old_difference difference;
};

static void id_list_add(struct old_difference *d, const char *unit, const char *id)
{
	static const char more[] = ", ...";
	const size_t len = strlen(d->ids);

	if (len > 0 && d->ids[len - 1] == '.')
		return;
	if (len + strlen(", ") + strlen(unit) + strlen(id) + sizeof(more) > sizeof(d->ids))
		memcpy(d->ids + len, more, sizeof(more));
	else
		(void)snprintf(d->ids + len, sizeof(d->ids) - len, "%s%s%s", len > 0 ? ", " : "",
			       unit, id);
}

/* A group lacks nothing once the counter is past its gid: the admin may have deleted it, and nobody else gets the gid */
static void claim_compare(struct comparison *m, const struct claim *c, const struct claim *rival)
{
	/* A pair of records may have lost the SID's */
	const struct slice holder =
	    rival != NULL ? rival->sid : content_value(&m->live->idmap, key_of(c->id));
	const char *unit = c->id[0] <= '9' ? "range " : "";
	const size_t contradicted = m->difference.contradicted;
	char sid[SID_SIZE], other[SID_SIZE], id[ID_SIZE], example[3 * SID_SIZE];

	meaning_text(c->sid, sid, sizeof(sid));
	meaning_text(holder, other, sizeof(other));
	live_id_find(c, m->live, id);
	if (holder.len > 0 && !slice_equal(holder, c->sid)) {
		(void)snprintf(example, sizeof(example), "%s%s of %s now belongs to %s", unit,
			       c->id, sid, other);
		difference_add(&m->difference, true, example);
	} else if (id[0] != '\0' && strcmp(id, c->id) != 0) {
		(void)snprintf(example, sizeof(example), "%s had %s%s, and now has %s", sid, unit,
			       c->id, id);
		difference_add(&m->difference, true, example);
	} else if (c->is_group ? m->is_counter_lower : id[0] == '\0') {
		(void)snprintf(example, sizeof(example), "%s%s of %s", unit, c->id, sid);
		difference_add(&m->difference, !m->can_merge, example);
	}
	if (m->difference.contradicted > contradicted)
		id_list_add(&m->difference, unit, c->id);
}

struct old_difference old_ids_compare(const struct id_databases *old,
				      const struct id_databases *live)
{
	struct claims before = claims_of(old, false), now = claims_of(live, true);
	struct comparison m = {
		.live = live,
		.can_merge = ids_have_one_layout(&old->idmap, &live->idmap),
		.is_counter_lower = gid_counter(&live->idmap) < gid_counter(&old->idmap),
	};
	size_t next = 0;

	for (size_t i = 0; i < before.n; i++)
		claim_compare(&m, &before.of[i], rival_find(&now, &next, &before.of[i]));
	free(before.of);
	free(now.of);
	return m.difference;
}

/* ---- share permissions ---- */

/* Whether the security descriptor ([MS-DTYP] 2.4.6) has one entry, which allows Everyone everything. A share without a
 * record has such a one (get_share_security_default() in Samba). */
static bool descriptor_is_default(struct slice descriptor)
{
	enum { DACL_OFFSET = 16, ALLOWED = 0, GENERIC_ALL = 0x10000000, FILE_ALL = 0x1f01ff };
	static const uint8_t everyone[] = { 1, 1, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0 };
	struct cursor c = cursor_of(descriptor.p, descriptor.len);
	uint32_t dacl, entries, type_and_flags, mask;

	if (cursor_skip(&c, DACL_OFFSET) || cursor_le32(&c, &dacl) || dacl == 0)
		return false;
	c = cursor_of(descriptor.p, descriptor.len);
	return !cursor_skip(&c, dacl) && !cursor_skip(&c, sizeof(uint32_t)) &&
	       !cursor_le32(&c, &entries) && entries == 1 && !cursor_le32(&c, &type_and_flags) &&
	       (type_and_flags & 0xffff) == ALLOWED && !cursor_le32(&c, &mask) &&
	       ((mask & GENERIC_ALL) != 0 || (mask & FILE_ALL) == FILE_ALL) &&
	       c.left >= sizeof(everyone) && memcmp(c.p, everyone, sizeof(everyone)) == 0;
}

const char *old_share_name(const struct content_record *r)
{
	return slice_begins(r->key, SHARE_KEY) && r->key.p[r->key.len - 1] == '\0' &&
		       !descriptor_is_default(r->value)
		   ? (const char *)r->key.p + strlen(SHARE_KEY)
		   : NULL;
}

void old_share_compare(const struct content_record *r, const struct content *live, bool was_copied,
		       struct old_difference *d)
{
	const struct slice now = content_value(live, r->key);
	char name[80], example[sizeof(name) + 2];

	if (slice_equal(now, r->value) || (was_copied && now.len > 0))
		return;
	meaning_text(key_of(old_share_name(r)), name, sizeof(name));
	(void)snprintf(example, sizeof(example), "[%s]", name);
	difference_add(d, now.len > 0, example);
}
