/* SPDX-License-Identifier: GPL-3.0-or-later */
/* nfs_findings.c: nfs-findings EXPORTS prints what `cotdb check` finds in that file, as "RULE TEXT", without a cluster */
#include "config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "lib/samba/mounts.h"
#include "tools/check/smbd.h"
#include "tools/common/text_list.h"

int main(int argc, char **argv)
{
	struct cib_findings f = { .n = 0 };
	char error[CIB_TEXT_SIZE], *text;
	struct smb_conf conf;
	struct cib *cib;

	if (argc != 2)
		return EXIT_FAILURE;
	text = text_format("<cib><configuration><resources>"
			   "<primitive id='a' class='ocf' provider='cotdb' type='nfs'>"
			   "<instance_attributes id='i'><nvpair name='exports' value='%s'/>"
			   "</instance_attributes></primitive></resources></configuration></cib>",
			   argv[1]);
	if (cib_of_text(text, strlen(text), &cib, error, sizeof(error)) != 0 ||
	    smb_conf_parse(text_copy("[global]\n"), &conf) != 0)
		return EXIT_FAILURE;
	check_nfs(cib, &conf, MOUNT_DETAILS_PATH, 60000, 0, &f);
	for (size_t i = 0; i < f.n; i++)
		printf("%s %s\n", cib_rule_row(f.list[i].rule)->name, f.list[i].text);
	cib_findings_free(&f);
	smb_conf_free(&conf);
	cib_free(cib);
	free(text);
	return EXIT_SUCCESS;
}
