/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * clock_probe.c: compares this node's clock with that of winbindd's controller, which a domain's clients follow.
 *
 * It reads the attribute currentTime of the rootDSE with one datagram. Windows and Samba answer that without a login
 * ([MS-ADTS] 3.1.1.3.2, and Samba's cldapd_rootdse_request()), at the port by which members find their controllers.
 * `net ads info` would cost a process and a connection, and changes winbindd's list of failed controllers.
 */
#include "config.h"
#include "watch.h"

#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/fd.h"
#include "lib/monotonic.h"
#include "lib/status/field.h"

#define ANSWER_MS  700U
#define MISSES_MAX 3U /* in a row; until then the last answer counts */
#define ALIKE_S	   5  /* clocks that differ by no more count as the same */
#define ATTRIBUTE  "currentTime"

/* RFC 4511, 4.5.1 */
static const char question[] = "\x30\x32\x02\x01\x01"	  /* message 1 */
			       "\x63\x2d\x04\x00"	  /* search the empty name */
			       "\x0a\x01\x00\x0a\x01\x00" /* only that entry; no aliases */
			       "\x02\x01\x00\x02\x01\x00" /* no limits */
			       "\x01\x01\x00"		  /* with values */
			       "\x87\013objectClass"	  /* whatever its class */
			       "\x30\x0d\x04\x0b" ATTRIBUTE;

/* Windows writes each length with four bytes, and Samba with as few as it can */
static bool element_enter(struct cursor *c, uint8_t wanted_tag)
{
	uint8_t tag, len;

	return !cursor_u8(c, &tag) && tag == wanted_tag && !cursor_u8(c, &len) &&
	       !cursor_skip(c, len > 0x80 ? len - 0x80U : 0);
}

bool clock_answer_parse(struct slice answer, int64_t *time_s)
{
	const uint8_t *name = memmem(answer.p, answer.len, ATTRIBUTE, strlen(ATTRIBUTE));
	struct tm tm = { .tm_isdst = 0 };
	char text[sizeof("YYYYMMDDhhmmss")] = "";
	struct slice digits;
	struct cursor c;

	if (name == NULL)
		return false;
	c = cursor_of(name, answer.len - (size_t)(name - answer.p));
	if (cursor_skip(&c, strlen(ATTRIBUTE)) || !element_enter(&c, 0x31) ||
	    !element_enter(&c, 0x04) || cursor_bytes(&c, sizeof(text) - 1, &digits))
		return false;
	memcpy(text, digits.p, digits.len);
	if (strspn(text, "0123456789") != digits.len || strptime(text, "%Y%m%d%H%M%S", &tm) == NULL)
		return false;
	*time_s = timegm(&tm);
	return true;
}

static bool controller_ask(const char *controller, int64_t *ahead_s)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_DGRAM };
	uint64_t asked_ms;
	struct addrinfo *to;
	uint8_t answer[2048];
	ssize_t len = -1;
	int64_t time_s;
	int fd;

	if (getaddrinfo(controller, "389", &hints, &to) != 0)
		return false;
	asked_ms = monotonic_ms();
	fd = socket(to->ai_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd >= 0 && connect(fd, to->ai_addr, to->ai_addrlen) == 0 &&
	    send(fd, question, sizeof(question) - 1, 0) > 0) {
		(void)fd_wait(fd, POLLIN, asked_ms + ANSWER_MS);
		len = recv(fd, answer, sizeof(answer), 0);
	}
	if (fd >= 0)
		(void)close(fd);
	freeaddrinfo(to);
	if (len <= 0 || !clock_answer_parse(slice_of(answer, (size_t)len), &time_s))
		return false;
	*ahead_s = time(NULL) - time_s;
	return monotonic_ms() - asked_ms <= 2 * ANSWER_MS; /* or this process has stood still */
}

/* Whether a node with the same time agrees with its controller. Then the controllers differ, or one has just changed,
 * and that node takes no ticket that this one refuses. */
static bool is_like_a_good_node(const struct watch *w, int64_t skew_s)
{
	const uint64_t asked_s = (uint64_t)time(NULL);
	struct account_peers peers;
	bool is_like = false;

	account_peers_ask(w, &peers);
	FOR_EACH_IN (facts, peers.facts) {
		const uint64_t its_s = field_number(facts, "wall_ms", 0) / 1000;
		json *ahead = field(facts, "domain.clock_ahead_s");
		const int64_t ahead_s = json_object_get_int64(ahead);

		is_like |= ahead != NULL && ahead_s >= -skew_s && ahead_s <= skew_s &&
			   its_s + ALIKE_S >= asked_s && its_s <= (uint64_t)time(NULL) + ALIKE_S;
	}
	json_object_put(peers.facts);
	return is_like;
}

bool clock_probe(const struct watch *w, const char *controller, struct domain_report *r)
{
	struct controller_clock *c = &r->clock;
	int64_t ahead_s, skew_s;

	if (controller[0] != '\0' && controller_ask(controller, &ahead_s)) {
		c->ahead_s = ahead_s;
		c->is_known = true;
		c->misses = 0;
	} else if (++c->misses >= MISSES_MAX) {
		c->is_known = false;
	}
	if (!c->is_known || llabs(c->ahead_s) <= ALIKE_S)
		return true;
	skew_s = kerberos_skew_s();
	if (llabs(c->ahead_s) <= skew_s || is_like_a_good_node(w, skew_s))
		return true;
	r->result.state = ADMISSION_CLOCK;
	(void)snprintf(r->result.why, sizeof(r->result.why), "its clock is %d min %s the domain's",
		       (int)((llabs(c->ahead_s) + 30) / 60 % INT_MAX),
		       c->ahead_s > 0 ? "ahead of" : "behind");
	return false;
}
