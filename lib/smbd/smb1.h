/* SPDX-License-Identifier: GPL-3.0-or-later */
/* smb1.h: the negotiation with a server that has no SMB2 ([MS-CIFS] 2.2.3.1 and 2.2.4.52) */
#ifndef COTDB_SMB1_H
#define COTDB_SMB1_H

#include "probe.h"

/* With "server max protocol = NT1" or lower, smbd closes a connection that begins with SMB2 (process_smb1(),
 * source3/smbd/smb1_process.c). So if *p is CLOSES, this asks again in SMB1, and replaces *p unless that explains
 * nothing. The addresses are as for smb2_open(). */
void smb1_fall_back(const struct sockaddr *to, const struct sockaddr *from, socklen_t address_len,
		    enum smb_probe_depth depth, uint64_t deadline_ms, struct smb_probe *p);
/* What the answer says, without its 4 bytes of length: ANSWERS or REFUSES, and CLOSES unless it is SMB1 */
void smb1_answer(struct slice answer, struct smb_probe *p);

#endif
