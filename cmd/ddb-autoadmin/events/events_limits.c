#include "events/events_limits.h"

#include <stdlib.h>
#include <uthash.h>

#include "catalog/lease.h"
#include "events/events.h"

#define EVERY_MS 5000
#define ASK_MS 2000
#define QUIET_MS 600000u /* between two events for a limit that keeps throttling */

struct events_limit { /* one that has throttled requests */
	UT_hash_handle hh;
	struct {
		uint64_t table, index, write;
	} key;
	uint64_t refused, said_ms;
	bool there; /* it was in the last answer */
};

void events_limits_follow(struct aa *a, const struct cluster_addrs *gac)
{
	peer_hangup(a->events_limits->gac);
	a->events_limits->gac = gac->n > 0 ? peer_dial(a, CORE_GAC, gac->v, gac->n, NULL, NULL) : NULL;
}

static void check_limit(struct aa *a, const struct msg_limit *m)
{
	struct events_limit *l, like = { .key = { m->table, m->index, m->write } };
	bool more;

	if (m->refused == 0)
		return;
	HASH_FIND(hh, a->events_limits->throttled, &like.key, sizeof like.key, l);
	if (l == NULL) {
		l = mem_copy(&like, sizeof like);
		HASH_ADD(hh, a->events_limits->throttled, key, sizeof l->key, l);
	}
	more = m->refused > l->refused;
	l->refused = m->refused;
	l->there = true;
	if (!more || (l->said_ms > 0 && a->now < l->said_ms + QUIET_MS))
		return;
	l->said_ms = a->now;
	if (a->events_limits->known)
		events_say(a, "limit", NULL, "table %.*s%s%.*s: %s beyond %llu capacity unit%s a second are throttled",
		           BYTES_ARG(m->name), m->index_name.n > 0 ? ", index " : "", BYTES_ARG(m->index_name),
		           m->write ? "writes" : "reads", (unsigned long long)m->units, m->units == 1 ? "" : "s");
}

static void on_limits(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct aa *a = arg;
	struct events_limit *l, *next;
	struct msg_limits all;
	struct msg_limit m;
	struct bytes part;

	if (outcome != CORE_ANSWERED || type != MSG_limits || !msg_get_limits(body, &all, MSG_VERSION))
		return;
	while (msg_list_next(&all.limits, &part))
		if (msg_get_limit(part, &m, MSG_VERSION))
			check_limit(a, &m);
	a->events_limits->known = true;
	HASH_ITER(hh, a->events_limits->throttled, l, next) {
		if (!l->there) {
			HASH_DEL(a->events_limits->throttled, l);
			free(l);
		} else {
			l->there = false;
		}
	}
}

void events_limits_tick(struct aa *a)
{
	if (!lease_active(a) || a->now < a->events_limits->ask_at || !peer_is_up(a->events_limits->gac))
		return;
	a->events_limits->ask_at = a->now + EVERY_MS;
	peer_call(a->events_limits->gac, MSG_limits_ask, BYTES_NONE, ASK_MS, on_limits, a);
}

void events_limits_free(struct aa *a)
{
	struct events_limit *l, *next;

	HASH_ITER(hh, a->events_limits->throttled, l, next) {
		HASH_DEL(a->events_limits->throttled, l);
		free(l);
	}
}
