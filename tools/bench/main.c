/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * main.c: cotdb-bench: how fast records and messages move. It speaks CTDB's client protocol only,
 * so the same measurement runs against cotdb and against Samba's ctdbd.
 */
#include "config.h"
#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include "bench.h"
#include "lib/version.h"

enum {
	EXIT_USAGE = 2,
};

static volatile sig_atomic_t interrupted;

static void on_signal(int signo)
{
	(void)signo;
	interrupted = 1;
}

bool bench_is_interrupted(void)
{
	return interrupted != 0;
}

/* "/proc/PID/root" if that is how the path begins */
static bool root_find(const char *path, char root[64])
{
	static const char proc[] = "/proc/";
	const char *pid = path + strlen(proc);
	size_t digits;

	if (strncmp(path, proc, strlen(proc)) != 0)
		return false;
	digits = strspn(pid, "0123456789");
	if (digits == 0 || digits > 20 || strncmp(pid + digits, "/root/", 6) != 0)
		return false;
	snprintf(root, 64, "%.*s", (int)(strlen(proc) + digits + 5), path);
	return true;
}

/* A socket under "/proc/PID/root", or under a link to there, is one of another mount namespace;
 * so are the database files of its daemon */
static int set_root(struct cotdb *h, const char *path)
{
	char prefix[4096], target[4096], root[64];

	if (path == NULL)
		return 0;
	if (root_find(path, root))
		return cotdb_set_root(h, root);
	for (const char *end = strchr(path + 1, '/'); end != NULL; end = strchr(end + 1, '/')) {
		ssize_t n;

		snprintf(prefix, sizeof(prefix), "%.*s", (int)(end - path), path);
		n = readlink(prefix, target, sizeof(target) - 2);
		if (n <= 0)
			continue;
		memcpy(target + n, "/", 2);
		if (root_find(target, root))
			return cotdb_set_root(h, root);
	}
	return 0;
}

struct cotdb *bench_connect(const char *path)
{
	struct cotdb *h;
	int r = cotdb_connect(&h, path, 10000);

	if (r == 0 && set_root(h, path) != 0) {
		cotdb_close(h);
		r = -ENOMEM;
	}
	if (r == 0)
		return h;
	fprintf(stderr, "cotdb-bench: cannot connect to %s: %s\n",
		path != NULL ? path : "the daemon", strerror(-r));
	return NULL;
}

bool bench_fail(const struct cotdb *h, const char *what, int error)
{
	char node[32] = "";

	if (h != NULL)
		snprintf(node, sizeof(node), "node %" PRIu32 ": ", cotdb_pnn(h));
	fprintf(stderr, "cotdb-bench: %s%s: %s\n", node, what, strerror(-error));
	return false;
}

int bench_store(const struct bench_options *o, struct cotdb_record *r, const void *data, size_t len)
{
	static uint8_t padded[BENCH_MAX_SIZE];

	if (o->size <= len)
		return cotdb_store(r, data, len);
	memcpy(padded, data, len);
	return cotdb_store(r, padded, o->size);
}

static void usage(FILE *f)
{
	fputs(
	    "Usage: cotdb-bench BENCHMARK [OPTION]...\n"
	    "Measures how fast records and messages move between the nodes of a cluster.\n\n"
	    "  ring     a token goes from node to node; each node that gets it locks "
	    "a record (which\n"
	    "           thereby moves to it), increments it, and passes the token on\n"
	    "  message  the same without a record\n"
	    "  fetch    locks, increments and unlocks records that are on other "
	    "nodes, or (--local)\n"
	    "           on this node\n"
	    "  contend  all clients lock one record, many of them on the first socket's node: how\n"
	    "           long they wait, and how fairly the nodes share it\n"
	    "  readonly how long it takes to write a record that has read-only copies on all\n"
	    "           other nodes\n"
	    "  commit   transactions, each client in its own persistent database\n"
	    "  traverse the first socket's client traverses the records of all nodes\n"
	    "  recovery how long clients of the first socket's node wait when another node is\n"
	    "           lost: start it with a socket of each node, and kill the last node or\n"
	    "           its daemon when it prints \"running\"\n\n"
	    "Start it once on each node (ring, message: with --nodes), or once with several "
	    "sockets.\n\n"
	    "  --socket PATH       socket of a daemon, may be repeated, one client each\n"
	    "                      [$CTDB_SOCKET, else /run/ctdb/ctdbd.socket]\n"
	    "  --seconds S         duration of the run [10]\n"
	    "  --json              print the result as JSON\n"
	    "  --progress          print the progress even if stderr is not a terminal\n"
	    "  --db NAME           database [cotdb-bench.tdb]\n"
	    "  --name NAME         runs with different names do not interfere [default]\n"
	    "  --help              print this text\n"
	    "  --version           print the version\n"
	    "ring, message, fetch:\n"
	    "  --size BYTES        size of a record, or of a message [as small as possible]\n"
	    "ring, message:\n"
	    "  --nodes N           start when N clients have joined [number of sockets]\n"
	    "  --tokens N          tokens that circulate at the same time, each with "
	    "its record [1]\n"
	    "  --keep-going        continue with the remaining nodes when one is lost, and let\n"
	    "                      new nodes join\n"
	    "  --token-timeout MS  resend a token not seen for this long (--keep-going) [250]\n"
	    "contend:\n"
	    "  --clients N         clients of the first socket; the others have one each [100]\n"
	    "fetch, recovery, traverse:\n"
	    "  --records N         records to use in turn, or to fill the nodes with [1000]\n"
	    "fetch:\n"
	    "  --depth N           requests in flight [1]\n"
	    "  --local             use records that are already on this node, without the daemon\n"
	    "  --once              each client takes each record once: new ones, or those of an\n"
	    "                      earlier run on another node\n\n"
	    "Exit code: 0; 1 if something failed or the records' counters are wrong;\n"
	    "2 for wrong usage.\n",
	    f);
}

/* A number of an option between min and max, or ends with a sentence */
static uint32_t number(const char *option, const char *text, uint32_t min, uint32_t max)
{
	char *end;
	unsigned long v;

	errno = 0;
	v = strtoul(text, &end, 10);
	if (errno != 0 || *text < '0' || *text > '9' || *end != '\0' || v < min || v > max) {
		fprintf(stderr, "cotdb-bench: --%s must be a number from %u to %u\n", option, min,
			max);
		exit(EXIT_USAGE);
	}
	return (uint32_t)v;
}

static double seconds(const char *text)
{
	char *end;
	double v = strtod(text, &end);

	if (*end != '\0' || end == text || !(v > 0) || v > 1e6) {
		fputs("cotdb-bench: --seconds must be a number above 0\n", stderr);
		exit(EXIT_USAGE);
	}
	return v;
}

enum {
	SOCKET = 256,
	SECONDS,
	JSON,
	PROGRESS,
	DB,
	NAME,
	NODES,
	TOKENS,
	KEEP_GOING,
	TOKEN_TIMEOUT,
	RECORDS,
	DEPTH,
	LOCAL,
	ONCE,
	CLIENTS,
	SIZE
};
static const struct option long_options[] = {
	{ "socket", required_argument, NULL, SOCKET },
	{ "seconds", required_argument, NULL, SECONDS },
	{ "json", no_argument, NULL, JSON },
	{ "progress", no_argument, NULL, PROGRESS },
	{ "db", required_argument, NULL, DB },
	{ "name", required_argument, NULL, NAME },
	{ "nodes", required_argument, NULL, NODES },
	{ "tokens", required_argument, NULL, TOKENS },
	{ "keep-going", no_argument, NULL, KEEP_GOING },
	{ "token-timeout", required_argument, NULL, TOKEN_TIMEOUT },
	{ "records", required_argument, NULL, RECORDS },
	{ "depth", required_argument, NULL, DEPTH },
	{ "local", no_argument, NULL, LOCAL },
	{ "once", no_argument, NULL, ONCE },
	{ "clients", required_argument, NULL, CLIENTS },
	{ "size", required_argument, NULL, SIZE },
	{ "help", no_argument, NULL, 'h' },
	{ "version", no_argument, NULL, 'V' },
	{ NULL, 0, NULL, 0 },
};

static void options_parse(struct bench_options *o, int argc, char **argv)
{
	int c;

	while ((c = getopt_long(argc, argv, "hV", long_options, NULL)) != -1) {
		switch (c) {
		case SOCKET:
			if (o->sockets_n == BENCH_MAX_SOCKETS) {
				fputs("cotdb-bench: too many sockets\n", stderr);
				exit(EXIT_USAGE);
			}
			o->sockets[o->sockets_n++] = optarg;
			break;
		case SECONDS:
			o->seconds = seconds(optarg);
			break;
		case JSON:
			o->is_json = true;
			break;
		case PROGRESS:
			o->has_progress = true;
			break;
		case DB:
			o->db_name = optarg;
			break;
		case NAME:
			o->run_name = optarg;
			break;
		case NODES:
			o->nodes = number("nodes", optarg, 1, 1024);
			break;
		case TOKENS:
			o->tokens = number("tokens", optarg, 1, BENCH_MAX_TOKENS);
			break;
		case KEEP_GOING:
			o->keeps_going = true;
			break;
		case TOKEN_TIMEOUT:
			o->token_timeout_ms = number("token-timeout", optarg, 10, 600000);
			break;
		case RECORDS:
			o->records = number("records", optarg, 1, 10000000);
			break;
		case DEPTH:
			o->depth = number("depth", optarg, 1, 1024);
			break;
		case LOCAL:
			o->is_local = true;
			break;
		case ONCE:
			o->is_once = true;
			break;
		case CLIENTS:
			o->clients = number("clients", optarg, 1, 1000);
			break;
		case SIZE:
			o->size = number("size", optarg, 1, BENCH_MAX_SIZE);
			break;
		case 'h':
			usage(stdout);
			exit(EXIT_SUCCESS);
		case 'V':
			printf("cotdb-bench %s\n", version_text());
			exit(EXIT_SUCCESS);
		default:
			fputs("Try 'cotdb-bench --help'.\n", stderr);
			exit(EXIT_USAGE);
		}
	}
	if (o->sockets_n == 0)
		o->sockets[o->sockets_n++] = NULL;
	if (o->nodes == 0)
		o->nodes = (uint32_t)o->sockets_n;
}

static const struct {
	const char *name;
	int (*run)(const struct bench_options *o);
} benchmarks[] = {
	{ "fetch", bench_fetch },   { "contend", bench_contend },   { "readonly", bench_readonly },
	{ "commit", bench_commit }, { "traverse", bench_traverse }, { "recovery", bench_recovery },
};

int main(int argc, char **argv)
{
	struct bench_options o = { .db_name = "cotdb-bench.tdb",
				   .run_name = "default",
				   .seconds = 10,
				   .has_progress = isatty(STDERR_FILENO) == 1,
				   .tokens = 1,
				   .token_timeout_ms = 250,
				   .records = 1000,
				   .depth = 1,
				   .clients = 100 };
	struct sigaction on = { .sa_handler = on_signal };
	const char *bench;

	options_parse(&o, argc, argv);
	bench = optind == argc - 1 ? argv[optind] : "";
	(void)sigaction(SIGINT, &on, NULL);
	(void)sigaction(SIGTERM, &on, NULL);
	if (strcmp(bench, "ring") == 0 || strcmp(bench, "message") == 0) {
		o.has_record = bench[0] == 'r';
		return bench_ring(&o);
	}
	for (size_t i = 0; i < sizeof(benchmarks) / sizeof(benchmarks[0]); i++) {
		if (strcmp(bench, benchmarks[i].name) == 0)
			return benchmarks[i].run(&o);
	}
	usage(stderr);
	return EXIT_USAGE;
}
