#include "manifest/row_list.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "item/item.h"

enum row_kind { ROW_PLAIN, ROW_WITH_OBJECT, ROW_DELETED };

/* --- one row ------------------------------------------------------------------------------------------------------ */

bool row_list_is_key(struct bytes text)
{
	for (size_t i = 0; i < text.n; i++)
		if (text.p[i] <= ' ' || text.p[i] > '~')
			return false;
	return text.n > 0 && text.n <= ROW_LIST_KEY_MAX;
}

static void encode_name(struct buf *out, const char *name)
{
	assert(row_list_is_key(bytes_str(name)));
	buf_put(out, name, strlen(name) + 1);
}

static struct bytes encode_row(const struct manifest_row *row)
{
	struct buf out = { 0 };
	enum row_kind kind = row->is_deleted ? ROW_DELETED : row->object != NULL ? ROW_WITH_OBJECT : ROW_PLAIN;

	assert(kind != ROW_PLAIN || row->head.n > 0);
	encode_name(&out, row->key);
	buf_u8(&out, kind);
	if (kind == ROW_WITH_OBJECT) {
		encode_name(&out, row->object);
		buf_varint(&out, row->bytes);
		buf_u64(&out, row->key_id);
		buf_u64(&out, row->sum);
	}
	if (kind != ROW_DELETED)
		buf_bytes(&out, row->head);
	buf_fit(&out);
	return buf_view(&out);
}

static const char *decode_name(struct cur *c)
{
	struct bytes rest = cur_rest(c);
	size_t n = rest.n > 0 ? strnlen((const char *)rest.p, rest.n) : 0;

	cur_bytes(c, n + 1);
	return (const char *)rest.p;
}

/* Only the structure is checked. */
static bool decode_row(struct bytes raw, struct manifest_row *out)
{
	struct cur c = cur_of(raw);
	unsigned kind;

	*out = (struct manifest_row){ .key = decode_name(&c) };
	kind = cur_u8(&c);
	if (kind == ROW_WITH_OBJECT) {
		out->object = decode_name(&c);
		out->bytes = cur_varint(&c);
		out->key_id = cur_u64(&c);
		out->sum = cur_u64(&c);
	}
	out->is_deleted = kind == ROW_DELETED;
	out->head = cur_rest(&c);
	return !c.bad && kind <= ROW_DELETED;
}

static bool is_valid_row(const struct manifest_row *row)
{
	if (!row_list_is_key(bytes_str(row->key)) || (row->object != NULL && !row_list_is_key(bytes_str(row->object))))
		return false;
	if (row->head.n == 0)
		return row->is_deleted || row->object != NULL;
	return !row->is_deleted && item_check(row->head);
}

/* --- the list ----------------------------------------------------------------------------------------------------- */

void row_list_fini(struct row_list *l)
{
	for (size_t i = 0; i < l->n; i++)
		free((void *)l->v[i].p);
	free(l->v);
	*l = (struct row_list){ .n = 0 };
}

/* Takes ownership of raw. */
static void insert_row(struct row_list *l, size_t i, struct bytes raw)
{
	MEM_GROW(l->v, l->n, l->cap, 16);
	memmove(&l->v[i + 1], &l->v[i], (l->n++ - i) * sizeof *l->v);
	l->v[i] = raw;
	l->bytes += raw.n;
}

struct row_list row_list_copy(const struct row_list *l)
{
	struct row_list copy = { .n = 0 };

	for (size_t i = 0; i < l->n; i++)
		insert_row(&copy, i, bytes_copy(l->v[i]));
	return copy;
}

struct manifest_row row_list_at(const struct row_list *l, size_t i)
{
	struct manifest_row row;

	assert(i < l->n);
	decode_row(l->v[i], &row);
	return row;
}

size_t row_list_seek(const struct row_list *l, const char *key)
{
	size_t i;

	ARRAY_BISECT(i, l->n, strcmp((const char *)l->v[i].p, key) < 0);
	return i;
}

static bool has_key_at(const struct row_list *l, size_t i, const char *key)
{
	return i < l->n && strcmp((const char *)l->v[i].p, key) == 0;
}

size_t row_list_seek_past(const struct row_list *l, const char *prefix)
{
	size_t i;

	ARRAY_BISECT(i, l->n, strncmp((const char *)l->v[i].p, prefix, strlen(prefix)) <= 0);
	return i;
}

bool row_list_find(const struct row_list *l, const char *key, struct manifest_row *out)
{
	size_t i = row_list_seek(l, key);
	bool found = has_key_at(l, i, key);

	if (found && out != NULL)
		*out = row_list_at(l, i);
	return found;
}

/* The row may point into the one that it replaces, so it is encoded first. */
void row_list_put(struct row_list *l, const struct manifest_row *row)
{
	struct bytes raw = encode_row(row);
	size_t i = row_list_seek(l, row->key);

	if (!has_key_at(l, i, row->key)) {
		insert_row(l, i, raw);
		return;
	}
	l->bytes += raw.n - l->v[i].n;
	free((void *)l->v[i].p);
	l->v[i] = raw;
}

void row_list_remove(struct row_list *l, const char *key)
{
	size_t i = row_list_seek(l, key);

	if (!has_key_at(l, i, key))
		return;
	l->bytes -= l->v[i].n;
	free((void *)l->v[i].p);
	memmove(&l->v[i], &l->v[i + 1], (--l->n - i) * sizeof *l->v);
}

void row_list_encode(const struct row_list *l, struct buf *out)
{
	for (size_t i = 0; i < l->n; i++)
		buf_lenbytes(out, l->v[i]);
}

bool row_list_decode(struct bytes raw, struct row_list *out)
{
	*out = (struct row_list){ .n = 0 };
	for (struct cur c = cur_of(raw); !cur_done(&c);) {
		struct bytes one = cur_lenbytes(&c);
		struct manifest_row row;

		if (!decode_row(one, &row) || !is_valid_row(&row) ||
		    (out->n > 0 && strcmp(row_list_at(out, out->n - 1).key, row.key) >= 0)) {
			row_list_fini(out);
			return false;
		}
		insert_row(out, out->n, bytes_copy(one));
	}
	return true;
}
