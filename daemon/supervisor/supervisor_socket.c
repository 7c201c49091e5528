/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * supervisor_socket.c: the supervisor socket (ipc.h), for the OCF agent and the admin's
 * command. It answers whatever the engine does: that is why it is not the engine's.
 */
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "supervisor.h"
#include "daemon/common/log.h"
#include "daemon/common/supervisor_ask.h"
#include "lib/json_add.h"

#define SOCKET_CLIENTS_MAX 64U
#define BACKLOG		   16
#define REQUEST_MAX	   OPTIONS_LINES_SIZE
#define WAIT_MAX_MS	   86400000UL

enum client_wants { WANTS_NOTHING, WANTS_SERVING, WANTS_END };

struct supervisor_client {
	int fd;
	enum client_wants wants;
	uint64_t until_ms;
};

struct supervisor_view {
	const char *state;
	enum reason reason;
	const char *detail; /* of the reason: what it waits for; "" */
	bool is_final;	    /* no waiting cures the reason */
	bool is_settled;    /* that, or active */
};

static struct supervisor_view view_look(const struct supervisor *s)
{
	const struct engine_state *en = &s->engine.state;
	struct supervisor_view v = { .detail = "" };
	bool waits_for_room = false;
	enum reason end;

	if (supervise_is_ending(s->machine, &end)) {
		if (s->is_exiting)
			end = s->exit_reason;
		v.state = end == REASON_NONE ? "stopping" : "failed";
		v.reason = end == REASON_NONE ? REASON_STOPPING : end;
		v.detail = end == s->engine.last ? s->engine.last_text : "";
		if (supervise_state(s->machine) == SUPERVISE_STOPPING)
			v.detail = en->text; /* it hands its records over */
		v.is_settled = true;
	} else if (s->engine.pid != 0 && en->is_known && en->is_active) {
		v.state = "active";
		v.reason = REASON_NONE;
		v.detail = en->text;
		v.is_settled = true;
	} else {
		v.state = s->was_active ? "degraded" : "starting";
		v.reason = s->was_active ? REASON_ENGINE_RESTARTING : REASON_STARTING;
		if (s->engine.pid != 0 && en->is_known && en->reason != REASON_NONE) {
			v.reason = en->reason;
			v.detail = en->text;
		}
		waits_for_room = s->engine.pid == 0 && s->engine.last == REASON_NO_SPACE;
		if (waits_for_room) {
			v.reason = REASON_NO_SPACE;
			v.detail = s->room_text[0] != '\0' ? s->room_text : s->engine.last_text;
		}
	}
	v.is_final = reason_row(v.reason)->cure == REASON_CURE_FINAL && !waits_for_room;
	v.is_settled = v.is_settled || v.is_final;
	return v;
}

/* A sentence: the reason's text, and its detail */
static void view_text(const struct supervisor_view *v, char *text, size_t size)
{
	const char *sentence = reason_row(v->reason)->text;

	if (v->detail[0] == '\0' || v->reason == REASON_NONE || strcmp(v->detail, sentence) == 0)
		snprintf(text, size, "%s", sentence);
	else
		snprintf(text, size, "%s: %s", sentence, v->detail);
}

static void add_int(struct json_object *o, const char *name, int64_t v)
{
	json_object_object_add(o, name, json_object_new_int64(v));
}

/* refusal: of a reload; NULL: none */
static void client_answer(struct supervisor *s, struct supervisor_client *c, const char *refusal)
{
	const struct supervisor_view v = view_look(s);
	const struct reason_row *row = reason_row(v.reason);
	struct json_object *o = json_object_new_object();
	char sentence[640];
	const char *text;

	view_text(&v, sentence, sizeof(sentence));
	add_text(o, "state", v.state);
	add_text(o, "reason", row->name);
	add_text(o, "text", sentence);
	add_bool(o, "is_final", v.is_final);
	add_int(o, "ocf", row->ocf);
	add_int(o, "generation", s->engine.state.generation);
	add_int(o, "leader",
		s->engine.state.leader_pnn < CORE_MAX_NODES ? (int64_t)s->engine.state.leader_pnn
							    : -1);
	add_int(o, "pnn", s->pnn);
	add_text(o, "node", s->node_name);
	add_text(o, "socket", s->options.text[OPTION_socket]);
	add_int(o, "pid", getpid());
	add_int(o, "engine_pid", s->engine.pid);
	add_int(o, "restarts", supervise_restarts(s->machine));
	add_text(o, "supervisor", supervise_state_name(s->machine));
	add_bool(o, "allow_unfenced", s->options.number[OPTION_allow_unfenced] != 0);
	add_int(o, "since_ms", (int64_t)(monotonic_ms() - s->since_ms));
	add_int(o, "waiting_ms",
		v.reason != REASON_NONE ? (int64_t)(monotonic_ms() - s->waiting_since_ms) : 0);
	if (refusal != NULL)
		add_text(o, "refusal", refusal);
	text = json_object_to_json_string_ext(o, JSON_C_TO_STRING_SPACED);
	if (send(c->fd, text, strlen(text), MSG_NOSIGNAL | MSG_DONTWAIT) < 0)
		log_info("cannot answer on the supervisor's socket | error=%s", strerror(errno));
	json_object_put(o);
	c->wants = WANTS_NOTHING;
}

static void client_drop(struct supervisor *s, struct supervisor_client *c)
{
	loop_del(s->loop, c->fd);
	close(c->fd);
	*c = s->clients[--s->clients_n];
}

static struct supervisor_client *client_find(struct supervisor *s, int fd)
{
	for (size_t i = 0; i < s->clients_n; i++) {
		if (s->clients[i].fd == fd)
			return &s->clients[i];
	}
	return NULL;
}

/* "wait MS": MS as decimal digits */
static bool wait_parse(const char *request, uint64_t *ms)
{
	char *end;

	if (strncmp(request, "wait ", 5) != 0 || request[5] < '0' || request[5] > '9')
		return false;
	errno = 0;
	*ms = strtoul(request + 5, &end, 10);
	return errno == 0 && *end == '\0' && *ms <= WAIT_MAX_MS;
}

static int client_request(struct supervisor *s, struct supervisor_client *c, const char *request)
{
	struct start_error e;
	uint64_t ms;

	if (strcmp(request, "status") == 0) {
		client_answer(s, c, NULL);
	} else if (wait_parse(request, &ms)) {
		c->wants = WANTS_SERVING;
		c->until_ms = monotonic_ms() + ms;
	} else if (strncmp(request, SUPERVISOR_RELOAD, strlen(SUPERVISOR_RELOAD)) == 0) {
		int why = supervisor_reload(s, request + strlen(SUPERVISOR_RELOAD), &e);

		client_answer(s, c, why != REASON_NONE ? e.text : NULL);
	} else if (strcmp(request, "stop") == 0) {
		log_notice("stop requested on cotdbd's control socket");
		c->wants = WANTS_END;
		supervise_stop(s->machine);
	} else {
		return -EBADMSG;
	}
	return 0;
}

static int32_t client_readable(int32_t fd, int32_t revents, void *data)
{
	struct supervisor *s = data;
	struct supervisor_client *c = client_find(s, fd);
	char request[REQUEST_MAX];
	ssize_t n;

	(void)revents;
	if (c == NULL)
		return -1;
	n = recv(fd, request, sizeof(request) - 1, MSG_DONTWAIT | MSG_TRUNC);
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return 0;
	if (n > 0 && (size_t)n < sizeof(request)) {
		request[n] = '\0';
		if (strlen(request) == (size_t)n && c->wants == WANTS_NOTHING &&
		    client_request(s, c, request) == 0) {
			supervisor_after_event(s);
			return 0;
		}
	}
	client_drop(s, c);
	return 0;
}

static int32_t supervisor_socket_readable(int32_t fd, int32_t revents, void *data)
{
	struct supervisor *s = data;
	struct ucred cred = { 0 };
	socklen_t len = sizeof(cred);
	int client = accept4(fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

	(void)revents;
	if (client < 0)
		return 0;
	if (s->clients_n == SOCKET_CLIENTS_MAX ||
	    getsockopt(client, SOL_SOCKET, SO_PEERCRED, &cred, &len) != 0 || cred.uid != 0 ||
	    loop_add(s->loop, client, POLLIN, s, client_readable) != 0) {
		log_warning("refused a client of cotdbd's control socket: not root, or too many "
			    "clients; Samba is not affected | pid=%d uid=%u limit=%u",
			    (int)cred.pid, (unsigned int)cred.uid, SOCKET_CLIENTS_MAX);
		close(client);
		return 0;
	}
	s->clients[s->clients_n++] = (struct supervisor_client){ .fd = client };
	return 0;
}

static const char *socket_name(const struct supervisor *s, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/" SUPERVISOR_SOCKET, s->options.text[OPTION_run_dir]);
	return path;
}

int supervisor_socket_open(struct supervisor *s, struct start_error *e)
{
	char path[PATH_MAX];
	int rc = -ENOMEM;

	/* whatever lies there is of a supervisor before us: we hold the run-file lock */
	(void)unlink(socket_name(s, path));
	s->clients = calloc(SOCKET_CLIENTS_MAX, sizeof(*s->clients));
	if (s->clients != NULL)
		rc = socket_path_listen(&s->listener, path, SOCK_SEQPACKET, BACKLOG);
	if (rc == 0)
		return REASON_NONE;
	snprintf(e->text, sizeof(e->text), "cannot create the supervisor's socket in %s: %s",
		 s->options.text[OPTION_run_dir], strerror(-rc));
	return e->why = rc == -ENOSPC || rc == -EDQUOT ? REASON_NO_SPACE : REASON_NO_FOLDER;
}

int supervisor_socket_watch(struct supervisor *s)
{
	return loop_add(s->loop, s->listener.fd, POLLIN, s, supervisor_socket_readable);
}

int supervisor_socket_restore(struct supervisor *s)
{
	const struct socket_listener old = s->listener;
	char path[PATH_MAX];
	int rc;

	if (socket_path_is_ours(&old, socket_name(s, path)))
		return 0;
	rc = socket_path_listen_again(&s->listener, path, SOCK_SEQPACKET, BACKLOG);
	if (rc != 0)
		return rc;
	rc = supervisor_socket_watch(s);
	if (rc != 0) {
		close(s->listener.fd);
		s->listener = old;
		return rc;
	}
	loop_del(s->loop, old.fd);
	close(old.fd);
	return 1;
}

/* The log: a new state as a notice, another reason for the same one at level info */
static void view_tell(struct supervisor *s, const struct supervisor_view *v, uint64_t now)
{
	bool is_new = s->shown_state == NULL || strcmp(s->shown_state, v->state) != 0;
	char sentence[640];

	if (!is_new && s->shown_reason == v->reason)
		return;
	if (reason_restarts_wait(s->shown_reason))
		s->waiting_since_ms = now;
	s->shown_state = v->state;
	s->shown_reason = v->reason;
	s->since_ms = now;
	view_text(v, sentence, sizeof(sentence));
	log_at(is_new ? LOG_NOTICE : LOG_INFO, "this node is %s: %s | reason=%s generation=%u",
	       v->state, sentence, reason_row(v->reason)->name, s->engine.state.generation);
}

void supervisor_socket_progress(struct supervisor *s)
{
	const struct supervisor_view v = view_look(s);
	uint64_t now = monotonic_ms();

	if (v.reason == REASON_NONE)
		s->was_active = true;
	view_tell(s, &v, now);
	for (size_t i = 0; i < s->clients_n; i++) {
		struct supervisor_client *c = &s->clients[i];

		if (c->wants == WANTS_SERVING && (v.is_settled || now >= c->until_ms))
			client_answer(s, c, NULL);
	}
}

uint64_t supervisor_socket_deadline_ms(const struct supervisor *s)
{
	uint64_t deadline = SUPERVISOR_NEVER;

	for (size_t i = 0; i < s->clients_n; i++) {
		if (s->clients[i].wants == WANTS_SERVING && s->clients[i].until_ms < deadline)
			deadline = s->clients[i].until_ms;
	}
	return deadline;
}

void supervisor_socket_close(struct supervisor *s)
{
	char path[PATH_MAX];

	for (size_t i = 0; i < s->clients_n; i++) {
		if (s->clients[i].wants != WANTS_NOTHING)
			client_answer(s, &s->clients[i], NULL);
	}
	if (socket_path_is_ours(&s->listener, socket_name(s, path)))
		(void)unlink(path);
}
