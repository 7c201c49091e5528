/* SPDX-License-Identifier: GPL-3.0-or-later */
/* duration.h: times as an admin gives them to the daemon's options and to the tools */
#ifndef COTDB_DURATION_H
#define COTDB_DURATION_H

/* "500ms", "5s", "2min" or plain seconds; 0 or -EINVAL. At most a day. */
[[nodiscard]] int duration_parse(const char *text, unsigned int *ms);

#endif
