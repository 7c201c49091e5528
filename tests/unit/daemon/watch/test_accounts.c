/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_accounts.c: which Unix accounts count, how nodes differ in them, and which node is then wrong */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>
#include "watch_world.h"

#define NODES	3
#define ANNA	"anna:x:1001:100::/home/anna:/bin/sh\n"
#define BERT	"Bert:x:1002:100::/fs/bert:/bin/sh\n"
#define ADMIN	"admin:x:900:100::/home/admin:/bin/sh\n"
#define FINANCE "finance:x:3001:anna\n"
#define GUESTS	"guests:x:3002:Bert\n"

struct node {
	const char *passwd, *group;
	json *facts;	    /* NULL: it is down */
	bool has_directory; /* its accounts come from the name service, and its files are empty */
};

static struct watch *w;
static struct node nodes[NODES];
static json *scope;

static char *files_ask(const void *arg, const char *database, json *keys)
{
	const struct node *n = arg;

	return must_copy((keys != NULL) != n->has_directory ? ""
			 : strcmp(database, "passwd") == 0  ? n->passwd
							    : n->group);
}

/* As another node gets it; the caller's to put */
static json *facts_of(const struct node *n)
{
	json *table = account_table_read(&(struct account_source){ files_ask, n, 200 }, scope);
	json *facts = json_object_new_object(), *sent;

	account_table_pack(table, scope, facts);
	sent = json_tokener_parse(json_object_to_json_string(facts));
	json_object_put(facts);
	json_object_put(table);
	return sent;
}

static void scope_configure(const char *text)
{
	struct smb_conf conf;

	assert_int_equal(smb_conf_parse(must_copy(text), &conf), 0);
	account_scope_add_config(scope, &conf);
	smb_conf_free(&conf);
}

/* anna and bert are Samba's users. A share names the guests, and finance owns a directory. */
static int begin(void **state)
{
	(void)state;
	w = watch_world_open();
	w->directories_json = json_object_new_object();
	scope = account_scope_new();
	json_object_object_add(field(scope, "users"), "anna", NULL);
	json_object_object_add(field(scope, "users"), "bert", NULL);
	json_object_object_add(field(scope, "gids"), "3001", NULL);
	scope_configure("[global]\n[a]\n\tinvalid users = anna @guests\n");
	for (size_t i = 0; i < NODES; i++)
		nodes[i] = (struct node){ ANNA BERT, FINANCE GUESTS, NULL, false };
	watch_world_shell("mkdir @/0 @/1 @/2");
	return 0;
}

static int end(void **state)
{
	(void)state;
	for (size_t i = 0; i < NODES; i++)
		json_object_put(nodes[i].facts);
	json_object_put(scope);
	watch_world_close(w);
	return 0;
}

/* ---- the scope ---- */

static const char *set_text(const char *name)
{
	static char text[256];

	text[0] = '\0';
	FOR_EACH_MEMBER (m, field(scope, name))
		(void)snprintf(text + strlen(text), sizeof(text) - strlen(text), "%s;",
			       member_name(m));
	return text;
}

static void test_scope(void **state)
{
	char map[] = "# root = @comment\r\n!anna = boss @\"big bosses\"\r\nbert=+clerks";

	(void)state;
	scope_configure(
	    "[global]\n\twrite list = +writers\n\tmap to guest = Bad User\n"
	    "[b]\n\tvalid users = @%S, \"@pay roll\" %U @DOM\\staff \"@Unix Group\\unix\"\n"
	    "\tforce group = +forced\n\tforce user = Files\n"
	    "[printers]\n\tprintable = Yes\n\tguest ok = Yes\n\tadmin users = @lpadmin\n");
	account_scope_add_map(scope, map);
	assert_string_equal(set_text("groups"),
			    "guests;b;pay roll;unix;writers;forced;big bosses;clerks;");
	assert_string_equal(set_text("forced"), "files;");
	assert_false(field_bool(scope, "maps_to_guest", true) ||
		     field_bool(scope, "has_homes", true));
	scope_configure("[global]\n\tmap to guest = Bad User\n[homes]\n\tguest ok = Yes\n");
	assert_true(field_bool(scope, "maps_to_guest", false) &&
		    field_bool(scope, "has_homes", false));
	assert_string_equal(set_text("forced"), "files;nobody;");
}

static void test_homes_of_a_domain(void **state)
{
	static const char *const rows[][2] = {
		{ "[homes]\n", "/home/AD" },
		{ "\ttemplate homedir = /srv/%U\n[homes]\n", "/srv" },
		{ "\ttemplate homedir = /srv/fs%U\n[homes]\n", "/srv" },
		{ "\ttemplate homedir = /srv/fs/%D/%U\n[homes]\n", "/srv/fs" },
		{ "\ttemplate homedir = /srv/not-made/%U\n[homes]\n", "none" },
		{ "\ttemplate homedir = /%U\n[homes]\n", "/" },
		{ "\ttemplate homedir = /srv\n[a]\n\tpath = %H/fs/%U\n", "/srv/fs" },
		{ "[homes]\n\tpath = /srv/%S\n", "none" },
		{ "[homes]\n\tvalid users = %S\n", "/home/AD" },
		{ "[homes]\n\tvalid users = Anna bert\n", "none" },
		{ "[homes]\n\tvalid users = anna eve\n", "/home/AD" },
		{ "[a]\n\tpath = %H\n\tforce user = anna\n", "none" },
		{ "[a]\n\tpath = %H\n\tforce user = AD\\eve\n", "/home/AD" },
	};
	json *facts = facts_of(&nodes[0]), *table = account_table_unpack(facts);

	(void)state;
	watch_world_mount(
	    w,
	    "a / ext4 rw 0 0\nb /srv ext4 rw 0 0\nc /srv/fs gfs2 rw 0 0\nd /home/AD gfs2 rw 0 0\n");
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const struct mount *m;
		struct smb_conf conf;
		char text[256];

		(void)snprintf(text, sizeof(text), "[global]\n\tworkgroup = AD\n%s", rows[i][0]);
		assert_int_equal(smb_conf_parse(must_copy(text), &conf), 0);
		m = homes_template_mount(&conf, 1, scope, table, &w->mounts);
		assert_string_equal(m != NULL ? m->directory : "none", rows[i][1]);
		smb_conf_free(&conf);
	}
	json_object_put(table);
	json_object_put(facts);
}

static void test_continued_lines_of_a_map(void **state)
{
	char map[] =
	    "boss = @managers \\ \r\n  @depu\\\n  ties\n# off \\\nroot = @comment\nbert = @last";

	(void)state;
	account_scope_add_map(scope, map);
	assert_string_equal(set_text("groups"), "guests;managers;deputies;last;");
}

/* ---- differences ---- */

static void difference_print(const struct account_difference *d, void *out)
{
	char *text = account_difference_text(d, "A", "B");

	fprintf(out, "%s%s", text, d->changes_access ? "!" : ";");
	free(text);
}

/* Each difference ends with "!" if it changes access */
static const char *facts_compare(json *our_facts, json *their_facts)
{
	static char text[1024];
	json *ours = account_table_unpack(our_facts), *theirs = account_table_unpack(their_facts);
	FILE *out = fmemopen(memset(text, 0, sizeof(text)), sizeof(text) - 1, "w");

	account_tables_compare(ours, theirs, scope, difference_print, out);
	(void)fclose(out);
	json_object_put(ours);
	json_object_put(theirs);
	return text;
}

static const char *differences(const char *passwd, const char *group)
{
	json *ours = facts_of(&nodes[0]),
	     *theirs = facts_of(&(struct node){ passwd, group, NULL, false });
	const char *text = facts_compare(ours, theirs);

	json_object_put(ours);
	json_object_put(theirs);
	return text;
}

static void test_differences(void **state)
{
	static const char *const rows[][3] = {
		{ BERT ADMIN ANNA, "sudo:x:27:anna\n" GUESTS "finance:x:3001:admin,anna,gone\n",
		  "" },
		{ "anna:x:1001:100::/elsewhere:\n" BERT, FINANCE GUESTS, "" },
		{ "anna:x:7:100::/:\n" BERT, FINANCE GUESTS,
		  "the user anna has uid 7 on B, but 1001 on A!" },
		{ "anna:x:1001:3001::/:\n" BERT, "finance:x:3001:\n" GUESTS,
		  "the user anna has gid 3001 on B, but 100 on A!" },
		{ ANNA, FINANCE "guests:x:3002:\n", "B lacks the user bert;" },
		{ ANNA BERT, "finance:x:3005:anna\n" GUESTS,
		  "the group finance has gid 3005 on B, but 3001 on A!" },
		{ ANNA BERT, FINANCE,
		  "B lacks the group guests;bert is in the group guests on A, but not on B!" },
		{ ANNA BERT, "finance:x:3001:anna,Bert\n" GUESTS,
		  "bert is in the group finance on B, but not on A!" },
		{ ANNA BERT, FINANCE GUESTS "twin:x:3001:Bert\n",
		  "A lacks the group twin;bert is in the group twin on B, but not on A!" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		assert_string_equal(differences(rows[i][0], rows[i][1]), rows[i][2]);
	scope_configure(
	    "[global]\n\tmap to guest = Bad User\n\trealm = AD\n[homes]\n\tguest ok = Yes\n");
	assert_string_equal(differences(ANNA, FINANCE GUESTS), "B lacks the user bert!");
	assert_string_equal(differences(ANNA "Bert:x:1002:100::/home/bert:\n", FINANCE GUESTS),
			    "the user bert has home /home/bert on B, but /fs/bert on A!");
	assert_string_equal(
	    differences(ANNA BERT ADMIN, "finance:x:3001:anna,admin,AD\\eve\n" GUESTS),
	    "ad\\eve is in the group finance on B, but not on A!");
}

/* A node has not looked up a group of the directory service that is new to the scope */
static void test_a_group_that_is_not_looked_up(void **state)
{
	json *ours = facts_of(&nodes[0]), *theirs = facts_of(&nodes[0]);

	(void)state;
	scope_configure("[global]\n[a]\n\tforce group = anna\n");
	add_text(field(ours, "groups"), "anna", "+7000:bert");
	assert_string_equal(facts_compare(ours, theirs), "");
	add_text(field(theirs, "groups"), "anna", NULL);
	assert_string_equal(facts_compare(ours, theirs),
			    "B lacks the group anna;bert is in the group anna on A, but not on B!");
	json_object_put(ours);
	json_object_put(theirs);
}

/* What does not fit into the facts is counted, and is no difference */
static void test_many(void **state)
{
	struct node many = { .facts = NULL };
	char *passwd, *group, name[16];
	size_t passwd_len, group_len;
	FILE *users = open_memstream(&passwd, &passwd_len),
	     *groups = open_memstream(&group, &group_len);
	json *facts;

	(void)state;
	fputs("finance:x:3001:", groups);
	for (unsigned int i = 0; i < 20000; i++) {
		(void)snprintf(name, sizeof(name), "user%u", i);
		json_object_object_add(field(scope, "users"), name, NULL);
		fprintf(users, "%s:x:%u:%u::/home/%s:\n", name, 10000 + i, 10000 + i, name);
		fprintf(groups, "%s,", name);
	}
	fputs("\n" GUESTS, groups);
	assert_int_equal(fclose(users) | fclose(groups), 0);
	many = (struct node){ passwd, group, NULL, false };
	facts = facts_of(&many);
	assert_in_range(json_object_object_length(field(facts, "users")), 5000, 19999);
	assert_in_range(strlen(json_object_to_json_string_ext(facts, REPORT_STYLE)), 1, 210U << 10);
	assert_string_equal(field_text(facts, "groups.finance", ""), "3001");
	assert_true(field_number(facts, "users_omitted", 0) > 0);
	assert_string_equal(facts_compare(facts, facts), "");
	json_object_put(facts);
	free(passwd);
	free(group);
}

static void test_damaged_facts(void **state)
{
	static const char bytes[] = "0:,\"{}[]n-9 ";
	json *whole = facts_of(&nodes[0]);
	unsigned int seed = 1, parsed = 0;

	(void)state;
	for (unsigned int i = 0; i < 20000; i++) {
		char *text = must_copy(json_object_to_json_string_ext(whole, REPORT_STYLE));
		json *facts;

		for (int k = 0; k < 2; k++)
			text[(size_t)rand_r(&seed) % strlen(text)] =
			    bytes[(size_t)rand_r(&seed) % strlen(bytes)];
		facts = json_tokener_parse(text);
		parsed += facts != NULL;
		(void)facts_compare(whole, facts);
		(void)facts_compare(facts, whole);
		json_object_put(facts);
		free(text);
	}
	assert_true(parsed > 500);
	json_object_put(whole);
}

/* ---- which node is wrong ---- */

static void node_judge(size_t k)
{
	struct account_peers peers = { .facts = json_object_new_array() };
	json *facts = facts_of(&nodes[k]), *table = account_table_unpack(facts);
	char directory[] = { '@', '/', (char)('0' + k), '\0' };

	for (size_t i = 0; i < NODES; i++)
		if (i != k && nodes[i].facts != NULL)
			json_object_array_add(peers.facts, json_object_get(nodes[i].facts));
	w->options.text[OPTION_state_dir] = watch_world_text(directory);
	json_object_object_add(facts, "agreement", agreement_judge(w, table, scope, &peers));
	json_object_put(nodes[k].facts);
	nodes[k].facts = facts;
	json_object_put(peers.facts);
	json_object_put(table);
}

/* The nodes with these digits run, and take turns in that order until nothing changes. Returns the digits of those that
 * are wrong. */
static const char *wrong_among(const char *running)
{
	static char wrong[NODES + 1];

	for (size_t k = 0; k < NODES; k++) {
		if (strchr(running, '0' + (int)k) != NULL)
			continue;
		json_object_put(nodes[k].facts);
		nodes[k].facts = NULL;
	}
	for (int round = 0; round < 3; round++)
		for (const char *k = running; *k != '\0'; k++)
			node_judge((size_t)(*k - '0'));
	memset(wrong, 0, sizeof(wrong));
	for (size_t k = 0; k < NODES; k++)
		if (strcmp(field_text(nodes[k].facts, "agreement.result", ""), "fails") == 0)
			wrong[strlen(wrong)] = (char)('0' + k);
	return wrong;
}

#define EXPECT(running, wrong) assert_string_equal(wrong_among(running), wrong)

static void test_the_changed_node_is_wrong(void **state)
{
	(void)state;
	EXPECT("01", "");
	nodes[0].group = "finance:x:3005:anna\n" GUESTS;
	EXPECT("01", "0");
	EXPECT("0", "0");
	EXPECT("", "");
	/* After a cold start, no node has searched the directories yet */
	json_object_object_del(field(scope, "gids"), "3001");
	EXPECT("01", "0");
	nodes[0].group = FINANCE GUESTS;
	EXPECT("0", "");
	EXPECT("10", "");
}

static void test_ids_change_on_all_nodes(void **state)
{
	(void)state;
	EXPECT("012", "");
	nodes[0].passwd = nodes[1].passwd = "anna:x:7:100::/:\n" BERT;
	EXPECT("012", "01");
	nodes[2].passwd = nodes[0].passwd;
	EXPECT("012", "");
	nodes[1].passwd = ANNA BERT;
	EXPECT("012", "1");
}

static void test_a_change_while_alone_settles_nothing(void **state)
{
	(void)state;
	EXPECT("01", "");
	nodes[0].passwd = "anna:x:7:100::/:\n" BERT;
	EXPECT("0", "");
	EXPECT("01", "0");
}

static void test_the_later_account_is_wrong(void **state)
{
	(void)state;
	nodes[1].passwd = ANNA;
	EXPECT("01", "");
	nodes[1].passwd = ANNA "bert:x:1003:100::/:\n";
	EXPECT("10", "1");
}

static void test_nobody_knows_when_a_different_group_begins_to_count(void **state)
{
	(void)state;
	nodes[0].group = FINANCE GUESTS "clerks:x:4001:\n";
	nodes[1].group = FINANCE GUESTS "clerks:x:4002:\n";
	EXPECT("01", "");
	scope_configure("[global]\n[b]\n\tvalid users = @clerks\n");
	EXPECT("01", "");
	EXPECT("10", "");
}

static void test_members_count_only_against_a_new_node(void **state)
{
	(void)state;
	EXPECT("01", "");
	nodes[0].group = FINANCE "guests:x:3002:\n";
	EXPECT("01", "");
	nodes[0].group = FINANCE GUESTS;
	nodes[2].group = FINANCE "guests:x:3002:\n";
	EXPECT("012", "2");
	EXPECT("2", "");
	EXPECT("20", "2");
	nodes[2].group = FINANCE GUESTS;
	EXPECT("012", "");
	nodes[2].group = FINANCE "guests:x:3002:\n";
	EXPECT("012", "");
	watch_world_shell("echo damaged >@/2/accounts");
	EXPECT("012", "2");
}

static void test_nobody_knows_among_new_nodes(void **state)
{
	(void)state;
	w->smbd = SMBD_STOPPED;
	nodes[1].passwd = "anna:x:7:100::/:\n" BERT;
	EXPECT("01", "");
	w->smbd = SMBD_STARTED;
	EXPECT("01", "");
	EXPECT("1", "");
	EXPECT("01", "");
}

static void test_a_primary_group_from_a_directory_counts_only_against_a_new_node(void **state)
{
	(void)state;
	for (size_t i = 0; i < NODES; i++)
		nodes[i].has_directory = true;
	EXPECT("01", "");
	nodes[0].passwd = nodes[2].passwd = "anna:x:1001:3002::/:\n" BERT;
	EXPECT("01", "");
	EXPECT("012", "2");
	nodes[1].passwd = nodes[0].passwd;
	EXPECT("012", "");
	nodes[1].passwd = "anna:x:7:3002::/:\n" BERT;
	EXPECT("012", "1");
}

/* Releases since 0.6 have stored this file */
static void test_the_file_keeps_its_format(void **state)
{
	json *wanted = json_tokener_parse(
	    "{ \"format\": 1, \"is_new\": false, \"has_met\": true, \"is_wrong\": true, \"ids\": { "
	    "\"user anna\": \"7:100\", \"user bert\": \"1002:100\", \"group finance\": \"3001\", "
	    "\"group guests\": \"disputed\" } }");
	json *written;

	(void)state;
	assert_int_equal(json_object_to_file(watch_world_text("@/0/accounts"), wanted), 0);
	/* The file is written again, because a group has gone and an id is damaged */
	watch_world_shell("sed -i 's/\"disputed\"/\"30x2\",\"group gone\":\"9\"/' @/0/accounts");
	EXPECT("0", "0");
	written = json_object_from_file(watch_world_text("@/0/accounts"));
	assert_true(json_object_equal(wanted, written));
	json_object_put(written);
	json_object_put(wanted);
}

/* ---- caches ---- */

/* The accounts whose differences node 0 finds overdue at that time */
static const char *overdue_at(uint64_t minutes, bool is_peer_silent)
{
	static char text[64];
	struct account_peers peers = { json_object_new_array(), is_peer_silent, false };
	json *facts = facts_of(&nodes[0]), *table = account_table_unpack(facts);

	if (!is_peer_silent)
		json_object_array_add(peers.facts, facts_of(&nodes[1]));
	w->now_ms = minutes * 60000;
	cache_lag_judge(w, table, scope, &peers, facts);
	json_object_put(w->accounts_json);
	w->accounts_json = facts;
	cache_lag_take(w);
	assert_null(field(facts, "cache_clocks"));
	text[0] = '\0';
	FOR_EACH_MEMBER (m, field(facts, "cache_lag.overdue"))
		(void)snprintf(text + strlen(text), sizeof(text) - strlen(text), "%s;",
			       member_name(m));
	json_object_put(peers.facts);
	json_object_put(table);
	return text;
}

static void test_each_cached_difference_has_its_own_clock(void **state)
{
	(void)state;
	nodes[0].has_directory = nodes[1].has_directory = true;
	nodes[0].group = FINANCE "guests:x:3002:\n";
	assert_string_equal(overdue_at(1, false), "");
	nodes[0].group = "finance:x:3001:\n" GUESTS;
	assert_string_equal(overdue_at(100, false), "");
	assert_string_equal(overdue_at(150, true), "");
	nodes[0].passwd = ANNA "Bert:x:1002:200::/:\n";
	assert_string_equal(overdue_at(219, false), "");
	assert_string_equal(overdue_at(220, false), "group finance;");
	/* The change is taken back just as it reaches the other node */
	nodes[1].group = nodes[0].group;
	nodes[0].group = FINANCE GUESTS;
	assert_string_equal(overdue_at(221, false), "");
	assert_string_equal(overdue_at(339, false), "user bert;");
	nodes[1] = nodes[0];
	assert_string_equal(overdue_at(400, false), "");
}

static void test_the_time_for_caches_is_a_setting(void **state)
{
	static const struct {
		const char *value;
		uint64_t pause_ms;
	} rows[] = { { "50", 5000 },
		     { "0", 0 },
		     { "3h", 720000 },
		     { "-1", 720000 },
		     { "99999999999999999999", 720000 } };

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		char text[128];

		(void)snprintf(text, sizeof(text), "[global]\n\tcotdb:account cache seconds = %s\n",
			       rows[i].value);
		smb_conf_free(&w->conf);
		assert_int_equal(smb_conf_parse(must_copy(text), &w->conf), 0);
		assert_int_equal(cache_lag_pause_ms(w), rows[i].pause_ms);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_scope, begin, end),
		cmocka_unit_test_setup_teardown(test_differences, begin, end),
		cmocka_unit_test_setup_teardown(test_a_group_that_is_not_looked_up, begin, end),
		cmocka_unit_test_setup_teardown(test_continued_lines_of_a_map, begin, end),
		cmocka_unit_test_setup_teardown(
		    test_a_primary_group_from_a_directory_counts_only_against_a_new_node, begin,
		    end),
		cmocka_unit_test_setup_teardown(test_each_cached_difference_has_its_own_clock,
						begin, end),
		cmocka_unit_test_setup_teardown(test_the_time_for_caches_is_a_setting, begin, end),
		cmocka_unit_test_setup_teardown(test_the_file_keeps_its_format, begin, end),
		cmocka_unit_test_setup_teardown(test_homes_of_a_domain, begin, end),
		cmocka_unit_test_setup_teardown(test_many, begin, end),
		cmocka_unit_test_setup_teardown(test_damaged_facts, begin, end),
		cmocka_unit_test_setup_teardown(test_the_changed_node_is_wrong, begin, end),
		cmocka_unit_test_setup_teardown(test_ids_change_on_all_nodes, begin, end),
		cmocka_unit_test_setup_teardown(test_a_change_while_alone_settles_nothing, begin,
						end),
		cmocka_unit_test_setup_teardown(test_the_later_account_is_wrong, begin, end),
		cmocka_unit_test_setup_teardown(
		    test_nobody_knows_when_a_different_group_begins_to_count, begin, end),
		cmocka_unit_test_setup_teardown(test_members_count_only_against_a_new_node, begin,
						end),
		cmocka_unit_test_setup_teardown(test_nobody_knows_among_new_nodes, begin, end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
