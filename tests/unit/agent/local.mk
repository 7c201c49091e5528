# SPDX-License-Identifier: GPL-3.0-or-later
if HAVE_CMOCKA
unit_tests += tests/unit/agent/test_agent_metadata
tests_unit_agent_test_agent_metadata_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(XML_CFLAGS)
tests_unit_agent_test_agent_metadata_LDADD = libcommon.a libcotdb-base.a $(XML_LIBS) $(CMOCKA_LIBS)
EXTRA_tests_unit_agent_test_agent_metadata_DEPENDENCIES = agent/cotdbd
endif
