/* SPDX-License-Identifier: GPL-3.0-or-later */
/* space.h: the engine watches how much room there is, and leaves while it still can */
#ifndef COTDB_ENGINE_SPACE_H
#define COTDB_ENGINE_SPACE_H

#include "daemon/common/space.h"
#include "engine.h"

/* 0 or -errno. Before the clients come. */
int space_watch_begin(struct engine *e);
void space_watch_end(struct engine *e);
/* What it has seen last, NULL: this folder cannot be looked at */
const struct space *space_seen(const struct engine *e, enum space_folder directory);
/* This node has too little, and would leave if another one could take over */
bool space_is_short(const struct engine *e);

#endif
