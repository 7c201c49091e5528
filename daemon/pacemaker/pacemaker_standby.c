/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * pacemaker_standby.c: which nodes are on standby or banned, for the engine; and puts them there, or
 * takes them back, when the ctdb command has asked for it.
 *
 * cib_standby.c describes the entries in the CIB. Pacemaker's own programs write them, one after the
 * other. An interruption between them leaves at most a stray attribute cotdb-standby.
 *
 * A transient attribute standby would override ours, so it is deleted. Where Pacemaker does not manage cotdb no
 * node is taken out of service: nothing would stop.
 *
 * The last active node has to stay, also when commands run on several nodes at once. So a node is first
 * marked as leaving, then the CIB is read again, and it goes only if another one is neither marked nor out of
 * service. Each change goes through corosync to all CIB managers, the own one too, before it is answered
 * (parse_local_options() of Pacemaker 2.1.5 and 3.0). So of two commands at least one sees the other's mark,
 * and perhaps both are refused. A mark ends by itself, for this process may end before it is deleted.
 */
#include "config.h"
#include "pacemaker.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/common/log.h"

#define REQUEST_LIMIT_MS 8000 /* the ctdb command waits for 10 s */
#define REQUESTS_MAX	 64U
#define LEAVING_S	 20 /* longer than a request, also by another node's clock */
#define RECHECK_S	 60 /* at most, because the clock may be set */

struct standby_request {
	uint64_t ticket; /* 0: nobody waits */
	uint32_t nodeid, seconds;
	enum standby wanted;
	bool is_ban_only; /* only remove an expired ban from the CIB */
	char name[CIB_NAME_SIZE];
	GArray *others; /* nodeids, of which one has to stay in service; NULL: none has to */
	bool is_undecided, is_last;
	gint64 deadline_us;
	GPtrArray *steps; /* char **; NULL: not begun */
	guint step;
};

/* ---- what is ---- */

static void request_begin(struct pacemaker *p);

static gboolean standby_recheck(gpointer arg)
{
	struct pacemaker *p = arg;

	p->standby.timer = 0;
	standby_tell(p);
	return G_SOURCE_REMOVE;
}

/* Removes the constraint of an expired ban */
static void clean_ban(struct pacemaker *p, uint32_t nodeid)
{
	struct standby_request *r;

	if (p->standby.has_cleaned || p->standby.requests->length > 0)
		return;
	p->standby.has_cleaned = true;
	r = g_new0(struct standby_request, 1);
	r->nodeid = nodeid;
	r->is_ban_only = true;
	r->deadline_us = g_get_monotonic_time() + REQUEST_LIMIT_MS * 1000LL;
	g_queue_push_tail(p->standby.requests, r);
	request_begin(p);
}

static void standby_send_change(struct pacemaker *p, uint32_t nodeid, enum standby is)
{
	struct writer w;

	if (p->standby.is_told[nodeid - 1] && p->standby.told[nodeid - 1] == is)
		return;
	p->standby.is_told[nodeid - 1] = true;
	p->standby.told[nodeid - 1] = is;
	w = pacemaker_begin(p, IPC_NODE_STANDBY);
	writer_u32(&w, nodeid);
	writer_u32(&w, is);
	pacemaker_send(&w);
}

void standby_tell(struct pacemaker *p)
{
	const struct cib *cib = p->topology.cib;
	int64_t now_s = g_get_real_time() / G_USEC_PER_SEC, next_s = INT64_MAX;

	if (!p->addresses.is_wanted || cib == NULL)
		return;
	for (size_t i = 0; i < cib->n_nodes; i++) {
		const struct cib_node *n = &cib->nodes[i];
		unsigned long nodeid = n->id != NULL ? strtoul(n->id, NULL, 10) : 0;
		struct cib_standby s;

		if (n->is_remote || nodeid == 0 || nodeid > CIB_MAX_NODES)
			continue;
		cib_standby(cib, (uint32_t)nodeid, now_s, &s);
		standby_send_change(p, (uint32_t)nodeid, s.is);
		if (s.ban_end_s > now_s && s.ban_end_s < next_s)
			next_s = s.ban_end_s;
		if (s.has_ban && s.ban_end_s <= now_s && nodeid == p->topology.corosync.own_nodeid)
			clean_ban(p, (uint32_t)nodeid);
	}
	if (p->standby.timer != 0)
		(void)g_source_remove(p->standby.timer);
	p->standby.timer = 0;
	if (next_s != INT64_MAX)
		p->standby.timer = g_timeout_add_seconds((guint)MIN(next_s - now_s + 1, RECHECK_S),
							 standby_recheck, p);
}

/* ---- what is wanted ---- */

static void step_add(struct standby_request *r, const char *program, ...)
{
	GPtrArray *argv = g_ptr_array_new();
	const char *word;
	va_list ap;

	va_start(ap, program);
	for (word = program; word != NULL; word = va_arg(ap, const char *))
		g_ptr_array_add(argv, g_strdup(word));
	va_end(ap);
	g_ptr_array_add(argv, NULL);
	g_ptr_array_add(r->steps, g_ptr_array_free(argv, FALSE));
}

static void attribute_set(struct standby_request *r, const char *name, const char *value)
{
	step_add(r, "crm_attribute", "--node", r->name, "--name", name, "--lifetime", "forever",
		 "--update", value, NULL);
}

static void attribute_delete(struct standby_request *r, const char *name)
{
	step_add(r, "crm_attribute", "--node", r->name, "--name", name, "--lifetime", "forever",
		 "--delete", NULL);
}

/* Deletes the attribute from the attribute manager, which would otherwise write it again, and from the CIB, where
 * crmsh writes it directly */
static void transient_delete(struct standby_request *r)
{
	char *path = g_strdup_printf("/cib/status/node_state[@id='%u']/transient_attributes"
				     "/instance_attributes/nvpair[@name='standby']",
				     r->nodeid);

	step_add(r, "crm_attribute", "--node", r->name, "--name", "standby", "--lifetime", "reboot",
		 "--delete", NULL);
	step_add(r, "cibadmin", "--delete-all", "--force", "--xpath", path, NULL);
	g_free(path);
}

static void ban_delete(struct standby_request *r)
{
	char *xml = g_strdup_printf("<rsc_location id=\"" CIB_BAN_ID "%u\"/>", r->nodeid);

	step_add(r, "cibadmin", "--delete", "--scope", "constraints", "--xml-text", xml, NULL);
	g_free(xml);
}

static void ban_set(const struct pacemaker *p, struct standby_request *r)
{
	int64_t end_s = g_get_real_time() / G_USEC_PER_SEC + r->seconds;
	char *xml = cib_ban_xml(p->topology.cib, r->nodeid, r->name, end_s);

	if (xml != NULL)
		step_add(r, "cibadmin", "--modify", "--allow-create", "--scope", "constraints",
			 "--xml-text", xml, NULL);
	free(xml);
}

/* cotdb-standby is set before standby, and deleted after it */
static void steps_change(const struct pacemaker *p, struct standby_request *r)
{
	struct cib_standby s;

	cib_standby(p->topology.cib, r->nodeid, 0, &s);
	if (r->is_ban_only) {
		ban_delete(r);
	} else if (r->wanted == STANDBY_BANNED) {
		ban_set(p, r);
	} else if (r->wanted == STANDBY_OFF) {
		if (s.has_transient)
			transient_delete(r);
		if (s.has_attribute)
			attribute_delete(r, "standby");
		if (s.has_word)
			attribute_delete(r, CIB_STANDBY_WORD);
		if (s.has_ban)
			ban_delete(r);
	} else if (s.is != STANDBY_ADMIN) { /* which `ctdb enable` must not end */
		attribute_set(r, CIB_STANDBY_WORD,
			      r->wanted == STANDBY_DISABLED ? "disabled" : "stopped");
		attribute_set(r, "standby", CIB_STANDBY_OURS);
		if (s.has_transient)
			transient_delete(r);
	}
}

static void steps_make(const struct pacemaker *p, struct standby_request *r)
{
	char end[32];

	r->steps = g_ptr_array_new_with_free_func((GDestroyNotify)g_strfreev);
	r->is_undecided = r->others != NULL;
	if (!r->is_undecided) {
		steps_change(p, r);
		return;
	}
	(void)g_snprintf(end, sizeof(end), "%" G_GINT64_FORMAT,
			 g_get_real_time() / G_USEC_PER_SEC + LEAVING_S);
	attribute_set(r, CIB_LEAVING, end);
}

static bool does_other_stay(const struct pacemaker *p, const struct standby_request *r)
{
	for (guint i = 0; i < r->others->len; i++) {
		struct cib_standby s;

		cib_standby(p->topology.cib, g_array_index(r->others, uint32_t, i),
			    g_get_real_time() / G_USEC_PER_SEC, &s);
		if (s.is == STANDBY_OFF && !s.is_leaving)
			return true;
	}
	return false;
}

/* Adds the remaining steps, once the node is marked as leaving. False: the CIB cannot be read. */
static bool steps_decide(struct pacemaker *p, struct standby_request *r)
{
	topology_read(p);
	if (!p->is_up || p->is_losing)
		return false;
	r->is_undecided = false;
	r->is_last = !does_other_stay(p, r);
	if (!r->is_last)
		steps_change(p, r);
	attribute_delete(r, CIB_LEAVING);
	return true;
}

static void request_send_done(struct pacemaker *p, uint64_t ticket, int error, const char *text)
{
	struct writer w = pacemaker_begin(p, IPC_STANDBY_DONE);

	writer_u64(&w, ticket);
	writer_u32(&w, (uint32_t)error);
	writer_text(&w, text);
	pacemaker_send(&w);
}

static void request_end(struct pacemaker *p, int error, const char *text)
{
	struct standby_request *r = g_queue_pop_head(p->standby.requests);

	if (r->ticket != 0)
		request_send_done(p, r->ticket, error, text);
	if (r->steps != NULL)
		g_ptr_array_free(r->steps, TRUE);
	if (r->others != NULL)
		g_array_unref(r->others);
	g_free(r);
}

/* Runs the next program of the first request, or ends the request */
static void request_go_on(struct pacemaker *p)
{
	struct standby_request *r = g_queue_peek_head(p->standby.requests);
	gint64 left_ms = (r->deadline_us - g_get_monotonic_time()) / 1000;
	char **argv;

	if (r->step == r->steps->len && r->is_undecided && !steps_decide(p, r)) {
		request_end(p, ENOTCONN, "Pacemaker does not answer");
		return;
	}
	if (r->step == r->steps->len) {
		/* The engine must learn the new state before it gets the result */
		topology_read(p);
		if (r->is_last)
			request_end(p, EBUSY,
				    "all other nodes are already being taken out of service");
		else
			request_end(p, 0, "");
		return;
	}
	argv = g_ptr_array_index(r->steps, r->step);
	if (left_ms <= 0)
		request_end(p, ETIMEDOUT, "timeout waiting for Pacemaker");
	else if (!program_run(&p->standby.program, argv, (guint)left_ms))
		request_end(p, ENOENT, "cannot run Pacemaker's tools");
}

static void step_ended(struct pacemaker *p, int status)
{
	struct standby_request *r = g_queue_peek_head(p->standby.requests);
	char **argv = g_ptr_array_index(r->steps, r->step);
	char text[PACEMAKER_TEXT_SIZE];

	if (status == 0) {
		r->step++;
		request_go_on(p);
	} else {
		(void)g_snprintf(text, sizeof(text), "%s: %s", argv[0], program_failure(status));
		request_end(p, EIO, text);
	}
	request_begin(p);
}

/* Whether Pacemaker would not carry the request out; text then says why */
static bool request_is_futile(const struct pacemaker *p, const struct standby_request *r,
			      char *text, size_t size)
{
	struct cib_standby s;

	cib_standby(p->topology.cib, r->nodeid, 0, &s);
	(void)g_snprintf(text, size, "Pacemaker would not stop cotdb: %s",
			 cib_hands_off_text(s.hands_off));
	return r->wanted != STANDBY_OFF && s.hands_off != CIB_MANAGED;
}

/* Starts the first queued request, unless one is running */
static void request_begin(struct pacemaker *p)
{
	struct standby_request *r;

	while (p->standby.program.pid == 0 &&
	       (r = g_queue_peek_head(p->standby.requests)) != NULL) {
		const char *known;
		char why[PACEMAKER_TEXT_SIZE];

		if (!r->is_ban_only) /* to see the latest changes */
			topology_read(p);
		known = names_find(p, r->nodeid);
		if (known[0] != '\0')
			(void)g_strlcpy(r->name, known, sizeof(r->name));
		if (!p->is_up || p->topology.cib == NULL) {
			request_end(p, ENOTCONN, "Pacemaker does not answer");
		} else if (r->name[0] == '\0' || r->name[0] == '-') {
			request_end(p, ENOENT, "Pacemaker does not know this node");
		} else if (request_is_futile(p, r, why, sizeof(why))) {
			request_end(p, EPERM, why);
		} else {
			steps_make(p, r);
			request_go_on(p);
		}
	}
}

void standby_want(struct pacemaker *p, uint64_t ticket, uint32_t nodeid, const char *name,
		  enum standby wanted, uint32_t seconds, GArray *others)
{
	struct standby_request *r;

	if (p->standby.requests->length >= REQUESTS_MAX) {
		request_send_done(p, ticket, EBUSY, "too many ctdb commands at once");
		return;
	}
	r = g_new0(struct standby_request, 1);
	*r = (struct standby_request){
		.ticket = ticket,
		.nodeid = nodeid,
		.seconds = seconds,
		.wanted = wanted,
		.others = others->len > 0 ? g_array_ref(others) : NULL,
		.deadline_us = g_get_monotonic_time() + REQUEST_LIMIT_MS * 1000LL,
	};
	(void)g_strlcpy(r->name, name, sizeof(r->name));
	g_queue_push_tail(p->standby.requests, r);
	request_begin(p);
}

void standby_open(struct pacemaker *p)
{
	p->standby.requests = g_queue_new();
	p->standby.program.owner = p;
	p->standby.program.ended = step_ended;
}
