#include "op/table/op_insights.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/api_admin.h"
#include "api/api_answer.h"
#include "base/clock.h"
#include "base/mem.h"
#include "data/attr.h"
#include "data/table.h"
#include "json/pjson.h"
#include "op/table/op_index.h"
#include "op/table/op_table.h"
#include "op/table/op_table_settings.h"

#define GLOBAL_INDEXES "GlobalSecondaryIndexes"
#define ALL_KEYS "ACCESSED_AND_THROTTLED_KEYS" /* the default mode */
#define PAGE_RESULTS_MAX 100
#define PAGE_TABLES_MAX 100 /* a page of the list ends after so many tables, even if it is empty */

const uint16_t op_insights_describe_members[] = { API_TABLE_NAME, API_INDEX_NAME, API_NO_MEMBER };
const uint16_t op_insights_list_members[] = { API_TABLE_NAME, API_NEXT_TOKEN, API_MAX_RESULTS, API_NO_MEMBER };
const uint16_t op_insights_update_members[] = { API_TABLE_NAME, API_INDEX_NAME, API_INSIGHTS_ACTION | API_REQUIRED,
	                                        API_INSIGHTS_MODE, API_NO_MEMBER };

/* The definition, or the map of the index that the request names.  False: the table has no such global index. */
static bool find_owner(const struct api_req *q, struct bytes definition, struct bytes *owner)
{
	*owner = q->m[API_INDEX_NAME].given ? op_index_in(definition, q->m[API_INDEX_NAME].s) : definition;
	return item_count(*owner) > 0;
}

static struct bytes switch_of(struct bytes owner)
{
	return attr_map(owner, TABLE_INSIGHTS);
}

static bool is_enabled(struct bytes owner)
{
	return attr_is(switch_of(owner), "Enabled", ITEM_TRUE);
}

/* The members that all three operations have. */
static void write_summary(struct json_write *w, struct bytes table, struct bytes owner, const char *status)
{
	json_put_string(w, "TableName", table);
	pjson_write_member(w, owner, "IndexName", "IndexName");
	json_put_str(w, "ContributorInsightsStatus", status);
	pjson_write_member(w, switch_of(owner), "Mode", "ContributorInsightsMode");
}

/* --- describe ----------------------------------------------------------------------------------------------------- */

static bool has_sort_key(struct bytes owner)
{
	struct bytes schema;
	struct value part;

	attr_list(owner, "KeySchema", &schema);
	for (struct item_iter it = item_iter(schema); item_next_value(&it, &part);)
		if (bytes_is(attr_string(part.body, "KeyType"), "RANGE"))
			return true;
	return false;
}

/* The names that the rules would have in CloudWatch. */
static void write_rules(struct api_req *q, struct json_write *w, struct bytes owner)
{
	static const struct {
		const char *name;
		bool of_sort_keys, of_accesses;
	} kinds[] = { { "PKC", false, true }, { "SKC", true, true }, { "PKT", false, false }, { "SKT", true, false } };
	bool sort_keys = has_sort_key(owner), accesses = bytes_is(attr_string(switch_of(owner), "Mode"), ALL_KEYS);
	struct buf rule = { 0 };

	json_put_array(w, "ContributorInsightsRuleList");
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
		if ((kinds[i].of_sort_keys && !sort_keys) || (kinds[i].of_accesses && !accesses))
			continue;
		buf_clear(&rule);
		buf_fmt(&rule, "DynamoDBContributorInsights-%s-%.*s-", kinds[i].name,
		        BYTES_ARG(q->m[API_TABLE_NAME].s));
		if (q->m[API_INDEX_NAME].given)
			buf_fmt(&rule, "%.*s-", BYTES_ARG(q->m[API_INDEX_NAME].s));
		buf_fmt(&rule, "%" PRIu64, attr_time(switch_of(owner), "Changed"));
		json_write_string(w, buf_view(&rule));
	}
	json_write_array_end(w);
	buf_fini(&rule);
}

static void answer_description(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct json_write *w;
	struct bytes owner;

	if (!op_table_definition_ok(q, result, m))
		return;
	if (!find_owner(q, m->body, &owner)) {
		api_fail(q, RESULT_NO_TABLE, BYTES_NONE);
		return;
	}
	w = api_begin(q);
	write_summary(w, q->m[API_TABLE_NAME].s, owner, is_enabled(owner) ? "ENABLED" : "DISABLED");
	pjson_write_member(w, switch_of(owner), "Changed", "LastUpdateDateTime");
	if (is_enabled(owner))
		write_rules(q, w, owner);
	api_end(q);
}

void op_insights_describe(struct api_req *q)
{
	api_admin(q, admin_describe(q->m[API_TABLE_NAME].s), answer_description);
}

/* --- update ------------------------------------------------------------------------------------------------------- */

static bool enables(const struct api_req *q)
{
	return api_is(q, API_INSIGHTS_ACTION, "ENABLE");
}

static void put_switch(struct item_build *b, const struct api_req *q, struct bytes owner)
{
	struct bytes mode = q->m[API_INSIGHTS_MODE].s;

	if (!q->m[API_INSIGHTS_MODE].given && !enables(q))
		mode = attr_string(switch_of(owner), "Mode");
	attr_put_open(b, TABLE_INSIGHTS, ITEM_M);
	attr_put_bool(b, "Enabled", enables(q));
	attr_put_s(b, "Mode", mode.n > 0 ? mode : BYTES_LIT(ALL_KEYS));
	attr_put_time(b, "Changed", clock_wall_us() / 1000);
	item_build_close(b);
}

/* All global indexes, with a new switch in the one that the request names. */
static void put_index_switches(struct item_build *b, const struct api_req *q, struct bytes definition)
{
	struct bytes list, name;
	struct value index, v;

	attr_list(definition, GLOBAL_INDEXES, &list);
	attr_put_open(b, GLOBAL_INDEXES, ITEM_L);
	for (struct item_iter indexes = item_iter(list); item_next_value(&indexes, &index);) {
		if (!bytes_eq(attr_string(index.body, "IndexName"), q->m[API_INDEX_NAME].s)) {
			item_build_raw(b, index.raw);
			continue;
		}
		item_build_open(b, ITEM_M);
		for (struct item_iter it = item_iter(index.body); item_next_pair(&it, &name, &v);)
			if (!bytes_is(name, TABLE_INSIGHTS))
				item_build_name(b, name), item_build_raw(b, v.raw);
		put_switch(b, q, index.body);
		item_build_close(b);
	}
	item_build_close(b);
}

static enum result change_insights(struct api_req *q, struct bytes definition)
{
	const char *status = q->m[API_INDEX_NAME].given ? "IndexStatus" : TABLE_STATUS;
	struct bytes owner;

	if (!find_owner(q, definition, &owner))
		return RESULT_NO_TABLE;
	if (enables(q) && !bytes_is(attr_string(owner, status), "ACTIVE")) {
		buf_fmt(&q->failed,
		        "Table or Index is not in a valid state to update Key Access Insights: %s must be ACTIVE to "
		        "enable ContributorInsights.",
		        status);
		return RESULT_INVALID;
	}
	op_table_settings_begin(&q->item, definition);
	if (q->m[API_INDEX_NAME].given)
		put_index_switches(&q->item, q, definition);
	else
		put_switch(&q->item, q, definition);
	item_build_close(&q->item);
	return RESULT_OK;
}

/* The change is complete, but DynamoDB's answer never says so. */
static void on_insights_changed(struct api_req *q, struct bytes definition)
{
	struct bytes owner;

	find_owner(q, definition, &owner);
	write_summary(api_begin(q), q->m[API_TABLE_NAME].s, owner, enables(q) ? "ENABLING" : "DISABLING");
	api_end(q);
}

void op_insights_update(struct api_req *q)
{
	op_table_edit(q, q->m[API_TABLE_NAME].s, change_insights, on_insights_changed);
}

/* --- list --------------------------------------------------------------------------------------------------------- */

/* The switches of a table are in the order of their ids: 0 for the table's own, else the index's. */
struct position {
	struct bytes table;
	uint64_t id;
};

struct listing {
	struct buf names;   /* of the tables of this page, each with its length */
	struct cur rest;    /* those after at.table */
	bool more;          /* there are tables after them */
	struct position at; /* of the next switch to look at */
	struct buf found;   /* for each enabled switch: the table's name and the owner, each with its length */
	int64_t room;       /* for further ones */
};

static void free_listing(void *own)
{
	struct listing *l = own;

	buf_fini(&l->names);
	buf_fini(&l->found);
	free(l);
}

/* A token is "TABLE/ID". */
static bool read_token(struct bytes token, struct position *at)
{
	const uint8_t *slash = token.n > 0 ? memchr(token.p, '/', token.n) : NULL;
	struct num id;

	if (slash == NULL)
		return false;
	at->table = (struct bytes){ token.p, (size_t)(slash - token.p) };
	return table_name_ok(at->table) &&
	       num_parse(&id, (struct bytes){ slash + 1, token.n - at->table.n - 1 }) == NUM_OK &&
	       num_to_u64(&id, &at->id);
}

static void answer_page(struct api_req *q, bool more)
{
	const struct listing *l = q->own;
	struct json_write *w = api_begin(q);
	struct buf token = { 0 };

	json_put_array(w, "ContributorInsightsSummaries");
	for (struct cur c = cur_of(buf_view(&l->found)); !cur_done(&c);) {
		struct bytes table = cur_lenbytes(&c), owner = cur_lenbytes(&c);

		json_write_object(w);
		write_summary(w, table, owner, "ENABLED");
		json_write_object_end(w);
	}
	json_write_array_end(w);
	if (more) {
		buf_fmt(&token, "%.*s/%" PRIu64, BYTES_ARG(l->at.table), l->at.id);
		json_put_string(w, "NextToken", buf_view(&token));
	}
	buf_fini(&token);
	api_end(q);
}

/* False: the page has no room for this switch. */
static bool take_switch(struct listing *l, struct bytes owner, uint64_t id)
{
	if (id < l->at.id || !is_enabled(owner))
		return true;
	if (l->room == 0)
		return false;
	buf_lenbytes(&l->found, l->at.table);
	buf_lenbytes(&l->found, owner);
	l->room--;
	l->at.id = id + 1;
	return true;
}

static bool take_table(struct listing *l, struct bytes definition)
{
	bool fits = take_switch(l, definition, 0);
	struct bytes list;
	struct value index;

	attr_list(definition, GLOBAL_INDEXES, &list);
	for (struct item_iter it = item_iter(list); fits && item_next_value(&it, &index);)
		fits = take_switch(l, index.body, attr_number(index.body, "Id"));
	return fits;
}

static void next_table(struct api_req *q);

static void on_described(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	bool deleted = result == RESULT_NO_TABLE && !q->m[API_TABLE_NAME].given;

	if (!deleted && !op_table_definition_ok(q, result, m))
		return;
	if (deleted || take_table(q->own, m->body))
		next_table(q);
	else
		answer_page(q, true);
}

static void describe_table(struct api_req *q)
{
	const struct listing *l = q->own;

	api_admin(q, admin_describe(l->at.table), on_described);
}

static void next_table(struct api_req *q)
{
	struct listing *l = q->own;
	struct bytes name = cur_done(&l->rest) ? BYTES_NONE : cur_lenbytes(&l->rest);

	if (name.n == 0) {
		answer_page(q, l->more);
		return;
	}
	l->at = (struct position){ .table = name };
	describe_table(q);
}

static void on_listed(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct listing *l = q->own;

	if (result != RESULT_OK) {
		api_fail(q, result, m->text);
		return;
	}
	buf_bytes(&l->names, m->body);
	l->rest = cur_of(buf_view(&l->names));
	l->more = m->more;
	if (l->at.table.n > 0)
		describe_table(q);
	else
		next_table(q);
}

void op_insights_list(struct api_req *q)
{
	const struct api_value *table = &q->m[API_TABLE_NAME], *token = &q->m[API_NEXT_TOKEN];
	struct listing *l = mem_new(sizeof *l);

	q->own = l;
	q->own_free = free_listing;
	l->at.table = table->s;
	l->room = q->m[API_MAX_RESULTS].i > 0 ? q->m[API_MAX_RESULTS].i : PAGE_RESULTS_MAX;
	if (token->given && (!read_token(token->s, &l->at) || (table->given && !bytes_eq(l->at.table, table->s))))
		api_refuse(q, RESULT_INVALID, "Invalid NextToken: it is not from an earlier page of this list");
	else if (table->given)
		describe_table(q);
	else
		api_admin(q, admin_limited(admin_list(l->at.table), PAGE_TABLES_MAX), on_listed);
}
