/* SPDX-License-Identifier: GPL-3.0-or-later */
/* smb2.h: a probe's connection to an SMB server, and the header of its messages ([MS-SMB2] 2.1 and 2.2.1) */
#ifndef COTDB_SMB2_H
#define COTDB_SMB2_H

#include "lib/cursor.h"
#include "probe.h"

#define SMB2_HEADER_SIZE 64U

enum smb2_command { SMB2_NEGOTIATE = 0, SMB2_SESSION_SETUP = 1, SMB2_TREE_CONNECT = 3 };

struct smb2_header {
	uint32_t status;
	uint64_t session_id;
};

void smb2_header_write(struct writer *w, enum smb2_command command, uint64_t message_id,
		       uint64_t session_id);
/* 0, or 1 if it is not an answer to that command */
[[nodiscard]] int smb2_header_read(struct cursor *c, enum smb2_command command,
				   struct smb2_header *h);

/* from: NULL, or an address of this node, whose port is ignored. The caller's socket, or -1 with the reason in *p */
[[nodiscard]] int smb2_open(const struct sockaddr *to, const struct sockaddr *from,
			    socklen_t address_len, uint64_t deadline_ms, struct smb_probe *p);
/* Sends the request, which may be empty, and reads one message without its length. answer: SMB_PROBE_ANSWER_SIZE bytes */
enum smb_probe_result smb2_exchange(int fd, struct slice request, uint8_t *answer, size_t *len,
				    uint64_t deadline_ms);

#endif
