/* SPDX-License-Identifier: GPL-3.0-or-later */
/* smb_conf.h: the settings that smbd has in effect, with included files and the registry, as testparm prints them */
#ifndef COTDB_SMB_CONF_H
#define COTDB_SMB_CONF_H

#include <stddef.h>

#define SMB_CONF_PATH "/etc/samba/smb.conf"
/* Where `cotdb setup` keeps the file that it has replaced */
#define SMB_CONF_BEFORE SMB_CONF_PATH ".before-cotdb"
/* The setting in [global] with the SID that the server is meant to have */
#define SMB_SID_SETTING "cotdb:sid"
/* The setting in [global] that is "yes" once a take-over has copied and compared the old databases */
#define SMB_COPIED_SETTING "cotdb:copied databases"

struct smb_setting {
	const char *name, *value;
};

struct smb_section {
	const char *name;
	const struct smb_setting *settings;
	size_t n;
};

struct smb_conf {
	char *text; /* holds all the strings */
	struct smb_setting *settings;
	struct smb_section *sections; /* [global] is the first */
	size_t n_sections;
};

/* Takes text, also if it fails; *conf is the caller's until smb_conf_free(). 0, -ENOMEM, -EBADMSG: it has no
 * [global] at its beginning */
[[nodiscard]] int smb_conf_parse(char *text, struct smb_conf *conf);
void smb_conf_free(struct smb_conf *conf);
/* Samba ignores case and spaces in the name of a setting */
bool smb_name_equal(const char *a, const char *b);
/* The section's own setting, or NULL. Lent from it. */
const char *smb_section_text(const struct smb_section *section, const char *name);
/* The section's setting, else that of [global]; dflt where neither has one. Lent from conf. */
const char *smb_conf_text(const struct smb_conf *conf, size_t section, const char *name,
			  const char *dflt);
bool smb_conf_bool(const struct smb_conf *conf, size_t section, const char *name, bool dflt);
/* Whether a list of Samba's has this word. A module's name may be followed by ":parameters". */
bool smb_list_has(const char *list, const char *word);
/* The word's position in the list, or NULL */
const char *smb_list_find(const char *list, const char *word);
/* Takes the next word off the list, without its quotes, and cut to fit. False at the end. */
bool smb_list_next(const char **list, char *word, size_t size);
/* As smb_list_has(), for paths: they may be quoted, and a colon means nothing */
bool smb_list_has_exactly(const char *list, const char *word);
/* Copies the list's words, with one space between them; cut to fit */
void smb_list_join(const char *list, char *text, size_t size);

/* testparm leaves out of its output what its Samba does not know. Its log has that, at SMB_LOG_LEVEL. */
#define SMB_LOG_LEVEL "5"
/* The command line. The checks of testparm itself would look into directories of the cluster filesystem. */
#define SMB_TESTPARM(path)                                                                         \
	{ "testparm", "--suppress-prompt", "--skip-logic-checks", "-d", SMB_LOG_LEVEL, path, NULL }

struct smb_log_reader {
	const char *rest; /* of the log */
	char section[81];
};

/* Goes on to the next place where a setting of that name is true, and is ignored; false at the end of the log */
bool smb_log_next_ignored(struct smb_log_reader *r, const char *name);
/* The same for the next file that is included, whether it exists or not; its name is as it was written */
bool smb_log_next_file(struct smb_log_reader *r, char *name, size_t size);
/* Why testparm has failed, by its log. Leaves the text as it is unless the configuration was the cause. */
void smb_log_failure(const char *log, char *text, size_t size);

#endif
