/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * ask.c: checks whether smbd answers. The probe goes to a socket on which this smbd itself listens, so it never reaches
 * another node's smbd or another local program. The same goes for winbindd and samba-dcerpcd.
 */
#include "config.h"
#include "keeper.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>
#include "lib/fd.h"
#include "lib/smbd/listen.h"
#include "lib/smbd/process.h"

#define MAX_WAYS 8U
#define AGAIN_MS 50U /* retry interval while a backlog is full */

static pid_t smbd_of(const struct keeper_file *f)
{
	return f->keeper != 0 ? f->started_by.session[0] : 0;
}

/* Uses the agent's parameter "address" for the probe, if smbd listens there */
static size_t way_given(const struct keeper_file *f, const struct listen_list *l,
			union listen_address *way)
{
	return listen_parse(f->address, f->port, way) && listen_is_local(way) &&
	       listen_is_at(l, way);
}

/* Reports that smbd accepts no connections where it should */
static void not_listening_report(const struct keeper_file *f, const struct listen_list *l,
				 struct keeper_answer *a)
{
	union listen_address way;
	char where[LISTEN_TEXT] = "";
	bool is_somewhere = listen_ways(l, f->port, &way, 1) == 1;

	a->is_not_listening = true;
	if (is_somewhere)
		listen_address_text(&way, where, sizeof(where));
	if (f->address[0] != '\0')
		(void)snprintf(a->text, sizeof(a->text),
			       "it does not listen at %s port %u (the parameter address)%s%s",
			       f->address, f->port, is_somewhere ? ", but at " : "", where);
	else
		(void)snprintf(a->text, sizeof(a->text),
			       "it is not listening; check interfaces in smb.conf, and its log");
}

/* Returns whether another address is worth asking. smbd denies a host before it needs a database, so a full probe
 * looks for an address that is allowed. */
static bool way_ask(const union listen_address *to, const union listen_address *from,
		    enum smb_probe_depth depth, uint64_t deadline_ms, struct keeper_answer *a)
{
	char where[LISTEN_TEXT], said[128] = "serves connections";
	uint64_t now = monotonic_ms();
	struct smb_probe p;

	smb_probe_ask_from(&to->any, &from->any, listen_address_size(to), depth,
			   deadline_ms > now ? (unsigned int)(deadline_ms - now) : 0, &p);
	if (p.result == SMB_PROBE_UNREACHABLE && a->text[0] != '\0')
		return true; /* the earlier reason is kept */
	a->result = p.result;
	listen_address_text(to, where, sizeof(where));
	if (depth == SMB_PROBE_FULL || p.result != SMB_PROBE_REFUSES)
		smb_probe_say(&p, said, sizeof(said));
	(void)snprintf(a->text, sizeof(a->text), "%s %s", where, said);
	return p.result == SMB_PROBE_UNREACHABLE ||
	       (p.result == SMB_PROBE_DENIES && depth == SMB_PROBE_FULL);
}

int keeper_ask(const struct keeper_file *f, enum smb_probe_depth depth, unsigned int timeout_ms,
	       struct keeper_answer *a)
{
	uint64_t deadline_ms = monotonic_ms() + timeout_ms;
	union listen_address ways[MAX_WAYS], loopback;
	struct listen_list l = { 0 };
	int error = listen_read(smbd_of(f), &l);
	size_t n;

	*a = (struct keeper_answer){ .result = SMB_PROBE_UNREACHABLE };
	n = f->address[0] != '\0' ? way_given(f, &l, ways)
				  : listen_ways(&l, f->port, ways, MAX_WAYS);
	if (error == 0 && n == 0)
		not_listening_report(f, &l, a);
	for (const union listen_address *to = ways; to < ways + n; to++) {
		/* smbd logs each denial, so the loopback address is not tried again after one */
		if (a->result != SMB_PROBE_DENIES && listen_loopback_for(to, &loopback) &&
		    !way_ask(to, &loopback, depth, deadline_ms, a))
			break;
		if (!way_ask(to, to, depth, deadline_ms, a))
			break;
	}
	a->is_alive = smb_probe_is_answer(a->result) ||
		      (a->result == SMB_PROBE_CLOSES && listen_has_clients(&l));
	listen_free(&l);
	return error;
}

bool keeper_is_full(const struct keeper_options *o, const struct keeper_file *f,
		    const struct keeper_answer *a)
{
	return a->result == SMB_PROBE_CLOSES && process_is_full(smbd_of(f), o->max_processes);
}

/* winbindd creates its socket last, and exits before that if the domain was not
 * joined (winbindd_setup_listeners(), source3/winbindd/winbindd.c). samba-dcerpcd creates a socket for each pipe once
 * it knows the pipe's server (rpc_host_send(), source3/rpc_server/rpc_host.c). A samba-dcerpcd that smbd or winbindd
 * has started on demand has left its parent, and so is the keeper's child. */
bool keeper_has_socket(const struct keeper_file *f, enum keeper_daemon which,
		       struct sockaddr_un *at)
{
	struct process p = { .pid = f->started_by.session[which] };

	if (p.pid == 0 && (which != KEEPER_DCERPCD ||
			   !process_find_child(f->keeper, keeper_daemon_names[which], &p)))
		return false;
	return listen_find_unix(p.pid, which == KEEPER_WINBINDD ? "/pipe" : "/np/srvsvc", at);
}

/* Connects, and ends the connection without a request. The daemon's main process accepts it, reads EOF and closes
 * it; only its children need a domain controller. So this proves as much as `wbinfo --ping`, and
 * needs no protocol, whose format changes with Samba's version. */
bool keeper_is_silent(const struct keeper_file *f, enum keeper_daemon which,
		      unsigned int timeout_ms)
{
	uint64_t deadline_ms = monotonic_ms() + timeout_ms;
	struct sockaddr_un at;
	int fd, error;

	if (!keeper_has_socket(f, which, &at))
		return false;
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return false;
	for (;;) {
		error = connect(fd, (const struct sockaddr *)&at, sizeof(at)) == 0 ? 0 : -errno;
		if (error != -EAGAIN || monotonic_ms() >= deadline_ms)
			break;
		(void)process_wait(-1, keeper_earlier(monotonic_ms() + AGAIN_MS, deadline_ms));
	}
	if (error == 0 && shutdown(fd, SHUT_WR) == 0)
		error = fd_wait(fd, POLLIN, deadline_ms);
	(void)close(fd);
	return error == -EAGAIN || error == -ETIMEDOUT;
}

/*
 * Whether another listener conflicts with smbd. Before smbd starts, any listener on the port does, unless smb.conf
 * restricts smbd's addresses; then only a wildcard listener is a certain conflict. Once smbd runs, a listener conflicts
 * if it keeps smbd off the port, or has the same address (Samba sets SO_REUSEPORT, so the kernel would divide the
 * clients between them).
 */
static bool is_rival(const struct keeper_options *o, const struct listen_list *l,
		     const struct listen_socket *other, bool is_running)
{
	bool is_on_port = false;

	if (other->is_own || listen_port(&other->at) != o->port)
		return false;
	if (!is_running)
		return o->interfaces == KEEPER_INTERFACES_ALL || listen_is_wildcard(&other->at);
	for (size_t i = 0; i < l->n; i++) {
		if (!l->s[i].is_own || listen_port(&l->s[i].at) != o->port)
			continue;
		if (listen_is_same(&l->s[i].at, &other->at))
			return true;
		is_on_port = true;
	}
	return !is_on_port;
}

bool keeper_has_rival(const struct keeper_options *o, const struct keeper_file *f, char *text,
		      size_t size)
{
	pid_t smbd = f != NULL ? smbd_of(f) : 0;
	char where[LISTEN_TEXT], who[96];
	struct listen_list l = { 0 };
	bool has_rival = false;

	if (listen_read(smbd, &l) != 0)
		l.n = 0;
	for (size_t i = 0; i < l.n && !has_rival; i++) {
		has_rival = is_rival(o, &l, &l.s[i], smbd != 0);
		if (!has_rival)
			continue;
		listen_address_text(&l.s[i].at, where, sizeof(where));
		listen_holder(l.s[i].inode, who, sizeof(who));
		(void)snprintf(text, size, "%s at %s", who, where);
	}
	listen_free(&l);
	return has_rival;
}
