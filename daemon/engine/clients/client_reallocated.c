/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * client_reallocated.c: holds IPREALLOCATED back while a Samba process is busy, and then sends one for all changes.
 *
 * Samba also handles messages while it waits for a reply, and discards any reply but the one that it waits for
 * (ctdb_read_req() in source3/lib/ctdbd_conn.c). rpcd_witness handles this message by asking each node for its addresses
 * (swn_service_ctdb_ipreallocated()). So a message that it reads during a request costs it that request's reply, and it
 * hangs for good. ctdbd sends one message for each takeover run, but Pacemaker moves addresses one by one.
 */
#include "client_private.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>
#include "daemon/common/fatal.h"
#include "daemon/common/log.h"
#include "lib/proc.h"

#define POLL_MS	   20U
#define WARNING_MS 5000U

static bool socket_has_bytes(int fd, unsigned long queue)
{
	int n = 0;

	return ioctl(fd, queue, &n) == 0 && n > 0;
}

/* The order matters, because the process may advance meanwhile: it reads a packet, runs, and sends a request */
static bool client_is_busy(const struct client *cl)
{
	struct process p;

	return cl->awaited_reqid != 0 || cl->in.len > 0 || cl->out.len > 0 ||
	       socket_has_bytes(cl->fd, SIOCOUTQ) || (proc_stat(cl->pid, &p) && p.state != 'S') ||
	       socket_has_bytes(cl->fd, SIOCINQ);
}

static void reallocated_retry(void *data)
{
	struct client *cl = data;
	struct engine *e = cl->owner->engine;

	cl->reallocated_timer = 0;
	clients_message(e, cl->id, CTDB_SRVID_IPREALLOCATED, slice_of(NULL, 0));
	engine_after_event(e);
}

bool client_reallocated_hold(struct client *cl)
{
	if (cl->reallocated_timer != 0)
		return true;
	if (!cl->is_samba || !client_is_busy(cl)) {
		cl->reallocated_polls = 0;
		return false;
	}
	if (cl->reallocated_polls++ == WARNING_MS / POLL_MS)
		log_warning("a Samba process is busy or stopped, and learns where the service "
			    "addresses are only once it is idle; if it hangs, restart it | "
			    "pid=%d waited_ms=%u",
			    (int)cl->pid, WARNING_MS);
	if (loop_timer_add(cl->owner->engine->loop, POLL_MS, cl, reallocated_retry,
			   &cl->reallocated_timer) != 0)
		fatal(REASON_ENGINE_RESTARTING, "out of memory for a timer");
	return true;
}
