/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * kerberos.c: see kerberos.h. MIT's library reads krb5.conf with its includes. It is loaded at run time, and Heimdal,
 * with which Samba may be built, has the same settings and defaults. What it allocates ends with the job.
 */
#include "config.h"
#include "watch.h"

#include <dlfcn.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define DEFAULT_SKEW_S 300
#define DEFAULT_KEYTAB "FILE:/etc/krb5.keytab"

bool kerberos_is_used(const struct watch *w)
{
	return w->smbd == SMBD_STARTED && domain_is_member(w) &&
	       strcasecmp(smb_conf_text(&w->conf, 0, "security", ""), "DOMAIN") != 0 &&
	       smb_conf_text(&w->conf, 0, "realm", "")[0] != '\0';
}

bool function_load(void *library, const char *name, void *function)
{
	void *address = dlsym(library, name);

	memcpy(function, &address, sizeof(address));
	return address != NULL;
}

/* Each function returns 0 on success */
struct kerberos {
	int32_t (*init)(void **context);
	int32_t (*get_profile)(void *context, void **profile);
	long (*get_string)(void *profile, const char *section, const char *name, const char *below,
			   const char *dflt, char **value);
	int32_t (*parse_duration)(char *text, int32_t *seconds);
	int32_t (*default_keytab)(void *context, char *name, int size);
	void *context;
};

static bool kerberos_load(struct kerberos *k)
{
	void *library = dlopen("libkrb5.so.3", RTLD_LAZY);

	return library != NULL && function_load(library, "krb5_init_context", &k->init) &&
	       function_load(library, "krb5_get_profile", &k->get_profile) &&
	       function_load(library, "profile_get_string", &k->get_string) &&
	       function_load(library, "krb5_string_to_deltat", &k->parse_duration) &&
	       function_load(library, "krb5_kt_default_name", &k->default_keytab) &&
	       k->init(&k->context) == 0;
}

int64_t kerberos_skew_s(void)
{
	struct kerberos k;
	char *text = NULL;
	int32_t seconds;
	void *profile;

	if (!kerberos_load(&k) || k.get_profile(k.context, &profile) != 0 ||
	    k.get_string(profile, "libdefaults", "clockskew", NULL, NULL, &text) != 0 ||
	    text == NULL || k.parse_duration(text, &seconds) != 0)
		return DEFAULT_SKEW_S;
	return seconds;
}

void kerberos_default_keytab(char name[PATH_MAX])
{
	struct kerberos k;

	if (!kerberos_load(&k) || k.default_keytab(k.context, name, PATH_MAX) != 0)
		(void)snprintf(name, PATH_MAX, DEFAULT_KEYTAB);
}
