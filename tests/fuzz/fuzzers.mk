# SPDX-License-Identifier: GPL-3.0-or-later
# How tests/fuzz/run builds fuzz_NAME from each tests/fuzz/fuzz_NAME.c, in a directory of its own. top is the source,
# and level that of optimisation.
vpath %.c $(top)
CC = clang-22
CFLAGS = -std=gnu23 -gline-tables-only -O$(level) -fsanitize=address,undefined -fno-sanitize-recover=all
CPPFLAGS := -D_GNU_SOURCE -DCONN_BUCKETS=64 -I. -I$(top) -I$(top)/lib $(shell pkg-config --cflags libxml-2.0 json-c)
LDLIBS = -lqb -lsodium -ljson-c -ltdb -lxml2 -lbz2 -lzstd -lcmocka

# objects PATTERN...: of these sources
objects = $(patsubst $(top)/%.c,%.o,$(wildcard $(1:%=$(top)/%.c)))

# Nothing that talks to corosync or Pacemaker, and nothing that configure finds out
tested := $(filter-out %/cib_corosync.o %/cib_fetch.o %/cib_schema.o,$(call objects, \
	$(addprefix lib/,address codec cursor duration fd jenkins monotonic payload* proc protocol reason reclock_spec shell_word \
		run_file samba_deletion samba_notify samba_open samba_record version_none veto smbd/claim smbd/probe smbd/smb[12] smbd/tree_connect status/field) \
	$(addprefix daemon/common/,directory fatal journal* log loop options* saved_file serving* socket_path \
		child filesystem ipc log_queue log_writer space tunable_table) \
	$(addprefix daemon/engine/,addresses/[acfs]* addresses/kept addresses/kernel_message clients/* controls/* \
		deletions/* status/* waits/* realtime transport/transport_crypt transport/transport_handshake) \
	daemon/core/* daemon/core/*/* lib/cib/* lib/samba/* daemon/files/store_judge \
	$(addprefix tools/,check/cib_* check/fix_layout check/findings common/clean common/quote common/tar \
		check/env_file check/sbd_conf common/command_exists common/fix_text \
		common/text_list cotdb/db/archive cotdb/db/backup_file cotdb/db/backup_write layout/addresses \
		layout/cluster layout/p* layout/xml nfs_conf/[c-js]* nfs_conf/re* nfs_conf/value)))
fuzzers := $(basename $(notdir $(call objects,tests/fuzz/fuzz_*)))

all: $(fuzzers)
fuzz_client: $(call objects,tests/unit/daemon/engine/clients/client_world*)
fuzz_core fuzz_delta: tests/unit/daemon/core/core_world.o
fuzz_decode: tests/fuzz/decode_all.o

$(fuzzers): %: tests/fuzz/%.o tested.a
	$(CC) $(CFLAGS) -fsanitize=fuzzer -o $@ $(filter %.o,$^) tested.a $(LDLIBS)

tested.a: $(tested)
	rm -f $@ && $(AR) rc $@ $^

%.o: %.c config.h
	mkdir -p $(@D) && $(CC) $(CPPFLAGS) $(CFLAGS) -fsanitize=fuzzer-no-link -MMD -MP -c -o $@ $<

# Everything is built again when this file changes
config.h: $(top)/tests/fuzz/fuzzers.mk
	echo '#define PACKAGE_VERSION "fuzz"' >$@

-include $(shell find . -name '*.d')
