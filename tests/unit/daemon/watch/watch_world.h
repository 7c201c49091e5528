/* SPDX-License-Identifier: GPL-3.0-or-later */
/* watch_world.h: cotdb-watch's real jobs on directories below /tmp, with a table of mounts and a clock of the test's */
#ifndef COTDB_WATCH_WORLD_H
#define COTDB_WATCH_WORLD_H

#include "daemon/watch/watch.h"

/* Makes an empty directory, for which each '@' in the texts below stands */
struct watch *watch_world_open(void);
void watch_world_close(struct watch *w);
/* Lent until the next call */
const char *watch_world_text(const char *text);
void watch_world_shell(const char *command);
/* As testparm prints it, and as /proc/self/mounts has them */
void watch_world_configure(struct watch *w, const char *dump);
void watch_world_mount(struct watch *w, const char *mounts);
/* As /proc/self/mountinfo has them. Only the comparison of file ids reads these. */
void watch_world_mount_details(struct watch *w, const char *lines);
/* So much later; returns when the jobs that were due have ended */
void watch_world_pass(struct watch *w, uint64_t ms);
/* Reports all parts, as cotdb-watch does to the engine */
void watch_world_report(const struct watch *w, struct serving_facts *to);

/* All of the above, with a value in each field; if is_troubled, also in those for errors */
void watch_world_facts(struct serving_facts *to, bool is_troubled);

#endif
