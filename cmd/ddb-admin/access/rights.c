#include "access/rights.h"

#include <stdlib.h>
#include <string.h>

#include "access/denies.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/table.h"
#include "iam/iam_action.h"
#include "json/json.h"

static const enum iam_action reading[] = {
	IAM_BATCH_GET_ITEM,
	IAM_CONDITION_CHECK_ITEM,
	IAM_DESCRIBE_STREAM,
	IAM_DESCRIBE_TABLE,
	IAM_DESCRIBE_TIME_TO_LIVE,
	IAM_GET_ITEM,
	IAM_GET_RECORDS,
	IAM_GET_SHARD_ITERATOR,
	IAM_LIST_STREAMS,
	IAM_LIST_TAGS_OF_RESOURCE,
	IAM_PARTIQL_SELECT,
	IAM_QUERY,
	IAM_SCAN,
	IAM_SEARCH_VECTORS,
	IAM_NO_ACTION,
};

static const enum iam_action writing[] = {
	IAM_BATCH_WRITE_ITEM, IAM_DELETE_ITEM, IAM_PARTIQL_DELETE, IAM_PARTIQL_INSERT,
	IAM_PARTIQL_UPDATE,   IAM_PUT_ITEM,    IAM_UPDATE_ITEM,    IAM_NO_ACTION,
};

struct tables {
	const char *v[2 * OPT_LIST_MAX];
	size_t n;
};

static bool is_prefix(const char *table)
{
	return table[0] != '\0' && table[strlen(table) - 1] == '*';
}

/* In an ARN a wildcard also matches "/index/NAME", so only one at the end keeps to the tables that it seems to name. */
static bool check_table(const char *table)
{
	struct bytes name = { (const uint8_t *)table, strlen(table) - is_prefix(table) };

	if (is_prefix(table) ? name.n == 0 || table_name_like(name) : table_name_ok(name))
		return true;
	if (strchr(table, ',') != NULL)
		log_err("\"%s\" is not the name of a table; repeat the option for each table", table);
	else if (strcspn(table, "*?") < name.n)
		log_err("\"%s\": the only wildcard is a * at the end; use --policy for other patterns", table);
	else
		log_err("\"%s\" is not the name of a table; use %d to %d letters, digits and . - _, or PREFIX*", table,
		        TABLE_NAME_MIN, TABLE_NAME_MAX);
	return false;
}

/* Sorted, so that the order of the options does not change the policy. */
static bool add_tables(struct tables *t, const struct opt_list *option)
{
	for (size_t i = 0; i < option->n; i++) {
		if (!check_table(option->v[i]))
			return false;
		t->v[t->n++] = option->v[i];
	}
	qsort(t->v, t->n, sizeof *t->v, mem_order_str);
	return true;
}

/* Any region and account, so that the policy means the same after `ddb key import` elsewhere. */
static void write_arn(struct json_write *w, const char *table, const char *below)
{
	char *arn = mem_fmt("arn:aws:dynamodb:*:*:table/%s%s", table, below);

	json_write_str(w, arn);
	free(arn);
}

static void write_statement(struct json_write *w, const char *sid, const enum iam_action *actions,
                            const struct tables *t)
{
	json_write_object(w);
	json_put_str(w, "Sid", sid);
	json_put_str(w, "Effect", "Allow");
	json_put_array(w, "Action");
	for (const enum iam_action *a = actions; *a != IAM_NO_ACTION; a++)
		json_write_str(w, iam_action_name(*a));
	json_write_array_end(w);
	json_put_array(w, "Resource");
	for (size_t i = 0; i < t->n; i++) {
		if (i > 0 && strcmp(t->v[i], t->v[i - 1]) == 0)
			continue;
		write_arn(w, t->v[i], "");
		if (actions == reading && !is_prefix(t->v[i]))
			write_arn(w, t->v[i], "/*"); /* indexes and streams */
	}
	json_write_array_end(w);
	json_write_object_end(w);
}

static int write_policy(const struct rights *r, struct buf *out)
{
	struct tables readable = { 0 }, writable = { 0 };
	struct json_write w = { .b = out };

	if (!add_tables(&writable, &r->write) || !add_tables(&readable, &r->read) || !add_tables(&readable, &r->write))
		return DDB_EXIT_USAGE;
	json_write_object(&w);
	json_put_str(&w, "Version", "2012-10-17");
	json_put_array(&w, "Statement");
	write_statement(&w, "Read", reading, &readable);
	if (writable.n > 0)
		write_statement(&w, "Write", writing, &writable);
	json_write_array_end(&w);
	json_write_object_end(&w);
	if (out->n <= IAM_POLICY_BYTES_MAX)
		return 0;
	log_err("these tables make a policy of more than %d bytes; name them by prefixes, or use several policies",
	        IAM_POLICY_BYTES_MAX);
	return DDB_EXIT_USAGE;
}

int rights_policy(const struct rights *r, struct buf *out)
{
	bool names_tables = r->read.n > 0 || r->write.n > 0;

	if (names_tables && r->files.n > 0) {
		log_err("give either --policy, or --read and --write; `ddb policy put` adds a second policy");
		return DDB_EXIT_USAGE;
	}
	if (r->files.n > 0)
		return denies_read(&r->files, IAM_POLICY_IDENTITY, out, NULL);
	return names_tables ? write_policy(r, out) : 0;
}
