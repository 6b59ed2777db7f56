/*
 * kinds: `ddb bench` for eight kinds of request, on a table "kinds" with the partition key p (S) and the sort key s (N).
 * The table has 1,000 partition keys with 100 items of 250 bytes each; `--kind batch-write --load --duration 0` fills it.
 * Requests are not signed, so the server must accept any key.  A batch that is served in part counts as an error.
 *
 *	kinds --kind KIND [OPTION...] HOST PORT        options as of `ddb bench`, but for those that describe items and mixes
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "cmd/ddb-bench/bench_go.h"

#define PARTITION_KEYS 1000u
#define ITEMS (100 * PARTITION_KEYS)
#define FILLER_BYTES 200
#define SEGMENTS 50u
#define BATCH_GETS 100u
#define BATCH_PUTS 25u
#define STRIDE 7919u /* has no factor in common with ITEMS, so ITEMS steps of this length visit every item */
#define TABLE "\"TableName\":\"kinds\""

struct kinds {
	int kind;
	char *authority;
	uint64_t began_us, transactions; /* together they make a token */
	struct buf body;
	char pool[BENCH_PLAN_POOL_BYTES];
};

/* --- keys and items; a number beyond the last item wraps around ---------------------------------------------------- */

static void add_key(struct kinds *k, uint64_t item)
{
	unsigned n = (unsigned)(item % ITEMS);

	buf_fmt(&k->body, "\"p\":{\"S\":\"p%u\"},\"s\":{\"N\":\"%u\"}", n % PARTITION_KEYS, n / PARTITION_KEYS);
}

static void add_item(struct kinds *k, uint64_t item, uint64_t version)
{
	buf_str(&k->body, "\"Item\":{");
	add_key(k, item);
	buf_fmt(&k->body, ",\"n\":{\"N\":\"%u\"},\"text\":{\"S\":\"%.*s\"},", (unsigned)(version % 1000), FILLER_BYTES,
	        k->pool + version % (sizeof k->pool - FILLER_BYTES));
	buf_str(&k->body, "\"map\":{\"M\":{\"flag\":{\"BOOL\":true},\"list\":{\"L\":[{\"N\":\"7\"},{\"S\":\"x\"}]}}}}");
}

/* --- the members of each request ---------------------------------------------------------------------------------- */

static void get(struct kinds *k, const struct bench_work *w)
{
	buf_str(&k->body, TABLE ",\"ConsistentRead\":true,\"Key\":{");
	add_key(k, w->key);
	buf_str(&k->body, "}");
}

static void put(struct kinds *k, const struct bench_work *w)
{
	buf_str(&k->body, TABLE ",");
	add_item(k, w->key, w->version);
}

static void update(struct kinds *k, const struct bench_work *w)
{
	buf_str(&k->body, TABLE ",\"ConditionExpression\":\"attribute_exists(p)\",\"UpdateExpression\":\"ADD visits :one\","
	                        "\"ExpressionAttributeValues\":{\":one\":{\"N\":\"1\"}},\"Key\":{");
	add_key(k, w->key);
	buf_str(&k->body, "}");
}

static void query(struct kinds *k, const struct bench_work *w)
{
	buf_fmt(&k->body, TABLE ",\"KeyConditionExpression\":\"p = :p\",\"ExpressionAttributeValues\":{\":p\":{\"S\":\"p%u\"}}",
	        (unsigned)(w->key % PARTITION_KEYS));
}

/* The filter keeps one item in a hundred. */
static void scan(struct kinds *k, const struct bench_work *w)
{
	buf_fmt(&k->body, TABLE ",\"TotalSegments\":%u,\"Segment\":%u,", SEGMENTS, (unsigned)(w->key % SEGMENTS));
	buf_str(&k->body, "\"FilterExpression\":\"n < :limit\",\"ExpressionAttributeValues\":{\":limit\":{\"N\":\"10\"}}");
}

static void batch_get(struct kinds *k, const struct bench_work *w)
{
	buf_str(&k->body, "\"RequestItems\":{\"kinds\":{\"Keys\":[");
	for (unsigned i = 0; i < BATCH_GETS; i++) {
		buf_str(&k->body, i > 0 ? ",{" : "{");
		add_key(k, w->key + i);
		buf_str(&k->body, "}");
	}
	buf_str(&k->body, "]}}");
}

static void batch_write(struct kinds *k, const struct bench_work *w)
{
	buf_str(&k->body, "\"RequestItems\":{\"kinds\":[");
	for (unsigned i = 0; i < BATCH_PUTS; i++) {
		buf_fmt(&k->body, "%s{\"PutRequest\":{", i > 0 ? "," : "");
		add_item(k, w->key * BATCH_PUTS + i, w->version + i);
		buf_str(&k->body, "}}");
	}
	buf_str(&k->body, "]}");
}

/*
 * SDKs give every transaction a UUID as its token.  Transactions take their items in a fixed order, so that those under
 * way do not conflict.
 */
static void transaction(struct kinds *k, const struct bench_work *w)
{
	uint64_t n = k->transactions++;

	buf_fmt(&k->body, "\"ClientRequestToken\":\"%08x-0000-4000-8000-%012llx\",\"TransactItems\":[", (unsigned)k->began_us,
	        (unsigned long long)n);
	for (unsigned i = 0; i < 2; i++) {
		buf_fmt(&k->body, "%s{\"Put\":{" TABLE ",", i > 0 ? "," : "");
		add_item(k, (2 * n + i) * STRIDE, w->version + i);
		buf_str(&k->body, "}}");
	}
	buf_str(&k->body, "]");
}

static const char *const names[] = { "get", "put", "update", "query", "scan", "batch-get", "batch-write", "transaction", NULL };

/* In the order of names. */
static const struct {
	const char *operation;
	void (*add_members)(struct kinds *k, const struct bench_work *w);
	const char *good, *bad; /* what a response must contain, and what it must not; NULL: nothing */
} requests[] = {
	{ "GetItem", get, "\"Item\"", NULL },
	{ "PutItem", put, NULL, NULL },
	{ "UpdateItem", update, NULL, NULL },
	{ "Query", query, "\"Count\":100", NULL },
	{ "Scan", scan, "\"ScannedCount\"", NULL },
	{ "BatchGetItem", batch_get, "\"text\"", "\"UnprocessedKeys\":{\"" },
	{ "BatchWriteItem", batch_write, NULL, "\"UnprocessedItems\":{\"" },
	{ "TransactWriteItems", transaction, NULL, NULL },
};

/* --- the dialect -------------------------------------------------------------------------------------------------- */

static void request(void *arg, const struct bench_work *w, struct buf *out)
{
	struct kinds *k = arg;

	buf_clear(&k->body);
	buf_str(&k->body, "{");
	requests[k->kind].add_members(k, w);
	buf_str(&k->body, "}");
	buf_fmt(out,
	        "POST / HTTP/1.1\r\nHost: %s\r\nContent-Type: application/x-amz-json-1.0\r\nContent-Length: %zu\r\n"
	        "X-Amz-Target: DynamoDB_20120810.%s\r\nX-Amz-Date: 20260101T000000Z\r\nAuthorization: AWS4-HMAC-SHA256 "
	        "Credential=BENCH/20260101/us-east-1/dynamodb/aws4_request, SignedHeaders=host, Signature=0\r\n\r\n",
	        k->authority, k->body.n, requests[k->kind].operation);
	buf_bytes(out, buf_view(&k->body));
}

static bool contains(struct bytes body, const char *text)
{
	return memmem(body.p, body.n, text, strlen(text)) != NULL;
}

static enum bench_verdict judge(void *arg, const struct bench_work *w, int status, struct bytes body,
                                char type[BENCH_ENGINE_TYPE_MAX])
{
	const struct kinds *k = arg;
	const char *good = requests[k->kind].good, *bad = requests[k->kind].bad;

	(void)w;
	if (status != 200)
		return BENCH_ENGINE_ERROR;
	if ((good == NULL || contains(body, good)) && (bad == NULL || !contains(body, bad)))
		return BENCH_ENGINE_GOOD;
	snprintf(type, BENCH_ENGINE_TYPE_MAX, "incomplete response");
	return BENCH_ENGINE_ERROR;
}

int main(int argc, char **argv)
{
	static struct bench_opts o = BENCH_OPTS_INIT;
	static struct kinds k;
	static const struct opt opts[] = {
		OPT_CHOICE(0, "kind", "KIND", "get, put, update, query, scan, batch-get, batch-write or transaction", &k.kind, names),
		BENCH_OPTS(o),
		OPT_END,
	};
	static const struct opt_usage usage = {
		.program = "kinds",
		.operands = "HOST PORT",
		.what = "measure one kind of request",
		.opts = opts,
		.operands_min = 2,
		.operands_max = 2,
	};
	struct sockaddr_storage addr;
	struct bench_dialect dialect = { &k, request, judge, bench_http_read };
	struct bench_target t = { .table = "kinds", .addr = (const struct sockaddr *)&addr, .dialect = &dialect };
	int i, code;

	log_open("kinds");
	i = opt_parse(&usage, argc, argv);
	o.items = requests[k.kind].add_members == batch_write ? ITEMS / BATCH_PUTS : ITEMS;
	k.began_us = clock_wall_us();
	t.endpoint = k.authority = mem_fmt("%s:%s", argv[i], argv[i + 1]);
	bench_plan_pool(k.pool);
	code = bench_go_find(argv[i], argv[i + 1], &addr, &t.addr_n);
	if (code == 0)
		code = bench_go(&o, &t);
	buf_fini(&k.body);
	free(k.authority);
	return code;
}
