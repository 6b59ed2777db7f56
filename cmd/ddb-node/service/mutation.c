#include "service/mutation.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "proto/format_level.h"
#include "service/index/indexes.h"
#include "store/system_row.h"

/* the last item may exceed an entry's limit; it is then moved to the next entry */
#define PART_BYTES_MAX (2 * (size_t)ENTRY_BYTES_MAX)
#define ROW_BYTES 24    /* a row's flags, lengths and version */
#define OUTBOX_BYTES 64 /* the outbox row without its content, and the head of the entry */

enum { OLD, NEW };

void mutation_begin(struct mutation *c, struct node *n, struct group *g)
{
	*c = (struct mutation){ .n = n, .g = g, .set = indexes_of(n, g) };
}

static void part_fini(struct mutation_entry *p)
{
	buf_fini(&p->rows);
	buf_fini(&p->moves);
}

void mutation_fini(struct mutation *c)
{
	part_fini(&c->part);
	for (size_t i = 0; i < c->nfull; i++)
		part_fini(&c->full[i]);
	free(c->full);
	for (int i = OLD; i <= NEW; i++)
		buf_fini(&c->key[i]);
	buf_fini(&c->row);
}

bool mutation_any(const struct mutation *c)
{
	return c->part.nrows > 0 || c->part.moves.n > 0;
}

size_t mutation_bytes(const struct mutation *c)
{
	return c->part.rows.n + c->part.moves.n + OUTBOX_BYTES;
}

bool mutation_too_large(const struct mutation *c)
{
	return c->over || c->part.rows.over || c->part.moves.over || mutation_bytes(c) > ENTRY_BYTES_MAX;
}

struct bytes mutation_last_moves(const struct mutation *c)
{
	const struct buf *all = &c->part.moves;

	return all->n > c->last_moves ? (struct bytes){ all->p + c->last_moves, all->n - c->last_moves } : BYTES_NONE;
}

static void put_row(struct mutation_entry *p, const struct entry_row *row)
{
	if (p->rows.n == 0) {
		p->rows.max = PART_BYTES_MAX;
		/* enough for a plain put */
		buf_room(&p->rows, ENTRY_WRITE_ROOM + ROW_BYTES + row->key.n + row->image.n);
		p->rows.n = ENTRY_WRITE_ROOM;
	}
	entry_put_row(&p->rows, row);
	p->nrows++;
}

void mutation_row(struct mutation *c, struct bytes key, struct bytes image)
{
	put_row(&c->part, &(struct entry_row){ .flags = image.n > 0 ? ENTRY_ROW_PUT : ENTRY_ROW_DELETE,
	                                       .key = key,
	                                       .image = image });
}

void mutation_sweep(struct mutation *c, struct bytes key)
{
	put_row(&c->part, &(struct entry_row){ .flags = ENTRY_ROW_DELETE | ENTRY_ROW_SWEPT, .key = key });
}

/* --- indexes ------------------------------------------------------------------------------------------------------ */

/* The key of the row of image in index x goes into c->key[which].  False: the item has no row in x. */
static bool key_of_row(struct mutation *c, const struct index *x, struct bytes key, struct bytes image, int which)
{
	buf_clear(&c->key[which]);
	return image.n > 0 && index_key(x, service_of(c->n)->hasher, key, image, &c->key[which]);
}

static struct bytes local_row(struct mutation *c, const struct index *x, struct bytes image)
{
	if (x->projection == INDEX_ALL)
		return image;
	buf_clear(&c->row);
	index_project(x, image, &c->row);
	return buf_view(&c->row);
}

/* The row of a global index is made when it is sent. */
static void move_one(struct mutation *c, const struct index *x, const struct mutation_item *i, struct buf *moves,
                     bool *comes)
{
	bool had = key_of_row(c, x, i->key, i->old, OLD), has = key_of_row(c, x, i->key, i->new, NEW), stays;
	struct bytes before, after;

	before = buf_view(&c->key[OLD]);
	after = buf_view(&c->key[NEW]);
	stays = had && has && bytes_eq(before, after);
	if ((!had && !has) || (stays && index_same_row(x, i->old, i->new)))
		return;
	if (!x->local) {
		*comes |= has;
		MSG_LIST_PUT(moves, index_move,
		             (&(struct msg_index_move){ x->id, had && !stays ? before : BYTES_NONE,
		                                        has ? after : BYTES_NONE }),
		             MSG_VERSION);
		return;
	}
	if (had && !stays)
		mutation_row(c, before, BYTES_NONE);
	if (has)
		mutation_row(c, after, local_row(c, x, i->new));
}

static void add_moves(struct mutation_entry *p, struct bytes item, const struct buf *moves)
{
	p->moves.max = PART_BYTES_MAX;
	MSG_LIST_PUT(&p->moves, index_change, (&(struct msg_index_change){ item, buf_view(moves) }), MSG_VERSION);
}

static void move_all(struct mutation *c, const struct mutation_item *i)
{
	struct buf moves = { 0 };
	bool comes = false;

	for (size_t k = 0; k < c->set->n; k++)
		move_one(c, &c->set->v[k], i, &moves, &comes);
	if (moves.n > 0)
		add_moves(&c->part, comes ? i->new : BYTES_NONE, &moves);
	buf_fini(&moves);
}

/* Move the rows that were added last, from these offsets on, into a new entry. */
static void start_next_entry(struct mutation *c, size_t rows_n, size_t moves_n, uint32_t nrows)
{
	struct mutation_entry *p;
	struct mutation_entry next = { .nrows = c->part.nrows - nrows };

	c->full = mem_resize(c->full, (c->nfull + 1) * sizeof *c->full);
	p = &c->full[c->nfull++];
	*p = c->part;
	next.rows.max = next.moves.max = PART_BYTES_MAX;
	buf_room(&next.rows, ENTRY_WRITE_ROOM);
	next.rows.n = ENTRY_WRITE_ROOM;
	buf_put(&next.rows, p->rows.p + rows_n, p->rows.n - rows_n);
	buf_put(&next.moves, p->moves.p + moves_n, p->moves.n - moves_n);
	c->over |= p->rows.over || p->moves.over;
	p->rows.n = rows_n;
	p->moves.n = moves_n;
	p->nrows = nrows;
	c->part = next;
	c->last_moves = 0;
}

static void set_version(struct entry_row *row, const struct item_version *v, uint32_t region)
{
	if (v != NULL && v->time == 0)
		return;
	row->flags |= ENTRY_ROW_VERSIONED;
	row->version_us = v != NULL ? v->time : 0;
	row->region = v != NULL ? v->region : region;
}

void mutation_item(struct mutation *c, const struct mutation_item *i)
{
	size_t rows_n = c->part.rows.n, moves_n = c->part.moves.n;
	uint32_t nrows = c->part.nrows;
	struct entry_row row = {
		.flags = i->new.n > 0 ? ENTRY_ROW_PUT : ENTRY_ROW_DELETE,
		.key = i->key,
		.image = i->new,
		.lock = i->lock,
	};

	row.flags |= (i->lock.n > 0 ? ENTRY_ROW_LOCK : 0) | (i->expired ? ENTRY_ROW_EXPIRED : 0);
	if (c->set->region != 0)
		set_version(&row, i->version, c->set->region);
	if (rows_n == 0 && c->expected_bytes > 0)
		buf_room(&c->part.rows, ENTRY_WRITE_ROOM + ROW_BYTES + c->expected_bytes);
	put_row(&c->part, &row);
	c->last_moves = moves_n;
	if (c->set->n > 0 && i->lock.n == 0)
		move_all(c, i);
	if (c->apart && nrows > 0 && mutation_too_large(c))
		start_next_entry(c, rows_n, moves_n, nrows);
	c->over = mutation_too_large(c);
}

bool mutation_move(struct mutation *c, const struct index *x, struct bytes key, struct bytes item)
{
	struct buf moves = { 0 };

	buf_clear(&c->key[NEW]);
	if (!index_key(x, service_of(c->n)->hasher, key, item, &c->key[NEW]))
		return false;
	MSG_LIST_PUT(&moves, index_move, (&(struct msg_index_move){ x->id, BYTES_NONE, buf_view(&c->key[NEW]) }),
	             MSG_VERSION);
	add_moves(&c->part, item, &moves);
	buf_fini(&moves);
	return true;
}

void mutation_units(const struct index_set *set, struct bytes old, struct bytes new, struct buf *list)
{
	for (size_t i = 0; i < set->n; i++) {
		uint64_t units = index_write_units(&set->v[i], old, new);

		if (units > 0)
			MSG_LIST_PUT(list, index_units, (&(struct msg_index_units){ set->v[i].id, (uint32_t)units }),
			             MSG_VERSION);
	}
}

size_t mutation_bytes_max(const struct index_set *set, size_t image_bytes)
{
	size_t images = 1 + set->locals + (set->n > set->locals);

	return OUTBOX_BYTES + ENTRY_KEY_BYTES_MAX + images * (image_bytes + 16) + set->n * 2 * (KEY_BYTES_MAX + 32);
}

/* --- proposing ---------------------------------------------------------------------------------------------------- */

static struct bytes entry_of(const struct mutation *c, struct mutation_entry *p)
{
	struct system_key key = system_row_outbox(c->timestamp);
	struct bytes entry;

	if (p->moves.n > 0)
		put_row(p, &(struct entry_row){ .flags = ENTRY_ROW_PUT,
		                                .key = system_row_view(&key),
		                                .image = buf_view(&p->moves) });
	entry = entry_write_around(&p->rows, c->timestamp, c->commit, p->nrows);
	if (replica_level(c->n) >= FORMAT_LEVEL_ENTRY_GMAC)
		entry_prefer_gmac(&p->rows, entry);
	return entry;
}

/*
 * All rows are copied before the first entry is proposed, because proposing may free the memory that they came from.
 */
enum result mutation_propose(struct mutation *c, uint64_t after, uint64_t *slot)
{
	uint64_t timestamp = c->upkeep ? group_clock(c->g) + 1 : group_timestamp(c->n, c->g);
	enum result v = RESULT_OK;

	assert(mutation_any(c) && !mutation_too_large(c));
	if (timestamp <= after)
		timestamp = after + 1;
	for (size_t i = 0; i <= c->nfull && v == RESULT_OK; i++) {
		c->timestamp = timestamp++;
		v = group_propose(c->n, c->g, entry_of(c, i < c->nfull ? &c->full[i] : &c->part), slot);
	}
	return v;
}
