#include "events/events_limits.h"

#include <stdlib.h>
#include <uthash.h>

#include "base/mem.h"
#include "events/events.h"

#define QUIET_MS 600000u /* between two events for a limit that keeps throttling */

struct events_limit { /* one that has throttled requests */
	UT_hash_handle hh;
	struct {
		uint64_t table, index, write;
	} key;
	uint64_t refused, said_ms;
	bool there; /* it was in the last answer */
};

static void check_limit(struct autoadmin *a, const struct msg_limit *m)
{
	struct events_limit *l, like = { .key = { m->table, m->index, m->write } };
	bool more;

	if (m->refused == 0 || m->name.n == 0)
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
		events_say(a, "limit", NULL,
		           "table %.*s%s%.*s: %s beyond %llu capacity unit%s per second are throttled",
		           BYTES_ARG(m->name), m->index_name.n > 0 ? ", index " : "", BYTES_ARG(m->index_name),
		           m->write ? "writes" : "reads", (unsigned long long)m->units, m->units == 1 ? "" : "s");
}

void events_limits_check(struct autoadmin *a, struct bytes limits)
{
	struct events_limit *l, *next;
	struct msg_limit m;
	struct bytes part;

	while (msg_list_next(&limits, &part))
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

void events_limits_free(struct autoadmin *a)
{
	struct events_limit *l, *next;

	HASH_ITER(hh, a->events_limits->throttled, l, next) {
		HASH_DEL(a->events_limits->throttled, l);
		free(l);
	}
}
