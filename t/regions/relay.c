/* The host of a relay's core, and the routers between the regions.  It also counts what the core sends and gets. */
#include "cmd/ddb-relay/core/relay.h"

#include <string.h>

#include "regions.h"
#include "t/lib/heap.h"

/*
 * A relay may hold so much, however long it cannot write or reach a peer.  The table has few partitions, and each of
 * them may have some pages under way.  Half of HEAP_BYTES is for the 64 small pages that may wait for locked items.
 */
#define HEAP_BYTES (128 << 10)
#define HEAP_PAGES 24

struct host {
	struct process p;
	struct relay *core;
	int64_t heap_bytes; /* of the core */
	bool stopping;
};

static uint64_t now_ms(const struct host *h)
{
	return h->p.w->now / MS;
}

bool relay_host_is_active(const struct process *p)
{
	return p->up && relay_is_active(((const struct host *)p)->core);
}

/* --- watching ----------------------------------------------------------------------------------------------------- */

static bool advises(struct bytes reports, const char *option)
{
	return reports.n > 0 && memmem(reports.p, reports.n, option, strlen(option)) != NULL;
}

static void watch_sync(struct process *p, struct bytes body)
{
	struct msg_relay_progress progress;
	struct msg_relay_sync sync;
	struct msg_admin m;
	struct bytes raw;

	if (!msg_get_admin(body, &m, MSG_VERSION) || !bytes_is(m.verb, "relay") ||
	    !msg_get_relay_sync(m.body, &sync, MSG_VERSION))
		return;
	while (msg_list_next(&sync.saves, &raw) && msg_get_relay_progress(raw, &progress, MSG_VERSION))
		history_saved(p->w, p->region, &progress);
	if (advises(sync.reports, "--trust"))
		put_back_trust_peers(p);
	if (advises(sync.reports, "--lost"))
		put_back_remove_lost(p);
}

static bool is_zombie(const struct process *p)
{
	const struct region *r = p->region;

	return r->relays > 1 && relay_host_is_active(p) && relay_host_is_active(r->relay[1 - p->index]);
}

static void count_outcomes(struct counts *count, struct bytes body)
{
	struct msg_global_written m;

	for (size_t i = 0; msg_get_global_written(body, &m, MSG_VERSION) && i < m.outcomes.n; i++) {
		count->obsolete_rows += m.outcomes.p[i] == MSG_ROW_OBSOLETE;
		count->locked_rows += m.outcomes.p[i] == MSG_ROW_LOCKED;
		count->ahead_rows += m.outcomes.p[i] == MSG_ROW_AHEAD;
		count->moved_rows += m.outcomes.p[i] == MSG_ROW_ELSEWHERE;
	}
}

/* --- what the core gets ------------------------------------------------------------------------------------------- */

static void on_answer(struct process *p, uint64_t id, unsigned type, struct bytes body)
{
	struct host *h = (struct host *)p;
	struct msg_global_told m;

	if (type == MSG_global_told && msg_get_global_told(body, &m, MSG_VERSION))
		p->w->count.trimmed += m.result == RESULT_TRIMMED;
	heap_count(&h->heap_bytes);
	if (type != 0)
		relay_answered(h->core, now_ms(h), id, type, body);
	else
		relay_failed(h->core, now_ms(h), id, RESULT_UNAVAILABLE, BYTES_LIT("the peer does not answer"));
	heap_count(NULL);
}

static void on_written(struct process *p, uint64_t id, unsigned type, struct bytes body)
{
	struct msg_global_told m;

	if (type == MSG_global_told && msg_get_global_told(body, &m, MSG_VERSION)) {
		p->w->count.fenced_writes += m.result == RESULT_STALE_SCHEMA;
		p->w->count.zombies += is_zombie(p);
		count_outcomes(&p->w->count, m.body);
	}
	on_answer(p, id, type, body);
}

static void on_no_archive(struct world *w, const struct event *e)
{
	(void)w;
	on_answer(e->to, e->number, 0, BYTES_NONE);
}

/* A host keeps to a router of the peer while that works. */
static struct process *relay_of(struct process *p, struct bytes region)
{
	const struct region *r = world_region(p->w, region);
	struct process *first = r->relay[p->id % r->relays];

	p->w->count.peer_calls++;
	p->region->called_at = p->w->now;
	return first->up ? first : r->relay[(p->id + 1) % r->relays];
}

static void env_call(void *ctx, const struct env_call *c)
{
	struct net_call call = { c->type, c->body, c->timeout_ms * MS, on_answer, c->id, true };
	int64_t *counted = heap_count(NULL);
	struct process *p = ctx;
	struct msg_global_ask m;

	switch (c->target) {
	case ENV_AUTOADMIN:
		watch_sync(p, c->body);
		net_call(p, p->region->admin, &call);
		break;
	case ENV_MEMDS:
		net_call(p, p->region->memds, &call);
		break;
	case ENV_NODE:
		if (!msg_get_global_ask(c->body, &m, MSG_VERSION))
			world_fail("%s: relay %u sends a malformed request", p->region->name, p->index);
		p->w->count.scans += m.type == MSG_global_scan;
		call.done = m.type == MSG_global_write || m.type == MSG_global_write_ahead ? on_written : on_answer;
		net_call(p, node_host_at(p->region, c->where), &call);
		break;
	case ENV_ARCHIVE:
		world_at(p->w, p->w->now + MS, (struct event){ .happen = on_no_archive, .to = p, .number = c->id });
		break;
	case ENV_PEER:
		net_call(p, relay_of(p, c->where), &call);
		break;
	}
	heap_count(counted);
}

static void env_answer(void *ctx, uint64_t conn, uint64_t rid, struct bytes body)
{
	int64_t *counted = heap_count(NULL);

	(void)conn;
	net_answer(ctx, rid, MSG_region_answer, body);
	heap_count(counted);
}

static void env_consumed(void *ctx, const struct table *t, const struct msg_global_written *m)
{
	(void)ctx, (void)t, (void)m;
}

static bool env_is_peer(void *ctx, struct bytes region)
{
	const struct process *p = ctx;

	return world_region(p->w, region) != NULL && !bytes_is(region, p->region->name);
}

static uint64_t env_wall_us(void *ctx)
{
	struct process *p = ctx;

	return world_wall_us(p->w, p->region);
}

/* --- the process -------------------------------------------------------------------------------------------------- */

static void start(struct process *p)
{
	struct env env = { p, env_call, env_answer, env_consumed, env_is_peer, env_wall_us };
	struct host *h = (struct host *)p;
	struct relay_options options;

	relay_options_default(&options);
	options.region = p->region->name;
	options.holder = dice_roll(&p->w->dice) | 1;
	options.poll_ms = p->w->k.poll_ms;
	options.horizon_ms = p->w->k.horizon_ms;
	options.page_bytes = p->w->k.page_bytes;
	h->stopping = false;
	heap_count(&h->heap_bytes);
	h->core = relay_new(&env, &options, now_ms(h));
	heap_count(NULL);
}

static void end(struct process *p, enum crash how)
{
	struct host *h = (struct host *)p;

	(void)how;
	heap_count(&h->heap_bytes);
	relay_free(h->core);
	heap_count(NULL);
	if (h->heap_bytes != 0)
		world_fail("memory: relay %u of %s leaks %" PRId64 " bytes", p->index, p->region->name, h->heap_bytes);
}

static void request(struct process *p, uint64_t call, unsigned type, struct bytes body)
{
	struct host *h = (struct host *)p;

	heap_count(&h->heap_bytes);
	relay_request(h->core, now_ms(h), 1, call, type, body);
	heap_count(NULL);
}

static uint64_t flush(struct process *p)
{
	struct host *h = (struct host *)p;
	struct world *w = p->w;
	uint64_t due;

	heap_count(&h->heap_bytes);
	relay_flush(h->core, now_ms(h));
	heap_count(NULL);
	if (h->heap_bytes > HEAP_BYTES + HEAP_PAGES * (int64_t)(w->k.page_bytes + w->k.pad_bytes))
		world_fail("memory: relay %u of %s holds %" PRId64 " bytes", p->index, p->region->name, h->heap_bytes);
	due = relay_due(h->core);
	if (h->stopping && relay_stopped(h->core))
		process_kill(p, CRASH_KILL, world_until(w, world_below(w, 2 * SEC)));
	return due == UINT64_MAX ? NEVER : due * MS;
}

static void on_stop(struct world *w, const struct event *e)
{
	struct host *h = (struct host *)e->to;

	world_say(w, "%s: relay %u drains", h->p.region->name, h->p.index);
	h->stopping = true;
	heap_count(&h->heap_bytes);
	relay_stop(h->core, now_ms(h));
	heap_count(NULL);
}

void relay_host_stop(struct process *p)
{
	world_at(p->w, p->w->now, (struct event){ .happen = on_stop, .to = p });
}

void relay_host_add(struct world *w, struct region *r)
{
	static const struct process_kind kind = { "relay", start, end, request, NULL, flush };

	r->relay[r->relays] = process_new(w, r, &kind, r->relays, sizeof(struct host));
	r->relays++;
}
