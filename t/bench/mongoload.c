/*
 * mongoload: `ddb bench` for a replica set of MongoDB, in its wire protocol (OP_MSG and BSON).
 * The same engine, plan and report, so the two compare.
 *
 *	mongoload [OPTION...] HOST PORT        options as of `ddb bench`; the port is the primary's
 *
 * A put replaces or inserts a document by its _id, and waits for the journals of a majority.  A get has the read concern
 * "majority", or "linearizable" with --consistent.  Requests have no session, so the server keeps no records for retryable writes.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "cmd/ddb-bench/bench_go.h"

#define OP_MSG 2013
#define HEAD_BYTES 21 /* length, request id, id of the answered request, OP_MSG, flags, kind of the only section */
#define MEMBERS 3
#define WAIT_MS 120000
#define DOUBLE_ONE 0x3ff0000000000000u

enum bson_type { BSON_DOUBLE = 1, BSON_STRING, BSON_DOCUMENT, BSON_ARRAY, BSON_BOOL = 8, BSON_INT = 16 };

struct mongo {
	char collection[32];
	bool consistent;
	size_t value_n;
	struct buf value;
	char pool[BENCH_PLAN_POOL_BYTES];
};

/* --- writing ------------------------------------------------------------------------------------------------------ */

static void put_name(struct buf *b, enum bson_type type, const char *name)
{
	buf_u8(b, (uint8_t)type);
	buf_put(b, name, strlen(name) + 1);
}

static void put_string(struct buf *b, const char *name, struct bytes v)
{
	put_name(b, BSON_STRING, name);
	buf_u32(b, (uint32_t)v.n + 1);
	buf_bytes(b, v);
	buf_u8(b, 0);
}

static void put_int(struct buf *b, const char *name, uint32_t v)
{
	put_name(b, BSON_INT, name);
	buf_u32(b, v);
}

static void put_true(struct buf *b, const char *name)
{
	put_name(b, BSON_BOOL, name);
	buf_u8(b, 1);
}

/* Begins a document or an array.  Returns the place of its length, for end. */
static size_t begin(struct buf *b, enum bson_type type, const char *name)
{
	put_name(b, type, name);
	buf_u32(b, 0);
	return b->n - 4;
}

static void end(struct buf *b, size_t at)
{
	buf_u8(b, 0);
	store_u32(b->p + at, (uint32_t)(b->n - at));
}

/* name: {member: v} */
static void put_pair(struct buf *b, const char *name, const char *member, struct bytes v)
{
	size_t at = begin(b, BSON_DOCUMENT, name);

	put_string(b, member, v);
	end(b, at);
}

static void begin_command(struct buf *b)
{
	buf_clear(b);
	buf_u32(b, 0);
	buf_u64(b, 0);
	buf_u32(b, OP_MSG);
	buf_u32(b, 0);
	buf_u8(b, 0);
	buf_u32(b, 0);
}

static void end_command(struct buf *b, const char *database)
{
	put_string(b, "$db", bytes_str(database));
	end(b, HEAD_BYTES);
	store_u32(b->p, (uint32_t)b->n);
}

/* everywhere: the answer waits for all members instead of a majority. */
static void write_put(struct buf *b, const char *collection, struct bytes key, struct bytes value, bool everywhere)
{
	size_t updates, update, concern;

	begin_command(b);
	put_string(b, "update", bytes_str(collection));
	updates = begin(b, BSON_ARRAY, "updates");
	update = begin(b, BSON_DOCUMENT, "0");
	put_pair(b, "q", "_id", key);
	put_pair(b, "u", "value", value);
	put_true(b, "upsert");
	end(b, update);
	end(b, updates);
	concern = begin(b, BSON_DOCUMENT, "writeConcern");
	if (everywhere)
		put_int(b, "w", MEMBERS);
	else
		put_string(b, "w", BYTES_LIT("majority"));
	put_true(b, "j");
	end(b, concern);
	end_command(b, "bench");
}

static void write_get(struct buf *b, const struct mongo *m, struct bytes key)
{
	begin_command(b);
	put_string(b, "find", bytes_str(m->collection));
	put_pair(b, "filter", "_id", key);
	put_pair(b, "readConcern", "level", bytes_str(m->consistent ? "linearizable" : "majority"));
	end_command(b, "bench");
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

static enum bench_http_step read_answer(struct bench_http *h, struct buf *in)
{
	if (in->n < HEAD_BYTES)
		return BENCH_HTTP_MORE;
	if (load_u32(in->p + 12) != OP_MSG || in->n > load_u32(in->p))
		return BENCH_HTTP_BAD;
	*h = (struct bench_http){ .status = 200, .keep_alive = true, .body = bytes_from(buf_view(in), HEAD_BYTES) };
	return in->n < load_u32(in->p) ? BENCH_HTTP_MORE : BENCH_HTTP_DONE;
}

/*
 * A cursor at the value of the first such member, at any depth; a failed one if there is none.  A search is enough,
 * because no key or value of a plan has a byte that is a type.
 */
static struct cur find(struct bytes answer, enum bson_type type, const char *name)
{
	struct bytes wanted = { (const uint8_t *)name, strlen(name) + 1 };
	const uint8_t *p;

	while (answer.n > 0 && (p = memchr(answer.p, (int)type, answer.n)) != NULL) {
		answer = bytes_from(answer, (size_t)(p + 1 - answer.p));
		if (bytes_skip(&answer, wanted))
			return cur_of(answer);
	}
	return (struct cur){ .bad = true };
}

static struct bytes find_string(struct bytes answer, const char *name)
{
	struct cur c = find(answer, BSON_STRING, name);
	uint32_t n = cur_u32(&c);

	return cur_bytes(&c, n - 1);
}

/* An answer has "ok": 1 even if its write or its write concern has failed. */
static bool has_failed(struct bytes answer, char why[BENCH_ENGINE_TYPE_MAX])
{
	struct cur ok = find(answer, BSON_DOUBLE, "ok");
	struct bytes message = find_string(answer, "errmsg");

	if (message.n == 0 && cur_u64(&ok) == DOUBLE_ONE)
		return false;
	if (message.n == 0)
		message = BYTES_LIT("no valid answer");
	snprintf(why, BENCH_ENGINE_TYPE_MAX, "%.*s", BYTES_ARG(message));
	return true;
}

/* --- the dialect -------------------------------------------------------------------------------------------------- */

static void request(void *arg, const struct bench_work *w, struct buf *out)
{
	struct mongo *m = arg;
	char name[BENCH_PLAN_KEY_BYTES];
	struct bytes key = { (const uint8_t *)name, sizeof name };

	bench_plan_key(w->key, name);
	if (w->op == BENCH_PLAN_GET) {
		write_get(out, m, key);
		return;
	}
	buf_clear(&m->value);
	bench_plan_value(&m->value, m->pool, w->key, w->version, m->value_n);
	write_put(out, m->collection, key, buf_view(&m->value), false);
}

static enum bench_verdict judge(void *arg, const struct bench_work *w, int status, struct bytes answer,
                                char type[BENCH_ENGINE_TYPE_MAX])
{
	const struct mongo *m = arg;
	struct bytes value;

	(void)status;
	if (has_failed(answer, type))
		return BENCH_ENGINE_ERROR;
	if (w->op != BENCH_PLAN_GET) {
		struct cur written = find(answer, BSON_INT, "n");

		return cur_u32(&written) == 1 ? BENCH_ENGINE_GOOD : BENCH_ENGINE_WRONG;
	}
	value = find_string(answer, "value");
	if (value.n == 0)
		return BENCH_ENGINE_MISSING;
	return value.n == m->value_n && bench_plan_belongs(m->pool, w->key, value) ? BENCH_ENGINE_GOOD
	                                                                           : BENCH_ENGINE_WRONG;
}

/* --- the replica set; MongoDB's server comes without a shell ------------------------------------------------------ */

/* Appends the whole answer to in, and returns its body, which is empty after a failure. */
static struct bytes exchange(const struct bench_target *t, struct bytes command, struct buf *in)
{
	struct timeval patience = { .tv_sec = WAIT_MS / 1000 };
	struct bench_http h = { 0 };
	enum bench_http_step step = BENCH_HTTP_MORE;
	uint8_t part[4096];
	ssize_t n;
	int fd = socket(t->addr->sa_family, SOCK_STREAM, 0);

	if (fd < 0)
		return BYTES_NONE;
	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
	if (connect(fd, t->addr, t->addr_n) == 0 && file_write_all(fd, command) == 0)
		while (step == BENCH_HTTP_MORE && (n = read(fd, part, sizeof part)) > 0) {
			buf_put(in, part, (size_t)n);
			step = read_answer(&h, in);
		}
	close(fd);
	return step == BENCH_HTTP_DONE ? h.body : BYTES_NONE;
}

/* Sends the command in b, again and again for limit_ms while it fails.  b then has the answer.  Returns an exit code. */
static int ask(const struct bench_target *t, struct buf *b, uint64_t limit_ms)
{
	struct wait w = wait_begin(limit_ms, WAIT_API);
	struct buf command = *b;
	char why[BENCH_ENGINE_TYPE_MAX];
	bool failed;

	*b = (struct buf){ 0 };
	do {
		buf_clear(b);
		failed = has_failed(exchange(t, buf_view(&command), b), why);
	} while (failed && b->n > 0 && wait_more(&w));
	if (failed)
		log_err("%s: %s", t->endpoint, why);
	buf_fini(&command);
	return failed ? DDB_EXIT_UNAVAILABLE : DDB_EXIT_DONE;
}

static int check_build(const struct bench_target *t, struct buf *b)
{
	struct cur debug;

	begin_command(b);
	put_int(b, "buildInfo", 1);
	end_command(b, "admin");
	if (ask(t, b, 0) != DDB_EXIT_DONE)
		return DDB_EXIT_UNAVAILABLE;
	debug = find(buf_view(b), BSON_BOOL, "debug");
	if (cur_u8(&debug) != 0)
		log_err("this mongod is a debug build, and so slower than a release");
	else if (!bytes_starts(find_string(buf_view(b), "allocator"), BYTES_LIT("tcmalloc")))
		log_err("this mongod lacks tcmalloc, the allocator of a release");
	else
		return DDB_EXIT_DONE;
	return DDB_EXIT_NEGATIVE;
}

/* Only the target can become the primary. */
static int initiate(const struct bench_target *t, const struct opt_list *secondaries, struct buf *b)
{
	size_t config, members;

	begin_command(b);
	config = begin(b, BSON_DOCUMENT, "replSetInitiate");
	put_string(b, "_id", BYTES_LIT("bench"));
	members = begin(b, BSON_ARRAY, "members");
	for (uint32_t i = 0; i < MEMBERS; i++) {
		size_t member = begin(b, BSON_DOCUMENT, (char[]){ (char)('0' + i), '\0' });

		put_int(b, "_id", i);
		put_string(b, "host", bytes_str(i == 0 ? t->endpoint : secondaries->v[i - 1]));
		put_int(b, "priority", i == 0);
		end(b, member);
	}
	end(b, members);
	end(b, config);
	end_command(b, "admin");
	return ask(t, b, 0);
}

static int settle(const struct bench_target *t, const struct opt_list *secondaries)
{
	struct buf b = { 0 };
	int code = DDB_EXIT_DONE;

	if (secondaries->n > 0 && (code = check_build(t, &b)) == DDB_EXIT_DONE)
		code = initiate(t, secondaries, &b);
	if (code == DDB_EXIT_DONE) {
		/* A write that changes nothing still waits for all writes before it. */
		write_put(&b, "marks", BYTES_LIT("settled"), BYTES_LIT("yes"), true);
		code = ask(t, &b, WAIT_MS);
	}
	buf_fini(&b);
	return code;
}

int main(int argc, char **argv)
{
	static struct bench_opts o = BENCH_OPTS_INIT;
	static struct opt_list secondaries;
	static bool settles;
	static const struct opt opts[] = {
		BENCH_OPTS(o),
		OPT_FLAG(0, "settle", "only wait until all members have all writes", &settles),
		OPT_LIST(0, "secondary", "HOST:PORT", "twice, with --settle: first form the set \"bench\"",
		         &secondaries),
		OPT_END,
	};
	static const struct opt_usage usage = {
		.program = "mongoload",
		.operands = "HOST PORT",
		.what = "put load on MongoDB and measure it",
		.opts = opts,
		.operands_min = 2,
		.operands_max = 2,
	};
	static struct mongo m;
	struct bench_dialect dialect = { &m, request, judge, read_answer };
	struct sockaddr_storage addr;
	struct bench_target t = { .table = m.collection, .addr = (const struct sockaddr *)&addr, .dialect = &dialect };
	char *authority;
	int i, code;

	log_open("mongoload");
	i = opt_parse(&usage, argc, argv);
	if (secondaries.n > 0 && (secondaries.n != MEMBERS - 1 || !settles)) {
		log_err("give --secondary twice, and with --settle");
		return DDB_EXIT_USAGE;
	}
	t.endpoint = authority = mem_fmt("%s:%s", argv[i], argv[i + 1]);
	snprintf(m.collection, sizeof m.collection, "bench%llu", (unsigned long long)o.size);
	m.consistent = o.consistent;
	m.value_n = o.size - BENCH_PLAN_KEY_BYTES - strlen("_id") - strlen("value");
	bench_plan_pool(m.pool);
	code = bench_go_find(argv[i], argv[i + 1], &addr, &t.addr_n);
	if (code == DDB_EXIT_DONE)
		code = settles ? settle(&t, &secondaries) : bench_go(&o, &t);
	buf_fini(&m.value);
	free(authority);
	return code;
}
