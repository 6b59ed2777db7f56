#include "node.h"

#include "base/log.h"
#include "proto/msg.h"

void node_options_default(struct node_options *o)
{
	replica_options_default(&o->replica);
	service_options_default(&o->service);
}

struct node *node_new(const struct node_env *env, const struct node_options *options, const struct wal_io *io,
                      const struct wal_options *wal, const struct store *store, uint64_t now, bool *lost)
{
	struct service *s = service_new(&options->service);
	struct node *n = replica_new(env, &options->replica, &service_events, s, io, wal, store, now, lost);

	if (n == NULL)
		service_free(s);
	return n;
}

void node_free(struct node *n)
{
	struct service *s = n != NULL ? replica_owner(n) : NULL;

	replica_free(n);
	service_free(s);
}

struct store_events node_store_events(struct node *n)
{
	return replica_store_events(n);
}

/* A message of px begins with its group.  Look that up afterwards, because the message may end the replica. */
static void claim_px(struct node *n, struct bytes body)
{
	struct group *g = body.n >= 8 ? replica_find(n, load_u64(body.p)) : NULL;

	if (g != NULL)
		heat_claim(n, g, group_is_leader(g) ? HEAT_LEADING : HEAT_FOLLOWING);
}

static void dispatch(struct node *n, unsigned type, struct bytes body)
{
	if (standing_is_suspended(n) && type != MSG_marks)
		return;
	if (!replica_is_over(n) && !replica_message(n, type, body) && !service_message(n, type, body))
		replica_bad_message(n);
	if (type == MSG_px)
		claim_px(n, body);
	if (heat_is_claimed(n))
		heat_charge(n);
}

/* A message of the node to itself.  The part of the flush that came before it is not its work. */
static void dispatch_own(struct node *n, unsigned type, struct bytes body)
{
	heat_charge(n);
	dispatch(n, type, body);
}

void node_message(struct node *n, unsigned type, struct bytes body, uint64_t now)
{
	turn_begin(n, now);
	dispatch(n, type, body);
}

void node_request(struct node *n, uint64_t conn, uint64_t rid, unsigned type, struct bytes body, uint64_t now)
{
	turn_begin(n, now);
	service_request(n, conn, rid, type, body, false);
}

void node_background_request(struct node *n, uint64_t conn, uint64_t rid, unsigned type, struct bytes body,
                             uint64_t now)
{
	turn_begin(n, now);
	service_request(n, conn, rid, type, body, true);
}

size_t node_queued(const struct node *n)
{
	return service_queued(n);
}

void node_written(struct node *n, uint64_t now)
{
	turn_begin(n, now);
	replica_written(n);
}

uint64_t node_tick_at(const struct node *n)
{
	return replica_tick_at(n, service_waits(n));
}

void node_tick(struct node *n, uint64_t now)
{
	struct group *g;
	bool round;

	turn_begin(n, now);
	if (now < node_tick_at(n))
		return;
	replica_ticked(n);
	if (replica_is_over(n))
		return;
	while ((g = awake_take(n)) != NULL) {
		if (group_is_ready(g)) {
			replica_tick_group(n, g);
			service_tick_group(n, g);
		}
		if (replica_rests(n, g) && service_rests(n, g))
			awake_remove(n, g);
	}
	round = awake_end(n);
	replica_tick(n, round);
	if (round)
		service_tick(n);
}

void node_flush_early(struct node *n, uint64_t now)
{
	struct group *g;

	turn_begin(n, now);
	service_flush(n);
	do {
		turn_deliver(n, dispatch_own);
		elections_run(n);
		while ((g = turn_next_changed(n)) != NULL) {
			replica_flush_group(n, g);
			service_flush_group(n, g);
		}
	} while (turn_has_messages(n));
	replica_flush(n);
}

void node_flush(struct node *n, uint64_t now)
{
	turn_begin(n, now);
	service_serve_queued(n);
	node_flush_early(n, now);
}

void node_set_stopwatch(struct node *n, uint64_t (*now)(void *ctx), void *ctx)
{
	heat_set_stopwatch(n, (struct heat_stopwatch){ now, ctx });
}

void node_measure(struct node *n, const struct pressure_totals *totals, uint64_t now)
{
	turn_begin(n, now);
	heat_update(n, totals);
}

void node_stop(struct node *n, uint64_t now)
{
	turn_begin(n, now);
	replica_stop(n);
}

bool node_stopped(const struct node *n)
{
	return replica_stopped(n);
}

int node_bootstrap(struct node *n, const struct msg_group_create *m, uint64_t now)
{
	const char *why;

	turn_begin(n, now);
	if (create_group(n, m, &why) != NULL)
		return 0;
	log_err("cannot create the catalogue's group: %s", why);
	return -1;
}

void node_record_start(struct node *n, uint64_t now)
{
	turn_begin(n, now);
	replica_record(n, false);
}
