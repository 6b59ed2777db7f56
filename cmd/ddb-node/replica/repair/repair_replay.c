/* Makes change records again from a log that begins at slot 1, and so has every old image. */
#include <stdlib.h>

#include "replica/repair/repair_impl.h"

static void record_entry(const struct row_patch *items, const struct entry *e, struct change_log_rows *out)
{
	struct change_log_entry at = { .e = e };
	struct entry_row row;

	for (struct bytes rest = e->rows; entry_row_next(&rest, &row);) {
		struct image old = { 0 };
		struct bytes stored;

		if (!change_log_record_next(&at, &row))
			continue;
		if (row_patch_get(items, row.key, &stored) && stored.n > 0)
			image_of_row(stored, &old);
		change_log_record_write(out, &at, &row, old.found ? old.item : BYTES_NONE);
	}
}

static void move_records(struct change_log_rows *made, uint64_t upto, struct row_patch *out)
{
	struct system_key end = change_log_key(upto + 1, 0);

	row_patch_open(out, (struct hole){ .until = system_row_view(&end) });
	for (size_t i = 0; i < made->n; i++) {
		struct bytes key = { made->memory.p + made->v[i].at, made->v[i].key_n };

		row_patch_put(out, key, (struct bytes){ key.p + key.n, made->v[i].row_n });
	}
	buf_fini(&made->memory);
	free(made->v);
}

bool repair_replay_step(struct node *n, struct group *g, struct repair_replay *r, const struct change_log_segment *c,
                        struct row_patch *records)
{
	uint64_t last = r->slot + REPAIR_STEP_SLOTS;
	struct change_log_rows made = { .n = 0 };
	struct buf scratch = { 0 };
	struct bytes raw;
	size_t bytes = 0;
	struct entry e;
	bool ok = true;

	while (ok && r->time < r->newest && r->slot < last && bytes + made.memory.n < REPAIR_STEP_BYTES) {
		ok = wire_entry(n, g, ++r->slot, &scratch, &raw) && entry_get(raw, &e);
		if (!ok || e.type != ENTRY_WRITE)
			continue;
		if (change_log_after(e.timestamp) > c->start && e.timestamp <= r->newest)
			record_entry(&r->items, &e, &made);
		row_patch_add_entry(&r->items, r->slot, &e);
		r->time = e.timestamp;
		bytes += raw.n;
	}
	r->previous = change_log_rows_link(n, &made, r->previous);
	move_records(&made, r->time, records);
	buf_fini(&scratch);
	return ok;
}
