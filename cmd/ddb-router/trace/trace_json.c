#include "trace/trace_json.h"

/* Read the next member of an object up to the first token of its value. */
static bool next_member(struct json_read *j, struct bytes *name)
{
	if (json_read_next(j) != JSON_KEY)
		return false;
	*name = j->str;
	return json_read_next(j) != JSON_ERROR;
}

static bool next_element(struct json_read *j)
{
	return json_read_next(j) != JSON_ARRAY_END && j->token != JSON_ERROR;
}

/* Is the value an object, or an array?  If not, it is skipped. */
static bool enter(struct json_read *j, enum json_token token)
{
	if (j->token == token)
		return true;
	json_read_skip(j);
	return false;
}

static uint32_t count_elements(struct json_read *j)
{
	uint32_t n = 0;

	for (bool in = enter(j, JSON_ARRAY); in && next_element(j); json_read_skip(j))
		n++;
	return n;
}

/* The entries of one table of a batch: a list, or an object with the list Keys. */
static uint32_t count_entries(struct json_read *j)
{
	struct bytes name;
	uint32_t n = 0;

	if (j->token != JSON_OBJECT)
		return count_elements(j);
	while (next_member(j, &name)) {
		uint32_t elements = count_elements(j);

		if (bytes_is(name, "Keys"))
			n = elements;
	}
	return n;
}

/* --- requests ----------------------------------------------------------------------------------------------------- */

struct tables {
	void (*add)(void *arg, struct bytes name);
	void *arg;
};

static void read_batch(struct trace_json_request *r, const struct tables *tables)
{
	struct json_read *j = &r->json;
	struct bytes name;

	for (bool in = enter(j, JSON_OBJECT); in && next_member(j, &name);) {
		tables->add(tables->arg, name);
		r->writes += count_elements(j); /* those of a BatchGetItem are no list */
	}
}

static bool is_list_of_requests(struct bytes name)
{
	return bytes_is(name, "TransactItems") || bytes_is(name, "Statements") || bytes_is(name, "TransactStatements");
}

/* The request, or a part of a transaction or of a batch of statements.  The reader limits the depth. */
static void read_request(struct trace_json_request *r, const struct tables *tables)
{
	struct json_read *j = &r->json;
	struct bytes name;

	for (bool in = enter(j, JSON_OBJECT); in && next_member(j, &name);) {
		bool writes = bytes_is(name, "Put") || bytes_is(name, "Update") || bytes_is(name, "Delete");

		if (bytes_is(name, "TableName") && j->token == JSON_STRING) {
			tables->add(tables->arg, j->str);
		} else if (bytes_is(name, "Statement") && j->token == JSON_STRING && r->statement.n == 0) {
			r->statement = j->str;
		} else if (bytes_is(name, "RequestItems")) {
			read_batch(r, tables);
		} else if (is_list_of_requests(name) && j->token == JSON_ARRAY) {
			while (next_element(j))
				read_request(r, tables);
		} else if (writes || bytes_is(name, "Get") || bytes_is(name, "ConditionCheck")) {
			r->writes += writes && j->token == JSON_OBJECT;
			read_request(r, tables);
		} else {
			json_read_skip(j);
		}
	}
}

void trace_json_request_init(struct trace_json_request *r, struct bytes text,
                             void (*table)(void *arg, struct bytes name), void *arg)
{
	*r = (struct trace_json_request){ .writes = 0 };
	json_read_init(&r->json, text, JSON_DEPTH_MAX);
	json_read_next(&r->json);
	read_request(r, &(struct tables){ table, arg });
}

void trace_json_request_fini(struct trace_json_request *r)
{
	json_read_fini(&r->json);
}

/* --- answers ------------------------------------------------------------------------------------------------------ */

static uint32_t read_count(struct json_read *j)
{
	uint64_t n;

	return enter(j, JSON_NUMBER) && bytes_u64(j->str, UINT32_MAX, &n) ? (uint32_t)n : 0;
}

/* The entries of all tables of a batch. */
static uint32_t count_by_table(struct json_read *j)
{
	struct bytes name;
	uint32_t n = 0;

	for (bool in = enter(j, JSON_OBJECT); in && next_member(j, &name);)
		n += count_entries(j);
	return n;
}

/* Responses as a list: each may have an Item, or the Error of a statement. */
static void read_responses(struct trace_json_answer *a)
{
	struct json_read *j = &a->json;
	struct bytes name;

	while (next_element(j)) {
		for (bool in = enter(j, JSON_OBJECT); in && next_member(j, &name); json_read_skip(j)) {
			a->items += bytes_is(name, "Item");
			a->unprocessed += bytes_is(name, "Error");
		}
	}
}

static void read_member(struct trace_json_answer *a, struct bytes name)
{
	struct json_read *j = &a->json;

	if (bytes_is(name, "Items") || bytes_is(name, "SearchResults") || bytes_is(name, "Records")) {
		a->items = count_elements(j);
	} else if (bytes_is(name, "Count")) {
		a->items = read_count(j);
	} else if (bytes_is(name, "ScannedCount")) {
		a->scanned = read_count(j);
	} else if (bytes_is(name, "Responses") && j->token == JSON_ARRAY) {
		read_responses(a);
	} else if (bytes_is(name, "Responses")) {
		a->items = count_by_table(j);
	} else if (bytes_is(name, "UnprocessedItems") || bytes_is(name, "UnprocessedKeys")) {
		a->unprocessed = count_by_table(j);
	} else if ((bytes_is(name, "message") || bytes_is(name, "Message")) && j->token == JSON_STRING) {
		a->message = j->str;
	} else {
		a->items += bytes_is(name, "Item");
		json_read_skip(j);
	}
}

void trace_json_answer_init(struct trace_json_answer *a, struct bytes text)
{
	struct json_read *j = &a->json;
	struct bytes name;

	*a = (struct trace_json_answer){ .items = 0 };
	json_read_init(j, text, JSON_DEPTH_MAX);
	if (json_read_next(j) != JSON_OBJECT)
		return;
	while (next_member(j, &name))
		read_member(a, name);
}

void trace_json_answer_fini(struct trace_json_answer *a)
{
	json_read_fini(&a->json);
}
