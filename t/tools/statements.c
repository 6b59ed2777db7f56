/*
 * statements: random statements of PartiQL (t/fuzz/partiql_grammar.h) to a cluster, alone, in batches and in transactions.  Each request is sent
 * once, and must be answered with 200 or 400; no member of a batch may have a server's error.
 * Each job is a process with a table of its own, and job j has the seed --seed + j.  So `--jobs 1 --seed THAT` sends its requests again.
 * Exits 1 after a wrong answer, whose request is kept in a file, or if hardly any statement was carried out.
 */
#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "t/fuzz/partiql_grammar.h"
#include "client/client.h"
#include "base/clock.h"
#include "cmd/ddb-router/op/partiql/op_partiql.h"
#include "json/djson.h"
#include "base/log.h"

#define JOBS_MAX 64
#define PAGES_MAX 3                              /* that are read of one SELECT */
#define ACTIVE_WITHIN_MS 60000

/* Of all jobs, in memory that they share. */
struct tally {
	atomic_uint_fast64_t statements, requests, done;         /* done: statements that were carried out */
	atomic_bool failed;
};

struct job {
	uint64_t seed;
	const char *keep;
	bool verbose;
	char table[40];
	struct tally *tally;
	struct client *client;
	struct client_answer answer;
	struct grammar g;
	struct buf body;
	struct json_write w;
};

/* --- answers ------------------------------------------------------------------------------------------------------ */

/* No string of an item has such quotes, so the text is JSON's own. */
static size_t count(const struct job *j, const char *text)
{
	const uint8_t *p = j->answer.body.p, *end = p + j->answer.body.n;
	size_t n = 0;

	for (; (p = memmem(p, (size_t)(end - p), text, strlen(text))) != NULL; p++)
		n++;
	return n;
}

static void fail(struct job *j, const char *op)
{
	char path[4096];
	FILE *f;

	snprintf(path, sizeof path, "%s/%s.json", j->keep, j->table);
	f = fopen(path, "w");
	if (f == NULL || fwrite(j->body.p, 1, j->body.n, f) != j->body.n || fclose(f) != 0)
		perror(path);
	printf("# seed %" PRIu64 ": %s got %d %s %s; the request is in %s\n", j->seed, op, j->answer.status,
	       j->answer.status == 200 ? "with InternalServerError" : j->answer.type, j->answer.message, path);
	j->tally->failed = true;
}

/* True if the answer is 200. */
static bool call_once(struct job *j, const char *op)
{
	int status = client_call(j->client, op, buf_view(&j->body), &j->answer);

	j->tally->requests++;
	if (status == 200 ? count(j, "\"Code\":\"InternalServerError\"") > 0 : status != 400)
		fail(j, op);
	else if (j->verbose)
		dprintf(STDOUT_FILENO, "# %s %d %.100s\n", op, status, status == 200 ? "" : j->answer.message);
	return status == 200;
}

/* --- requests ----------------------------------------------------------------------------------------------------- */

static void write_parameters(struct job *j)
{
	struct cur c = cur_of(buf_view(&j->g.values));

	json_write_name(&j->w, "Parameters");
	json_write_array(&j->w);
	while (c.p < c.end) {
		struct value v = item_value(cur_lenbytes(&c));

		if (wrong(&j->g) && chance(&j->g, 10))
			json_write_raw(&j->w, bytes_str(ONE_OF(&j->g, "{}", "null", "{\"N\":\"x\"}", "{\"N\":\"1e2147483648\"}", "{\"SS\":[]}",
			                                       "{\"NS\":[\"1\",\"1.0\"]}", "{\"NULL\":false}", "{\"S\":\"\\u0000\"}",
			                                       "{\"S\":\"\\ud800\"}", "{\"M\":{\"\":{\"N\":\"1\"}}}", "{\"S\":\"a\",\"N\":\"1\"}")));
		else
			djson_write_value(&j->w, v);
	}
	json_write_array_end(&j->w);
}

/* The members of a statement, into an object that is open. */
static void write_statement(struct job *j, enum partiql_kind kind, enum grammar_use use)
{
	grammar_statement(&j->g, kind, use);
	j->tally->statements++;
	json_write_name(&j->w, "Statement");
	json_write_string(&j->w, buf_view(&j->g.text));
	if (j->g.values.n > 0)
		write_parameters(j);
	if (chance(&j->g, 15)) {
		json_write_name(&j->w, "ConsistentRead");
		json_write_bool(&j->w, true);
	}
	if (chance(&j->g, 30)) {
		json_write_name(&j->w, "ReturnValuesOnConditionCheckFailure");
		json_write_str(&j->w, "ALL_OLD");
	}
}

static void begin(struct job *j)
{
	buf_clear(&j->body);
	j->w = (struct json_write){ .b = &j->body };
	json_write_object(&j->w);
	json_write_name(&j->w, "ReturnConsumedCapacity");
	json_write_str(&j->w, ONE_OF(&j->g, "NONE", "TOTAL", "INDEXES"));
}

/* The member NextToken of the answer as it stands there; empty if there is none. */
static struct bytes next_token(const struct job *j)
{
	static const char name[] = "\"NextToken\":\"";
	const uint8_t *end = j->answer.body.p + j->answer.body.n, *p = memmem(j->answer.body.p, j->answer.body.n, name, sizeof name - 1);

	if (p == NULL)
		return BYTES_NONE;
	end = memchr(p + sizeof name - 1, '"', (size_t)(end - p) - (sizeof name - 1));
	return (struct bytes){ p, (size_t)(end + 1 - p) };
}

static void execute(struct job *j)
{
	size_t members;

	begin(j);
	write_statement(j, chance(&j->g, 55) ? PARTIQL_SELECT : grammar_write(&j->g), GRAMMAR_ALONE);
	if (chance(&j->g, 20)) {
		json_write_name(&j->w, "Limit");
		json_write_u64(&j->w, 1 + below(&j->g, 5));
	}
	members = j->body.n;
	json_write_object_end(&j->w);
	if (!call_once(j, "ExecuteStatement"))
		return;
	j->tally->done++;
	for (size_t page = 1; page < PAGES_MAX && next_token(j).n > 0; page++) {
		j->body.n = members;
		json_write_raw(&j->w, next_token(j));
		json_write_object_end(&j->w);
		if (!call_once(j, "ExecuteStatement"))
			return;
	}
}

/* A full request has about as many statements as it may.  They differ only in their keys, so that all pass if one does. */
static void execute_several(struct job *j, bool batch)
{
	struct grammar *g = &j->g;
	bool reads = chance(g, 45), full = chance(g, 2);
	size_t n = full ? near(g, batch ? OP_PARTIQL_BATCH_MAX : OP_PARTIQL_TX_MAX) : 1 + below(g, batch ? 10 : GRAMMAR_SORTS);
	enum grammar_use use = full && chance(g, 10) ? GRAMMAR_HEAVY : GRAMMAR_MEMBER;
	uint64_t dice = prng_seed(prng_roll(&g->dice));

	n = n > OP_PARTIQL_TX_MAX + 1 ? OP_PARTIQL_TX_MAX : n;
	begin(j);
	json_write_name(&j->w, batch ? "Statements" : "TransactStatements");
	json_write_array(&j->w);
	for (g->row = 0; g->row < n && j->body.n < GRAMMAR_LARGE_BYTES_MAX; g->row++) {
		enum partiql_kind kind;

		if (full)
			g->dice = dice;
		kind = reads != chance(g, 1) ? PARTIQL_SELECT : grammar_write(g);
		if (kind == PARTIQL_INSERT && g->row >= GRAMMAR_SORTS)
			kind = PARTIQL_DELETE;           /* the table stays small, and its scans quick */
		json_write_object(&j->w);
		write_statement(j, kind, use);
		json_write_object_end(&j->w);
	}
	json_write_array_end(&j->w);
	json_write_object_end(&j->w);
	if (call_once(j, batch ? "BatchExecuteStatement" : "ExecuteTransaction"))
		j->tally->done += g->row - count(j, "\"Error\":{");
}

/* --- jobs --------------------------------------------------------------------------------------------------------- */

#define TYPE(name, type) "{\"AttributeName\":\"" name "\",\"AttributeType\":\"" type "\"}"
#define HASH(name) "{\"AttributeName\":\"" name "\",\"KeyType\":\"HASH\"}"
#define RANGE(name) "{\"AttributeName\":\"" name "\",\"KeyType\":\"RANGE\"}"
#define INDEX(name, key, projection) "{\"IndexName\":\"" name "\",\"KeySchema\":[" key "],\"Projection\":{\"ProjectionType\":" projection "}}"

static const char definition[] =
	",\"BillingMode\":\"PAY_PER_REQUEST\",\"KeySchema\":[" HASH("pk") "," RANGE("sk") "],"
	"\"AttributeDefinitions\":[" TYPE("pk", "S") "," TYPE("sk", "N") "," TYPE("g", "S") "," TYPE("h", "N") "," TYPE("l", "B") "],"
	"\"LocalSecondaryIndexes\":[" INDEX("local", HASH("pk") "," RANGE("l"), "\"INCLUDE\",\"NonKeyAttributes\":[\"n\",\"s\",\"m\"]") "],"
	"\"GlobalSecondaryIndexes\":[" INDEX("global", HASH("g") "," RANGE("h"), "\"ALL\"") ","
	INDEX("several", HASH("g") "," HASH("h") "," RANGE("l") "," RANGE("sk"), "\"KEYS_ONLY\"") "]";

static bool call_table(struct job *j, const char *op, const char *members)
{
	buf_clear(&j->body);
	buf_fmt(&j->body, "{\"TableName\":\"%s\"%s}", j->table, members);
	if (client_call(j->client, op, buf_view(&j->body), &j->answer) != 200)
		fail(j, op);
	return j->answer.status == 200;
}

static bool create(struct job *j)
{
	uint64_t end_ms = clock_ms() + ACTIVE_WITHIN_MS;

	if (!call_table(j, "CreateTable", definition))
		return false;
	while (call_table(j, "DescribeTable", "") && count(j, "\"CREATING\"") > 0 && clock_ms() < end_ms)
		usleep(20000);
	return j->answer.status == 200;
}

static int run(struct job *j, const struct client_opts *o, uint64_t statements, uint64_t end_ms)
{
	int code = client_open(o, &j->client);

	if (code != 0)
		return code;
	snprintf(j->table, sizeof j->table, "statements-%" PRIu64, j->seed);
	j->g = (struct grammar){ .dice = prng_seed(j->seed), .table = j->table };
	client_once(j->client);
	if (create(j)) {
		while (j->tally->statements < statements && !j->tally->failed && clock_ms() < end_ms)
			if (chance(&j->g, 70))
				execute(j);
			else
				execute_several(j, chance(&j->g, 55));
		if (!j->tally->failed)
			call_table(j, "DeleteTable", "");
	}
	grammar_fini(&j->g);
	buf_fini(&j->body);
	client_answer_fini(&j->answer);
	client_close(j->client);
	return 0;
}

int main(int argc, char **argv)
{
	uint64_t seed = 1, statements = 2000, jobs = 8, time_ms = 86400000, start_ms = clock_ms();
	struct client_opts o = CLIENT_OPTS_INIT;
	struct job job = { .keep = "." };
	const struct opt opts[] = {
		OPT_U64(0, "seed", "N", "of the first job (1)", &seed, 0, UINT32_MAX),
		OPT_U64('n', "statements", "N", "how many to send (2000)", &statements, 1, UINT32_MAX),
		OPT_MS(0, "for", "TIME", "stop after that long", &time_ms, 1, 86400000),
		OPT_U64('j', "jobs", "N", "requests at a time (8)", &jobs, 1, JOBS_MAX),
		OPT_STR(0, "keep", "DIR", "where to keep a request that fails (.)", &job.keep),
		OPT_FLAG('v', "verbose", "print the outcome of each request", &job.verbose),
		CLIENT_OPTS(o),
		OPT_END,
	};
	struct tally *t = mmap(NULL, sizeof *t, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	bool ok = t != MAP_FAILED;
	int status;

	log_open("statements");
	opt_parse(&(struct opt_usage){ .program = "statements", .what = "send random statements of PartiQL", .opts = opts }, argc, argv);
	for (uint64_t i = 0; ok && i < jobs; i++) {
		pid_t pid = fork();

		job.seed = seed + i;
		job.tally = t;
		if (pid == 0)
			return run(&job, &o, statements, start_ms + time_ms);
		ok = pid > 0;
	}
	if (!ok) {
		perror("statements");
		return 1;
	}
	while (wait(&status) > 0)
		ok &= status == 0;
	ok = ok && !t->failed && t->done > t->statements / 10;
	printf("%s statements # %" PRIu64 " in %" PRIu64 " requests, %" PRIu64 " carried out, seed %" PRIu64 ", %.1f s\n", ok ? "ok" : "not ok",
	       (uint64_t)t->statements, (uint64_t)t->requests, (uint64_t)t->done, seed, (double)(clock_ms() - start_ms) / 1000);
	return !ok;
}
