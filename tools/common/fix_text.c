/* SPDX-License-Identifier: GPL-3.0-or-later */
/* fix_text.c: see fix_text.h */
#include "config.h"
#include "fix_text.h"

#include <string.h>
#include "text_list.h"

char *fix_for_shell(const char *crm, const char *pcs)
{
	const bool has_pcs = command_exists("pcs");

	if (has_pcs != command_exists("crm") || strcmp(crm, pcs) == 0)
		return text_copy(has_pcs ? pcs : crm);
	return text_format("%s; with pcs: %s", crm, pcs);
}
