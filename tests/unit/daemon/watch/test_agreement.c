/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_agreement.c: runs agreement_decide() on the stories in agreement/, whose README has their format */
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>
#include "daemon/watch/agreement.h"

enum { PEERS = 3, ACCOUNTS = 4, WORDS = 8, TEXT_SIZE = 1024 };

struct story {
	struct agreement in;
	struct agreement_peer peers[PEERS];
	struct agreement_account accounts[ACCOUNTS];
	struct account_claim claims[ACCOUNTS][PEERS];
	char names[ACCOUNTS][32];
};

/* ---- reading a case ---- */

/* The words of a line. Each is NULL once it has been understood. */
struct words {
	char *word[WORDS];
};

/* What follows the prefix in the first word that begins with it; NULL: there is none */
static const char *value_take(struct words *w, const char *prefix)
{
	for (size_t i = 0; i < WORDS; i++) {
		const char *word = w->word[i];

		if (word != NULL && strncmp(word, prefix, strlen(prefix)) == 0) {
			w->word[i] = NULL;
			return word + strlen(prefix);
		}
	}
	return NULL;
}

static bool flag_take(struct words *w, const char *flag)
{
	for (size_t i = 0; i < WORDS; i++) {
		if (w->word[i] != NULL && strcmp(w->word[i], flag) == 0) {
			w->word[i] = NULL;
			return true;
		}
	}
	return false;
}

static struct account_id id_of(const char *text, bool is_group)
{
	struct account_id id = { .state = ID_KNOWN };
	char *end;

	if (text == NULL || strcmp(text, "missing") == 0)
		return (struct account_id){ .state = ID_NONE };
	if (strcmp(text, "disputed") == 0)
		return (struct account_id){ .state = ID_DISPUTED };
	*(is_group ? &id.gid : &id.uid) = (uint32_t)strtoul(text, &end, 10);
	if (*end == ':')
		id.gid = (uint32_t)strtoul(end + 1, &end, 10);
	assert_int_equal(*end, '\0');
	return id;
}

static struct account_entry entry_take(struct words *w, bool is_group)
{
	struct account_entry e = { id_of(value_take(w, ""), is_group), ORIGIN_FILES, true };

	e.counts = !flag_take(w, "unused");
	if (flag_take(w, "directory"))
		e.origin = ORIGIN_DIRECTORY;
	if (flag_take(w, "unknown") || e.id.state == ID_NONE)
		e.origin = ORIGIN_UNKNOWN;
	return e;
}

static void own_read(struct story *s, struct words *w, bool is_group)
{
	const size_t i = s->in.n_accounts++;
	struct agreement_account *a = &s->accounts[i];

	assert_in_range(i, 0, ACCOUNTS - 1);
	(void)snprintf(s->names[i], sizeof(s->names[i]), "%s", value_take(w, ""));
	a->name = s->names[i];
	a->is_group = is_group;
	a->own = entry_take(w, is_group);
	a->remembered = id_of(value_take(w, "remembers="), is_group);
	a->claims = s->claims[i];
}

static void claim_read(struct story *s, struct words *w, bool is_group)
{
	const char *name = value_take(w, "");
	struct account_claim *claim;
	size_t i = 0;

	while (i < s->in.n_accounts && strcmp(s->names[i], name) != 0)
		i++;
	assert_true(i < s->in.n_accounts);
	claim = &s->claims[i][s->in.n_peers - 1];
	claim->entry = entry_take(w, is_group);
	claim->is_settled = flag_take(w, "settled");
	claim->is_awaited = flag_take(w, "awaited");
}

static void self_read(struct agreement *in, struct words *w)
{
	in->before.is_new = flag_take(w, "new");
	in->before.has_met = flag_take(w, "old") || flag_take(w, "met");
	in->before.is_wrong = flag_take(w, "wrong");
	in->is_serving = !flag_take(w, "stopped");
	in->knows_scope = !flag_take(w, "no-scope");
}

static void peer_read(struct story *s, struct words *w)
{
	struct agreement_peer *peer = &s->peers[s->in.n_peers];

	assert_in_range(s->in.n_peers++, 0, PEERS - 1);
	peer->is_new = flag_take(w, "new");
	assert_true(peer->is_new != flag_take(w, "old"));
	peer->knows_scope = !flag_take(w, "no-scope");
	peer->has_other_members_or_homes = flag_take(w, "other-members");
	peer->has_more_users = flag_take(w, "more-users");
	peer->has_fewer_users = flag_take(w, "fewer-users");
}

static void line_read(struct story *s, char *line)
{
	struct words w = { { strtok(line, " \n") } };
	bool is_group;

	for (size_t i = 1; i < WORDS; i++)
		w.word[i] = strtok(NULL, " \n");
	if (flag_take(&w, "self"))
		self_read(&s->in, &w);
	else if (flag_take(&w, "peer"))
		peer_read(s, &w);
	else if ((is_group = flag_take(&w, "group")) || flag_take(&w, "user"))
		(s->in.n_peers == 0 ? own_read : claim_read)(s, &w, is_group);
	else if (flag_take(&w, "silent"))
		s->in.has_silent = true;
	else if (flag_take(&w, "starting"))
		s->in.has_unknown = true;
	for (size_t i = 0; i < WORDS; i++)
		if (w.word[i] != NULL)
			fail_msg("unknown word '%s'", w.word[i]);
}

/* ---- its outcome ---- */

static void account_print(FILE *f, const struct agreement_account *a,
			  const struct account_verdict *v)
{
	static const char *const settlements[] = { [SETTLEMENT_NONE] = "",
						   [SETTLEMENT_SETTLED] = ", settled",
						   [SETTLEMENT_UNSETTLED] = ", unsettled" };

	fprintf(f, "%s: ", account_label(a->is_group, a->name).text);
	if (v->remembered.state != ID_KNOWN)
		fputs(v->remembered.state == ID_NONE ? "nothing" : "disputed", f);
	else if (a->is_group)
		fprintf(f, "%u", v->remembered.gid);
	else
		fprintf(f, "%u:%u", v->remembered.uid, v->remembered.gid);
	fprintf(f, "%s\n", settlements[v->settlement]);
}

static void story_tell(struct story *s, FILE *f)
{
	struct agreement_verdict v;

	s->in.accounts = s->accounts;
	s->in.peers = s->peers;
	v = agreement_decide(&s->in);
	assert_int_equal(v.standing.is_wrong, v.result == SERVING_FAILS);
	assert_int_equal(v.standing.has_met, s->in.before.has_met || s->in.n_peers > 0);
	fprintf(f, "%s, %s%s\n", serving_result_names[v.result], v.standing.is_new ? "new" : "old",
		v.is_open ? ", compares again" : "");
	for (size_t i = 0; i < s->in.n_accounts; i++)
		account_print(f, &s->accounts[i], &v.accounts[i]);
	free(v.accounts);
}

static void test_file(void **state)
{
	struct story s = { .in.n_peers = 0 };
	FILE *in = fopen(*state, "re");
	char line[TEXT_SIZE];
	unsigned int cases = 0, lines = 0;

	assert_non_null(in);
	while (fgets(line, sizeof(line), in) != NULL) {
		char told[TEXT_SIZE] = "", wanted[TEXT_SIZE] = "";
		FILE *out;

		if (line[0] == '#' || line[0] == '\n')
			continue;
		if (strcmp(line, "----\n") != 0) {
			line_read(&s, line);
			lines++;
			continue;
		}
		out = fmemopen(told, sizeof(told), "w");
		story_tell(&s, out);
		fclose(out);
		out = fmemopen(wanted, sizeof(wanted), "w");
		while (fgets(line, sizeof(line), in) != NULL && line[0] != '\n')
			fputs(line, out);
		fclose(out);
		s = (struct story){ .in.n_peers = 0 };
		lines = 0;
		cases++;
		if (strcmp(told, wanted) != 0)
			fail_msg("case %u should end with\n%sbut ends with\n%s", cases, wanted,
				 told);
	}
	fclose(in);
	assert_true(cases > 0 && lines == 0);
}

int main(void)
{
	const char *srcdir = getenv("srcdir");
	char pattern[TEXT_SIZE];
	glob_t files;
	int failed = 0;

	(void)snprintf(pattern, sizeof(pattern), "%s/tests/unit/daemon/watch/agreement/*.txt",
		       srcdir != NULL ? srcdir : ".");
	if (glob(pattern, 0, NULL, &files) != 0) {
		fprintf(stderr, "no file matches %s\n", pattern);
		return 1;
	}
	for (size_t i = 0; i < files.gl_pathc; i++) {
		const struct CMUnitTest tests[] = { { .name = strrchr(files.gl_pathv[i], '/') + 1,
						      .test_func = test_file,
						      .initial_state = files.gl_pathv[i] } };

		failed += cmocka_run_group_tests(tests, NULL, NULL);
	}
	globfree(&files);
	return failed != 0;
}
