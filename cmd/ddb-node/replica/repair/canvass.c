/* Asks the other members for a range of keys, one after the other.  The one that gave the last range is asked first. */
#include <sys/param.h>

#include "replica/repair/repair_impl.h"

#define CANVASSES_MAX 8u /* of a node that compare rows; each reads and receives about one chunk of a snapshot */
#define DOUBLINGS_MAX 4u /* of the wait for an answer */

void canvass_open(struct node *n, struct canvass *c, struct hole range)
{
	c->id = n->env.random(n->env.ctx) | 1;
	buf_set(&c->from, range.from);
	buf_set(&c->until, range.until);
	buf_clear(&c->lacked);
	c->asked = c->to = c->earlier = 0;
	c->unsure = c->silent = false;
}

void canvass_close(struct node *n, struct canvass *c)
{
	n->repairs.canvasses -= c->has_place;
	c->has_place = false;
	c->id = c->due = 0;
	attempt_fini(&c->reading);
	buf_fini(&c->have);
}

void canvass_fini(struct node *n, struct canvass *c)
{
	canvass_close(n, c);
	buf_fini(&c->from);
	buf_fini(&c->until);
	buf_fini(&c->lacked);
}

static void list_remains(struct node *n, struct canvass *c, uint64_t store, struct hole range)
{
	struct store_meta meta;
	struct store_cursor *rows = n->store.ops->remains(n->store.ctx, store, range, &meta);
	uint8_t hash[ROW_PATCH_HASH_BYTES];
	struct bytes key, row;
	size_t bytes = 0;

	buf_clear(&c->have);
	while (n->store.ops->step(rows, &key, &row) && bytes_within(key, range.from, range.until)) {
		if (bytes >= n->opt.snapshot_bytes) {
			range.until = key;
			break;
		}
		bytes += row.n > 0 ? key.n + row.n : STORE_STEP_BYTES;
		if (row.n > 0)
			MSG_LIST_PUT(&c->have, row, (&(struct msg_row){ key, row_patch_hash(row, hash) }), MSG_VERSION);
	}
	if (!attempt_missed(n))
		canvass_open(n, c, range);
	n->store.ops->close(rows);
}

bool canvass_compare(struct node *n, struct group *g, struct canvass *c, uint64_t store, struct hole range)
{
	if (n->now < c->due || (!c->has_place && n->repairs.canvasses >= CANVASSES_MAX) || snap_store_is_behind(n) ||
	    !attempt_begin(n, &c->reading, ATTEMPT_CLIENT))
		return false;
	n->repairs.canvasses += !c->has_place;
	c->has_place = true;
	attempt_reads(n, g);
	list_remains(n, c, store, range);
	return attempt_end_slice(n, &c->reading, g);
}

static void ask_member(struct node *n, const struct group *g, struct canvass *c, uint32_t replica)
{
	struct buf b = { 0 };

	c->to = replica;
	c->due = n->now + (2 * n->opt.retry_us << MIN(c->silences, DOUBLINGS_MAX));
	msg_put_repair_ask(&b,
	                   &(struct msg_repair_ask){ g->id, n->self, replica, c->id, c->changes, c->slot,
	                                             buf_view(&c->from), buf_view(&c->until), buf_view(&c->have) },
	                   MSG_VERSION);
	turn_send(n, replica, MSG_repair_ask, buf_view(&b), 0);
	buf_fini(&b);
}

static void pass_member(struct canvass *c)
{
	c->to = 0;
	c->member++;
	c->asked++;
}

bool canvass_fails(struct node *n, struct group *g, struct canvass *c)
{
	if (c->to != 0 && n->now < c->due)
		return false;
	if (c->to != 0) {
		c->unsure = c->silent = true;
		pass_member(c);
	}
	for (; c->asked < g->config.n; pass_member(c)) {
		const struct px_member *m = &g->config.m[c->member % g->config.n];

		c->unsure |= m->role != PX_STORAGE; /* it stands in for one that is away */
		if (m->replica == n->self || m->role != PX_STORAGE)
			continue;
		if (n->env.understands == NULL || n->env.understands(n->env.ctx, m->replica, MSG_repair_ask)) {
			ask_member(n, g, c, m->replica);
			return false;
		}
		c->earlier = m->replica;
		c->unsure = true;
	}
	canvass_close(n, c);
	c->member++;
	c->silences += c->silent;
	c->due = c->unsure ? n->now + n->opt.retry_us / REPAIR_PAUSE_DIVISOR : 0;
	return true;
}

/* Rows count from a member whose turn is over, too: it may only be slow. */
bool canvass_take(struct node *n, struct canvass *c, const struct msg_repair_told *m, struct row_patch *out)
{
	struct hole range = { buf_view(&c->from), buf_view(&c->until) };
	bool valid = holes_intersect(&range, (struct hole){ .until = m->until });

	if (valid && m->has == MSG_REPAIR_ROWS) {
		row_patch_open(out, range);
		if (row_patch_add_list(out, m->rows)) {
			c->silences = 0;
			canvass_close(n, c);
			return true;
		}
		row_patch_close(out);
	}
	if (m->from != c->to)
		return false;
	if (!valid || m->has != MSG_REPAIR_LACKS)
		c->unsure = true;
	else if (m->until.n > 0 && bytes_within(m->until, BYTES_NONE, buf_view(&c->lacked)))
		buf_set(&c->lacked, m->until);
	pass_member(c);
	return false;
}
