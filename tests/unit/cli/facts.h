/* SPDX-License-Identifier: GPL-3.0-or-later */
/* facts.h: what facts.c needs of facts_engine.c */
#ifndef COTDB_FACTS_H
#define COTDB_FACTS_H

/* An engine on the socket "socket", with its files in the current directory. Closes ready_fd when it listens. */
[[noreturn]] void facts_engine_serve(bool is_troubled, int ready_fd);

#endif
