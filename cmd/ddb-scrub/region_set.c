#include "region_set.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/mem.h"

#define OPEN_MS 3000      /* patience with a region at first, and with a relay that has not saved its links yet */
#define PATIENCE_MS 20000 /* later: long enough for a failover */
#define CATCH_UP_MS 30000
#define CATCH_UP_POLL_MS 250
#define MOVE_AGAIN_MS 3000 /* the saved cursors may have lacked the child of a split */

int region_set_fail(struct region_set *r, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(r->why, sizeof r->why, fmt, ap);
	va_end(ap);
	return DDB_EXIT_UNAVAILABLE;
}

int region_set_code(struct region_set *r, size_t i, enum result result)
{
	if (result == RESULT_OK)
		return 0;
	return scrub_must_stop(r->s) ? DDB_EXIT_INCOMPLETE : region_set_fail(r, "%s", r->replica[i].why);
}

/* --- members ------------------------------------------------------------------------------------------------------ */

static void add_replica(struct region_set *r, struct bytes region, const char *table)
{
	snprintf(r->name[r->n], sizeof r->name[r->n], "%.*s", BYTES_ARG(region));
	r->replica[r->n] = (struct rpc_relay){
		.link = r->s->link,
		.region = r->name[r->n],
		.name = table,
		.patience_ms = OPEN_MS,
		.signals = &r->s->stop,
	};
	r->n++;
}

/* A change of the members waits for a resync, and that may wait for a repair. */
static int check_member(struct region_set *r, const struct global *g, const struct global_member *m)
{
	bool waits = global_unsynced(g) != NULL;

	if (m->state == GLOBAL_ACTIVE || m->state == GLOBAL_GONE || (waits && m->state != GLOBAL_CREATING))
		return 0;
	return region_set_fail(r, "its replica in region %.*s is %s%s", BYTES_ARG(m->region),
	                       global_state_name(m->state),
	                       waits ? "; if `ddb status` asks for --trust, remove that replica with --lost, and add "
	                               "it after the repair"
	                             : "");
}

/* Can replica i be compared, by what it has last said of itself? */
static int check_replica(struct region_set *r, size_t i)
{
	const struct global *g = &r->replica[i].global;
	int code;

	for (const struct global_member *m = g->member; m < g->member + g->n; m++)
		if ((code = check_member(r, g, m)) != 0)
			return code;
	if (g->id != r->replica[0].global.id || global_digest(g) != r->members)
		return region_set_fail(r, "its replicas are changing, and region %s has another list of them",
		                       r->name[i]);
	if (!region_judge_follows(buf_view(&r->replica[i].progress), g))
		return region_set_fail(r, "its replica in region %s is being filled", r->name[i]);
	return 0;
}

/* Regions hear of a change a second apart, so a table that has just become ACTIVE here gets a moment. */
static int open_replica(struct region_set *r, size_t i)
{
	struct wait w = wait_begin(OPEN_MS, WAIT_EVERY(CATCH_UP_POLL_MS));
	enum result result;
	int code;

	do {
		result = rpc_relay_describe(&r->replica[i]);
		code = result == RESULT_OK ? check_replica(r, i) : region_set_code(r, i, result);
	} while (code != 0 && result == RESULT_OK && rpc_retry(r->s->link, &w));
	r->replica[i].patience_ms = PATIENCE_MS;
	return code;
}

int region_set_open(struct region_set *r, struct scrub *s, const char *table)
{
	const struct global *g;
	enum result result;
	int code;

	*r = (struct region_set){ .s = s, .replica = mem_new(GLOBAL_MEMBERS_MAX * sizeof *r->replica) };
	add_replica(r, bytes_str(s->cluster.region), table);
	result = rpc_relay_describe(&r->replica[0]);
	if (result != RESULT_OK)
		return result == RESULT_NO_TABLE ? DDB_EXIT_NEGATIVE : region_set_code(r, 0, result);
	g = &r->replica[0].global;
	r->members = global_digest(g);
	for (const struct global_member *m = g->member; m < g->member + g->n; m++)
		if (global_is_peer(g, m))
			add_replica(r, m->region, table);
	code = 0;
	for (size_t i = 0; i < r->n && code == 0; i++)
		code = open_replica(r, i);
	return code;
}

void region_set_close(struct region_set *r)
{
	for (size_t i = 0; i < r->n; i++)
		rpc_relay_fini(&r->replica[i]);
	for (size_t i = 0; i < ARRAY_LEN(r->request); i++)
		rpc_relay_request_fini(&r->request[i]);
	free(r->replica);
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

int region_set_ask(struct region_set *r, size_t i, struct rpc_relay_request *q, size_t n)
{
	int code;

	if (scrub_must_stop(r->s))
		return DDB_EXIT_INCOMPLETE;
	code = region_set_code(r, i, rpc_relay_ask(&r->replica[i], q, n));
	r->only_here = code != 0;
	for (size_t k = 0; k < n && code == 0 && i > 0; k++)
		r->received += q[k].answer.n;
	return code;
}

static int malformed(struct region_set *r, size_t i)
{
	return region_set_code(r, i, rpc_relay_malformed(&r->replica[i]));
}

void region_set_put_sums(struct rpc_relay_request *q, struct bytes from, const struct msg_global_sums *m)
{
	rpc_relay_request_set(q, MSG_global_sums, from);
	msg_put_global_sums(&q->body, m, MSG_VERSION);
}

int region_set_get_sums(struct region_set *r, size_t i, const struct rpc_relay_request *q,
                        struct msg_global_summed *out)
{
	/* An answer that makes no progress would keep the run from ending. */
	if (!msg_get_global_summed(buf_view(&q->answer), out, MSG_VERSION) ||
	    (out->next_key.n > 0 && bytes_cmp(out->next_key, buf_view(&q->key)) <= 0))
		return malformed(r, i);
	return 0;
}

/* The end of the range that has only this key. */
static struct bytes just_after(struct buf *out, struct bytes key)
{
	buf_set(out, key);
	buf_u8(out, 0);
	return buf_view(out);
}

static int get_mark(struct region_set *r, size_t i, const struct rpc_relay_request *q, struct region_mark *out)
{
	struct msg_global_mark mark = { .time = 0 };
	struct msg_global_summed m;
	int code = region_set_get_sums(r, i, q, &m);
	struct bytes part;

	if (code == 0 && msg_list_next(&m.marks, &part) && !msg_get_global_mark(part, &mark, MSG_VERSION))
		code = malformed(r, i);
	*out = region_judge_mark(&mark);
	return code;
}

int region_set_look(struct region_set *r, const struct bytes *key, size_t n, struct region_mark *mark)
{
	struct buf to = { 0 };
	int code = 0;

	for (size_t at = 0, count; at < n && code == 0; at += count) {
		count = n - at < ARRAY_LEN(r->request) ? n - at : ARRAY_LEN(r->request);
		for (size_t k = 0; k < count; k++)
			region_set_put_sums(&r->request[k], key[at + k],
			                    &(struct msg_global_sums){ just_after(&to, key[at + k]), UINT32_MAX,
			                                               UINT32_MAX });
		for (size_t i = 0; i < r->n && code == 0; i++) {
			code = region_set_ask(r, i, r->request, count);
			for (size_t k = 0; k < count && code == 0; k++)
				code = get_mark(r, i, &r->request[k], &mark[(at + k) * r->n + i]);
		}
	}
	buf_fini(&to);
	return code;
}

int region_set_read(struct region_set *r, size_t i, struct bytes key, struct rpc_relay_request *q,
                    struct msg_global_row *out)
{
	struct msg_global_page page;
	struct buf to = { 0 };
	struct bytes part;
	int code;

	*out = (struct msg_global_row){ .key = key };
	rpc_relay_request_set(q, MSG_global_scan, key);
	msg_put_global_scan(&q->body,
	                    &(struct msg_global_scan){ .to = just_after(&to, key), .bytes_max = ITEM_BYTES_MAX },
	                    MSG_VERSION);
	buf_fini(&to);
	code = region_set_ask(r, i, q, 1);
	if (code != 0)
		return code;
	if (!msg_get_global_page(buf_view(&q->answer), &page, MSG_VERSION))
		return malformed(r, i);
	if (msg_list_next(&page.rows, &part) &&
	    (!msg_get_global_row(part, out, MSG_VERSION) || (out->item.n > 0 && !item_check(out->item))))
		return malformed(r, i);
	return 0;
}

/* --- waiting for the links ---------------------------------------------------------------------------------------- */

static void put_advance(struct rpc_relay_request *q, struct bytes key, uint64_t beyond)
{
	rpc_relay_request_set(q, MSG_global_advance, key);
	msg_put_global_advance(&q->body, &(struct msg_global_advance){ .time = beyond }, MSG_VERSION);
}

/* Finds a time that is later than all writes of region i to the keys: that of a new entry in each of their groups. */
static int mark_time(struct region_set *r, size_t i, const struct bytes *key, size_t n, uint64_t *time)
{
	struct rpc_relay_request *q = &r->request[0];
	struct msg_global_advanced m;

	*time = 0;
	for (size_t k = 0; k < n; k++) {
		int code;

		if (k > 0 && (q->high.n == 0 || bytes_cmp(key[k], buf_view(&q->high)) < 0))
			continue;
		put_advance(q, key[k], 0);
		code = region_set_ask(r, i, q, 1);
		if (code != 0)
			return code;
		if (!msg_get_global_advanced(buf_view(&q->answer), &m, MSG_VERSION))
			return malformed(r, i);
		*time = m.time > *time ? m.time : *time;
	}
	return 0;
}

/*
 * A watermark is that of the slowest cursor, and the time of an idle group stands still.  So this moves the groups of
 * region `from` beyond the time, if a peer's cursors for them are before it.
 */
static int move_groups(struct region_set *r, size_t from, struct bytes cursors, uint64_t time)
{
	struct bytes low;
	size_t n;
	int code;

	do {
		for (n = 0; n < ARRAY_LEN(r->request) && region_judge_next_behind(&cursors, time, &low); n++)
			put_advance(&r->request[n], low, time);
		code = n > 0 ? region_set_ask(r, from, r->request, n) : 0;
	} while (code == 0 && n > 0);
	return code;
}

struct catching_up {
	uint64_t time[GLOBAL_MEMBERS_MAX];     /* all regions must have the writes of this one up to then */
	uint64_t moved_ms[GLOBAL_MEMBERS_MAX]; /* when its groups were moved */
	bool done[GLOBAL_MEMBERS_MAX];         /* it has the writes of all others */
	size_t from, to;                       /* a link that is still behind */
};

static int poll_replica(struct region_set *r, struct catching_up *c, size_t i)
{
	int code = region_set_code(r, i, rpc_relay_describe(&r->replica[i]));

	if (code == 0)
		code = check_replica(r, i);
	c->done[i] = true;
	for (size_t from = 0; from < r->n && code == 0; from++) {
		struct msg_relay_link link = region_judge_link(buf_view(&r->replica[i].progress),
		                                               global_self(&r->replica[from].global));

		if (from == i || link.applied >= c->time[from])
			continue;
		c->done[i] = false;
		c->from = from;
		c->to = i;
		if (c->moved_ms[from] == 0 || clock_ms() >= c->moved_ms[from] + MOVE_AGAIN_MS) {
			code = move_groups(r, from, link.cursors, c->time[from]);
			c->moved_ms[from] = clock_ms();
		}
	}
	return code;
}

int region_set_catch_up(struct region_set *r, const struct bytes *key, size_t n)
{
	struct catching_up c = { .from = 0 };
	struct wait w;
	bool done;
	int code = 0;

	for (size_t i = 0; i < r->n && code == 0; i++)
		code = mark_time(r, i, key, n, &c.time[i]);
	w = wait_begin(CATCH_UP_MS, WAIT_EVERY(CATCH_UP_POLL_MS));
	do {
		done = true;
		for (size_t i = 0; i < r->n && code == 0; i++) {
			code = c.done[i] ? 0 : poll_replica(r, &c, i);
			done &= c.done[i];
		}
		if (code != 0 || done)
			return code;
		if (scrub_must_stop(r->s))
			return DDB_EXIT_INCOMPLETE;
	} while (rpc_retry(r->s->link, &w));
	return region_set_fail(r, "the link from %s to %s is cut, or more than %d s behind", r->name[c.from],
	                       r->name[c.to], CATCH_UP_MS / 1000);
}
