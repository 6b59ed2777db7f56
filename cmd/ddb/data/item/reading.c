#include "data/item/reading.h"

#include "base/exit.h"
#include "base/log.h"

int reading_prepare(struct reading *r, struct data *d, bool want_key)
{
	bool rows = output_has_columns(&r->out);
	int code = words_begin(&r->words, d);

	d->eventual = r->eventual && !r->consistent;
	r->w = (struct json_write){ .b = &r->fixed };
	if (code == 0)
		code = output_begin(&r->out, d);
	if (code == 0 && r->count && (rows || d->typed)) {
		log_err("give only one of --table, --csv, --tsv, --typed and --count");
		code = DDB_EXIT_USAGE;
	}
	if (code == 0 && (want_key || rows || r->index != NULL))
		code = data_describe(d);
	if (code == 0 && rows)
		output_select(&r->out, r->select, &r->words.names);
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
	int code = words_put_conditions(&r->words, &r->w, "FilterExpression", &r->filters);

	if (code == 0 && !r->count)
		code = words_put(&r->words, &r->w, "ProjectionExpression", REWRITE_PATHS, r->select);
	if (r->count)
		json_put_str(&r->w, "Select", "COUNT");
	words_end(&r->words, &r->w);
	return code;
}

int reading_close(struct reading *r, int code)
{
	words_fini(&r->words);
	buf_fini(&r->fixed);
	if (r->own_key)
		schema_free_key(&r->key);
	return output_end(&r->out, code);
}

struct page_job reading_job(struct reading *r, const char *table, const char *op, unsigned segments)
{
	bool watched = r->count || progress_fits_output();

	return (struct page_job){
		.op = op,
		.fixed = buf_view(&r->fixed),
		.out = &r->out,
		.filtered = r->filters.n > 0,
		.count = r->count,
		.segments = segments,
		.progress = watched ? progress_start(table, METER_LINE_QUIET_MS) : (struct progress){ .table = table },
		.index = r->index,
	};
}
