/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * version_none.c: the commit of programs that name none, such as the tests. The others bring their own (Makefile.am),
 * so the linker leaves this file in its library, and a new commit makes it link only those again.
 */
#include "version.h"

const char version_commit[] = "";
