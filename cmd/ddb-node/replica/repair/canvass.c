/* Asks the sources for a range of keys, one after the other.  The one that gave the last range is asked first. */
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
	c->asked = c->to.replica = c->earlier = 0;
	c->behind = 0;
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

bool canvass_compare(struct node *n, struct group *g, struct canvass *c, struct hole range)
{
	if (n->now < c->due || (!c->has_place && n->repairs.canvasses >= CANVASSES_MAX) || snap_store_is_behind(n) ||
	    !attempt_begin(n, &c->reading, ATTEMPT_CLIENT))
		return false;
	n->repairs.canvasses += !c->has_place;
	c->has_place = true;
	attempt_reads(n, g);
	list_remains(n, c, g->id, range);
	return attempt_end_slice(n, &c->reading, g);
}

static void ask_for_range(struct node *n, const struct group *g, struct canvass *c, struct source to)
{
	c->to = to;
	c->due = n->now + (2 * n->opt.retry_us << MIN(c->silences, DOUBLINGS_MAX));
	TURN_SEND(n, to.replica, 0, repair_ask,
	          &(struct msg_repair_ask){ g->id, n->self, to.replica, c->id, c->changes, c->slot, buf_view(&c->from),
	                                    buf_view(&c->until), buf_view(&c->have), g->config.slot });
}

static void end_turn(struct canvass *c)
{
	c->to.replica = 0;
	c->source++;
	c->asked++;
}

/*
 * The rows that our own store has retained are one more source, which we ask like any other.  So is a log replica,
 * which may have rows if it was a storage replica before.  Whatever it responds, it stands in for a member that is
 * away, so the range does not count as lost.
 */
bool canvass_fails(struct node *n, struct group *g, struct canvass *c)
{
	uint32_t others = sources_count(n, g), count = others + (!c->changes && store_retained(&n->store, g->id) > 0);

	if (c->to.replica != 0 && n->now < c->due)
		return false;
	if (c->to.replica != 0) {
		c->silent |= c->to.kind != SOURCE_GUESS && c->to.role == PX_STORAGE;
		c->unsure |= c->silent;
		end_turn(c);
	}
	if (sources_changed(n, g, &c->listed) || c->count != count)
		c->asked = 0;
	c->count = count;
	for (; c->asked < count; end_turn(c)) {
		struct source s = c->source % count < others ? sources_at(n, g, c->source % count)
		                                             : (struct source){ n->self, SOURCE_MEMBER, PX_STORAGE };
		bool can_ask = sources_understands(n, s.replica, MSG_repair_ask);

		c->unsure |= s.kind != SOURCE_GUESS && (s.role != PX_STORAGE || !can_ask);
		if (can_ask) {
			ask_for_range(n, g, c, s);
			return false;
		}
		if (s.role == PX_STORAGE && s.kind == SOURCE_MEMBER)
			c->earlier = s.replica;
	}
	canvass_close(n, c);
	c->source++;
	c->silences += c->silent;
	c->due = c->unsure ? n->now + n->opt.retry_us / REPAIR_PAUSE_DIVISOR : 0;
	return true;
}

/*
 * May the source that has sent m still give the range, if we only wait?  A node outside the configuration gets no more
 * entries, and will not create the replica if it has none.  Rows that are behind are a matter for log_fetch.
 */
static bool may_give_later(const struct canvass *c, const struct msg_repair_told *m)
{
	bool is_member = c->to.kind == SOURCE_MEMBER;

	if (m->has == MSG_REPAIR_BEHIND)
		return is_member && c->changes;
	return m->has != MSG_REPAIR_LACKS && (is_member || m->slot > 0);
}

/* Rows count from a source whose turn is over, too: it may only be slow. */
bool canvass_take(struct node *n, struct canvass *c, const struct msg_repair_told *m, struct row_patch *out)
{
	struct hole range = { buf_view(&c->from), buf_view(&c->until) };
	bool valid = holes_intersect(&range, (struct hole){ .until = m->until });

	if (valid && m->has == MSG_REPAIR_ROWS) {
		if (out->rows == NULL)
			row_patch_open(out, range);
		buf_set(&out->until, range.until);
		if (row_patch_add_list(out, m->rows)) {
			c->silences = 0;
			canvass_close(n, c);
			return true;
		}
		row_patch_close(out);
	}
	if (m->from != c->to.replica)
		return false;
	if (!valid || may_give_later(c, m))
		c->unsure = true;
	else if (m->until.n > 0 && bytes_within(m->until, BYTES_NONE, buf_view(&c->lacked)))
		buf_set(&c->lacked, m->until);
	if (m->has == MSG_REPAIR_BEHIND && m->slot < c->slot)
		c->behind = MAX(c->behind, m->slot);
	end_turn(c);
	return false;
}
