#include "replica/rows/row_iter.h"

#include "replica/replica_impl.h"

void row_iter_open(struct row_iter *m, struct node *n, struct group *g, struct bytes from, struct bytes until,
                   bool reverse, uint64_t upto)
{
	*m = (struct row_iter){
		.n = n, .ops = n->store.ops, .reverse = reverse, .use_recent = true, .use_stored = true
	};
	attempt_reads(n, g);
	overlay_seek(g->overlay, from, reverse, upto, &m->recent);
	m->stored = m->ops->seek(n->store.ctx, g->id, from, until, reverse);
	m->have_stored = m->stored != NULL;
	m->have_recent = true;
}

const struct hole *row_iter_next_hole(const struct node *n, const struct group *g, struct bytes key)
{
	return holes_next(n->store.ops->holes(n->store.ctx, g->id), key);
}

void row_iter_close(struct row_iter *m)
{
	if (m->stored != NULL)
		m->ops->close(m->stored);
}

/* Advance only now: the previous result pointed into the current rows. */
static void step(struct row_iter *m)
{
	int c;

	if (m->use_recent)
		m->have_recent = m->have_recent && overlay_next(&m->recent, &m->recent_key, &m->version);
	if (m->use_stored && m->have_stored && !m->ops->step(m->stored, &m->stored_key, &m->row)) {
		m->have_stored = false;
		m->have_recent &= !attempt_missed(m->n); /* the store may have rows before the overlay's next one */
	}
	if (m->have_recent && m->have_stored) {
		c = bytes_cmp(m->recent_key, m->stored_key);
		m->use_recent = m->reverse ? c >= 0 : c <= 0;
		m->use_stored = m->reverse ? c <= 0 : c >= 0;
	} else {
		m->use_recent = m->have_recent;
		m->use_stored = m->have_stored;
	}
}

bool row_iter_next_or_tombstone(struct row_iter *m)
{
	struct image *im = &m->image;

	for (step(m); m->use_recent || m->use_stored; step(m)) {
		bool reached = !m->use_recent && m->row.n == 0; /* the store has passed many tombstones */

		if (!reached && !(m->use_recent ? image_of_overlay(&m->version, im) : image_of_row(m->row, im))) {
			m->bad = true;
			return false;
		}
		m->deleted = reached || (!im->found && !im->item_version.deleted);
		if (m->deleted && !reached && ++m->deletes % STORE_STEP_TOMBSTONES != 0)
			continue;
		if (m->deleted)
			*im = (struct image){ .found = false };
		m->key = m->use_recent ? m->recent_key : m->stored_key;
		m->item = im->found ? im->item : BYTES_NONE;
		return true;
	}
	return false;
}

bool row_iter_next(struct row_iter *m)
{
	while (row_iter_next_or_tombstone(m))
		if (m->image.found)
			return true;
	return false;
}
