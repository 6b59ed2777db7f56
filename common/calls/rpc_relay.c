#include "calls/rpc_relay.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "data/attr.h"
#include "proto/admin.h"

#define WRITE_ROWS_MAX 100
#define WRITE_BYTES_MAX ((size_t)512 << 10) /* the row that reaches it is the last */

void rpc_relay_fini(struct rpc_relay *r)
{
	table_fini(&r->table);
	buf_fini(&r->progress);
}

void rpc_relay_request_set(struct rpc_relay_request *q, unsigned type, struct bytes key)
{
	q->type = type;
	buf_clear(&q->key);
	buf_clear(&q->body);
	buf_bytes(&q->key, key);
}

void rpc_relay_request_fini(struct rpc_relay_request *q)
{
	buf_fini(&q->key);
	buf_fini(&q->body);
	buf_fini(&q->answer);
	buf_fini(&q->high);
}

/* --- failures ----------------------------------------------------------------------------------------------------- */

__attribute__((format(printf, 3, 4))) static enum result fail(struct rpc_relay *r, enum result result, const char *fmt,
                                                              ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(r->why, sizeof r->why, fmt, ap);
	va_end(ap);
	return result;
}

enum result rpc_relay_malformed(struct rpc_relay *r)
{
	return fail(r, RESULT_INTERNAL, "region %s has sent a malformed response", r->region);
}

static enum result refused(struct rpc_relay *r, unsigned result, struct bytes text)
{
	if (result >= RESULT_COUNT)
		return rpc_relay_malformed(r);
	if (result == RESULT_NO_TABLE)
		return fail(r, RESULT_NO_TABLE, "region %s has no replica of table %s", r->region, r->name);
	return fail(r, (enum result)result, "region %s: %.*s", r->region,
	            BYTES_ARG(text.n > 0 ? text : bytes_str(result_info(result)->name)));
}

/* All requests may be repeated, so an unknown outcome is temporary, too. */
static bool is_temporary(enum result result)
{
	return result_info(result)->retry == RESULT_ROUTER || result == RESULT_OVERLOADED ||
	       result == RESULT_UNAVAILABLE || result == RESULT_UNKNOWN || result == RESULT_THROTTLED;
}

static struct wait patience(const struct rpc_relay *r)
{
	struct wait w = wait_begin(r->patience_ms, WAIT_CLUSTER);

	w.signals = r->signals;
	return w;
}

/* --- calls -------------------------------------------------------------------------------------------------------- */

static void put_pass(const struct rpc_relay *r, const struct rpc_relay_request *q, const bool *done, size_t n,
                     struct buf *out)
{
	const struct global_member *self = global_self(&r->global);
	struct buf list = { 0 };

	for (size_t i = 0; i < n; i++) {
		struct msg_region_request m = { .name = bytes_str(r->name),
			                        .joined = self != NULL ? self->joined : 0,
			                        .indexes = r->indexes,
			                        .background = q[i].type == MSG_global_sums ||
			                                      q[i].type == MSG_global_scan,
			                        .key = buf_view(&q[i].key),
			                        .type = (uint16_t)q[i].type,
			                        .body = buf_view(&q[i].body) };

		if (!done[i])
			MSG_LIST_PUT(&list, region_request, &m, MSG_VERSION);
	}
	msg_put_region_pass(out, &(struct msg_region_pass){ bytes_str(r->region), buf_view(&list) }, MSG_VERSION);
	buf_fini(&list);
}

static enum result take_answer(struct rpc_relay *r, struct bytes *answers, struct rpc_relay_request *q)
{
	struct msg_partition partition = { .high = BYTES_NONE };
	struct msg_global_told m;
	struct bytes part;

	if (!msg_list_next(answers, &part) || !msg_get_global_told(part, &m, MSG_VERSION))
		return rpc_relay_malformed(r);
	if (m.result != RESULT_OK)
		return refused(r, m.result, m.text);
	if (q->type != MSG_global_edit && !msg_get_partition(m.partition, &partition, MSG_VERSION))
		return rpc_relay_malformed(r);
	buf_set(&q->answer, m.body);
	q->horizon = m.horizon;
	buf_set(&q->high, partition.high);
	return RESULT_OK;
}

/* Returns the first lasting failure, else the last temporary one. */
static enum result take_answers(struct rpc_relay *r, struct bytes answers, struct rpc_relay_request *q, bool *done,
                                size_t n)
{
	enum result worst = RESULT_OK;

	for (size_t i = 0; i < n && (worst == RESULT_OK || is_temporary(worst)); i++) {
		enum result one = done[i] ? RESULT_OK : take_answer(r, &answers, &q[i]);

		done[i] = one == RESULT_OK;
		worst = done[i] ? worst : one;
	}
	return worst;
}

/* One call with the requests that are not done. */
static enum result call(struct rpc_relay *r, struct rpc_relay_request *q, bool *done, size_t n)
{
	struct buf pass = { 0 }, answer = { 0 };
	struct msg_region_answer m;
	enum result result;

	put_pass(r, q, done, n, &pass);
	if (!rpc_ask(r->link, CLUSTER_RELAY, MSG_region_pass, buf_view(&pass), &answer))
		result = fail(r, RESULT_UNAVAILABLE,
		              "the ddb-relay of this host does not respond; one runs on each host with a router");
	else if (!msg_get_region_answer(buf_view(&answer), &m, MSG_VERSION))
		result = rpc_relay_malformed(r);
	else if (m.result != RESULT_OK && m.result < RESULT_COUNT && m.text.n > 0)
		result = fail(r, (enum result)m.result, "%.*s", BYTES_ARG(m.text)); /* it names the region */
	else if (m.result != RESULT_OK)
		result = refused(r, m.result, m.text);
	else
		result = take_answers(r, m.answers, q, done, n);
	buf_fini(&pass);
	buf_fini(&answer);
	return result;
}

/* --- the definition ----------------------------------------------------------------------------------------------- */

static bool is_same_replica(const struct global *a, const struct global *b)
{
	return a->id == b->id && global_self(a)->joined == global_self(b)->joined;
}

static enum result take_state(struct rpc_relay *r, struct bytes body)
{
	enum result result = RESULT_OK;
	struct table t = { .id = 0 };
	struct msg_global_state m;
	struct global g;
	uint64_t indexes;

	if (!admin_global_answer(body, &m))
		return rpc_relay_malformed(r);
	if (m.definition.n == 0)
		return refused(r, RESULT_NO_TABLE, BYTES_NONE);
	if (!table_init(&t, m.definition) || !global_init(&g, t.definition) ||
	    !attr_u64(t.definition, "IndexVersion", UINT64_MAX, &indexes))
		result = rpc_relay_malformed(r);
	else if (!global_is(&g))
		result = fail(r, RESULT_NO_TABLE, "table %s is not a global table in region %s", r->name, r->region);
	else if (r->global.id != 0 && !is_same_replica(&r->global, &g))
		result = fail(r, RESULT_NO_TABLE, "table %s was replaced in region %s", r->name, r->region);
	if (result != RESULT_OK) {
		table_fini(&t);
		return result;
	}
	table_fini(&r->table);
	r->table = t;
	r->global = g;
	r->indexes = indexes;
	buf_set(&r->progress, m.progress);
	return RESULT_OK;
}

static enum result describe_once(struct rpc_relay *r)
{
	struct rpc_relay_request q = { .type = MSG_global_edit };
	enum result result;
	bool done = false;

	msg_put_global_edit(&q.body, &(struct msg_global_edit){ .action = MSG_GLOBAL_DESCRIBE }, MSG_VERSION);
	result = call(r, &q, &done, 1);
	if (result == RESULT_OK)
		result = take_state(r, buf_view(&q.answer));
	rpc_relay_request_fini(&q);
	return result;
}

enum result rpc_relay_describe(struct rpc_relay *r)
{
	struct wait w = patience(r);
	enum result result;

	do
		result = describe_once(r);
	while (is_temporary(result) && rpc_retry(r->link, &w));
	return result;
}

enum result rpc_relay_ask(struct rpc_relay *r, struct rpc_relay_request *q, size_t n)
{
	bool done[MSG_REGION_REQUESTS_MAX] = { false };
	struct wait w = patience(r);
	enum result result;

	assert(n > 0 && n <= MSG_REGION_REQUESTS_MAX);
	do {
		result = call(r, q, done, n);
		if (result == RESULT_STALE_SCHEMA && describe_once(r) == RESULT_NO_TABLE)
			return RESULT_NO_TABLE;
	} while (is_temporary(result) && rpc_retry(r->link, &w));
	return result;
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

static int by_key_newest_first(const void *pa, const void *pb)
{
	const struct rpc_relay_row *a = pa, *b = pb;
	int order = bytes_cmp(a->row.key, b->row.key);

	return order != 0 ? order : item_version_cmp(rpc_relay_version(&b->row), rpc_relay_version(&a->row));
}

static bool is_due(const struct rpc_relay_row *row)
{
	return row->outcome != MSG_ROW_APPLIED && row->outcome != MSG_ROW_OBSOLETE;
}

/* Send due rows from *at on to the group of the first, and move *at beyond those that this group has. */
static enum result write_some(struct rpc_relay *r, struct rpc_relay_row *rows, size_t n, bool repair, size_t *at)
{
	struct rpc_relay_request q = { .type = 0 };
	size_t sent[WRITE_ROWS_MAX], count = 0;
	struct msg_global_written m;
	struct buf list = { 0 };
	enum result result;

	rpc_relay_request_set(&q, MSG_global_write, rows[*at].row.key);
	for (; *at < n && count < WRITE_ROWS_MAX && list.n < WRITE_BYTES_MAX; ++*at)
		if (is_due(&rows[*at])) {
			MSG_LIST_PUT(&list, global_row, &rows[*at].row, MSG_VERSION);
			sent[count++] = *at;
		}
	msg_put_global_write(&q.body, &(struct msg_global_write){ buf_view(&list), repair }, MSG_VERSION);
	result = rpc_relay_ask(r, &q, 1);
	if (result == RESULT_OK &&
	    (!msg_get_global_written(buf_view(&q.answer), &m, MSG_VERSION) || m.outcomes.n != count))
		result = rpc_relay_malformed(r);
	while (result == RESULT_OK && count-- > 0) {
		rows[sent[count]].outcome = (enum msg_row_outcome)m.outcomes.p[count];
		if (m.outcomes.p[count] == MSG_ROW_ELSEWHERE && count > 0)
			*at = sent[count];
	}
	buf_fini(&list);
	rpc_relay_request_fini(&q);
	return result;
}

static size_t next_due(const struct rpc_relay_row *rows, size_t n, size_t at)
{
	while (at < n && !is_due(&rows[at]))
		at++;
	return at;
}

enum result rpc_relay_write(struct rpc_relay *r, struct rpc_relay_row *rows, size_t n, bool repair)
{
	enum result result = RESULT_OK;
	struct wait w = patience(r);

	if (n > 0)
		qsort(rows, n, sizeof *rows, by_key_newest_first);
	for (size_t i = 0; i < n; i++)
		rows[i].outcome = i > 0 && bytes_eq(rows[i - 1].row.key, rows[i].row.key) ? MSG_ROW_OBSOLETE
		                                                                          : MSG_ROW_ELSEWHERE;
	do {
		for (size_t at = next_due(rows, n, 0); at < n && result == RESULT_OK; at = next_due(rows, n, at))
			result = write_some(r, rows, n, repair, &at);
	} while (result == RESULT_OK && next_due(rows, n, 0) < n && rpc_retry(r->link, &w));
	return result;
}
