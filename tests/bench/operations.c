/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * operations.c: what clients ask for most, TIMES times each, of three engines (engines.h). Nothing
 * is measured here: test-instructions runs this under callgrind, which knows by the functions on
 * the stack what is done (count_...) and by whom (node1, node2, node3).
 *
 *   operations DIRECTORY      an empty one
 *
 * node1's client asks; node2 is the lmaster of what it asks for (new_here: node1 is), and gets its
 * messages; node3 has the record.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include "daemon/engine/store/store.h"
#include "engines.h"
#include "lib/codec.h"
#include "lib/jenkins.h"
#include "lib/payload.h"

enum { TIMES = 100, SRVID = 0x1234 };
#define DB_NAME "a.tdb"
#define COUNTED __attribute__((noinline))

static int client[ENGINES];
static uint32_t db_id;

static void check(bool is_good, const char *what)
{
	if (is_good)
		return;
	(void)fprintf(stderr, "operations: %s\n", what);
	exit(1);
}

/* ---- the nodes ------------------------------------------------------------------------------- */

/* A node does what there is to do; whether there was something */
#define NODE(name, number)                                                                         \
	static COUNTED bool name(void)                                                             \
	{                                                                                          \
		bool has_done = false;                                                             \
                                                                                                   \
		while (engines_turn(number))                                                       \
			has_done = true;                                                           \
		return has_done;                                                                   \
	}
NODE(node1, 0)
NODE(node2, 1)
NODE(node3, 2)

static void settle(void)
{
	while ((int)node1() | (int)node2() | (int)node3())
		;
}

/* ---- their clients --------------------------------------------------------------------------- */

static void client_connect(size_t i)
{
	struct sockaddr_un a = { .sun_family = AF_UNIX };

	strncpy(a.sun_path, engines_socket(i), sizeof(a.sun_path) - 1);
	client[i] = socket(AF_UNIX, SOCK_STREAM, 0);
	check(connect(client[i], (struct sockaddr *)&a, sizeof(a)) == 0, "cannot connect");
}

static void client_send(size_t i, const struct writer *w)
{
	check(!w->failed && write(client[i], w->p, w->len) == (ssize_t)w->len, "cannot send");
	settle();
}

static void client_receive(size_t i, uint32_t operation)
{
	uint8_t buf[4096];
	ssize_t n = recv(client[i], buf, sizeof(buf), MSG_DONTWAIT);
	struct packet_header h;
	struct cursor body;

	check(n > 0 && packet_header_decode(slice_of(buf, (size_t)n), &h, &body) == 0 &&
		  h.operation == operation,
	      "another answer is expected");
}

static void client_call(size_t i, struct slice key)
{
	uint8_t buf[256];
	struct writer w = writer_of(buf, sizeof(buf));

	req_call_encode(&w, &(struct packet_header){ .reqid = 7 },
			&(struct req_call){ .db_id = db_id, .callid = CTDB_CALL_NULL, .key = key });
	client_send(i, &w);
	client_receive(i, CTDB_REPLY_CALL);
}

static void client_control(size_t i, const struct req_control *m)
{
	uint8_t buf[256];
	struct writer w = writer_of(buf, sizeof(buf));

	req_control_encode(&w, &(struct packet_header){ .destnode = CTDB_CURRENT_NODE }, m);
	client_send(i, &w);
}

/* ---- records --------------------------------------------------------------------------------- */

/* The key number n of those with this name that have this lmaster; lent until the next call */
static struct slice key_of(const char *name, uint32_t lmaster, size_t n)
{
	static char text[64];
	struct slice key;

	for (unsigned int i = 0;; i++) {
		snprintf(text, sizeof(text), "%s %u", name, i);
		key = slice_of(text, strlen(text));
		if (core_lmaster(engines_get(0)->core, db_id, key).v == lmaster && n-- == 0)
			return key;
	}
}

/* A client of node i makes the record, with a value */
static void record_make(size_t i, struct slice key)
{
	struct engine *e = engines_get(i);
	struct record_header h;
	struct slice body;

	client_call(i, key);
	check(store_trylock(e, db_id, key) == 0 && store_get(e, db_id, key, &h, &body) == 0 &&
		  h.dmaster.v == i &&
		  store_put(e, db_id, key, &h, slice_of("a value of 24 characters", 24)) == 0,
	      "a record cannot be made");
	store_unlock(e, db_id, key);
}

/* ---- operations ------------------------------------------------------------------------------ */

static COUNTED void count_here(size_t n)
{
	client_call(0, key_of("here", 1, n));
}

static COUNTED void count_remote(size_t n)
{
	client_call(0, key_of("remote", 1, n));
}

static COUNTED void count_new(size_t n)
{
	client_call(0, key_of("new", 1, n));
}

static COUNTED void count_new_here(size_t n)
{
	client_call(0, key_of("new here", 0, n));
}

static void client_delete(struct slice key)
{
	uint8_t buf[128];
	struct writer w = writer_of(buf, sizeof(buf));
	struct ctdb_key_data k = { .db_id = db_id, .key = key };

	ctdb_key_data_encode(&w, &k);
	client_control(0, &(struct req_control){ .opcode = CTDB_CONTROL_SCHEDULE_FOR_DELETION,
						 .flags = CTDB_CONTROL_NOREPLY,
						 .data = slice_of(buf, w.len) });
}

static COUNTED void count_delete(size_t n)
{
	client_delete(key_of("here", 1, n));
}

/* What smbd asks for when it opens and closes a file that it has had open before: the open is a new
 * record, which is deleted then, as the file's is */
static COUNTED void count_smb_open(size_t n)
{
	client_call(0, key_of("open", 1, n));
	client_delete(key_of("open", 1, n));
	client_delete(key_of("new", 1, n));
}

static COUNTED void count_message(size_t n)
{
	uint8_t buf[256], data[100] = { 0 };
	struct writer w = writer_of(buf, sizeof(buf));

	(void)n;
	req_message_encode(&w, &(struct packet_header){ .destnode = 1 },
			   &(struct req_message){ SRVID, slice_of(data, sizeof(data)) });
	client_send(0, &w);
	client_receive(1, CTDB_REQ_MESSAGE);
}

static void operations(void)
{
	static void (*const operation[])(size_t n) = { count_here,     count_remote, count_new,
						       count_new_here, count_delete, count_smb_open,
						       count_message };

	check(core_attach(engines_get(0)->core, DB_NAME, 0) == -EINPROGRESS, "cannot attach");
	engines_agree();
	db_id = jenkins_db_id(DB_NAME);
	for (size_t i = 0; i < ENGINES; i++)
		client_connect(i);
	client_control(
	    1, &(struct req_control){ .opcode = CTDB_CONTROL_REGISTER_SRVID, .srvid = SRVID });
	client_receive(1, CTDB_REPLY_CONTROL);
	for (size_t n = 0; n < TIMES; n++) {
		record_make(0, key_of("here", 1, n));
		record_make(2, key_of("remote", 1, n));
	}
	for (size_t k = 0; k < sizeof(operation) / sizeof(operation[0]); k++)
		for (size_t n = 0; n < TIMES; n++)
			operation[k](n);
}

int main(int argc, char **argv)
{
	check(argc == 2, "a folder is missing");
	return engines_run(argv[1], operations);
}
