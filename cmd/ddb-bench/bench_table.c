#include "bench_table.h"

#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "json/json_list.h"
#include "json/json_member.h"

/* The parts of DescribeTable's answer that we check. */
struct table {
	bool active;
	bool hash_only;
	unsigned indexes; /* global ones */
	char *key_name;
	bool key_is_string;
};

static bool read_table(struct bytes body, struct table *t)
{
	struct bytes table = json_member_find(body, BYTES_LIT("Table")), x;

	*t = (struct table){ .hash_only = true };
	t->active = json_member_is(table, "TableStatus", "ACTIVE") || json_member_is(table, "TableStatus", "UPDATING");
	for (struct json_list l = json_list_in(table, "KeySchema"); json_list_next(&l, &x);)
		if (!json_member_is(x, "KeyType", "HASH"))
			t->hash_only = false;
		else if (t->key_name == NULL)
			t->key_name = json_member_text(x, "AttributeName");
	if (t->key_name == NULL)
		return false;
	for (struct json_list l = json_list_in(table, "AttributeDefinitions"); json_list_next(&l, &x);)
		t->key_is_string |= json_member_is(x, "AttributeName", t->key_name) &&
		                    json_member_is(x, "AttributeType", "S");
	for (struct json_list l = json_list_in(table, "GlobalSecondaryIndexes"); json_list_next(&l, &x);)
		t->indexes++;
	return true;
}

static int create_table(struct client *c, struct bytes name, unsigned indexes, struct client_answer *a)
{
	struct buf body = { 0 };
	const char *comma = "";

	buf_str(&body, "{\"TableName\":");
	buf_bytes(&body, name);
	buf_str(&body, ",\"BillingMode\":\"PAY_PER_REQUEST\",\"KeySchema\":[{\"AttributeName\":\"" BENCH_TABLE_KEY_NAME
	               "\",\"KeyType\":\"HASH\"}],\"AttributeDefinitions\":[{\"AttributeName\":\"" BENCH_TABLE_KEY_NAME
	               "\",\"AttributeType\":\"S\"}");
	for (unsigned i = 1; i <= indexes; i++)
		buf_fmt(&body, ",{\"AttributeName\":\"g%u\",\"AttributeType\":\"S\"}", i);
	buf_str(&body, indexes > 0 ? "],\"GlobalSecondaryIndexes\":[" : "");
	for (unsigned i = 1; i <= indexes; i++, comma = ",")
		buf_fmt(&body,
		        "%s{\"IndexName\":\"by-g%u\",\"KeySchema\":[{\"AttributeName\":\"g%u\",\"KeyType\":\"HASH\"}],"
		        "\"Projection\":{\"ProjectionType\":\"ALL\"}}",
		        comma, i, i);
	buf_str(&body, "]}");
	client_call(c, "CreateTable", buf_view(&body), a);
	buf_fini(&body);
	/* Another process may have created the table meanwhile. */
	return a->status == 200 || strcmp(a->type, "ResourceInUseException") == 0 ? 0 : client_fail(c, a);
}

/*
 * Describe the table, and create it if it is missing.  Returns 0 and sets *active, or an exit code after logging why.
 */
static int check_table(struct client *c, const char *table, struct bytes name, unsigned indexes,
                       struct client_answer *a, char **key_name, bool *active)
{
	struct buf body = { 0 };
	struct table t;
	int code = 0;

	*active = false;
	buf_str(&body, "{\"TableName\":");
	buf_bytes(&body, name);
	buf_str(&body, "}");
	client_call(c, "DescribeTable", buf_view(&body), a);
	buf_fini(&body);
	if (a->status != 200 && strcmp(a->type, "ResourceNotFoundException") == 0)
		return create_table(c, name, indexes, a);
	if (a->status != 200)
		return client_fail(c, a);
	if (!read_table(buf_view(&a->body), &t)) {
		log_err("%s: malformed response to DescribeTable", table);
		code = DDB_EXIT_UNAVAILABLE;
	} else if (!t.hash_only || !t.key_is_string) {
		log_err("%s: the table's primary key must be one attribute, a string; try another --table", table);
		code = DDB_EXIT_USAGE;
	} else if (t.indexes != indexes) {
		log_err("%s: the table has %u global indexes, but --indexes is %u", table, t.indexes, indexes);
		code = DDB_EXIT_USAGE;
	} else if (t.active) {
		*active = true;
		*key_name = mem_str(t.key_name);
	}
	free(t.key_name);
	return code;
}

int bench_table_ready(struct client *c, const char *table, unsigned indexes, uint64_t timeout_ms, char **key_name)
{
	struct wait poll = wait_begin(timeout_ms, WAIT_API);
	struct client_answer a = { 0 };
	struct buf name = { 0 };
	struct json_write w = { .b = &name };
	bool active = false;
	int code;

	*key_name = NULL;
	json_write_str(&w, table);
	for (;;) {
		code = check_table(c, table, buf_view(&name), indexes, &a, key_name, &active);
		if (code != 0 || active)
			break;
		if (!wait_more(&poll)) {
			log_err("%s: timed out waiting for the table to become active", table);
			code = DDB_EXIT_UNAVAILABLE;
			break;
		}
	}
	client_answer_fini(&a);
	buf_fini(&name);
	return code;
}
