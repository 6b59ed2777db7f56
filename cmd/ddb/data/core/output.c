#include "data/core/output.h"

#include <inttypes.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "json/item_json.h"
#include "json/json_member.h"

/* A table is aligned in blocks.  A block ends with the page that reaches one of these. */
#define BLOCK_ITEMS 10000
#define BLOCK_BYTES ((size_t)8 << 20)
#define WRITE_BYTES ((size_t)4 << 20) /* padding and empty cells can make rows far larger than their items */

bool output_has_columns(const struct output *o)
{
	return o->csv || o->csv_raw || o->csv_typed || o->tsv || o->table;
}

int output_begin(struct output *o, struct data *d)
{
	bool csv = o->csv || o->csv_raw || o->csv_typed;

	o->d = d;
	o->rows.form = o->tsv ? ROWS_TSV : o->csv_typed ? ROWS_CSV_TYPED : o->csv_raw ? ROWS_CSV_RAW : ROWS_CSV;
	o->rows.terminal = isatty(STDOUT_FILENO);
	if (o->csv_raw && o->csv_typed) {
		log_err("give only one of --csv=raw and --csv=typed");
		return DDB_EXIT_USAGE;
	}
	if (csv + o->tsv + o->table + (d->typed && !o->csv_typed) > 1) {
		log_err("give only one of --table, --csv, --tsv and --typed%s",
		        d->typed ? "; --csv=typed prints rows with types" : "");
		return DDB_EXIT_USAGE;
	}
	return 0;
}

void output_select(struct output *o, const char *paths, const struct opt_list *aliases)
{
	const struct key_schema *key = &o->d->schema.key;

	if (paths != NULL)
		rows_paths(&o->rows, paths, aliases);
	for (size_t i = 0; paths == NULL && i < key->n; i++)
		rows_column(&o->rows, key->part[i].name);
	o->rows.selected = paths != NULL;
}

/* --- items -------------------------------------------------------------------------------------------------------- */

bool output_is_full(const struct output *o)
{
	return o->limit > 0 && o->shown >= o->limit;
}

static void put_json_line(struct output *o, struct bytes item)
{
	item_json_item(&(struct json_write){ .b = &o->d->out }, item, o->d->typed);
	buf_str(&o->d->out, "\n");
	if (!o->d->typed)
		losses_add_plain(&o->losses, item);
}

void output_item(struct output *o, struct bytes item)
{
	bool full = output_is_full(o);

	/* The columns of CSV and TSV are those of a whole page. */
	if (output_has_columns(o) && !(full && o->table))
		rows_columns_of(&o->rows, item);
	if (full)
		return;
	o->shown++;
	if (output_has_columns(o)) {
		buf_lenbytes(&o->held, item);
		o->held_n++;
	} else {
		put_json_line(o, item);
	}
}

int output_member(struct output *o, const char *name, bool *found)
{
	struct bytes raw;

	*found = json_member(buf_view(&o->d->answer.body), name, &raw);
	if (!*found)
		return 0;
	if (!data_decode(o->d, raw)) {
		log_err("malformed %s in the response", name);
		return DDB_EXIT_UNAVAILABLE;
	}
	output_item(o, item_build_view(&o->d->build));
	return 0;
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

static int write_text(struct output *o)
{
	if (o->d->out.n == 0)
		return 0;
	if (!isatty(o->to != NULL ? o->to->fd : STDOUT_FILENO)) {
		losses_warn_plain(&o->losses, o->plain);
		losses_warn(&o->rows.changed,
		            "these rows have no types, so values would not load back unchanged, as in",
		            "--csv=typed keeps them");
	}
	return o->to != NULL ? outfile_write(o->to, &o->d->out) : data_flush(o->d);
}

static void put_header(struct output *o)
{
	if (o->table) {
		for (struct cur c = cur_of(buf_view(&o->held)); cur_rest(&c).n > 0;)
			aligned_measure(&o->aligned, &o->rows, cur_lenbytes(&c));
		aligned_head(&o->aligned, &o->rows, &o->d->out);
	} else if (!o->rows.fixed) {
		rows_head(&o->rows, &o->d->schema, &o->d->out);
	}
}

static int write_held(struct output *o)
{
	int code = 0;

	if (o->held_n > 0)
		put_header(o);
	for (struct cur c = cur_of(buf_view(&o->held)); code == 0 && cur_rest(&c).n > 0;) {
		if (o->table)
			aligned_put(&o->aligned, &o->rows, cur_lenbytes(&c), &o->d->out);
		else
			rows_put(&o->rows, cur_lenbytes(&c), &o->d->out);
		if (o->d->out.n >= WRITE_BYTES)
			code = write_text(o);
	}
	buf_clear(&o->held);
	o->held_n = 0;
	return code == 0 ? write_text(o) : code;
}

int output_page(struct output *o)
{
	return o->table && o->held_n < BLOCK_ITEMS && o->held.n < BLOCK_BYTES ? 0 : write_held(o);
}

static int check_complete(const struct output *o)
{
	const struct rows *r = &o->rows;

	if (r->left_out_n == 0)
		return 0;
	log_warn("%" PRIu64 " values have no column and were not printed, because %s: %.*s; name the columns %s, or "
	         "use --csv=typed",
	         r->left_out_n,
	         r->n == ROWS_COLUMNS_MAX ? "the items have too many attributes"
	                                  : "their attributes came after the first page",
	         BYTES_ARG(r->left_out.text), o->naming != NULL ? o->naming : "with --select");
	return DDB_EXIT_INCOMPLETE;
}

/* CSV and TSV without items still have a header, if the selection or the table's key gives one. */
static bool is_header_only(const struct output *o)
{
	return output_has_columns(o) && !o->table && o->shown == 0 && (o->rows.selected || o->d->schema.key.n > 0);
}

int output_end(struct output *o, int code)
{
	int own = 0;

	if (o->d != NULL) {
		if (code == 0 && is_header_only(o))
			put_header(o);
		own = write_held(o);
	}
	if (own == 0)
		own = check_complete(o);
	rows_fini(&o->rows);
	aligned_fini(&o->aligned);
	losses_fini(&o->losses);
	buf_fini(&o->held);
	return code != 0 ? code : own;
}
