/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * tree_connect.c: see tree_connect.h. The requests are those of [MS-SMB2] 2.2.5 and 2.2.9, and of [MS-NLMP] 2.2.1.
 *
 * An anonymous login does not depend on the challenge, and smbd never signs such a session
 * (smbd_smb2_auth_generic_return(), source3/smbd/smb2_sesssetup.c). So only the answers' headers are read. But with
 * "server smb encrypt = desired", Samba 4.25 encrypts it if the client can, so a probe that logs in does not offer that.
 */
#include "tree_connect.h"

#include <string.h>
#include "smb2.h"

#define STATUS_PENDING		 0x00000103U
#define STATUS_INVALID_PARAMETER 0xC000000DU
#define STATUS_MORE_PROCESSING	 0xC0000016U
#define STATUS_ACCESS_DENIED	 0xC0000022U
#define STATUS_NO_SUCH_USER	 0xC0000064U
#define STATUS_NO_SUCH_GROUP	 0xC0000066U
#define STATUS_NOT_IN_GROUP	 0xC0000068U
#define STATUS_LOGON_FAILURE	 0xC000006DU
#define STATUS_NOT_SUPPORTED	 0xC00000BBU
#define STATUS_NTLM_BLOCKED	 0xC0000418U

#define BODY_MAX	       160U /* so that a request's length fits one byte */
#define SESSION_SETUP_SIZE     24U
#define TREE_CONNECT_SIZE      8U
#define NTLM_NEGOTIATE	       1U
#define NTLM_NEGOTIATE_SIZE    32U
#define NTLM_AUTHENTICATE      3U
#define NTLM_AUTHENTICATE_SIZE 64U
#define NTLM_FLAGS                                                                                 \
	0x20080A05U /* 128 bits, extended session security, anonymous, NTLM, target, Unicode */
#define WORKSTATION	    "cotdb-watch" /* %m in smb.conf */
#define SHARE		    "\\\\localhost\\IPC$"
#define UTF16_SIZE(literal) (2 * (sizeof(literal) - 1))

struct dialogue {
	int fd;
	uint64_t deadline_ms, message_id, session_id;
	struct smb_probe *outcome;
	uint8_t answer[SMB_PROBE_ANSWER_SIZE];
};

static void utf16_write(struct writer *w, const char *ascii)
{
	for (; *ascii != '\0'; ascii++)
		writer_le16(w, (uint8_t)*ascii);
}

/* Writes the request up to the type of the NTLM message, which smbd also accepts without SPNEGO around it */
static void session_setup_write(struct writer *w, uint32_t type, uint16_t token_bytes)
{
	writer_le16(w, SESSION_SETUP_SIZE + 1);
	writer_u8(w, 0);   /* flags */
	writer_u8(w, 1);   /* signing is enabled */
	writer_zero(w, 8); /* capabilities, channel */
	writer_le16(w, SMB2_HEADER_SIZE + SESSION_SETUP_SIZE);
	writer_le16(w, token_bytes);
	writer_zero(w, 8); /* previous session */
	writer_bytes(w, "NTLMSSP", 8);
	writer_le32(w, type);
}

static void ntlm_negotiate_write(struct writer *w)
{
	session_setup_write(w, NTLM_NEGOTIATE, NTLM_NEGOTIATE_SIZE);
	writer_le32(w, NTLM_FLAGS);
	writer_zero(w, 16); /* domain, workstation */
}

static void ntlm_authenticate_write(struct writer *w)
{
	/* Two responses, domain, user, workstation, session key */
	static const uint16_t field_bytes[] = { 0, 0, 0, 0, UTF16_SIZE(WORKSTATION), 0 };

	session_setup_write(w, NTLM_AUTHENTICATE, NTLM_AUTHENTICATE_SIZE + UTF16_SIZE(WORKSTATION));
	for (size_t i = 0; i < sizeof(field_bytes) / sizeof(field_bytes[0]); i++) {
		writer_le16(w, field_bytes[i]);
		writer_le16(w, field_bytes[i]);
		writer_le32(w, NTLM_AUTHENTICATE_SIZE);
	}
	writer_le32(w, NTLM_FLAGS);
	utf16_write(w, WORKSTATION);
}

static void tree_connect_write(struct writer *w)
{
	writer_le16(w, TREE_CONNECT_SIZE + 1);
	writer_le16(w, 0); /* flags */
	writer_le16(w, SMB2_HEADER_SIZE + TREE_CONNECT_SIZE);
	writer_le16(w, UTF16_SIZE(SHARE));
	utf16_write(w, SHARE);
}

static bool answer_read(struct dialogue *d, enum smb2_command command, struct slice request,
			struct smb2_header *h)
{
	size_t len = 0;
	struct cursor c;

	d->outcome->result = smb2_exchange(d->fd, request, d->answer, &len, d->deadline_ms);
	c = cursor_of(d->answer, len);
	if (d->outcome->result == SMB_PROBE_ANSWERS && smb2_header_read(&c, command, h) != 0)
		d->outcome->result = SMB_PROBE_NOT_SMB2;
	return d->outcome->result == SMB_PROBE_ANSWERS;
}

/* Whether the final answer has the expected status. One interim answer may precede it ([MS-SMB2] 3.3.4.2). */
static bool request_make(struct dialogue *d, enum smb2_command command,
			 void (*body_write)(struct writer *w), uint32_t expected)
{
	uint8_t request[4 + SMB2_HEADER_SIZE + BODY_MAX];
	struct writer w = writer_of(request, sizeof(request));
	struct smb2_header h = { 0 };

	writer_zero(&w, 4);
	smb2_header_write(&w, command, ++d->message_id, d->session_id);
	body_write(&w);
	request[3] = (uint8_t)(w.len - 4);
	if (!answer_read(d, command, slice_of(request, w.len), &h) ||
	    (h.status == STATUS_PENDING && !answer_read(d, command, slice_of(request, 0), &h)))
		return false;
	d->session_id = h.session_id;
	d->outcome->status = h.status;
	if (h.status != expected)
		d->outcome->result = SMB_PROBE_REFUSES;
	return h.status == expected;
}

enum smb_step tree_connect_try(int fd, enum smb_step last, uint64_t deadline_ms,
			       struct smb_probe *p)
{
	struct dialogue d = { .fd = fd, .deadline_ms = deadline_ms, .outcome = p };
	uint8_t request[SMB_PROBE_REQUEST_SIZE];
	size_t size = smb_probe_request(request, sizeof(request), last <= SMB_STEP_NEGOTIATE),
	       len = 0;

	*p = (struct smb_probe){ .result = smb2_exchange(fd, slice_of(request, size), d.answer,
							 &len, deadline_ms) };
	if (p->result == SMB_PROBE_ANSWERS)
		smb_probe_answer(slice_of(d.answer, len), p);
	if (p->result != SMB_PROBE_ANSWERS || last <= SMB_STEP_NEGOTIATE)
		return SMB_STEP_NEGOTIATE;
	if (!request_make(&d, SMB2_SESSION_SETUP, ntlm_negotiate_write, STATUS_MORE_PROCESSING) ||
	    !request_make(&d, SMB2_SESSION_SETUP, ntlm_authenticate_write, 0) ||
	    last == SMB_STEP_SESSION)
		return SMB_STEP_SESSION;
	(void)request_make(&d, SMB2_TREE_CONNECT, tree_connect_write, 0);
	return SMB_STEP_TREE;
}

/* A refused negotiation is refused to every client. A module that fails gives BAD_NETWORK_NAME or UNSUCCESSFUL
 * (make_connection_snum(), source3/smbd/smb2_service.c). */
bool tree_connect_is_denied(enum smb_step step, const struct smb_probe *p)
{
	if (step == SMB_STEP_NEGOTIATE || p->result != SMB_PROBE_REFUSES)
		return p->result == SMB_PROBE_DENIES;
	if (step == SMB_STEP_TREE)
		return p->status == STATUS_ACCESS_DENIED;
	return p->status == STATUS_ACCESS_DENIED || p->status == STATUS_LOGON_FAILURE ||
	       p->status == STATUS_NOT_SUPPORTED || p->status == STATUS_NTLM_BLOCKED ||
	       p->status == STATUS_INVALID_PARAMETER;
}

/* set_conn_force_user_group(), in the same file */
const char *tree_connect_missing_account(enum smb_step step, const struct smb_probe *p)
{
	if (step != SMB_STEP_TREE || p->result != SMB_PROBE_REFUSES)
		return NULL;
	if (p->status == STATUS_NO_SUCH_USER || p->status == STATUS_NOT_IN_GROUP)
		return "force user";
	return p->status == STATUS_NO_SUCH_GROUP ? "force group" : NULL;
}
