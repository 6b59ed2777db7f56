/* query: ddb query. */
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "data/expr/range.h"
#include "data/item/reading.h"
#include "grammar/command.h"

static int put_value(struct reading *r, struct data *d, const struct key_part *part, const char *text, struct buf *out)
{
	struct value v;
	int code = data_key_value(d, part, text, &v);

	if (code == 0)
		rewrite_value(&r->words.x, v, bytes_str(text), out);
	return code;
}

/* #sk = :v, #sk BETWEEN :a AND :b, begins_with(#sk, :v) */
static int put_range(struct reading *r, struct data *d, const struct key_part *part, const struct range *range,
                     struct buf *out)
{
	bool prefix = range->op[0] == 'b' && range->value[1] == NULL;
	int code;

	buf_str(out, prefix ? " AND begins_with(" : " AND ");
	rewrite_name(&r->words.x, part->name, out);
	if (prefix)
		buf_str(out, ", ");
	else
		buf_fmt(out, " %s ", range->op);
	code = put_value(r, d, part, range->value[0], out);
	if (code == 0 && range->value[1] != NULL) {
		buf_str(out, " AND ");
		code = put_value(r, d, part, range->value[1], out);
	}
	buf_str(out, prefix ? ")" : "");
	return code;
}

/* All attributes of the partition key, one after the other. */
static int put_hash(struct reading *r, struct data *d, char **operands, size_t n, struct buf *out)
{
	struct buf text = { 0 };
	int code = 0;

	if (n < r->key.hash_n) {
		schema_key_text(&r->key, &text);
		log_err("the key of %s is %.*s: give %u values for the partition key",
		        r->index != NULL ? r->index : d->table, BYTES_ARG(text), r->key.hash_n);
		buf_fini(&text);
		return DDB_EXIT_USAGE;
	}
	for (size_t i = 0; code == 0 && i < r->key.hash_n; i++) {
		buf_str(out, i > 0 ? " AND " : "");
		rewrite_name(&r->words.x, r->key.part[i].name, out);
		buf_str(out, " = ");
		code = put_value(r, d, &r->key.part[i], operands[i], out);
	}
	return code;
}

/* Attributes of the sort key, in their order: all but the last one given must use =. */
static int put_sort(struct reading *r, struct data *d, char **operands, size_t n, struct buf *out)
{
	size_t i = r->key.hash_n, took;
	int code = 0;

	if (n > 0 && i == r->key.n) {
		log_err("%s has no sort key, so give only the partition key", r->index != NULL ? r->index : d->table);
		return DDB_EXIT_USAGE;
	}
	for (; code == 0 && n > 0; i++, operands += took, n -= took) {
		struct range range;

		took = range_takes(operands, n);
		if (!range_read(&range, operands, took) || i == r->key.n || (took < n && strcmp(range.op, "=") != 0)) {
			log_err("invalid condition on the sort key; use one of: X, '> X' (and = < <= >=), begins_with "
			        "X, between A B%s",
			        r->key.n - r->key.hash_n > 1
			                ? "; of several sort key attributes, all but the last must be given as X"
			                : "");
			code = DDB_EXIT_USAGE;
		} else {
			code = put_range(r, d, &r->key.part[i], &range, out);
		}
		range_free(&range);
	}
	return code;
}

static int put_condition(struct reading *r, struct data *d, char **operands, size_t n)
{
	struct buf out = { 0 };
	int code = put_hash(r, d, operands, n, &out);

	if (code == 0)
		code = put_sort(r, d, operands + r->key.hash_n, n - r->key.hash_n, &out);
	json_put_string(&r->w, "KeyConditionExpression", buf_view(&out));
	buf_fini(&out);
	return code;
}

int query_run(int argc, char **argv)
{
	struct data d = DATA_INIT;
	struct reading r = READING_INIT;
	bool reverse = false;
	const struct opt opts[] = {
		OPT_FLAG('r', "reverse", "return items in descending order of the sort key", &reverse),
		READING_OPTS(r),
		DATA_TYPED(d),
		DATA_OPTS(d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb query",
		.operands = "TABLE KEY... [SORT | '> SORT' | begins_with TEXT | between A B]",
		.example = "ddb query orders ann '> 100' --reverse --limit 10",
		.opts = opts,
		.operands_min = 2,
		.operands_max = -1,
	};
	int i = command_parse(&usage, argc, argv);
	int code = data_open(&d, argv[i]);

	if (code == 0)
		code = reading_begin(&r, &d, true);
	if (code == 0)
		code = put_condition(&r, &d, argv + i + 1, (size_t)(argc - i - 1));
	if (code == 0 && reverse)
		json_put_bool(&r.w, "ScanIndexForward", false);
	if (code == 0)
		code = reading_end(&r);
	if (code == 0) {
		struct page_job job = reading_job(&r, d.table, "Query", 1);

		code = page_run(&d, &job);
	}
	return data_close(&d, reading_close(&r, code));
}
