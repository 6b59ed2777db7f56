#include "data/item/key_reader.h"

#include "remote/data.h"

#define SECTOR_BYTES 512

void key_reader_init(struct key_reader *k, struct reader *in, const struct key_reader_opts *o,
                     const struct schema *schema, const char *table)
{
	static const enum key_rows_form forms[] = {
		[READER_CSV] = KEY_ROWS_CSV,
		[READER_TSV] = KEY_ROWS_TSV,
		[READER_CONSOLE] = KEY_ROWS_CSV,
	};

	*k = (struct key_reader){ .in = in, .schema = &schema->key };
	item_build_init(&k->item);
	item_build_init(&k->built);
	key_rows_init(&k->rows, schema, o->raw ? KEY_ROWS_RAW : forms[o->form.format],
	              o->form.separator != NULL ? reader_separator(o->form.separator) : 0);
	k->rows.wary = o->wary;
	k->window = reader_begin_keys(in, schema, table, o->raw);
}

void key_reader_fini(struct key_reader *k)
{
	key_rows_fini(&k->rows);
	item_build_fini(&k->item);
	item_build_fini(&k->built);
	buf_fini(&k->why);
}

/* Rows have only strings, and plain JSON has binary as a string.  Returns NULL, or what is wrong. */
static const char *add_key_part(struct item_build *b, const struct key_part *part, struct bytes item)
{
	struct value v;

	if (!item_get(item, part->name, &v))
		return "is missing";
	item_build_name(b, part->name);
	if (v.tag == ITEM_S)
		return v.body.n > 0 ? data_key_parse(b, part, v.body) : "is empty";
	item_build_raw(b, v.raw);
	return v.tag == part->tag ? NULL : "has the wrong type";
}

static enum reader_result refuse_key(struct key_reader *k, const struct key_part *part, const char *fault)
{
	buf_fmt(&k->why, "the key %.*s (%s) %s", BYTES_ARG(part->name), item_type_name(part->tag), fault);
	return READER_REFUSED;
}

static enum reader_result extract_key(struct key_reader *k)
{
	const struct key_part *parts = k->schema->part;
	struct value v;

	item_build_reset(&k->built);
	item_build_item(&k->built);
	for (size_t i = 0; i < k->schema->n; i++) {
		const char *fault = add_key_part(&k->built, &parts[i], item_build_view(&k->item));

		if (fault != NULL)
			return refuse_key(k, &parts[i], fault);
	}
	item_build_close(&k->built);
	for (size_t i = 0; i < k->schema->n; i++)
		if (!item_get(item_build_view(&k->built), parts[i].name, &v) ||
		    key_check(&parts[i], v, i > 0) != KEY_OK)
			return refuse_key(k, &parts[i], "is empty or too long");
	k->key = item_build_view(&k->built);
	return READER_ITEM;
}

/* Editors save files without a last newline.  A writer that is killed, or fills the disk, leaves whole sectors. */
static bool may_be_cut_off(const struct key_reader *k)
{
	uint64_t at, size;

	return k->rows.open_ended && (!reader_position(k->in, &at, &size) || size % SECTOR_BYTES == 0);
}

static enum reader_result next_key_of_rows(struct key_reader *k)
{
	enum key_rows_result r = key_rows_next(&k->rows, k->window, &k->item, &k->why);

	k->line = k->rows.line;
	if (r == KEY_ROWS_END)
		return reader_end(k->in);
	if (r != KEY_ROWS_KEY)
		return r == KEY_ROWS_SKIPPED ? READER_ITEM : READER_REFUSED;
	if (!k->rows.wary || !may_be_cut_off(k))
		return extract_key(k);
	buf_str(&k->why, "the last line has no newline, so its key may be cut off; if it is complete, add the newline");
	return READER_REFUSED;
}

enum reader_result key_reader_next(struct key_reader *k)
{
	enum reader_result r;

	k->key = BYTES_NONE;
	if (k->window != NULL)
		return next_key_of_rows(k);
	r = reader_next(k->in, &k->item);
	if (r == READER_REFUSED)
		buf_fmt(&k->why, "%s%s", k->in->message,
		        k->line == 0 && !bytes_contains(k->in->text, BYTES_LIT("\""))
		                ? "; if the lines are bare keys, use --stdin=raw"
		                : "");
	k->line = k->in->line;
	return r == READER_ITEM ? extract_key(k) : r;
}
