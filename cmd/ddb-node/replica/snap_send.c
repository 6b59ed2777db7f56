/* Sends a snapshot of a group's rows to another replica, in chunks, with a small window.  snap.c is the other end. */
#include <stdlib.h>
#include <sys/param.h>

#include "base/log.h"
#include "base/mem.h"
#include "replica/repair/sources.h"
#include "replica/replica_impl.h"

#define SNAP_WINDOW 4u  /* chunks sent and not acknowledged */
#define SNAP_OUT_MAX 4u /* transfers at once */
#define GENTLE 4u       /* a throttled transfer has chunks this many times smaller */
/* It sends so many of them in a tick that it takes this many ticks, half a minute: from 3 to 50 MB a second. */
#define GENTLE_TICKS 1500u
#define GENTLE_CHUNKS_MAX 16u
#define JOIN_US 60000000u /* after its snapshot, a future member is named in a configuration within this time */

struct snap_out {
	LIST_ENTRY(snap_out) next;
	uint64_t group, transfer;
	uint32_t replica;
	struct store_cursor *cursor;
	struct holes *holes; /* in the rows of the cursor; they are sent first */
	size_t holes_sent;
	struct attempt attempt;
	struct buf rows; /* of the next chunk, as far as it is read */
	size_t passed;   /* what the tombstones among them have cost, in bytes */
	struct store_meta meta;
	uint64_t trimmed, trimmed_origin; /* as in msg_snap_rows */
	uint32_t sent, acked;             /* chunks */
	bool done;
	bool gentle;      /* throttled, for a replica that is no member yet: one small chunk at a time */
	uint32_t allowed; /* if so: the chunks that it may still send in this tick */
	uint64_t heard;
	uint64_t probed; /* when we last sent a chunk because the receiver was silent */
};

static void end_out(struct node *n, struct snap_out *s)
{
	attempt_fini(&s->attempt);
	n->store.ops->close(s->cursor);
	holes_drop(s->holes);
	buf_fini(&s->rows);
	LIST_REMOVE(s, next);
	free(s);
}

static void on_fetched(struct node *n, void *arg);

static void read_rows(struct node *n, struct snap_out *s)
{
	struct bytes key, value;

	while (s->rows.n + s->passed < (s->gentle ? n->opt.snapshot_bytes / GENTLE : n->opt.snapshot_bytes)) {
		if (!n->store.ops->step(s->cursor, &key, &value)) {
			s->done = !attempt_missed(n);
			break;
		}
		if (value.n == 0) {
			s->passed += STORE_STEP_BYTES;
			continue;
		}
		MSG_LIST_PUT(&s->rows, row, (&(struct msg_row){ key, value }), MSG_VERSION);
	}
}

static bool owes_holes(const struct snap_out *s)
{
	return s->holes != NULL && s->holes_sent < s->holes->n;
}

/* False: the chunk waits for the disk.  The cursor keeps its place, so each attempt releases what the last one held. */
static bool fill_chunk(struct node *n, struct snap_out *s)
{
	struct store_wait *fetched = s->attempt.store.wait;

	if (owes_holes(s))
		return true;
	if (!attempt_begin(n, &s->attempt, ATTEMPT_BACKGROUND))
		return false;
	s->attempt.store.wait = NULL;
	attempt_reads(n, replica_find(n, s->group));
	read_rows(n, s);
	if (!attempt_end(n, &s->attempt))
		attempt_await(&s->attempt, on_fetched, s);
	n->store.ops->release(fetched);
	return !attempt_waits(&s->attempt);
}

static void send_holes(struct node *n, struct snap_out *s)
{
	struct buf list = { 0 };

	while (owes_holes(s) && list.n < n->opt.snapshot_bytes) {
		const struct hole *h = &s->holes->v[s->holes_sent++];

		MSG_LIST_PUT(&list, row, (&(struct msg_row){ h->from, h->until }), MSG_VERSION);
	}
	TURN_SEND(n, s->replica, 0, snap_holes,
	          &(struct msg_snap_holes){ s->group, n->self, s->replica, s->transfer, s->sent++, buf_view(&list) });
	buf_fini(&list);
}

static void send_rows(struct node *n, struct snap_out *s)
{
	struct msg_snap_rows m = {
		.group = s->group,
		.from = n->self,
		.to = s->replica,
		.transfer = s->transfer,
		.seq = s->sent++,
		.trimmed = s->trimmed,
		.trimmed_origin = s->trimmed_origin,
	};

	m.rows = buf_view(&s->rows);
	if (s->done) {
		m.done = 1;
		m.slot = s->meta.applied;
		m.clock = s->meta.clock;
		m.deleted_clock = s->meta.deleted_clock;
		m.hash = (struct bytes){ s->meta.hash.b, sizeof s->meta.hash.b };
		m.config_slot = s->meta.config_slot;
		m.config = (struct bytes){ s->meta.config, s->meta.config_bytes };
	}
	TURN_SEND(n, s->replica, 0, snap_rows, &m);
	buf_clear(&s->rows);
	s->passed = 0;
}

static void send_chunk(struct node *n, struct snap_out *s)
{
	if (owes_holes(s))
		send_holes(n, s);
	else
		send_rows(n, s);
}

static void send_window(struct node *n, struct snap_out *s)
{
	while (!s->gentle && !s->done && s->sent - s->acked < SNAP_WINDOW && fill_chunk(n, s))
		send_chunk(n, s);
	if (s->allowed > 0 && !s->done && s->sent == s->acked && fill_chunk(n, s)) {
		s->allowed--;
		send_chunk(n, s);
	}
}

static void on_fetched(struct node *n, void *arg)
{
	if (!replica_is_over(n) && !standing_is_suspended(n))
		send_window(n, arg);
}

/*
 * A slow copy spares the requests beside it.  But a hot node waits for its relief, so a large one must not take hours.
 */
static uint32_t chunks_a_tick(const struct node *n, const struct snap_out *s)
{
	uint64_t chunks = 1 + s->meta.bytes / GENTLE_TICKS / (n->opt.snapshot_bytes / GENTLE);

	return chunks < GENTLE_CHUNKS_MAX ? (uint32_t)chunks : GENTLE_CHUNKS_MAX;
}

static struct snap_out *find_out(struct node *n, uint64_t group, uint32_t replica)
{
	struct snap_out *s;

	LIST_FOREACH(s, &n->snaps, next)
		if (s->group == group && s->replica == replica)
			return s;
	return NULL;
}

void snap_send_keep_log(struct node *n, struct group *g, uint64_t slot)
{
	if (n->now >= g->joiner_until || slot < g->joiner_from)
		g->joiner_from = slot;
	g->joiner_until = n->now + JOIN_US;
}

/*
 * The only replica of a group has no quorum of the next configuration before a future member has caught up, and writes
 * wait for that.  So it keeps the log behind the snapshot: a second snapshot would take far longer.
 */
static void keep_log_for(struct node *n, const struct snap_out *s)
{
	struct group *g = replica_find(n, s->group);

	if (g != NULL && g->config.n <= 1)
		snap_send_keep_log(n, g, s->meta.applied + 1);
}

/*
 * A replica with holes first gives its repair a chance, which finds any source that has the rows.  So a snapshot has
 * holes only if no better one is at hand.  An earlier version would take the remains in a hole for current rows.
 */
static bool may_send_to(const struct node *n, const struct group *g, uint32_t replica)
{
	return n->store.ops->holes(n->store.ctx, g->id) == NULL ||
	       (repair_is_stuck(n, g) && n->opt.level >= FORMAT_LEVEL_RETAINED_ROWS &&
	        sources_understands(n, replica, MSG_snap_holes));
}

/* is_member: the receiver says that it is a storage member.  A former member's configuration may not show that. */
static void start_out(struct node *n, struct group *g, uint32_t replica, bool is_member)
{
	struct snap_out *s;
	unsigned busy = 0;

	if (!is_member && log_replica_named(g, replica)) {
		log_replica_begin(n, g, replica);
		return;
	}
	LIST_FOREACH(s, &n->snaps, next)
		busy++;
	if (find_out(n, g->id, replica) != NULL)
		return;
	if (busy >= SNAP_OUT_MAX || !may_send_to(n, g, replica)) {
		px_snapshot_deferred(&g->px, replica);
		return;
	}
	turn_changed(n, g);
	s = mem_new(sizeof *s);
	s->cursor = n->store.ops->remains(n->store.ctx, g->id, (struct hole){ 0 }, &s->meta);
	if (s->cursor == NULL || s->meta.applied + 1 < g->log.base) {
		if (s->cursor != NULL)
			n->store.ops->close(s->cursor);
		free(s);
		return;
	}
	s->holes = holes_hold(n->store.ops->holes(n->store.ctx, g->id));
	s->trimmed = g->log.base - 1;
	s->trimmed_origin = log_fetch_origin_before(n, g);
	s->group = g->id;
	s->replica = replica;
	s->gentle = !is_member && !px_is_member(&g->px.config[g->px.nconfig - 1], replica);
	s->transfer = n->env.random(n->env.ctx) | 1;
	s->heard = n->now;
	LIST_INSERT_HEAD(&n->snaps, s, next);
	keep_log_for(n, s);
	metrics_add(&n->metrics.snapshots_sent, 1);
	log_info("group %llu: sending replica %u a snapshot of slot %llu%s", (unsigned long long)g->id, replica,
	         (unsigned long long)s->meta.applied, s->holes != NULL ? ", without the rows that are damaged" : "");
	send_window(n, s);
}

void snap_send_offer(struct node *n, struct group *g, uint32_t replica)
{
	if (backpressure_is_paused(n, g, replica))
		px_snapshot_deferred(&g->px, replica);
	else
		start_out(n, g, replica, false);
}

void snap_send_on_got(struct node *n, struct bytes body)
{
	struct msg_snap_got m;
	struct snap_out *s;

	if (!msg_get_snap_got(body, &m, MSG_VERSION) || m.to != n->self)
		return;
	s = find_out(n, m.group, m.from);
	if (s == NULL || s->transfer != m.transfer || m.seq >= s->sent)
		return;
	if (!m.ok && s->probed > s->heard) /* the transfer was interrupted, so px need not wait before the next one */
		px_snapshot_deferred(&replica_find(n, m.group)->px, m.from);
	s->heard = n->now;
	if (m.seq + 1 > s->acked)
		s->acked = m.seq + 1;
	if (!m.ok || (s->done && s->acked == s->sent))
		end_out(n, s);
	else
		send_window(n, s);
}

void snap_send_on_want(struct node *n, struct bytes body)
{
	struct msg_snap_want m;
	struct group *g;

	if (!msg_get_snap_want(body, &m, MSG_VERSION) || m.to != n->self)
		return;
	g = replica_find(n, m.group);
	if (g != NULL && group_is_started(g) && g->meta.applied > m.applied)
		start_out(n, g, m.from, m.member);
}

/*
 * A silent transfer gets another chunk, even an empty one.  If our disk is slow, that keeps the receiver from giving
 * up.  If the receiver has restarted or has missed a chunk, it rejects this one, and the next transfer begins at once.
 */
void snap_send_tick(struct node *n)
{
	struct snap_out *s, *next;

	for (s = LIST_FIRST(&n->snaps); s != NULL; s = next) {
		next = LIST_NEXT(s, next);
		/* The store makes a hole of new damage, and the next transfer has that. */
		if (n->now - s->heard > SNAP_PATIENCE_US || n->store.ops->damaged(s->cursor)) {
			end_out(n, s);
		} else if (n->now - MAX(s->heard, s->probed) > SNAP_PATIENCE_US / 4) {
			s->probed = n->now;
			send_chunk(n, s);
		} else if (s->gentle) {
			keep_log_for(n, s);
			s->allowed = chunks_a_tick(n, s);
			send_window(n, s);
		}
	}
}

void snap_send_stop(struct node *n, const struct group *only)
{
	struct snap_out *s, *next;

	for (s = LIST_FIRST(&n->snaps); s != NULL; s = next) {
		next = LIST_NEXT(s, next);
		if (only == NULL || s->group == only->id)
			end_out(n, s);
	}
}
