/*
 * Rebuilds a partition when every replica has lost different rows.
 *
 * A replica with a damaged store normally gets a snapshot from the leader.  If all stores are damaged, nobody can lead.
 * Then a replica takes its own rows where they are intact, and those of other members elsewhere.  It installs the
 * result as a snapshot.
 *
 * Another member's rows must be as of our own store's slot, or a later one.  Our log has all that was chosen since, and
 * entries hold images, so replaying it brings all rows to the same slot.  Clients never see the mixture, because a
 * leader serves only when it has everything that is chosen.  The replica that had applied the least can use the rows of
 * all others.
 */
#include <stdlib.h>

#include "base/log.h"
#include "base/mem.h"
#include "replica/replica_impl.h"

#define LEADERLESS_US 3000000u /* wait first: a replica with all rows may only be restarting */
#define LOST_US 5000000u       /* between requests for rows that nobody has: a member may still come back */

struct repair {
	uint64_t since;    /* since when nobody leads */
	uint64_t transfer; /* 0: not begun */
	uint32_t seq;
	struct store_meta meta; /* of our own surviving rows */
	struct buf at;          /* the keys before this one are done */
	uint64_t asked;         /* when a member was last asked for the rows from `at` on */
	uint32_t member;        /* its index in the configuration */
	uint32_t lost;          /* a bit for each member that has lost these rows, too */
	bool told;
};

/* The rows of a range of keys, from one replica. */
struct part {
	struct buf rows; /* a list of `row` */
	struct buf next; /* the key at which the range ends; empty: the end of all keys */
	bool lost;       /* the range is damaged on that replica */
};

static void part_fini(struct part *p)
{
	buf_fini(&p->rows);
	buf_fini(&p->next);
}

/*
 * Read our surviving rows from `key` on, as many as fit into a message.  False: we have none, or they are older than
 * slot.
 */
static bool read_left(struct node *n, const struct group *g, uint64_t slot, struct bytes key, struct part *out)
{
	struct store_left left = { .rows = NULL };
	struct bytes k, row;
	size_t passed = 0;
	bool fit;

	if (g->rowless)
		n->store.ops->left(n->store.ctx, g->id, key, &left);
	fit = left.meta.applied > 0 && left.meta.applied >= slot;
	out->lost = left.rows == NULL;
	buf_bytes(&out->next, left.until);
	while (fit && !out->lost && n->store.ops->step(left.rows, &k, &row) &&
	       (left.until.n == 0 || bytes_cmp(k, left.until) < 0)) {
		if (out->rows.n + passed >= n->opt.snapshot_bytes) {
			buf_set(&out->next, k);
			break;
		}
		if (row.n > 0)
			MSG_LIST_PUT(&out->rows, row, (&(struct msg_row){ k, row }), MSG_VERSION);
		else
			passed += STORE_STEP_BYTES;
	}
	n->store.ops->close(left.rows);
	return fit;
}

/* --- asking ------------------------------------------------------------------------------------------------------- */

void repair_free(struct group *g)
{
	if (g->repair == NULL)
		return;
	buf_fini(&g->repair->at);
	free(g->repair);
	g->repair = NULL;
}

/* If we grant a lease, there is a leader.  It has all rows, and will send a snapshot. */
static bool is_led(const struct node *n, const struct group *g)
{
	for (uint32_t i = 0; g->px.covered != 0 && i < n->leases.n; i++)
		if (n->lease[i].replica == PX_BALLOT_REPLICA(g->px.covered))
			return n->lease[i].granted_until > n->now;
	return false;
}

/* A repair can begin only if our log continues where our surviving rows end. */
static bool begin_repair(struct node *n, struct group *g)
{
	struct repair *a = g->repair;
	struct store_left left = { .rows = NULL };

	n->store.ops->left(n->store.ctx, g->id, BYTES_NONE, &left);
	n->store.ops->close(left.rows);
	if (left.meta.applied == 0 || left.meta.applied + 1 < g->log.base)
		return false;
	a->meta = left.meta;
	a->transfer = n->env.random(n->env.ctx) | 1;
	log_warn("group %llu: every replica has lost rows; rebuilding the partition from the surviving rows, as of "
	         "slot %llu",
	         (unsigned long long)g->id, (unsigned long long)a->meta.applied);
	return true;
}

/* Install the rows as a chunk of a snapshot that we send to ourselves. */
static void install_part(struct node *n, struct group *g, const struct part *p)
{
	struct repair *a = g->repair;
	const struct store_meta *meta = &a->meta;
	struct msg_snap_rows m = { .group = g->id,
		                   .from = n->self,
		                   .to = n->self,
		                   .transfer = a->transfer,
		                   .seq = a->seq++,
		                   .rows = buf_view(&p->rows) };
	struct buf b = { 0 };

	if (p->next.n == 0) {
		m.done = 1;
		m.slot = meta->applied;
		m.clock = meta->clock;
		m.deleted_clock = meta->deleted_clock;
		m.hash = (struct bytes){ meta->hash.b, sizeof meta->hash.b };
		m.config_slot = meta->config_slot;
		m.config = (struct bytes){ meta->config, meta->config_bytes };
	}
	buf_set(&a->at, buf_view(&p->next));
	a->lost = 0;
	a->asked = 0;
	msg_put_snap_rows(&b, &m, MSG_VERSION);
	snap_on_rows(n, buf_view(&b));
	buf_fini(&b);
}

static bool may_have_rows(const struct node *n, const struct px_member *m)
{
	return m->replica != n->self && m->role == PX_STORAGE;
}

static void request_rows(struct node *n, struct group *g)
{
	const struct px_config *c = &g->px.config[0];
	struct repair *a = g->repair;
	struct buf b = { 0 };

	if (a->asked > 0 && n->now < a->asked + (a->told ? LOST_US : n->opt.retry_us))
		return;
	a->asked = n->now;
	for (uint32_t i = 0; i < c->n; i++) {
		a->member = (a->member + 1) % c->n;
		if (may_have_rows(n, &c->m[a->member]))
			break;
	}
	msg_put_rows_want(&b,
	                  &(struct msg_rows_want){ g->id, n->self, c->m[a->member].replica, a->meta.applied,
	                                           buf_view(&a->at) },
	                  MSG_VERSION);
	turn_send(n, c->m[a->member].replica, MSG_rows_want, buf_view(&b), 0);
	buf_fini(&b);
}

bool repair_tick(struct node *n, struct group *g)
{
	struct repair *a = g->repair;
	struct part own = { .lost = false };
	bool taken;

	if (!g->rowless || g->log_only != NULL || g->install.complete || is_led(n, g)) {
		repair_free(g);
		return false;
	}
	if (a == NULL) {
		a = g->repair = mem_new(sizeof *a);
		a->since = n->now;
	}
	if (n->now < a->since + LEADERLESS_US || (a->transfer == 0 && !begin_repair(n, g)))
		return false;
	if (a->seq > 0 && g->install.transfer != a->transfer) {
		repair_free(g); /* a real snapshot has begun, or the transfer has timed out */
		return false;
	}
	g->install.heard = n->now;
	if (snap_store_is_behind(n))
		return false;
	taken = read_left(n, g, a->meta.applied, buf_view(&a->at), &own) && !own.lost;
	if (taken)
		install_part(n, g, &own);
	else
		request_rows(n, g);
	part_fini(&own);
	return taken;
}

/* --- answers ------------------------------------------------------------------------------------------------------ */

void repair_on_want(struct node *n, struct bytes body)
{
	struct part p = { .lost = false };
	struct msg_rows_want m;
	struct buf b = { 0 };
	struct group *g;

	if (!msg_get_rows_want(body, &m, MSG_VERSION) || m.to != n->self)
		return;
	g = replica_find(n, m.group);
	if (g != NULL && g->ready && read_left(n, g, m.slot, m.key, &p)) {
		msg_put_rows_left(&b,
		                  &(struct msg_rows_left){ m.group, n->self, m.from, m.key, p.lost, buf_view(&p.next),
		                                           buf_view(&p.rows) },
		                  MSG_VERSION);
		turn_send(n, m.from, MSG_rows_left, buf_view(&b), 0);
	}
	part_fini(&p);
	buf_fini(&b);
}

static void on_rows_lost(const struct node *n, struct group *g, uint32_t from)
{
	const struct px_config *c = &g->px.config[0];
	struct repair *a = g->repair;
	bool others = false;

	for (uint32_t i = 0; i < c->n; i++) {
		if (c->m[i].replica == from)
			a->lost |= 1u << i;
		others |= may_have_rows(n, &c->m[i]) && (a->lost >> i & 1) == 0;
	}
	if (others || a->told) {
		a->asked = a->told ? a->asked : 0;
		return;
	}
	a->told = true;
	log_err("group %llu of table %llu: some rows are damaged on every replica, so no replica can become the "
	        "leader; see DAMAGED EVERYWHERE in ddb-node(8)",
	        (unsigned long long)g->id, (unsigned long long)g->table);
}

void repair_on_left(struct node *n, struct bytes body)
{
	struct msg_rows_left m;
	struct repair *a;
	struct group *g;

	if (!msg_get_rows_left(body, &m, MSG_VERSION) || m.to != n->self)
		return;
	g = replica_find(n, m.group);
	a = g != NULL ? g->repair : NULL;
	/* Ignore an answer that is not for the rows that we want now. */
	if (a == NULL || a->transfer == 0 || g->install.complete || !bytes_eq(m.key, buf_view(&a->at)) ||
	    (a->seq > 0 && g->install.transfer != a->transfer))
		return;
	if (m.lost != 0) {
		on_rows_lost(n, g, m.from);
	} else {
		struct part p = { .lost = false };

		/*
		 * The member may have applied deletes that we have only in our log, and a missing row has no
		 * timestamp.
		 */
		if (g->clock > a->meta.deleted_clock)
			a->meta.deleted_clock = g->clock;
		buf_bytes(&p.rows, m.rows);
		buf_bytes(&p.next, m.next);
		install_part(n, g, &p);
		part_fini(&p);
	}
}
