/* SPDX-License-Identifier: GPL-3.0-or-later */
/* claim.h: the record of g_lock.tdb in which the smbds of a cluster agree on their version */
#ifndef COTDB_AGENT_SMBD_CLAIM_H
#define COTDB_AGENT_SMBD_CLAIM_H

#include "lib/cursor.h"

#define SMBD_CLAIM_KEY "samba_version_string" /* with its NUL */

/* The members point into the record */
struct smbd_claim {
	const char *version; /* "": none was claimed yet */
	struct slice holders;
	struct slice exclusive; /* one more holder, unless its pid is 0 */
};

/* A process that shares the lock; it may be dead */
struct smbd_holder {
	int32_t pid;
	uint32_t pnn;
	uint64_t unique_id; /* a srvid that the process registers */
};

/* 0 or -EBADMSG: Samba has another format */
[[nodiscard]] int smbd_claim_parse(struct slice record, struct smbd_claim *c);
/* Writes a record with that version, which nobody holds or waits for */
void smbd_claim_write(struct writer *w, const char *version);
/* Whether that Samba is known to have this format */
bool smbd_claim_is_known(const char *version);
/* Reads the next holder from a cursor over the claim's holders; false at the end */
bool smbd_claim_next(struct cursor *holders, struct smbd_holder *h);
/* The shortest part that identifies a version: Debian 13 has "4.22.4-Debian-4.22.4+dfsg-1~deb13u1", of which the
 * package's version is enough */
const char *smbd_claim_brief(const char *version);

#endif
