#include "data/core/mistyped.h"

#include <stdlib.h>

#include "base/mem.h"
#include "base/text.h"
#include "json/json_list.h"
#include "json/json_member.h"
#include "remote/table_settings.h"

#define SAMPLE_ITEMS 100
#define SAMPLE_COLUMNS_MAX 256

/* The parts of one warning. */
struct warning {
	const char *what;
	struct losses names;
	struct buf advice;
};

static void name_column(struct warning *w, const struct column *column)
{
	losses_add(&w->names, column->name, item_type_name(column->seen.tag));
}

static struct bytes example_name(const struct column *column)
{
	return text_cut(column->name, LOSSES_NAME_BYTES_MAX);
}

/* The column of the time to live, if numbers in it have become strings. */
static const struct column *find_ttl(const struct columns *c, struct data *d)
{
	const struct column *found = NULL;
	bool numbers = false;
	char *ttl = NULL;

	for (size_t i = 0; i < c->n; i++)
		numbers |= c->column[i].seen.numbers > 0;
	if (numbers)
		table_settings_try_ttl(d, &ttl);
	for (size_t i = 0; ttl != NULL && i < c->n; i++)
		if (c->column[i].seen.numbers > 0 && bytes_is(c->column[i].name, ttl))
			found = &c->column[i];
	free(ttl);
	return found;
}

static void find_strings(struct warning *w, const struct columns *c, const struct column *ttl)
{
	const struct column *example = ttl;
	bool console = false;

	w->what = "cells that look like other types were stored as strings";
	if (ttl != NULL) {
		name_column(w, ttl);
		buf_fmt(&w->advice, "%.*s is the time to live, so these items never expire; ",
		        BYTES_ARG(example_name(ttl)));
	}
	for (const struct column *column = c->column; column < c->column + c->n; column++) {
		if (input_guess_is_text(&column->seen))
			continue;
		name_column(w, column);
		console |= column->seen.console;
		example = example != NULL ? example : column;
	}
	if (console)
		buf_str(&w->advice, "`ddb load --format console` reads the CSV of the DynamoDB console with its types");
	else if (example != NULL)
		buf_fmt(&w->advice,
		        "use `ddb load --infer-types`, or write types into the header: %.*s:%s, or :S for strings",
		        BYTES_ARG(example_name(example)), item_type_name(example->seen.tag));
}

/* Inference goes by single cells, so it can split a column: 53111 is a number, and 01067 a string. */
static void find_mixed(struct warning *w, const struct columns *c)
{
	w->what = "columns got both strings and other types";
	for (const struct column *column = c->column; column < c->column + c->n; column++) {
		if (column->seen.strings == 0 || column->seen.tag == ITEM_NONE || column->seen.tag == ITEM_NULL)
			continue;
		if (w->names.n == 0)
			buf_fmt(&w->advice, "%.*s:S in the header stores the whole column as strings",
			        BYTES_ARG(example_name(column)));
		name_column(w, column);
	}
}

static void find_documents(struct warning *w, const struct columns *c)
{
	w->what = "cells in DynamoDB JSON were read as plain JSON, so their types have become maps";
	buf_str(&w->advice, "`ddb load --format console` reads them as types");
	for (size_t i = 0; i < c->n; i++)
		if (c->column[i].typed_json)
			losses_add(&w->names, c->column[i].name, NULL);
}

static void find_rounded(struct warning *w, const struct columns *c)
{
	w->what = "cells like 1.23457E+18 were stored, which a spreadsheet may have rounded";
	buf_str(&w->advice, "to keep all digits, import these columns into the spreadsheet as text");
	for (size_t i = 0; i < c->n; i++)
		if (c->column[i].rounded)
			losses_add(&w->names, c->column[i].name, NULL);
}

/* Frees w. */
static void give_warning(struct warning *w, const char *source, bool repeated)
{
	char *before = mem_fmt("%s: %s", source, w->what), *after = buf_take_str(&w->advice);

	if (!repeated)
		losses_warn(&w->names, before, after);
	losses_fini(&w->names);
	free(before);
	free(after);
}

void mistyped_warn(struct reader *in, struct data *d, bool ask, uint64_t *told)
{
	struct warning cells = { 0 }, documents = { 0 }, rounded = { 0 };
	struct warning buffers = { .what = "Buffers of Node.js were read as maps", .names = in->buffers };
	struct warning *all[] = { &cells, &documents, &rounded, &buffers };
	uint64_t nothing = bytes_fnv(BYTES_FNV, bytes_str(d->table)), hash = nothing;

	in->buffers = (struct losses){ 0 };
	buf_str(&buffers.advice, "`ddb load --infer-types` stores them as binary");
	if (in->columns.infer)
		find_mixed(&cells, &in->columns);
	else
		find_strings(&cells, &in->columns, ask ? find_ttl(&in->columns, d) : NULL);
	find_documents(&documents, &in->columns);
	find_rounded(&rounded, &in->columns);
	for (size_t i = 0; i < ARRAY_LEN(all); i++)
		hash = bytes_fnv(hash, buf_view(&all[i]->names.text));
	for (size_t i = 0; i < ARRAY_LEN(all); i++)
		give_warning(all[i], in->name, hash == *told);
	if (hash != nothing)
		*told = hash;
}

/* --- imports ------------------------------------------------------------------------------------------------------ */

static void tally_item(struct columns *c, struct bytes item)
{
	struct bytes name;
	struct value v;

	for (struct item_iter it = item_iter(item); item_next_pair(&it, &name, &v);) {
		size_t i = 0;

		while (i < c->n && !bytes_eq(c->column[i].name, name))
			i++;
		if (v.tag != ITEM_S || i == SAMPLE_COLUMNS_MAX)
			continue;
		if (i == c->n)
			MEM_PUSH(c->column, c->n, (struct column){ .name = bytes_copy(name) });
		input_guess_cell(&c->guess, v.body, &c->column[i].seen);
	}
}

static void sample_table(struct data *d, struct columns *c)
{
	struct bytes raw;

	data_begin(d);
	if (data_try(d, "DescribeTable") != 200 || !json_member(buf_view(&d->answer.body), "Table", &raw) ||
	    !schema_read(&d->schema, raw))
		return;
	data_begin(d);
	json_put_u64(&d->w, "Limit", SAMPLE_ITEMS);
	json_put_bool(&d->w, "ConsistentRead", true);
	if (data_try(d, "Scan") != 200)
		return;
	for (struct json_list l = json_list_in(buf_view(&d->answer.body), "Items");
	     json_list_next(&l, &raw) && data_decode(d, raw);)
		tally_item(c, item_build_view(&d->build));
}

void mistyped_warn_imported(struct data *d)
{
	struct warning w = { .what = "a CSV import stores all non-key attributes as strings, including" };
	struct columns c;

	columns_init(&c);
	sample_table(d, &c);
	for (size_t i = 0; i < c.n; i++)
		if (!input_guess_is_text(&c.column[i].seen) &&
		    schema_type(&d->schema, (const char *)c.column[i].name.p) == ITEM_NONE)
			name_column(&w, &c.column[i]);
	buf_str(&w.advice, "`ddb load --infer-types` reads a local file with its types");
	give_warning(&w, d->table, false);
	columns_fini(&c);
}
