#include "replica/change_log/change_log_witness.h"

#include <sys/param.h>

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

/* Of the records after the position `after`, up to `until`. */
static struct global_witness last_of_segment(struct node *n, uint64_t id, uint64_t after, uint64_t until)
{
	struct system_key from = change_log_key_at(until), first = change_log_key_at(after + 1);
	struct store_cursor *rows = n->store.ops->seek(n->store.ctx, id, system_row_view(&from),
	                                               system_row_view(&first), true);
	struct global_witness found = { 0 };
	struct bytes key, row;

	if (n->store.ops->next(rows, &key, &row) && change_log_position(key) > after) {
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
	uint64_t position = change_log_at(time, ordinal), floor = 0;
	const struct change_log *h = &g->change_log;
	struct global_witness found = { 0 };
	struct change_log_gap gap;

	/* A record from before a gap may not be the last one. */
	while (change_log_gap_after(n, g, floor, &gap) && gap.after < position)
		floor = gap.until;
	attempt_reads(n, g);
	for (size_t i = h->n; i-- > 0 && found.time == 0 && !attempt_missed(n);) {
		uint64_t after = MAX(floor, h->v[i].start), until = MIN(position, h->v[i].last);

		if (h->v[i].stream == h->on && after < until)
			found = last_of_segment(n, change_log_id(g->id, h->v[i].number), after, until);
	}
	return found;
}
