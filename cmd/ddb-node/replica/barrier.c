#include "replica/barrier.h"

#include "replica/replica_impl.h"

/* The repair of an earlier version leaves rows and deletes of later entries, until the log has been replayed. */
static bool has_later_rows(const struct group *g, const struct store_meta *meta)
{
	return g->install.newest > meta->clock || meta->deleted_clock > meta->clock;
}

void barrier_take(struct node *n, struct group *g, uint64_t slot)
{
	struct barrier *h = &g->barrier;

	barrier_release(n, g);
	h->rows = n->store.ops->snapshot(n->store.ctx, g->id, &h->meta);
	if (h->rows == NULL)
		return;
	TAILQ_INSERT_TAIL(&n->barriers, g, barrier_link);
	n->nbarriers++;
	h->until = n->now + n->opt.barrier_us;
	if (h->meta.applied != slot || has_later_rows(g, &h->meta))
		barrier_release(n, g);
	else if (n->nbarriers > BARRIER_MAX)
		barrier_release(n, TAILQ_FIRST(&n->barriers));
}

void barrier_release(struct node *n, struct group *g)
{
	if (g->barrier.rows == NULL)
		return;
	n->store.ops->close(g->barrier.rows);
	g->barrier.rows = NULL;
	TAILQ_REMOVE(&n->barriers, g, barrier_link);
	n->nbarriers--;
}

const struct store_meta *barrier_find(struct node *n, struct group *g, uint64_t slot, bool *applied)
{
	struct barrier *h = &g->barrier;

	*applied = g->meta.applied >= slot;
	if (h->rows == NULL || h->meta.applied != slot)
		return NULL;
	h->until = n->now + n->opt.barrier_us;
	return &h->meta;
}

struct store_cursor *barrier_look(struct node *n, struct group *g, struct bytes from)
{
	attempt_reads(n, g);
	return n->store.ops->look(g->barrier.rows, from);
}

bool barrier_next(struct node *n, struct store_cursor *c, struct bytes *key, struct bytes *row)
{
	return n->store.ops->step(c, key, row);
}

bool barrier_end(struct node *n, struct store_cursor *c)
{
	bool damaged = n->store.ops->damaged(c);

	n->store.ops->close(c);
	return !damaged;
}

void barrier_tick(struct node *n)
{
	struct group *g, *next;

	for (g = TAILQ_FIRST(&n->barriers); g != NULL; g = next) {
		next = TAILQ_NEXT(g, barrier_link);
		if (n->now >= g->barrier.until)
			barrier_release(n, g);
	}
}
