/* SPDX-License-Identifier: GPL-3.0-or-later */
/* nft_conf.h: finds cotdb-forward's tables in a configuration of nftables, and in the files that it includes */
#ifndef COTDB_CHECK_NFT_CONF_H
#define COTDB_CHECK_NFT_CONF_H

#include <stddef.h>

/* A file that has some of the tables */
struct nft_conf_file {
	char *path;
	bool
	    is_as_listed; /* they are laid out as nft lists them, so KEEPING_SED deletes them and nothing else */
};

struct nft_conf {
	struct nft_conf_file *files;
	size_t n;
	char *problem; /* the first reason why the list may be incomplete, or NULL */
};

/* path is absolute; a file that does not exist has no tables. include_dir: where nft searches for a relative name.
 * The caller ends *to with nft_conf_free(). */
void nft_conf_read(const char *path, const char *include_dir, struct nft_conf *to);
void nft_conf_free(struct nft_conf *c);

#endif
