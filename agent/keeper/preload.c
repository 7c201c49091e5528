/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * preload.c: cotdb-preload.so keeps smbd and winbindd working when another Samba is installed under them.
 *
 * Their children load a module when they first need it, for example at each client's first tree connect. A module only
 * fits the private libraries of its own build, so after an update that would fail. The keeper therefore names this
 * library in LD_PRELOAD, and it maps the modules before main() runs. When Samba later opens the same path
 * (smb_load_module(), lib/util/modules.c), the dynamic linker finds it by name and does not look at the file.
 *
 * Unlike Samba's "preload modules", this initialises no module, so an unused one has no effect. That is why it can take
 * all of them, which covers shares that are added later.
 *
 * The library's other jobs are in preload_account.c, preload_crash.c and preload_rpc.c.
 */
#include "config.h"
#include "preload.h"

#include <dlfcn.h>
#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* These modules load large libraries, of a storage system or of the domain controller, which would slow down every
 * fork */
static const char *const large[] = { "ceph",	   "ceph_new",	 "ceph_rgw", "glusterfs",
				     "dfs_samba4", "posix_eadb", "samba4",   NULL };

static bool is_wanted(const char *file, const char *configured)
{
	for (const char *const *name = large; *name != NULL; name++) {
		char word[32];

		(void)snprintf(word, sizeof(word), "%s.so", *name);
		if (strcmp(file, word) != 0)
			continue;
		(void)snprintf(word, sizeof(word), " %s ", *name);
		return configured != NULL && strstr(configured, word) != NULL;
	}
	return true;
}

/* Samba reports a module that cannot be loaded, if it ever needs it */
static void modules_load(const char *directory)
{
	bool is_winbindd = strcmp(program_invocation_short_name, "winbindd") == 0;
	char pattern[PATH_MAX];
	glob_t found;

	(void)snprintf(pattern, sizeof(pattern), "%s/{auth,pdb,%s}/*.so", directory,
		       is_winbindd ? "idmap,nss_info" : "vfs");
	if (glob(pattern, GLOB_BRACE, NULL, &found) != 0)
		return;
	for (size_t i = 0; i < found.gl_pathc; i++)
		if (is_wanted(strrchr(found.gl_pathv[i], '/') + 1, getenv(PRELOAD_MODULES)))
			(void)dlopen(found.gl_pathv[i], RTLD_NOW);
	globfree(&found);
}

/* Helpers and scripts that Samba runs must not inherit this library. The keeper has put it last. */
static void environment_restore(void)
{
	const char *list = getenv("LD_PRELOAD"), *own = list != NULL ? strrchr(list, ':') : NULL;
	char *others = own != NULL ? strndup(list, (size_t)(own - list)) : NULL;

	if (others != NULL)
		(void)setenv("LD_PRELOAD", others, 1);
	else
		(void)unsetenv("LD_PRELOAD");
	(void)unsetenv(PRELOAD_MODULES);
	free(others);
}

/* Two kinds of programs only hand the library down: a wrapper that has yet to start smbd, and samba-dcerpcd, which
 * starts nothing but the RPC servers. Those start anew when they are needed, so mapping modules would not help them. */
__attribute__((constructor)) static void preload(void)
{
	/* Part of the public libsamba-util; modules_path() uses it too */
	void *symbol = dlsym(RTLD_DEFAULT, "get_dyn_MODULESDIR");
	const char *(*modules_directory)(void);

	if (strncmp(program_invocation_short_name, "rpcd_", strlen("rpcd_")) == 0) {
		environment_restore();
	} else if (symbol != NULL && strcmp(program_invocation_short_name, PRELOAD_DCERPCD) != 0) {
		memcpy(&modules_directory, &symbol, sizeof(symbol));
		modules_load(modules_directory());
		/* The NSS module has to speak the protocol of the winbindd that runs */
		(void)dlopen("libnss_winbind.so.2", RTLD_NOW);
		preload_crashes_watch();
		preload_rpc_prepare();
		environment_restore();
	}
	(void)dlerror();
}
