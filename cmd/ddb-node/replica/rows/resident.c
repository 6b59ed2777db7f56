#include "replica/rows/resident.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

static const enum system_row_kind kinds[] = {
	SYSTEM_ROW_BACKFILL, SYSTEM_ROW_HORIZON, SYSTEM_ROW_INDEXES, SYSTEM_ROW_PARENT, SYSTEM_ROW_SPLIT,
};

void resident_fini(struct resident *r)
{
	for (size_t i = 0; i < r->n; i++)
		free((void *)r->v[i].row.p);
	free(r->v);
	*r = (struct resident){ .n = 0 };
}

static bool is_kept(enum system_row_kind kind)
{
	for (size_t i = 0; kind != SYSTEM_ROW_NONE && i < ARRAY_LEN(kinds); i++)
		if (kinds[i] == kind)
			return true;
	return false;
}

bool resident_is(struct bytes key)
{
	uint64_t of;

	return is_kept(system_row_kind(key, &of));
}

/* *at: where the row is, or belongs. */
static bool find_resident(const struct resident *r, enum system_row_kind kind, uint64_t of, size_t *at)
{
	size_t i = 0;

	while (i < r->n && (r->v[i].kind < kind || (r->v[i].kind == kind && r->v[i].of < of)))
		i++;
	*at = i;
	return i < r->n && r->v[i].kind == kind && r->v[i].of == of;
}

struct bytes resident_get(const struct resident *r, struct bytes key)
{
	uint64_t of;
	enum system_row_kind kind = system_row_kind(key, &of);
	size_t at;

	return find_resident(r, kind, of, &at) ? r->v[at].row : BYTES_NONE;
}

void resident_put(struct resident *r, struct bytes key, struct bytes row)
{
	uint64_t of;
	enum system_row_kind kind = system_row_kind(key, &of);
	size_t at;

	if (!is_kept(kind))
		return;
	if (find_resident(r, kind, of, &at)) {
		free((void *)r->v[at].row.p);
		r->n--;
		memmove(r->v + at, r->v + at + 1, (r->n - at) * sizeof *r->v);
	}
	if (row.n == 0)
		return;
	r->v = mem_resize(r->v, (r->n + 1) * sizeof *r->v);
	memmove(r->v + at + 1, r->v + at, (r->n - at) * sizeof *r->v);
	r->v[at] = (struct resident_row){ kind, of, bytes_copy(row) };
	r->n++;
}

/*
 * The keys of items begin with a hash, so some lie among the system rows.  The numbers of indexes, groups and slots are
 * counted up, and begin with a byte 0, which leaves hardly any items in a range.
 */
bool resident_load(struct resident *r, const struct store *store, uint64_t group)
{
	bool whole = true;

	for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
		const uint8_t end[] = { 0, (uint8_t)kinds[i], 1 };
		struct bytes from = { end, 2 }, until = { end, sizeof end }, key, row;
		struct store_cursor *c = store->ops->seek(store->ctx, group, from, until, false);

		while (store->ops->next(c, &key, &row) && bytes_cmp(key, until) < 0)
			resident_put(r, key, row);
		whole &= !store->ops->damaged(c);
		store->ops->close(c);
	}
	return whole;
}

bool resident_is_hidden(const struct holes *holes)
{
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
		const uint8_t end[] = { 0, (uint8_t)kinds[i], 1 };

		if (holes_ahead(holes, (struct bytes){ end, 2 }, (struct bytes){ end, sizeof end }, false) != NULL)
			return true;
	}
	return false;
}

void resident_inherit(struct resident *child, const struct resident *parent)
{
	for (const struct resident_row *p = parent->v; p < parent->v + parent->n; p++)
		if (p->kind != SYSTEM_ROW_BACKFILL && p->kind != SYSTEM_ROW_SPLIT)
			MEM_PUSH(child->v, child->n, (struct resident_row){ p->kind, p->of, bytes_copy(p->row) });
}
