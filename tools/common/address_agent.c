/* SPDX-License-Identifier: GPL-3.0-or-later */
/* address_agent.c: reads the parameters of IPaddr2 from its meta-data (address_agent.h) */
#include "config.h"
#include "address_agent.h"

#include <stdlib.h>
#include <libxml/parser.h>
#include "lib/cib/cib_xml.h"
#include "run.h"

#define METADATA_MS 30000U /* Pacemaker's own limit for that action */

static enum link_check link_check_ask(void)
{
	static const char *const argv[] = { "crm_resource", "--show-metadata",
					    "ocf:heartbeat:IPaddr2", NULL };
	struct run r = run_function(run_exec, argv, METADATA_MS);
	xmlDoc *doc =
	    r.output == NULL
		? NULL
		: xmlReadMemory(r.output, (int)r.len_bytes, NULL, "UTF-8",
				XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
	const xmlNode *parameters = child_of(xmlDocGetRootElement(doc), "parameters");
	enum link_check found = parameters != NULL ? LINK_CHECK_ABSENT : LINK_CHECK_UNKNOWN;

	FOR_EACH_CHILD (p, parameters, "parameter") {
		const char *name = attr_of(p, "name");
		const xmlNode *content = child_of(p, "content");

		if (name == NULL || content == NULL || strcmp(name, ADDRESS_LINK_CHECK) != 0)
			continue;
		found =
		    cib_is_true(attr_of(content, "default"), true) ? LINK_CHECK_ON : LINK_CHECK_OFF;
	}
	xmlFreeDoc(doc);
	free(r.output);
	return found;
}

enum link_check address_agent_link_check(void)
{
	static bool is_known;
	static enum link_check known;

	if (!is_known)
		known = link_check_ask();
	is_known = true;
	return known;
}
