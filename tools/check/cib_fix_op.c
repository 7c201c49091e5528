/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_fix_op.c: the commands that change one option of a resource's operation, and nothing else.
 *
 * That is cibadmin's job. `pcs resource update ID op NAME ...` would make the operation anew of what it is given
 * (resource_update() in pcs/resource.py, 0.11 and 0.12), and neither shell finds one that belongs to a template.
 */
#include "config.h"
#include "cib_check.h"

#include "fix_layout.h"
#include "lib/cib/cib_xml.h"
#include "tools/common/text_list.h"

void check_fix_op(const struct check *c, const struct cib_primitive *p, const struct cib_op *op,
		  const char *op_name, const char *option, const char *value)
{
	const struct cib_word id = cib_word(op != nullptr ? attr_of(op->xml, "id") : p->id);

	if (op == nullptr)
		fix_by_shell(c->f, "",
			     text_format("add 'op %s interval=0 %s=%s' (crm configure edit %s)",
					 op_name, option, value, id.text),
			     text_format("pcs resource update %s op %s %s=%s", id.text, op_name,
					 option, value));
	else if (id.text[0] != '\'') /* no valid id has anything to quote */
		cib_findings_cure(c->f, "cibadmin --modify --xml-text '<op id=\"%s\" %s=\"%s\"/>'",
				  id.text, option, value);
}
