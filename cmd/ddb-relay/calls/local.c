#include "calls/local.h"

#include <stdlib.h>

#include "base/mem.h"
#include "base/backoff.h"

/* A peer's other requests wait for the slowest one of their call, so patience is short.  The asker tries again. */
#define PATIENCE_MS 1000
#define PAUSE_MS_MIN 2
#define PAUSE_MS_MAX 100
#define READ_MS 1000        /* for a node's answer */
#define WRITE_MS 3000       /* writes slow down under backpressure */
#define BACKGROUND_MS 10000 /* and these wait for clients, too */

struct local_request {
	TAILQ_ENTRY(local_request) link;
	struct local *local;
	struct ask *ask;
	struct buf raw;
	struct msg_region_request m; /* points into raw */
	uint64_t deadline, retry_at;
	uint64_t lookups; /* that had begun before it came */
	unsigned retries;
	uint32_t asked; /* the node of the last attempt */
	size_t trimmed; /* how many replicas have lacked the changes */
};

void local_init(struct local *l, struct call_table *calls)
{
	*l = (struct local){ .calls = calls, .routes = { .calls = calls }, .due = UINT64_MAX };
	TAILQ_INIT(&l->waiting);
}

static void finish(struct local_request *q, const struct msg_global_told *m)
{
	ask_end(&q->ask, m);
	buf_fini(&q->raw);
	free(q);
}

static void refuse(struct local_request *q, enum result result, const char *text)
{
	finish(q, &(struct msg_global_told){ .result = (uint16_t)result, .text = bytes_str(text) });
}

void local_fini(struct local *l)
{
	for (struct local_request *q; (q = TAILQ_FIRST(&l->waiting)) != NULL;) {
		TAILQ_REMOVE(&l->waiting, q, link);
		refuse(q, RESULT_UNAVAILABLE, "");
	}
	routes_fini(&l->routes);
}

static void wait_until(struct local_request *q, uint64_t at)
{
	q->retry_at = at;
	TAILQ_INSERT_TAIL(&q->local->waiting, q, link);
	if (at < q->local->due)
		q->local->due = at;
}

/* Try again with a fresh map, or give up with this text. */
static void retry(struct local_request *q, const char *text)
{
	uint64_t now = q->local->calls->now;

	routes_refresh(routes_table(&q->local->routes, q->m.name), q->m.key);
	if (now >= q->deadline)
		refuse(q, RESULT_UNAVAILABLE, text);
	else
		wait_until(q, now + wait_backoff(PAUSE_MS_MIN, PAUSE_MS_MAX, q->retries++));
}

/* --- to a node ---------------------------------------------------------------------------------------------------- */

static bool is_for_another_node(enum result result)
{
	return result == RESULT_NOT_LEADER || result == RESULT_NOT_READY || result == RESULT_NO_GROUP ||
	       result == RESULT_BEHIND || result == RESULT_UNKNOWN || result == RESULT_UNAVAILABLE;
}

static void on_node(void *arg, const struct call_end *e)
{
	struct local_request *q = arg;
	struct msg_global_told m;
	struct route_part *p;

	if (q->ask == NULL) {
		refuse(q, RESULT_UNAVAILABLE, "");
		return;
	}
	if (e->type != MSG_global_told || !msg_get_global_told(e->body, &m, MSG_VERSION))
		m = (struct msg_global_told){ .result = RESULT_UNAVAILABLE };
	p = routes_part(routes_table(&q->local->routes, q->m.name), q->m.key);
	if (p != NULL && m.result != RESULT_OK)
		routes_pass_over(p, q->asked);
	/* A replica that has just got a snapshot lacks old changes, which the others may have. */
	if (m.result == RESULT_TRIMMED && (p == NULL || ++q->trimmed < p->nmembers)) {
		wait_until(q, q->local->calls->now);
		return;
	}
	if (p != NULL)
		routes_learn(p, m.partition);
	if (m.result == RESULT_STALE_SCHEMA)
		routes_refresh(routes_table(&q->local->routes, q->m.name), q->m.key);
	if (!is_for_another_node(m.result))
		finish(q, &m);
	else if (q->trimmed > 0 && q->local->calls->now >= q->deadline)
		refuse(q, RESULT_TRIMMED, "no replica that answers has the changes");
	else
		retry(q, "a partition has no leader that answers");
}

static uint64_t timeout_of(const struct msg_region_request *m)
{
	if (m->background)
		return BACKGROUND_MS;
	return m->type == MSG_global_changes || m->type == MSG_global_follow ? READ_MS : WRITE_MS;
}

static void send_to_node(struct local_request *q, const struct routes_table *t, const struct route_part *p,
                         struct bytes addr)
{
	struct msg_global_ask m = { p->group,        t->id,    q->m.indexes, p->born,
		                    q->m.background, q->m.key, q->m.type,    q->m.body };
	struct env_call c = { .target = ENV_NODE, .where = addr, .incarnation = p->leader, .type = MSG_global_ask };
	struct buf out = { 0 };

	msg_put_global_ask(&out, &m, MSG_VERSION);
	c.body = buf_view(&out);
	c.timeout_ms = timeout_of(&q->m);
	q->asked = p->leader;
	call_start(q->local->calls, &c, on_node, q);
	buf_fini(&out);
}

static void try_node(struct local_request *q)
{
	const struct routes_table *t = routes_table(&q->local->routes, q->m.name);
	bool is_meant = t->joined != 0 && t->joined == q->m.joined;
	struct route_part *p = is_meant ? routes_part(t, q->m.key) : NULL;
	struct bytes addr = p != NULL ? route_list_addr(q->local->routes.nodes, p->leader) : BYTES_NONE;

	if (addr.n > 0) {
		send_to_node(q, t, p, addr);
	} else if (!is_meant && t->confirmed > q->lookups) {
		refuse(q, RESULT_NO_TABLE, "the region has no such replica");
	} else {
		if (p != NULL)
			routes_pass_over(p, p->leader);
		retry(q, "memds does not say where the partition is");
	}
}

/* --- to autoadmin ------------------------------------------------------------------------------------------------- */

static void on_admin(void *arg, const struct call_end *e)
{
	struct msg_admin_done m = call_admin_answer(e);

	finish(arg, &(struct msg_global_told){ .result = m.result, .text = m.text, .body = m.body });
}

/* --- both --------------------------------------------------------------------------------------------------------- */

void local_ask(struct local *l, struct ask *a, const struct msg_region_request *m)
{
	struct local_request *q = mem_new(sizeof *q);

	*q = (struct local_request){ .local = l,
		                     .deadline = l->calls->now + PATIENCE_MS,
		                     .lookups = l->routes.lookups };
	ask_hold(&q->ask, a);
	msg_put_region_request(&q->raw, m, MSG_VERSION);
	msg_get_region_request(buf_view(&q->raw), &q->m, MSG_VERSION);
	wait_until(q, l->calls->now);
}

static void attempt(struct local_request *q)
{
	if (q->ask == NULL)
		refuse(q, RESULT_UNAVAILABLE, "");
	else if (q->m.type == MSG_global_edit)
		call_admin(q->local->calls, ENV_AUTOADMIN,
		           (struct admin_request){ ADMIN_global, .name = q->m.name, .body = q->m.body }, on_admin, q);
	else
		try_node(q);
}

void local_flush(struct local *l)
{
	TAILQ_HEAD(, local_request) all = TAILQ_HEAD_INITIALIZER(all);

	routes_evict(&l->routes);
	if (l->calls->now < l->due)
		return;
	l->due = UINT64_MAX;
	TAILQ_CONCAT(&all, &l->waiting, link);
	for (struct local_request *q; (q = TAILQ_FIRST(&all)) != NULL;) {
		TAILQ_REMOVE(&all, q, link);
		if (q->retry_at > l->calls->now)
			wait_until(q, q->retry_at);
		else
			attempt(q);
	}
}
