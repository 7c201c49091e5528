/* SPDX-License-Identifier: GPL-3.0-or-later */
/* samba_notify.h: the messages in which notifyd of Samba 4.17 to 4.25 lists the directories that clients watch */
#ifndef COTDB_SAMBA_NOTIFY_H
#define COTDB_SAMBA_NOTIFY_H

#include "samba_record.h"

#define SAMBA_MESSAGE_BYTES 52U /* without its data */

/* source: librpc/idl/messaging.idl of Samba */
enum samba_message_type {
	SAMBA_NOTIFY_GET_DB = 0x31C,
	SAMBA_NOTIFY_DB = 0x31D,
	SAMBA_NOTIFY_REC_CHANGES = 0x31E, /* each notifyd broadcasts one every second */
};

/* Samba sends a message for another node to the srvid that is its pid */
struct samba_party {
	uint64_t pid;
	uint32_t pnn;
	uint64_t unique_id;
};

struct samba_message {
	struct samba_party to, from;
	uint32_t type;
	struct slice data;
};

/* Leaves out the data */
void samba_message_write(struct writer *w, const struct samba_message *m);
/* 0 or -EBADMSG. The bytes lend the data. */
[[nodiscard]] int samba_message_parse(struct slice bytes, struct samba_message *m);

/* uptime_us: its node's CLOCK_BOOTTIME at the handle's first notify */
typedef void samba_watch_visit(void *arg, struct slice path, const struct samba_process *p,
			       uint64_t uptime_us);
/* Visits each handle of that node in the data of SAMBA_NOTIFY_DB, and perhaps processes that do not exist. 0, or
 * -EBADMSG, also after some visits. */
[[nodiscard]] int samba_watches_parse(struct slice data, uint32_t pnn, samba_watch_visit *visit,
				      void *arg);

#endif
