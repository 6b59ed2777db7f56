/* Each step for a table is an inner request.  So it has a deadline of its own, and its refusal comes back here. */
#include "op/testing/op_reset.h"

#include <stdlib.h>

#include "api/api_admin.h"
#include "api/api_answer.h"
#include "api/api_audit.h"
#include "api/api_namespace.h"
#include "base/clock.h"
#include "base/mem.h"
#include "data/global.h"
#include "op/table/op_table_settings.h"
#include "op/testing/op_reset_items.h"
#include "route/pause.h"
#include "seed/seed.h"

#define LIST_PAGE 100
#define POLL_MS 10     /* while a table is not ready */
#define ANSWER_MS 1000 /* reserved for the last answer of autoadmin */

struct reset;

struct target {
	struct reset *reset;
	struct bytes name; /* owned */
	bool gone;         /* somebody else has dropped it */
};

struct reset {
	struct api_req *q;
	bool drop;
	bool seed;  /* load the seed of the namespace afterwards, if it has one */
	bool named; /* the request names the tables, so they must exist */
	struct target *table;
	size_t n;
	bool checked;         /* all tables have passed the check, and the changes have begun */
	size_t next, running; /* the first table for which this phase has not begun; steps in progress */
	uint64_t deleted;     /* items */
	enum result failed;   /* of the first step that failed */
	struct buf why;
};

static void free_reset(void *own)
{
	struct reset *r = own;

	for (size_t i = 0; i < r->n; i++)
		free((void *)r->table[i].name.p);
	free(r->table);
	buf_fini(&r->why);
	free(r);
}

static void add_table(struct reset *r, struct bytes name)
{
	MEM_PUSH(r->table, r->n, (struct target){ .reset = r, .name = bytes_copy(name) });
}

/* --- the steps for one table -------------------------------------------------------------------------------------- */

static void describe(void *step);

static void end_step(struct api_req *step)
{
	api_inner_end(step, &(struct api_outcome){ .result = RESULT_OK });
}

static void wait_for_table(struct api_req *step)
{
	if (clock_ms() + POLL_MS < step->deadline_ms)
		pause_for(step->r->loop, POLL_MS, describe, step);
	else
		api_refuse(step, RESULT_IN_USE, "it is still being created or updated. Try again when it is ACTIVE");
}

/* A backup that has not read the table yet would find it empty. */
static void wait_for_jobs(struct api_req *step, struct bytes refusal)
{
	if (clock_ms() + ANSWER_MS < step->deadline_ms)
		pause_for(step->r->loop, POLL_MS, describe, step);
	else
		api_fail(step, RESULT_IN_USE, refusal);
}

static void on_emptied(void *arg, enum result result, struct bytes text, uint64_t deleted)
{
	struct api_req *step = arg;
	struct target *t = step->outcome_arg;

	t->reset->deleted += deleted;
	if (deleted > 0)
		step->deadline_ms = clock_ms() + ROUTER_DEADLINE_MS;
	if (result == RESULT_OK)
		end_step(step);
	else if (result == RESULT_NO_TABLE || result == RESULT_STALE_SCHEMA)
		wait_for_table(step);
	else
		api_fail(step, result, text);
}

/* memds learns of a table after autoadmin. */
static void on_fetched(void *arg, enum result result, struct route_table *t)
{
	struct api_req *step = arg;

	if (result == RESULT_NO_TABLE || (result == RESULT_OK && !route_serves(t)))
		wait_for_table(step);
	else if (result != RESULT_OK)
		api_fail(step, result, BYTES_NONE);
	else
		op_reset_items(step, t, on_emptied, step);
}

static void empty_table(struct api_req *step)
{
	api_namespace_fetch(step, step->m[API_TABLE_NAME].s, BYTES_NONE, on_fetched, step);
}

/* NULL if the table may be reset. */
static const char *refusal_of(const struct reset *r, const struct table *t)
{
	struct global g;

	if (global_init(&g, t->definition) && global_is(&g))
		return "it is a global table, and a reset would delete its items in all regions. Remove its replicas, "
		       "or name only other tables";
	if (t->restoring)
		return "it is being restored or imported. Try again when it is ACTIVE";
	if (r->drop && op_table_settings_protected(t->definition))
		return "it is protected against deletion. Turn that off, or empty the table instead";
	return NULL;
}

static void judge(struct api_req *step, const struct table *table)
{
	const struct reset *r = ((struct target *)step->outcome_arg)->reset;
	const char *refusal = refusal_of(r, table);

	if (refusal != NULL)
		api_fail(step, table->restoring ? RESULT_IN_USE : RESULT_INVALID, bytes_str(refusal));
	else if (table->status != TABLE_ACTIVE && (r->drop || table->status != TABLE_UPDATING))
		wait_for_table(step);
	else if (r->checked)
		empty_table(step);
	else
		end_step(step);
}

static void on_described(struct api_req *step, enum result result, const struct msg_admin_done *m)
{
	struct route_table *t = result == RESULT_OK ? route_table_new(m->body) : NULL;

	if (t != NULL && m->more)
		wait_for_jobs(step, m->text);
	else if (t != NULL)
		judge(step, &t->table);
	else if (result == RESULT_NO_TABLE)
		api_refuse(step, result, "there is no such table");
	else
		api_fail(step, result == RESULT_OK ? RESULT_INTERNAL : result, m->text);
	route_release(t);
}

static void describe(void *step)
{
	struct api_req *q = step;

	api_admin(q, admin_describe(q->m[API_TABLE_NAME].s), on_described);
}

/* --- all tables --------------------------------------------------------------------------------------------------- */

static void proceed(struct reset *r);

static void note_failure(struct reset *r, struct bytes table, enum result result, struct bytes text)
{
	const char *usual = result_info(result)->message;

	if (r->failed != RESULT_OK)
		return;
	r->failed = result;
	if (text.n == 0 && usual != NULL)
		text = bytes_str(usual);
	buf_fmt(&r->why, "%s. Table %.*s: %.*s", r->checked ? "The reset is incomplete" : "Nothing was reset",
	        BYTES_ARG(table), BYTES_ARG(text));
}

static void on_step_ended(void *arg, const struct api_outcome *o)
{
	struct target *t = arg;
	struct reset *r = t->reset;

	if (o->result == RESULT_NO_TABLE && (r->checked || !r->named))
		t->gone = true;
	else if (o->result != RESULT_OK)
		note_failure(r, t->name, o->result, o->text);
	r->running--;
	proceed(r);
}

/* No step ends before this function returns. */
static void begin_step(struct reset *r, struct target *t)
{
	bool drops = r->checked && r->drop;
	struct api_req *step = api_inner(r->q, drops ? "DeleteTable" : r->q->op->name, on_step_ended, t);

	step->m[API_TABLE_NAME] = (struct api_value){ .given = true, .s = t->name };
	step->deadline_ms = clock_ms() + ROUTER_DEADLINE_MS;
	r->running++;
	if (r->checked)
		api_audit_changing(r->q, t->name, drops ? "dropped the tables" : "deleted all items");
	if (drops)
		step->op->run(step);
	else if (r->checked)
		empty_table(step);
	else
		describe(step);
}

static void answer(struct api_req *q)
{
	const struct reset *r = q->own;
	struct json_write *w = api_begin(q);

	json_put_array(w, "TableNames");
	for (size_t i = 0; i < r->n; i++)
		if (!r->table[i].gone)
			json_write_string(w, r->table[i].name);
	json_write_array_end(w);
	if (!r->drop)
		json_put_u64(w, "DeletedItems", r->deleted);
	api_end(q);
}

static void seed_and_answer(struct reset *r)
{
	struct buf names = { 0 };

	for (size_t i = 0; r->named && i < r->n; i++)
		buf_fmt(&names, "%.*s\n", BYTES_ARG(r->table[i].name));
	seed_again(r->q, buf_view(&names), answer);
	buf_fini(&names);
}

static void proceed(struct reset *r)
{
	/* A client that has given up may be in its next test, whose items must stay. */
	if (r->next < r->n && http_gone(r->q->http))
		note_failure(r, r->table[r->next].name, RESULT_UNAVAILABLE, BYTES_LIT(OP_RESET_ITEMS_CLIENT_GONE));
	for (; r->failed == RESULT_OK && r->next < r->n && r->running < OP_RESET_PARALLEL_MAX; r->next++)
		if (!r->table[r->next].gone)
			begin_step(r, &r->table[r->next]);
	if (r->running > 0)
		return;
	if (r->failed != RESULT_OK) {
		api_fail(r->q, r->failed, buf_view(&r->why));
	} else if (r->checked && r->seed) {
		seed_and_answer(r);
	} else if (r->checked) {
		answer(r->q);
	} else {
		r->checked = true;
		r->next = 0;
		proceed(r);
	}
}

static void on_listed(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct reset *r = q->own;
	struct bytes names = m->body, name;

	if (result != RESULT_OK) {
		api_fail(q, result, m->text);
		return;
	}
	while (msg_list_next(&names, &name))
		add_table(r, name);
	if (m->more && m->body.n > 0)
		api_admin(q, admin_limited(admin_list(r->table[r->n - 1].name), LIST_PAGE), on_listed);
	else
		proceed(r);
}

/* --- the request -------------------------------------------------------------------------------------------------- */

static int compare_targets(const void *a, const void *b)
{
	return bytes_cmp(((const struct target *)a)->name, ((const struct target *)b)->name);
}

/* Sort the tables, and keep one of each name. */
static void sort_tables(struct reset *r)
{
	size_t kept = 1;

	qsort(r->table, r->n, sizeof *r->table, compare_targets);
	for (size_t i = 1; i < r->n; i++) {
		if (bytes_eq(r->table[i].name, r->table[kept - 1].name))
			free((void *)r->table[i].name.p);
		else
			r->table[kept++] = r->table[i];
	}
	r->n = kept;
}

static bool read_names(struct reset *r, struct json_read *json)
{
	if (json->token != JSON_ARRAY)
		return false;
	while (json_read_next(json) == JSON_STRING && table_name_ok(json->str) && r->n < ROUTER_TABLES_MAX)
		add_table(r, json->str);
	if (json->token != JSON_ARRAY_END || r->n == 0)
		return false;
	sort_tables(r);
	return true;
}

/* Returns NULL, or what is wrong.  No member is skipped: a misspelt TableNames would reset all tables. */
static const char *read_request(struct reset *r, struct json_read *json)
{
	while (json_read_next(json) == JSON_KEY) {
		struct bytes name = json->str;
		bool *flag = bytes_is(name, "Drop") ? &r->drop : bytes_is(name, "Seed") ? &r->seed : NULL;

		json_read_next(json);
		if (bytes_is(name, "TableNames")) {
			r->named = true;
			if (!read_names(r, json))
				return "TableNames must be a list of one name or more, each of 3 to 255 letters, "
				       "digits and . - _; leave it out to reset all tables";
		} else if (flag == NULL) {
			return "A reset has only the members TableNames, Drop and Seed";
		} else if (json->token == JSON_TRUE || json->token == JSON_FALSE) {
			*flag = json->token == JSON_TRUE;
		} else {
			return flag == &r->drop ? "Drop must be true or false" : "Seed must be true or false";
		}
	}
	return NULL;
}

static void begin(struct api_req *q)
{
	struct reset *r = q->own;

	if (r->named)
		proceed(r);
	else
		api_admin(q, admin_limited(admin_list(BYTES_NONE), LIST_PAGE), on_listed);
}

void op_reset(struct api_req *q)
{
	struct reset *r = mem_new(sizeof *r);
	const char *wrong;

	r->q = q;
	r->seed = true;
	q->own = r;
	q->own_free = free_reset;
	wrong = read_request(r, &q->json);
	if (wrong != NULL)
		api_fail(q, RESULT_INVALID, bytes_str(wrong));
	else
		seed_await(q, begin);
}
