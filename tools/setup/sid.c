/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * sid.c: records the server's SID in the registry, where `cotdb health` compares it with the one that Samba has.
 *
 * secrets.tdb has a SID for each name, and Samba makes one up for a name that has none (pdb_generate_sam_sid()). Users are
 * stored by their RIDs, so each then gets another SID than the one that permissions name.
 */
#include "config.h"
#include "setup.h"

#include <stdlib.h>

char *sid_of(const char *conf)
{
	char *answer = command_output(WORDS("net", "getlocalsid", "--configfile", conf));
	const char *begin = answer != NULL ? strstr(answer, "S-1-5-21-") : NULL;
	char *sid = begin != NULL ? text_copy(begin) : NULL;

	free(answer);
	return sid;
}

void sid_plan(struct setup *s)
{
	if (s->registry.text != NULL && registry_setting(s, SMB_SID_SETTING, NULL) == NULL)
		texts_add(&s->plan, "registry: record the cluster's SID as " SMB_SID_SETTING);
}

/* A new cluster keeps the users of an earlier setup, and so their SID, whatever its name. In a finished cluster, another
 * SID is for the admin to put right. */
int sid_record(struct setup *s)
{
	const char *recorded = registry_setting(s, SMB_SID_SETTING, NULL);
	char *sid;
	int code = 0;

	if (recorded != NULL && s->stage == SETUP_DONE)
		return 0;
	if ((sid = sid_of(local_cluster_conf())) == NULL)
		return tool_fail(s->t, TOOL_EXIT_FAILED,
				 "the cluster has no SID; see why net getlocalsid fails");
	if (!is_same(recorded, sid))
		code = command_change(
		    s,
		    recorded != NULL && !s->is_takeover
			? WORDS("net", "setlocalsid", recorded)
			: WORDS("net", "conf", "setparm", "global", SMB_SID_SETTING, sid),
		    NULL);
	free(sid);
	return code;
}
