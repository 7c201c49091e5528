/* SPDX-License-Identifier: GPL-3.0-or-later */
/* census.h: the clients that have locks, or open files which are not persistent. A client is one smbd process. */
#ifndef COTDB_CENSUS_H
#define COTDB_CENSUS_H

#include "lib/samba_open.h"
#include "operate.h"
#include "tools/common/ask_records.h"

/* Clients that are counted, listed in JSON, and printed */
#define CLIENTS_MAX 100000U
#define LISTED_MAX  1000U
#define PRINTED_MAX 20U

/* A client's byte-range locks on one kind of handle */
struct smb_locks {
	uint64_t n;
	uint8_t file_id[SAMBA_FILE_ID_BYTES];
	char *file;   /* a file that it has locked or cached; NULL: none was found */
	uint32_t uid; /* of the user who opened that file */
};

struct smb_client {
	struct samba_channel channel; /* the addresses are "" if its session was not found */
	bool is_affected;
	/* Persistent handles count in neither. Cached opens are those whose locks the client may keep to itself. */
	uint64_t n_opens, n_cached;
	struct smb_locks locks, persistent_locks;
};

struct census {
	json *nodes, *addresses; /* set by the caller, as for clients_report() */
	json *status;		 /* of this node's engine */
	struct smb_client **clients;
	size_t n_clients;
	xmlHashTable *by_process;
};

/* False: why says what is unknown. The caller ends *c with census_end(), also after a failure. */
bool census_take(const struct operation *o, struct census *c, struct verdict *why);
void census_end(struct census *c);
/* ask_records() for a database of Samba's, until t's deadline. status: of this node's engine */
bool database_read(const struct tool *t, json *status, const char *name, uint32_t pnn,
		   record_visit *visit, void *arg, struct verdict *why);
/* The share's directory and the path below it, shortened for printing; the caller's to free() */
char *samba_file_text(const struct samba_file *file);
/* NULL: Pacemaker has no such node */
const char *smb_client_node(const struct operation *o, const struct smb_client *client);
/* Whether the channel is known to go to none of the service addresses in an engine's status */
bool channel_uses_node_address(const struct samba_channel *channel, json *status);

#endif
