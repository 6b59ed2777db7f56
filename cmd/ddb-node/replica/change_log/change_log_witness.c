#include "replica/change_log/change_log_witness.h"

#include "item/item.h"
#include "replica/replica_impl.h"
#include "store/change_log_id.h"

/* Times differ between two histories unless the group's clock is ahead, so a part of a large item is enough. */
#define HASHED_BYTES_MAX 1024

/* Peers keep witnesses across upgrades, so the hash may never change. */
static struct global_witness witness_of(const struct change_log_change *c)
{
	struct bytes item = c->m.new;
	uint64_t hash = bytes_fnv(BYTES_FNV + item.n, c->key);

	item.n = item.n < HASHED_BYTES_MAX ? item.n : HASHED_BYTES_MAX;
	return (struct global_witness){ c->m.time, bytes_fnv(hash, item) };
}

static struct global_witness last_of_segment(struct node *n, uint64_t id, struct bytes position)
{
	struct system_key first = change_log_key(0, 0);
	struct store_cursor *rows = n->store.ops->seek(n->store.ctx, id, position, system_row_view(&first), true);
	struct global_witness found = { 0 };
	struct bytes key, row;

	if (n->store.ops->next(rows, &key, &row) && bytes_cmp(key, system_row_view(&first)) > 0) {
		struct cur in = cur_of(row);
		struct change_log_change c;
		struct item_head head;

		if (item_head_get(&in, &head) && change_log_change_get(cur_rest(&in), &c))
			found = witness_of(&c);
	}
	n->store.ops->close(rows);
	return found;
}

struct global_witness change_log_witness_at(struct node *n, const struct group *g, uint64_t time, uint16_t ordinal)
{
	struct system_key position = change_log_key(time, ordinal);
	const struct change_log *h = &g->change_log;
	struct global_witness found = { 0 };

	attempt_reads(n, g);
	for (size_t i = h->n; i-- > 0 && found.time == 0 && !attempt_missed(n);)
		if (h->v[i].stream == h->on && h->v[i].begin <= time)
			found = last_of_segment(n, change_log_id(g->id, h->v[i].number), system_row_view(&position));
	return found;
}
