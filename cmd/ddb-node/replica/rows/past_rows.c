#include "replica/rows/past_rows.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "replica/replica_impl.h"
#include "store/system_row.h"

/* A row as it was until the entry at `slot`.  It names its table and not its group, so that a split changes nothing. */
struct past_row {
	TAILQ_ENTRY(past_row) next;
	TAILQ_ENTRY(past_row) next_unread;
	uint64_t table, slot, replaced_us;
	uint64_t unread;   /* the item is yet to be read from the store of this group; 0: it is known */
	struct bytes item; /* owned; n = 0: there was none */
	size_t key_n;
	uint8_t key[];
};
TAILQ_HEAD(past_row_list, past_row);

struct past_view {
	uint64_t id, age_us, since_us, until_us;
};

struct past_rows {
	struct past_row_list rows, unread; /* the oldest first */
	size_t n, bytes;
	struct past_view view[MSG_PAST_VIEWS];
	uint64_t until_us;       /* the end of the last view */
	struct overlay *present; /* between past_rows_enter and past_rows_leave: the group's own overlay */
};

/* --- views -------------------------------------------------------------------------------------------------------- */

void past_rows_renew(struct node *n, const struct msg_past_view *m)
{
	struct past_view *v;

	if (n->past == NULL) {
		n->past = mem_new(sizeof *n->past);
		TAILQ_INIT(&n->past->rows);
		TAILQ_INIT(&n->past->unread);
	}
	v = &n->past->view[m->view];
	if (v->id != m->id || v->until_us <= n->now)
		*v = (struct past_view){ .id = m->id, .age_us = (uint64_t)m->age_ms * 1000, .since_us = n->now };
	v->until_us = n->past->until_us = n->now + (uint64_t)MSG_PAST_LEASE_MS * 1000;
}

void past_rows_tick(struct node *n)
{
	if (n->past->until_us <= n->now)
		past_rows_fini(n);
}

/* --- rows --------------------------------------------------------------------------------------------------------- */

static struct bytes key_of(const struct past_row *r)
{
	return (struct bytes){ r->key, r->key_n };
}

static bool is_of(const struct past_row *r, const struct group *g)
{
	return r->table == group_table(g) && group_in_range(g, key_of(r));
}

static void drop_row(struct past_rows *p, struct past_row *r)
{
	TAILQ_REMOVE(&p->rows, r, next);
	if (r->unread != 0)
		TAILQ_REMOVE(&p->unread, r, next_unread);
	p->n--;
	p->bytes -= r->key_n + r->item.n;
	free((void *)r->item.p);
	free(r);
}

/* An item and its rows in local indexes must show the same moment, so an entry goes as a whole. */
static void drop_oldest_entry(struct past_rows *p)
{
	struct past_row *r = TAILQ_FIRST(&p->rows);
	uint64_t table = r->table, slot = r->slot;

	while ((r = TAILQ_FIRST(&p->rows)) != NULL && r->table == table && r->slot == slot)
		drop_row(p, r);
}

static void trim(struct past_rows *p)
{
	while (p->n > PAST_ROWS_MAX || p->bytes > PAST_BYTES_MAX)
		drop_oldest_entry(p);
}

static void set_item(struct past_rows *p, struct past_row *r, struct bytes item)
{
	r->item = bytes_copy(item);
	p->bytes += item.n;
}

/* Entries cannot wait for the disk.  But the store keeps the row until the entry is applied, so there is no hurry. */
void past_rows_note(struct node *n, struct group *g, uint64_t slot, struct bytes key)
{
	struct past_rows *p = n->past;
	struct overlay_version before;
	struct past_row *r;

	if (system_row_is(key) || !group_has_rows(g))
		return;
	r = mem_new(sizeof *r + key.n);
	*r = (struct past_row){ .table = group_table(g), .slot = slot, .replaced_us = n->now, .key_n = key.n };
	memcpy(r->key, key.p, key.n);
	TAILQ_INSERT_TAIL(&p->rows, r, next);
	p->n++;
	p->bytes += key.n;
	if (overlay_get(g->overlay, key, slot - 1, &before)) {
		set_item(p, r, before.deleted ? BYTES_NONE : before.image);
	} else {
		r->unread = g->id;
		TAILQ_INSERT_TAIL(&p->unread, r, next_unread);
	}
	trim(p);
}

/* Read what g's entries up to a slot have replaced.  only: the key that matters; empty: all do. */
static void read_items(struct node *n, struct group *g, uint64_t upto, struct bytes only)
{
	struct past_rows *p = n->past;
	struct image before = { 0 };

	for (struct past_row *r = TAILQ_FIRST(&p->unread), *next; r != NULL; r = next) {
		next = TAILQ_NEXT(r, next_unread);
		if (r->unread != g->id || r->slot > upto || (only.n > 0 && !bytes_eq(key_of(r), only)))
			continue;
		if (image_before(n, g, key_of(r), r->slot, &before)) {
			set_item(p, r, before.found ? before.item : BYTES_NONE);
			r->unread = 0;
			TAILQ_REMOVE(&p->unread, r, next_unread);
		} else if (!attempt_missed(n)) {
			drop_row(p, r);
		}
	}
	buf_fini(&before.row);
	trim(p);
}

bool past_rows_complete(struct node *n, struct group *g, uint64_t upto)
{
	read_items(n, g, upto, BYTES_NONE);
	return !attempt_missed(n);
}

void past_rows_forget(struct node *n, const struct group *g, uint64_t after)
{
	for (struct past_row *r = TAILQ_FIRST(&n->past->rows), *next; r != NULL; r = next) {
		next = TAILQ_NEXT(r, next);
		if (r->slot > after && (is_of(r, g) || r->unread == g->id))
			drop_row(n->past, r);
	}
}

void past_rows_fini(struct node *n)
{
	if (n->past == NULL)
		return;
	while (!TAILQ_EMPTY(&n->past->rows))
		drop_row(n->past, TAILQ_FIRST(&n->past->rows));
	free(n->past);
	n->past = NULL;
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

/* All versions of the copy have slot 0, so that each one replaces the one that was put before it. */
static struct overlay *copy_chosen(const struct group *g, struct bytes only)
{
	struct overlay *copy = overlay_new();
	struct overlay_version v;
	struct overlay_cursor c;
	struct bytes key;

	overlay_seek(g->overlay, only, false, g->chosen, &c);
	while (overlay_next(&c, &key, &v) && (only.n == 0 || bytes_eq(key, only))) {
		v.slot = 0;
		overlay_put(copy, key, &v);
	}
	return copy;
}

static bool hides(const struct past_view *v, const struct past_row *r, uint64_t now)
{
	return now < v->until_us && r->replaced_us > v->since_us && now - r->replaced_us < v->age_us;
}

void past_rows_enter(struct node *n, struct group *g, unsigned view, struct bytes key)
{
	struct past_rows *p = n->past;
	const struct past_row *r;

	if (p == NULL)
		return;
	read_items(n, g, g->chosen, key);
	p->present = g->overlay;
	g->overlay = copy_chosen(g, key);
	TAILQ_FOREACH_REVERSE(r, &p->rows, past_row_list, next) {
		if (!hides(&p->view[view], r, n->now))
			break;
		if (r->slot <= g->chosen && r->unread == 0 && is_of(r, g) && (key.n == 0 || bytes_eq(key_of(r), key)))
			overlay_put(g->overlay, key_of(r),
			            &(struct overlay_version){ .deleted = r->item.n == 0, .image = r->item });
	}
}

void past_rows_leave(struct node *n, struct group *g)
{
	if (n->past == NULL)
		return;
	overlay_free(g->overlay);
	g->overlay = n->past->present;
}
