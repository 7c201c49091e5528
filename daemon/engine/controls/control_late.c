/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * control_late.c: refusals that are sent at the next turn of the second's timer. Clients of CTDB ask
 * for a commit again at once when it is refused; sent at once that would keep their process and
 * this one busy all the time.
 */
#include "control_handlers.h"

#include <stdio.h>
#include <stdlib.h>

#define LATE_AT_MOST 1024U

struct control_late {
	LIST_ENTRY(control_late) link;
	uint64_t client;
	uint32_t reqid;
	int32_t status;
	char text[CONTROL_TEXT_SIZE];
};

void control_late(struct clients *s, uint64_t client, uint32_t reqid, int32_t status,
		  const char *text)
{
	struct control_late *late = s->lates < LATE_AT_MOST ? malloc(sizeof(*late)) : NULL;

	if (late == NULL) {
		control_answer_later(s, client, reqid, status, slice_of(NULL, 0), text);
		return;
	}
	*late = (struct control_late){ .client = client, .reqid = reqid, .status = status };
	snprintf(late->text, sizeof(late->text), "%s", text);
	LIST_INSERT_HEAD(&s->late, late, link);
	s->lates++;
}

/* Those whose client is gone meanwhile are dropped by control_answer_later() */
void control_late_second(struct clients *s)
{
	LIST_EACH (late, &s->late, link) {
		LIST_REMOVE(late, link);
		control_answer_later(s, late->client, late->reqid, late->status, slice_of(NULL, 0),
				     late->text);
		free(late);
	}
	s->lates = 0;
}
