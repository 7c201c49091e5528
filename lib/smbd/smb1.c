/* SPDX-License-Identifier: GPL-3.0-or-later */
/* smb1.c: see smb1.h */
#include "smb1.h"

#include <unistd.h>
#include "smb2.h"

#define PROTOCOL_ID	     0x424D53FFU /* FF 'S' 'M' 'B' */
#define COMMAND_NEGOTIATE    0x72U
#define FLAG_ANSWER	     0x80U
#define FLAGS2		     0xC801U /* Unicode, NTSTATUS, extended security, long names */
#define HEADER_REST	     20U     /* behind the flags: ids and the signature */
#define NO_DIALECT	     0xFFFFU
#define STATUS_NOT_SUPPORTED 0xC00000BBU

/* Those of SMB2 are among them, so that a server which has closed the connection for another reason does not pass for
 * one that has only SMB1: it answers in SMB2 ([MS-SMB2] 3.3.5.3). */
static const char dialects[] = "\2PC NETWORK PROGRAM 1.0\0\2LANMAN1.0\0\2LM1.2X002\0\2LANMAN2.1\0"
			       "\2NT LM 0.12\0\2SMB 2.002\0\2SMB 2.???";
/* smbd logs an error if the list is empty (reply_negprot(), source3/smbd/smb1_negprot.c) */
static const char unknown_dialect[] = "\2none";

static void negotiate_write(struct writer *w, struct slice offered)
{
	writer_le32(w, PROTOCOL_ID);
	writer_u8(w, COMMAND_NEGOTIATE);
	writer_zero(w, 5); /* status, flags */
	writer_le16(w, FLAGS2);
	writer_zero(w, HEADER_REST);
	writer_u8(w, 0); /* words */
	writer_le16(w, (uint16_t)offered.len);
	writer_bytes(w, offered.p, offered.len);
}

void smb1_answer(struct slice answer, struct smb_probe *p)
{
	struct cursor c = cursor_of(answer.p, answer.len);
	uint8_t command, flags, words;
	uint32_t id, status;
	uint16_t chosen = NO_DIALECT;

	*p = (struct smb_probe){ .result = SMB_PROBE_CLOSES };
	if (cursor_le32(&c, &id) || id != PROTOCOL_ID || cursor_u8(&c, &command) ||
	    command != COMMAND_NEGOTIATE || cursor_le32(&c, &status) || cursor_u8(&c, &flags) ||
	    (flags & FLAG_ANSWER) == 0 || cursor_skip(&c, 2 + HEADER_REST) ||
	    cursor_u8(&c, &words) || (words > 0 && cursor_le16(&c, &chosen)))
		return;
	if (status == 0 && chosen != NO_DIALECT)
		*p = (struct smb_probe){ .result = SMB_PROBE_ANSWERS, .dialect = SMB_DIALECT_1 };
	else
		*p = (struct smb_probe){ .result = SMB_PROBE_REFUSES,
					 .status = status != 0 ? status : STATUS_NOT_SUPPORTED };
}

void smb1_fall_back(const struct sockaddr *to, const struct sockaddr *from, socklen_t address_len,
		    enum smb_probe_depth depth, uint64_t deadline_ms, struct smb_probe *p)
{
	static uint8_t answer[SMB_PROBE_ANSWER_SIZE];
	uint8_t request[4 + UINT8_MAX]; /* so that its length fits one byte */
	struct writer w = writer_of(request, sizeof(request));
	struct smb_probe again;
	size_t len = 0;
	int fd;

	if (p->result != SMB_PROBE_CLOSES)
		return;
	fd = smb2_open(to, from, address_len, deadline_ms, &again);
	if (fd < 0)
		return;
	writer_zero(&w, 4);
	negotiate_write(&w, depth == SMB_PROBE_FULL
				? slice_of(dialects, sizeof(dialects))
				: slice_of(unknown_dialect, sizeof(unknown_dialect)));
	request[3] = (uint8_t)(w.len - 4);
	p->result = smb2_exchange(fd, slice_of(request, w.len), answer, &len, deadline_ms);
	if (p->result == SMB_PROBE_ANSWERS)
		smb1_answer(slice_of(answer, len), p);
	(void)close(fd);
}
