/*
 * ExecuteStatement.  A NextToken is, in base64: u8 version = 1, 16 bytes of a hash of the statement and its parameters,
 * varint index of the read (partiql_plan), and ExclusiveStartKey as an item, or nothing.
 */
#include "api/api_answer.h"
#include "op/partiql/op_partiql.h"

#include <assert.h>
#include <stdlib.h>

#include "base/hash.h"
#include "base/mem.h"

#define VERSION 1
#define HASH_N 16

/* clang-format off */
const uint16_t op_partiql_members[] = {
	API_STATEMENT | API_REQUIRED, API_PARAMETERS, API_CONSISTENT_READ,          API_NEXT_TOKEN,
	API_RETURN_CONSUMED_CAPACITY, API_LIMIT,      API_RETURN_VALUES_ON_FAILURE, API_NO_MEMBER,
};
/* clang-format on */

/* --- NextToken ---------------------------------------------------------------------------------------------------- */

static void append_statement_hash(const struct op_partiql_given *g, struct buf *out)
{
	uint8_t digest[HASH_SHA256_BYTES], n[8];
	struct hash_sha256 sha;

	store_u64(n, g->text.n);
	hash_sha256_init(&sha);
	hash_sha256_add(&sha, (struct bytes){ n, sizeof n });
	hash_sha256_add(&sha, (struct bytes){ g->text.p, g->text.n });
	hash_sha256_add(&sha, (struct bytes){ g->bytes.p, g->bytes.n });
	hash_sha256_end(&sha, digest);
	buf_put(out, digest, HASH_N);
}

static void write_token(struct json_write *w, const struct op_partiql_run *r)
{
	struct buf token = { 0 };

	buf_u8(&token, VERSION);
	append_statement_hash(r->given, &token);
	buf_varint(&token, r->at);
	buf_bytes(&token, buf_view(&r->start));
	json_write_name(w, "NextToken");
	json_write_base64(w, buf_view(&token));
	buf_fini(&token);
}

static bool read_token(struct op_partiql_run *r, struct bytes text)
{
	uint8_t *bytes = mem_new(json_base64_size(text) + 1);
	struct buf wanted = { 0 };
	size_t n = 0;
	bool ok = json_base64_decode(text, bytes, &n);
	struct cur c = cur_of((struct bytes){ bytes, n });

	append_statement_hash(r->given, &wanted);
	ok = ok && cur_u8(&c) == VERSION && bytes_eq(cur_bytes(&c, HASH_N), buf_view(&wanted));
	r->at = cur_varint(&c);
	ok = ok && !c.bad && r->at < PARTIQL_READS_MAX && (cur_rest(&c).n == 0 || item_check(cur_rest(&c)));
	if (ok)
		buf_bytes(&r->start, cur_rest(&c));
	buf_fini(&wanted);
	free(bytes);
	return ok;
}

/* --- the answer --------------------------------------------------------------------------------------------------- */

static void write_items(struct json_write *w, struct bytes items)
{
	struct cur c = cur_of(items);

	json_put_array(w, "Items");
	while (c.p < c.end && !c.bad) {
		struct bytes item = cur_lenbytes(&c);

		if (!c.bad)
			djson_write_item(w, item);
	}
	json_write_array_end(w);
}

static void refuse(struct api_req *q, const struct op_partiql_run *r)
{
	struct cur c = cur_of(buf_view(&r->items));

	if (r->result == RESULT_CONDITION_FAILED && r->items.n > 0)
		api_fail_item(q, r->result, cur_lenbytes(&c));
	else
		api_fail(q, r->result, buf_view(&r->text));
}

static void on_executed(struct op_partiql *all)
{
	struct op_partiql_run *r = all->run;
	struct api_req *q = all->q;
	struct json_write *w;

	if (r->result != RESULT_OK) {
		refuse(q, r);
		return;
	}
	w = api_begin(q);
	write_items(w, buf_view(&r->items));
	if (r->unfinished) {
		if (r->last_key.n > 0) {
			json_write_name(w, "LastEvaluatedKey");
			djson_write_item(w, buf_view(&r->last_key));
		}
		write_token(w, r);
	}
	api_consumed(w, q, r->table_name, &r->table->indexes, &r->units);
	api_end(q);
}

static void on_prepared(struct op_partiql *all)
{
	op_partiql_start(all, on_executed);
}

void op_partiql(struct api_req *q)
{
	struct op_partiql *all = q->own;
	int64_t limit = q->m[API_LIMIT].given ? q->m[API_LIMIT].i : 0;

	op_partiql_runs(all);
	all->run->limit = limit > UINT32_MAX ? UINT32_MAX : (uint32_t)limit;
	if (q->m[API_NEXT_TOKEN].given && !read_token(all->run, q->m[API_NEXT_TOKEN].s))
		api_refuse(q, RESULT_INVALID, "Invalid NextToken");
	else
		op_partiql_prepare(all, on_prepared);
}
