/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_cold_start.c: runs cold_start_choose() on the stories in cold_start/, whose README has their format */
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <cmocka.h>
#include "daemon/core/replicas/cold_start.h"
#include "lib/jenkins.h"

enum { NODES = 5, DBS = 4, TEXT_SIZE = 1024 };

struct story {
	struct cold_start in;
	struct view view;
	struct member member[NODES];
	struct db_told dbs[NODES][DBS];
	struct core_history pasts[NODES][DBS];
	struct floor_table *witness;
};

/* ---- reading a case ---- */

/* The words of the line that strtok() is working on */
static char *word_next(void)
{
	return strtok(NULL, " \n");
}

/* The VALUE of NAME=VALUE; NULL: the word has another name */
static const char *value_of(const char *word, const char *name)
{
	const size_t len = strlen(name);

	return strncmp(word, name, len) == 0 && word[len] == '=' ? word + len + 1 : NULL;
}

static uint32_t number_take(const char **text)
{
	char *end;
	const uint32_t n = (uint32_t)strtoul(*text, &end, 10);

	assert_ptr_not_equal(end, *text);
	*text = end + (*end != '\0');
	return n;
}

static uint32_t number_of(const char *text)
{
	assert_non_null(text);
	return number_take(&text);
}

static struct core_content version_take(const char **text)
{
	struct core_content version = { .generation = number_take(text), .tag = 1 };

	version.seq = number_take(text);
	return version;
}

static struct node_set nodes_of(const char *text)
{
	struct node_set set = { 0 };

	while (*text != '\0') {
		assert_int_equal(strncmp(text, "node", 4), 0);
		text += 4;
		node_set_add(&set, pnn_of(number_take(&text) - 1));
	}
	return set;
}

/* Splits NAME=VERSION */
static struct core_content database_take(char *word)
{
	const size_t len = strcspn(word, "=");
	const char *text = word + len + 1;

	assert_int_equal(word[len], '=');
	word[len] = '\0';
	return version_take(&text);
}

static struct floor_table *table_read(const char *generation)
{
	struct floor_table *t = floor_table_new(DBS);
	const char *value;

	t->generation = number_of(generation);
	for (char *word = word_next(); word != NULL; word = word_next()) {
		if ((value = value_of(word, "members")) != NULL) {
			t->members = nodes_of(value);
		} else if ((value = value_of(word, "witness")) != NULL) {
			t->least_witness = number_of(value);
			t->has_witness = true;
		} else {
			assert_in_range(t->n, 0, DBS - 1);
			t->db[t->n].floor.version = database_take(word);
			t->db[t->n].db_id = jenkins_db_id(word);
			(void)snprintf(t->db[t->n++].name, CORE_NAME_SIZE, "%s", word);
		}
	}
	return t;
}

static void replica_read(struct story *s, struct member *m)
{
	struct core_history *past = &s->pasts[m - s->member][m->dbs_n];
	struct db_told *t = &m->dbs[m->dbs_n];
	char *word = word_next();

	assert_in_range(m->dbs_n++, 0, DBS - 1);
	t->content = database_take(word);
	t->db_id = jenkins_db_id(word);
	t->past = past;
	word = word_next();
	for (const char *text = word != NULL ? value_of(word, "after") : ""; *text != '\0';) {
		const struct core_content version = version_take(&text);

		history_next(past, &version);
	}
}

static void damaged_read(struct member *m)
{
	assert_in_range(m->dbs_n, 0, DBS - 1);
	m->dbs[m->dbs_n++] =
	    (struct db_told){ .db_id = jenkins_db_id(word_next()), .content.is_damaged = true };
}

static void member_read(struct story *s, const char *name)
{
	struct member *m = &s->member[s->view.n];
	const struct node_set node = nodes_of(name);
	const char *value;

	assert_in_range(s->view.n, 0, NODES - 1);
	*m = (struct member){ .pnn = node_set_first(&node),
			      .dbs = s->dbs[s->view.n++],
			      .is_compatible = true };
	for (char *word = word_next(); word != NULL; word = word_next()) {
		if ((value = value_of(word, "generation")) != NULL)
			m->last_generation = number_of(value);
		else if (strcmp(word, "active") == 0)
			m->active_generation = m->last_generation;
		else if (strcmp(word, "kept-out") == 0)
			m->kept_out = REASON_NO_LINK;
		else if (strcmp(word, "other-lock") == 0)
			m->kept_out = REASON_LOCK_NOT_SHARED;
		else
			fail_msg("unknown word '%s'", word);
	}
	m->is_joiner = m->active_generation == 0;
	m->is_planned = m->kept_out == REASON_NONE;
}

static void line_read(struct story *s, char *line)
{
	const char *word = strtok(line, " \n");
	struct member *last = &s->member[s->view.n > 0 ? s->view.n - 1 : 0];

	if (strcmp(word, "servers") == 0) {
		s->in.servers = nodes_of(word_next());
	} else if (strcmp(word, "witness") == 0) {
		word = word_next();
		s->witness = strcmp(word, "empty") == 0 ? floor_table_new(0) : table_read(word);
		s->in.can_witness = true;
	} else if (strcmp(word, "table") == 0) {
		last->floors = table_read(word_next());
	} else if (strcmp(word, "replica") == 0) {
		replica_read(s, last);
	} else if (strcmp(word, "damaged") == 0) {
		damaged_read(last);
	} else if (strcmp(word, "forced") == 0) {
		s->view.may_begin = true;
	} else {
		member_read(s, word);
	}
}

/* ---- its outcome ---- */

static void nodes_print(FILE *f, const char *what, const struct node_set *set)
{
	if (set->n == 0)
		return;
	fputs(what, f);
	for (struct pnn i = { 0 }; pnn_is_valid(i); i.v++)
		if (node_set_has(set, i))
			fprintf(f, " node%u", i.v + 1);
	fputc('\n', f);
}

static void plan_print(FILE *f, const struct cold_start_choice *x)
{
	static const char *const sources[] = {
		[FLOORS_OF_ACTIVE] = "the active members",
		[FLOORS_OF_WITNESS] = "the witness",
		[FLOORS_OF_NEWEST_TABLES] = "the newest tables",
		[FLOORS_OF_ALL_TABLES] = "all tables",
	};

	fprintf(f, "floors from %s:%s", sources[x->source], x->floors->n == 0 ? " none" : "");
	for (const struct core_floor *o = x->floors->db; o < x->floors->db + x->floors->n; o++)
		fprintf(f, " %s=%u.%u", o->name, o->floor.version.generation,
			(unsigned int)o->floor.version.seq);
	fputc('\n', f);
	if (x->floors->has_witness)
		fprintf(f, "a witness counts from generation %u on\n", x->floors->least_witness);
	if (x->is_loss)
		fputs("a loss is reported\n", f);
	nodes_print(f, "skipped:", &x->floors->skipped);
}

/* The plan gets the generation that a leader would give it */
static void story_tell(struct story *s, FILE *f)
{
	struct cold_start_choice x;
	bool has_kept_out = false;

	s->view.member = s->member;
	s->in.view = &s->view;
	s->in.witness = s->witness;
	x = cold_start_choose(&s->in);
	free(x.floors);
	s->in.generation = x.least_generation + 1;
	VIEW_EACH (m, &s->view) {
		if (m->last_generation >= s->in.generation)
			s->in.generation = m->last_generation + 1;
		has_kept_out |= !m->is_planned;
	}
	x = cold_start_choose(&s->in);
	if (x.awaited.n > 0 && !s->view.may_begin) {
		nodes_print(f, x.is_new ? "a first start waits for" : "waits for", &x.awaited);
	} else {
		plan_print(f, &x);
		if (has_kept_out && x.counts_kept_out)
			fputs("the replicas of nodes that are kept out count\n", f);
	}
	free(x.floors);
}

static void story_end(struct story *s)
{
	VIEW_EACH (m, &s->view)
		free(m->floors);
	free(s->witness);
	*s = (struct story){ 0 };
}

static void test_file(void **state)
{
	static struct story s;
	FILE *in = fopen(*state, "re");
	char line[TEXT_SIZE];
	unsigned int cases = 0;

	assert_non_null(in);
	while (fgets(line, sizeof(line), in) != NULL) {
		char told[TEXT_SIZE] = "", wanted[TEXT_SIZE] = "";
		FILE *out;

		if (strcmp(line, "----\n") != 0) {
			if (line[0] != '#' && line[0] != '\n')
				line_read(&s, line);
			continue;
		}
		out = fmemopen(told, sizeof(told), "w");
		story_tell(&s, out);
		fclose(out);
		out = fmemopen(wanted, sizeof(wanted), "w");
		while (fgets(line, sizeof(line), in) != NULL && line[0] != '\n')
			fputs(line, out);
		fclose(out);
		story_end(&s);
		cases++;
		if (strcmp(told, wanted) != 0)
			fail_msg("case %u should end with\n%sbut ends with\n%s", cases, wanted,
				 told);
	}
	fclose(in);
	assert_true(cases > 0 && s.view.n == 0);
}

int main(void)
{
	const char *srcdir = getenv("srcdir");
	char pattern[TEXT_SIZE];
	glob_t files;
	int failed = 0;

	(void)snprintf(pattern, sizeof(pattern), "%s/tests/unit/daemon/core/cold_start/*.txt",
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
