/* SPDX-License-Identifier: GPL-3.0-or-later */
/* reclock_spec.h: the value of the option recovery_lock: which backend, and which lock of it */
#ifndef COTDB_RECLOCK_SPEC_H
#define COTDB_RECLOCK_SPEC_H

/* DLM_LOCKSPACE_LEN and DLM_RESNAME_MAXLEN of libdlm, and GROUP_NAME_MAX of Linux's OCFS2, less a NUL */
#define RECLOCK_NAME_MAX 63
/* The directory for the lock's file that cotdb creates by itself, at the top of a mounted filesystem */
#define RECLOCK_DIRECTORY ".cotdb"
/* The argument with which cotdb-reclock only removes what a killed one has left in the kernel */
#define RECLOCK_LEAVE "--leave"

enum reclock_kind {
	RECLOCK_NONE,
	RECLOCK_FCNTL, /* /path, file:/path */
	RECLOCK_OFD,   /* ofd:/path */
	RECLOCK_FLOCK, /* flock:/path */
	RECLOCK_DLM,   /* dlm:LOCKSPACE/RESOURCE */
	RECLOCK_DLMFS, /* dlmfs:/dlm/DOMAIN/NAME */
	RECLOCK_MUTEX, /* !/path/helper arguments */
};

struct reclock_spec {
	enum reclock_kind kind;
	const char *target; /* points into the value, after its prefix */
};

/* Returns NULL, or the expected form if the value is invalid. The kind is RECLOCK_NONE then, and for "". */
const char *reclock_spec_parse(const char *value, struct reclock_spec *spec);
/* Whether the kernel keeps something of this lock, so that RECLOCK_LEAVE has to follow each engine */
bool reclock_spec_needs_leave(const char *value);
/* Whether the lock is a file on the cluster filesystem */
bool reclock_spec_is_file(const char *value);

#endif
