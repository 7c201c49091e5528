/* SPDX-License-Identifier: GPL-3.0-or-later */
/* tree_connect.h: does an SMB server let a client in? An anonymous session, and a tree connect to IPC$. */
#ifndef COTDB_TREE_CONNECT_H
#define COTDB_TREE_CONNECT_H

#include "probe.h"

enum smb_step { SMB_STEP_NONE, SMB_STEP_NEGOTIATE, SMB_STEP_SESSION, SMB_STEP_TREE };

/* Takes the steps up to `last` on a new connection of smb2_open(). Returns the last one tried, whose outcome is *p. */
enum smb_step tree_connect_try(int fd, enum smb_step last, uint64_t deadline_ms,
			       struct smb_probe *p);
/* Whether that outcome only means that the server's settings keep this client out */
bool tree_connect_is_denied(enum smb_step step, const struct smb_probe *p);
/* "force user" or "force group", if the tree connect has failed because of that account; otherwise NULL */
const char *tree_connect_missing_account(enum smb_step step, const struct smb_probe *p);

#endif
