/* Throttles clients' writes at the caps of the partitions of global indexes. */
#include "service/index/index_stream_impl.h"
#include "service/index/indexes.h"

/* --- the source --------------------------------------------------------------------------------------------------- */

struct moves { /* an iterator over the moves in a list of index_change */
	struct bytes changes, moves;
};

static bool next_move(struct moves *it, struct msg_index_move *m)
{
	struct msg_index_change c;
	struct bytes raw;

	while (it->moves.n == 0) {
		if (!msg_list_next(&it->changes, &raw) || !msg_get_index_change(raw, &c, MSG_VERSION))
			return false;
		it->moves = c.moves;
	}
	return msg_list_next(&it->moves, &raw) && msg_get_index_move(raw, m, MSG_VERSION);
}

static bool is_spent(struct node *n, struct index_stream *f, uint32_t index, struct bytes key)
{
	const struct target *t = key.n > 0 ? index_stream_target(f, index, key) : NULL;

	return t != NULL && t->spent_until > turn_now(n);
}

uint32_t index_stream_throttled(struct node *n, struct group *g, struct bytes changes)
{
	struct index_stream *f = index_stream_leading(n, g);
	struct moves it = { .changes = changes };
	struct msg_index_move m;

	if (f == NULL || f->spent_until <= turn_now(n))
		return 0;
	while (next_move(&it, &m))
		if (is_spent(n, f, m.index, m.old_key) || is_spent(n, f, m.index, m.new_key)) {
			service_count(n, &service_of(n)->metrics.index_throttled, 1);
			return m.index;
		}
	return 0;
}

static uint32_t halves_in(struct bytes units, uint32_t index)
{
	struct msg_index_units m;
	struct bytes raw;

	while (msg_list_next(&units, &raw))
		if (msg_get_index_units(raw, &m, MSG_VERSION) && m.index == index)
			return 2 * m.units;
	return 0;
}

static void add_cost(struct index_stream *f, uint32_t index, struct bytes key, uint32_t cap, uint32_t halves)
{
	struct target *t = key.n > 0 ? index_stream_target(f, index, key) : NULL;

	if (t == NULL)
		return;
	t->cost += halves;
	t->cap = cap;
	buf_set(&t->cost_key, key);
}

/* If a row goes from one partition to another one, each pays half. */
void index_stream_pay(struct node *n, struct group *g, uint32_t cap, struct bytes changes, struct bytes units)
{
	struct index_stream *f = changes.n > 0 ? index_stream_leading(n, g) : NULL;
	struct moves it = { .changes = changes };
	struct msg_index_move m;

	if (f == NULL)
		return;
	index_stream_set_targets(f, indexes_of(n, g));
	while (next_move(&it, &m)) {
		uint32_t halves = halves_in(units, m.index) / (m.old_key.n > 0 && m.new_key.n > 0 ? 2 : 1);

		add_cost(f, m.index, m.old_key, cap, halves);
		add_cost(f, m.index, m.new_key, cap, halves);
	}
}

/* Sent only once: if the message is lost, the index group admits a little more than its cap. */
void index_stream_send_cost(struct node *n, const struct group *g, struct target *t)
{
	struct buf out = { 0 };

	if (t->cost == 0)
		return;
	msg_put_index_cost(&out,
	                   &(struct msg_index_cost){ .group = t->group,
	                                             .source = group_id(g),
	                                             .from = replica_self(n),
	                                             .cap = t->cap,
	                                             .halves = t->cost,
	                                             .key = buf_view(&t->cost_key) },
	                   MSG_VERSION);
	t->cost = 0;
	if (t->replica != 0)
		turn_send(n, t->replica, MSG_index_cost, buf_view(&out), 0);
	else
		turn_send_all(n, MSG_index_cost, buf_view(&out));
	buf_fini(&out);
}

void index_stream_on_spent(struct node *n, struct bytes body)
{
	struct msg_index_spent m;
	struct index_stream *f;
	struct group *g;
	uint64_t until;

	if (!msg_get_index_spent(body, &m, MSG_VERSION)) {
		replica_bad_message(n);
		return;
	}
	g = replica_find(n, m.source);
	f = g != NULL ? index_stream_leading(n, g) : NULL;
	until = turn_now(n) + (uint64_t)1000 * m.wait_ms;
	for (size_t i = 0; f != NULL && i < f->ntargets; i++)
		if (f->target[i].group == m.group) {
			f->target[i].spent_until = until;
			f->spent_until = until > f->spent_until ? until : f->spent_until;
		}
}

/* --- the index group ---------------------------------------------------------------------------------------------- */

void index_stream_on_cost(struct node *n, struct bytes body)
{
	struct msg_index_cost m;
	struct group *g;
	uint64_t wait_ms;

	if (!msg_get_index_cost(body, &m, MSG_VERSION)) {
		replica_bad_message(n);
		return;
	}
	g = replica_find(n, m.group);
	if (g == NULL || !group_leads(g))
		return;
	caps_charge(n, g, CAPS_WRITE, m.cap, m.halves, m.key);
	wait_ms = caps_wait_ms(n, g, CAPS_WRITE, m.cap);
	if (wait_ms == 0)
		return;
	TURN_SEND(n, m.from, 0, index_spent, &(struct msg_index_spent){ m.group, m.source, (uint32_t)wait_ms });
}
