#include "data/core/reading.h"

#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"

/* Add the columns that are known before any item is read: those of --select, or else the key. */
static void begin_rows(struct reading *r, const struct data *d)
{
	r->rows.form = r->csv ? ROWS_CSV : ROWS_TSV;
	r->rows.raw = r->csv_raw;
	r->rows.terminal = isatty(STDOUT_FILENO);
	if (r->select != NULL)
		rows_paths(&r->rows, r->select, &r->words.names);
	for (size_t i = 0; r->select == NULL && i < d->schema.key.n; i++)
		rows_column(&r->rows, d->schema.key.part[i].name);
}

int reading_prepare(struct reading *r, struct data *d, bool want_key)
{
	bool rows;
	int code = words_begin(&r->words, d->typed);

	d->eventual = r->eventual && !r->consistent;
	r->csv |= r->csv_raw;
	rows = r->csv || r->tsv;
	r->w = (struct json_write){ .b = &r->fixed };
	if (code == 0 && r->csv + r->tsv + d->typed + r->count > 1) {
		log_err("give only one of --csv, --tsv, --typed and --count");
		code = DDB_EXIT_USAGE;
	}
	if (code == 0 && (want_key || rows || r->index != NULL))
		code = data_describe(d);
	if (code == 0 && rows)
		begin_rows(r, d);
	return code;
}

int reading_begin(struct reading *r, struct data *d, bool want_key)
{
	struct bytes index;
	bool global = false;
	int code = reading_prepare(r, d, want_key);

	if (code != 0)
		return code;
	r->key = d->schema.key;
	if (r->index != NULL) {
		bool found = schema_find(&d->schema, r->index, &index, &global);

		if (found && schema_is_vector(index)) {
			log_err("%s: %s is a vector index; `ddb search` reads it", d->table, r->index);
			return DDB_EXIT_USAGE;
		}
		r->own_key = found && schema_index_key(&d->schema, index, &r->key);
		if (!r->own_key) {
			log_err("%s: no index named \"%s\"", d->table, r->index);
			return DDB_EXIT_USAGE;
		}
		json_put_str(&r->w, "IndexName", r->index);
	}
	json_put_bool(&r->w, "ConsistentRead", r->consistent || (!r->eventual && !global));
	return 0;
}

int reading_end(struct reading *r)
{
	int code = words_put(&r->words, &r->w, "FilterExpression", REWRITE_CONDITION, r->filter);

	if (code == 0 && !r->count)
		code = words_put(&r->words, &r->w, "ProjectionExpression", REWRITE_PATHS, r->select);
	if (r->count)
		json_put_str(&r->w, "Select", "COUNT");
	words_end(&r->words, &r->w);
	return code;
}

void reading_fini(struct reading *r)
{
	words_fini(&r->words);
	rows_fini(&r->rows);
	buf_fini(&r->fixed);
	if (r->own_key)
		schema_free_key(&r->key);
}

struct page_job reading_job(struct reading *r, const char *op, unsigned segments)
{
	return (struct page_job){
		.op = op,
		.fixed = buf_view(&r->fixed),
		.limit = r->limit,
		.filtered = r->filter != NULL,
		.count = r->count,
		.rows = r->csv || r->tsv ? &r->rows : NULL,
		.more_columns = r->select == NULL,
		.segments = segments,
	};
}
