/* SPDX-License-Identifier: GPL-3.0-or-later */
/* space.h: the engine watches its free space, and leaves while it still can */
#ifndef COTDB_ENGINE_SPACE_H
#define COTDB_ENGINE_SPACE_H

#include "daemon/common/space.h"
#include "engine.h"

/* Call before clients connect. 0 or -errno */
int space_watch_begin(struct engine *e);
void space_watch_end(struct engine *e);
/* The last measurement; NULL: this directory cannot be measured */
const struct space *space_seen(const struct engine *e, enum space_folder directory);
/* Whether this node is short of space, and would leave if another could take over */
bool space_is_short(const struct engine *e);

#endif
