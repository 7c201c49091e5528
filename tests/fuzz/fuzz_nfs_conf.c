/* SPDX-License-Identifier: GPL-3.0-or-later */
/* fuzz_nfs_conf.c: any file of NFS exports is refused in one line, or gives a configuration that has cotdb's settings */
#include <stdlib.h>
#include <string.h>
#include "tools/common/text_list.h"
#include "tools/nfs_conf/judge.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(bool is_true)
{
	if (!is_true)
		abort();
}

/* The last one is cotdb's */
static void setting_require(const struct nfs_node *block, const char *name, const char *value)
{
	const struct nfs_node *last = NULL;
	struct nfs_value found;

	require(block != NULL);
	NFS_EACH (node, block)
		if (nfs_is_setting(node, name))
			last = node;
	require(last != NULL && nfs_value_single(last, NFS_VERSION_KNOWN, &found) &&
		nfs_text_is(found.text, value));
}

static void rendered_check(const char *text, unsigned int version)
{
	struct nfs_conf c = { .version = version };

	nfs_syntax_parse(&c.syntax, text);
	require(c.syntax.fatal.line == 0);
	setting_require(nfs_conf_block(&c, NFS_BLOCK_CORE), "Bind_Addr", "192.0.2.1");
	setting_require(nfs_conf_block(&c, NFS_BLOCK_V4), "Grace_Period", "45");
	setting_require(nfs_conf_block(&c, NFS_BLOCK_CACHE), "Dir_Chunk", "0");
	NFS_EACH (block, &c.syntax.root)
		if (nfs_is_block(block, "EXPORT"))
			setting_require(block, "Attr_Expiration_Time", "0");
	nfs_conf_free(&c);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const unsigned int versions[] = { 4, 6, NFS_VERSION_KNOWN };

	for (size_t i = 0; i < sizeof(versions) / sizeof(versions[0]); i++) {
		struct nfs_conf c;
		char *text, *errors;

		nfs_conf_parse(&c, (const char *)data, size, versions[i]);
		text = nfs_conf_render(&c, "192.0.2.1", "/records");
		errors = nfs_judge_reload(&c, NULL);
		require((text != NULL) == (c.refusal[0] == '\0'));
		if (text != NULL) {
			char *running = text_format("%s%s", text, errors);

			rendered_check(text, versions[i]);
			free(nfs_judge_reload(&c, running));
			free(running);
			require((c.refusal[0] != '\0') == nfs_conf_is_blank(&c));
			free(nfs_judge_reload(&c, ""));
		}
		require(strchr(c.refusal, '\n') == NULL);
		free(text);
		free(errors);
		nfs_conf_free(&c);
	}
	return 0;
}
