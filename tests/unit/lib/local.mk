# SPDX-License-Identifier: GPL-3.0-or-later
if HAVE_CMOCKA
unit_tests += tests/unit/lib/test_codec
tests_unit_lib_test_codec_SOURCES = tests/unit/lib/test_codec.c tests/fuzz/decode_all.c \
	tests/fuzz/decode_all.h
tests_unit_lib_test_codec_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_lib_test_codec_LDADD = libcotdb-base.a $(CMOCKA_LIBS)

unit_tests += tests/unit/lib/test_cursor
tests_unit_lib_test_cursor_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_lib_test_cursor_LDADD = libcotdb-base.a $(CMOCKA_LIBS)

unit_tests += tests/unit/lib/test_exit_reason
tests_unit_lib_test_exit_reason_SOURCES = tests/unit/lib/test_exit_reason.c agent/keeper/reason.def
tests_unit_lib_test_exit_reason_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_lib_test_exit_reason_LDADD = libcotdb-base.a $(CMOCKA_LIBS)

unit_tests += tests/unit/lib/test_fd
tests_unit_lib_test_fd_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_lib_test_fd_LDADD = libcotdb-base.a $(CMOCKA_LIBS)

unit_tests += tests/unit/lib/test_jenkins
tests_unit_lib_test_jenkins_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(TDB_CFLAGS)
tests_unit_lib_test_jenkins_LDADD = libcotdb-base.a $(CMOCKA_LIBS) $(TDB_LIBS)

unit_tests += tests/unit/lib/test_libcotdb
tests_unit_lib_test_libcotdb_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_lib_test_libcotdb_LDADD = libcotdb.la libcotdb-base.a $(CMOCKA_LIBS)

unit_tests += tests/unit/lib/test_listen
tests_unit_lib_test_listen_SOURCES = tests/unit/lib/test_listen.c lib/smbd/listen.c lib/smbd/listen.h \
	lib/smbd/process.c lib/smbd/process.h
tests_unit_lib_test_listen_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_lib_test_listen_LDADD = libcotdb-base.a $(CMOCKA_LIBS)

unit_tests += tests/unit/lib/test_payload
tests_unit_lib_test_payload_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_lib_test_payload_LDADD = libcotdb-base.a $(CMOCKA_LIBS)

unit_tests += tests/unit/lib/test_process
tests_unit_lib_test_process_SOURCES = tests/unit/lib/test_process.c lib/smbd/process.c lib/smbd/process.h
tests_unit_lib_test_process_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_lib_test_process_LDADD = libcotdb-base.a $(CMOCKA_LIBS)

unit_tests += tests/unit/lib/test_smb_probe
tests_unit_lib_test_smb_probe_SOURCES = tests/unit/lib/test_smb_probe.c lib/smbd/probe.c lib/smbd/probe.def \
	lib/smbd/probe.h
tests_unit_lib_test_smb_probe_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_lib_test_smb_probe_LDADD = libcotdb-base.a $(CMOCKA_LIBS)

unit_tests += tests/unit/lib/test_smbd_claim
tests_unit_lib_test_smbd_claim_SOURCES = tests/unit/lib/test_smbd_claim.c lib/smbd/claim.c lib/smbd/claim.h
tests_unit_lib_test_smbd_claim_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_lib_test_smbd_claim_LDADD = libcotdb-base.a $(CMOCKA_LIBS)
endif
