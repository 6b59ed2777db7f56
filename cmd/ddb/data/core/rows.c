#include "data/core/rows.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/escape.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "json/item_json.h"

#define LOST_NAMES_MAX 200 /* bytes */

void rows_fini(struct rows *r)
{
	for (size_t i = 0; i < r->n; i++)
		free((void *)r->column[i].p);
	free(r->column);
	buf_fini(&r->lost_names);
	buf_fini(&r->cell);
	buf_fini(&r->shown);
	buf_fini(&r->guarded);
}

static bool has_column(const struct rows *r, struct bytes name)
{
	for (size_t i = 0; i < r->n; i++)
		if (bytes_eq(r->column[i], name))
			return true;
	return false;
}

void rows_column(struct rows *r, struct bytes name)
{
	if (r->fixed || r->n == ROWS_COLUMNS_MAX || has_column(r, name))
		return;
	MEM_GROW(r->column, r->n, r->cap, 16);
	r->column[r->n++] = bytes_copy(name);
}

/* --- paths -------------------------------------------------------------------------------------------------------- */

/* The first name of the path at *p.  Advances *p past the path's comma, or to the end. */
static struct bytes first_name(const char **p)
{
	const char *start = *p + strspn(*p, " \t"), *end;

	if (*start == '`') {
		end = strchr(++start, '`');
		end = end != NULL ? end : start + strlen(start);
	} else {
		end = start + strcspn(start, " \t,.[");
	}
	*p = end;
	*p += strcspn(*p, ",");
	*p += **p == ',';
	return (struct bytes){ (const uint8_t *)start, (size_t)(end - start) };
}

static struct bytes resolve_alias(const struct opt_list *aliases, struct bytes name)
{
	for (size_t i = 0; i < aliases->n; i++) {
		const char *equals = strchr(aliases->v[i], '=');

		if (equals != NULL &&
		    bytes_eq(name, (struct bytes){ (const uint8_t *)aliases->v[i], (size_t)(equals - aliases->v[i]) }))
			return bytes_str(equals + 1);
	}
	return name;
}

void rows_paths(struct rows *r, const char *paths, const struct opt_list *aliases)
{
	while (*paths != '\0') {
		struct bytes name = first_name(&paths);

		if (name.n > 0)
			rows_column(r, resolve_alias(aliases, name));
	}
}

/* --- lines -------------------------------------------------------------------------------------------------------- */

static void put_tsv(struct bytes cell, struct buf *out)
{
	static const char plain[] = "\t\n\r\\", letter[] = "tnr\\";

	for (size_t i = 0; i < cell.n; i++) {
		const char *at = cell.p[i] != '\0' ? strchr(plain, cell.p[i]) : NULL;

		if (at != NULL)
			buf_u8(out, '\\');
		buf_u8(out, at != NULL ? (uint8_t)letter[at - plain] : cell.p[i]);
	}
}

/* alone: the only cell of its line; if empty it is quoted, so that the line is not blank. */
static void put_csv(struct bytes cell, bool alone, struct buf *out)
{
	bool quoted = cell.n == 0 ? alone : cell.p[0] == ' ' || cell.p[cell.n - 1] == ' ';

	for (size_t i = 0; i < cell.n && !quoted; i++)
		quoted = cell.p[i] == ',' || cell.p[i] == '"' || cell.p[i] == '\n' || cell.p[i] == '\r';
	if (quoted)
		buf_u8(out, '"');
	for (size_t i = 0; i < cell.n; i++) {
		if (cell.p[i] == '"')
			buf_u8(out, '"');
		buf_u8(out, cell.p[i]);
	}
	if (quoted)
		buf_u8(out, '"');
}

static bool is_formula(struct bytes text)
{
	size_t i = 0;

	while (i < text.n && text.p[i] == '\'')
		i++;
	return i < text.n && memchr("=+-@\t\r", text.p[i], 6) != NULL;
}

/* text: a string, as opposed to a number, which may begin with a minus. */
static void put_cell(struct rows *r, size_t i, struct bytes cell, bool text, struct buf *out)
{
	if (text && r->form == ROWS_CSV && !r->raw && is_formula(cell)) {
		buf_clear(&r->guarded);
		buf_str(&r->guarded, "'");
		buf_bytes(&r->guarded, cell);
		cell = buf_view(&r->guarded);
	}
	if (i > 0)
		buf_u8(out, r->form == ROWS_CSV ? ',' : '\t');
	if (r->terminal && r->form == ROWS_CSV) {
		buf_clear(&r->shown);
		escape_put(&r->shown, cell, "");
		cell = buf_view(&r->shown);
	}
	if (r->form == ROWS_CSV)
		put_csv(cell, r->n == 1, out);
	else
		put_tsv(cell, out);
}

/* The text of v in a cell. */
static struct bytes cell_text(struct rows *r, struct value v)
{
	struct json_write w = { .b = &r->cell };
	struct bytes text;

	if (v.tag == ITEM_NONE || v.tag == ITEM_NULL)
		return BYTES_NONE;
	if (v.tag == ITEM_S)
		return v.body;
	buf_clear(&r->cell);
	item_json_value(&w, v, false);
	text = buf_view(&r->cell);
	if (v.tag == ITEM_B) /* base64 needs no quotes */
		text = (struct bytes){ text.p + 1, text.n - 2 };
	return text;
}

void rows_head(struct rows *r, struct buf *out)
{
	for (size_t i = 0; i < r->n; i++)
		put_cell(r, i, r->column[i], true, out);
	buf_str(out, "\n");
	r->fixed = true;
}

static void count_lost(struct rows *r, struct bytes name)
{
	struct buf *told = &r->lost_names;

	r->lost++;
	if (told->n + name.n > LOST_NAMES_MAX || (told->n > 0 && memmem(told->p, told->n, name.p, name.n) != NULL))
		return;
	buf_str(told, told->n > 0 ? ", " : "");
	buf_bytes(told, name);
}

void rows_put(struct rows *r, struct bytes item, struct buf *out)
{
	struct item_iter it = item_iter(item);
	struct bytes name;
	struct value v;

	for (size_t i = 0; i < r->n; i++) {
		item_get(item, r->column[i], &v);
		put_cell(r, i, cell_text(r, v), v.tag == ITEM_S, out);
	}
	buf_str(out, "\n");
	while (item_next_pair(&it, &name, &v))
		if (!has_column(r, name))
			count_lost(r, name);
}

void rows_columns_of(struct rows *r, struct bytes item)
{
	struct item_iter it = item_iter(item);
	struct bytes name;
	struct value v;

	while (item_next_pair(&it, &name, &v))
		rows_column(r, name);
}

int rows_check(const struct rows *r, const char *how)
{
	if (r->lost == 0)
		return 0;
	log_warn("%" PRIu64 " values have no column, their attributes came after the first page: %.*s; name the "
	         "columns %s",
	         r->lost, BYTES_ARG(r->lost_names), how);
	return DDB_EXIT_INCOMPLETE;
}
