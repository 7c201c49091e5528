/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * preload_rpc.c: the part of cotdb-preload.so that hands the library down to Samba's RPC servers.
 *
 * They check passwords too, for example when a client wants to change one, so they need preload_account.c. smbd and
 * winbindd start their parent, samba-dcerpcd, with posix_spawn() (start_rpc_host_send(),
 * source3/rpc_client/local_np.c). No other program gets LD_PRELOAD back.
 */
#include "config.h"
#include "preload.h"

#include <dlfcn.h>
#include <errno.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static constexpr char PREFIX[] = "LD_PRELOAD=";
static char *variable; /* with PREFIX; nullptr: there is nothing to hand down */

void preload_rpc_prepare(void)
{
	const char *list = getenv("LD_PRELOAD");

	if (list == nullptr || asprintf(&variable, "%s%s", PREFIX, list) < 0)
		variable = nullptr;
}

/* The caller frees the list, which borrows the strings. Returns nullptr without memory. */
static char **environment_extend(char *const *old)
{
	size_t n = 0;
	char **list;

	while (old[n] != nullptr)
		n++;
	list = calloc(n + 2, sizeof(*list));
	if (list == nullptr)
		return nullptr;
	for (n = 0; *old != nullptr; old++)
		if (strncmp(*old, PREFIX, strlen(PREFIX)) != 0)
			list[n++] = *old;
	list[n] = variable;
	return list;
}

__attribute__((visibility("default"))) int posix_spawn(pid_t *pid, const char *path,
						       const posix_spawn_file_actions_t *actions,
						       const posix_spawnattr_t *attributes,
						       char *const argv[], char *const envp[])
{
	void *symbol = dlsym(RTLD_NEXT, "posix_spawn");
	const char *slash = strrchr(path, '/');
	typeof(posix_spawn) *spawn;
	char **extended = nullptr;
	int rc;

	if (symbol == nullptr)
		return ENOSYS;
	memcpy(&spawn, &symbol, sizeof(symbol));
	if (variable != nullptr && envp != nullptr && slash != nullptr &&
	    strcmp(slash + 1, PRELOAD_DCERPCD) == 0)
		extended = environment_extend(envp);
	rc = spawn(pid, path, actions, attributes, argv, extended != nullptr ? extended : envp);
	free(extended);
	return rc;
}
