/* SPDX-License-Identifier: GPL-3.0-or-later */
/* probe.h: does an SMB server answer? It is asked to negotiate, as by any client. */
#ifndef COTDB_SMB_PROBE_H
#define COTDB_SMB_PROBE_H

#include <sys/socket.h>
#include "lib/slice.h"

#define SMB_PROBE_REQUEST_SIZE 204   /* with the 4 bytes of its length in front */
#define SMB_PROBE_ANSWER_SIZE  65536 /* a longer one is taken for nonsense */
/* A node probes itself from the ports from here up, which Linux does not hand out by default (ip_local_port_range).
 * ctdb_address_is_probe() tells probes from clients by that. */
#define SMB_PROBE_PORT_MIN 65280U
#define SMB_DIALECT_1	   0x0100U /* any of SMB1 */

enum smb_probe_result {
#define PROBE(id, code, text) SMB_PROBE_##id,
#include "probe.def"
#undef PROBE
	SMB_PROBE_RESULTS
};

struct smb_probe_row {
	int code;
	const char *text;
};
extern const struct smb_probe_row smb_probe_table[SMB_PROBE_RESULTS];

enum smb_probe_depth {
	SMB_PROBE_FULL,
	/* Offers no dialect, so a server that works REFUSES ([MS-SMB2] 3.3.5.4). smbd does that before it
	 * prepares the authentication or needs a record (smbd_smb2_request_process_negprot()). */
	SMB_PROBE_SHALLOW,
};

struct smb_probe {
	enum smb_probe_result result;
	uint16_t dialect; /* ANSWERS: 0x0202 to 0x0311, or SMB_DIALECT_1 */
	uint32_t status;  /* REFUSES: the server's NTSTATUS */
	int error;	  /* UNREACHABLE: the errno of connect() */
};

/* Whether the server has sent a well-formed answer, which may be a refusal */
static inline bool smb_probe_is_answer(enum smb_probe_result result)
{
	return result == SMB_PROBE_ANSWERS || result == SMB_PROBE_REFUSES ||
	       result == SMB_PROBE_DENIES;
}

/* Asks the server at address (IPv4 or IPv6 in numbers) and port; ends within timeout_ms. 0 and *p,
 * or -EINVAL: no such address */
[[nodiscard]] int smb_probe_ask(const char *address, unsigned int port, unsigned int timeout_ms,
				struct smb_probe *p);
/* from: NULL, or the address of this node from which the connection is to come; its port is ignored */
void smb_probe_ask_from(const struct sockaddr *to, const struct sockaddr *from,
			socklen_t address_len, enum smb_probe_depth depth, unsigned int timeout_ms,
			struct smb_probe *p);
/* One sentence without full stop, beginning with a verb */
void smb_probe_say(const struct smb_probe *p, char *text, size_t size);

/* The request, SMB_PROBE_REQUEST_SIZE bytes; the length that was written */
size_t smb_probe_request(uint8_t *p, size_t size, bool offers_encryption);
/* What the answer says, without its 4 bytes of length: ANSWERS, REFUSES or NOT_SMB2 */
void smb_probe_answer(struct slice answer, struct smb_probe *p);

#endif
