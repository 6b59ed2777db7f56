#include "gac.h"

#include "base/clock.h"
#include "base/mem.h"

#define EXPIRE_MS 5000

static int64_t count_limits(void *arg)
{
	return (int64_t)shares_count(((struct gac *)arg)->shares);
}

static void print_metrics(void *arg, struct buf *out, struct process_state *state)
{
	struct gac *g = arg;
	const struct metrics_row rows[] = {
		METRICS_COUNT("ddb_gac_asked_total", NULL, "usage reports from routers", &g->asked),
		METRICS_COUNT("ddb_gac_throttled_total", NULL, "requests that routers have throttled", &g->refused),
		METRICS_CALL("ddb_gac_limits", NULL, "limits with recent usage", count_limits, g),
	};

	(void)state;
	metrics_print(rows, ARRAY_LEN(rows), out);
}

static void on_expire(uv_timer_t *t)
{
	struct gac *g = t->data;

	shares_expire(g->shares, clock_ms());
}

void gac_init(struct gac *g, uv_loop_t *loop, struct net *n)
{
	*g = (struct gac){ .net = n, .shares = shares_new() };
	uv_timer_init(loop, &g->expiry);
	g->expiry.data = g;
	uv_timer_start(&g->expiry, on_expire, EXPIRE_MS, EXPIRE_MS);
	net_on_metrics(n, print_metrics, g);
}

void gac_stop(struct gac *g)
{
	uv_close((uv_handle_t *)&g->expiry, NULL);
}

void gac_fini(struct gac *g)
{
	shares_free(g->shares);
	g->shares = NULL;
}

static void on_shares_ask(struct gac *g, struct net_conn *c, uint64_t rid, struct bytes body)
{
	struct buf list = { 0 }, *b;
	struct msg_shares_ask m;
	struct msg_use use;
	struct bytes part;
	bool ok = msg_get_shares_ask(body, &m, MSG_VERSION);

	while (ok && msg_list_next(&m.uses, &part)) {
		struct msg_share share;

		ok = msg_get_use(part, &use, MSG_VERSION);
		if (!ok)
			break;
		metrics_add(&g->asked, 1);
		metrics_add(&g->refused, use.refused);
		share = shares_ask(g->shares, net_conn_id(c), &use, clock_ms());
		MSG_LIST_PUT(&list, share, &share, MSG_VERSION);
	}
	b = ok && m.uses.n == 0 ? net_answer(g->net, net_conn_id(c), rid, MSG_shares) : NULL;
	if (b != NULL) {
		msg_put_shares(b, &(struct msg_shares){ .shares = buf_view(&list) }, MSG_VERSION);
		net_answered(g->net, net_conn_id(c));
	}
	buf_fini(&list);
	if (!ok || m.uses.n > 0)
		net_conn_drop(c, "malformed shares_ask");
}

static void on_limits_ask(struct gac *g, struct net_conn *c, uint64_t rid)
{
	struct buf list = { 0 }, *b = net_answer(g->net, net_conn_id(c), rid, MSG_limits);

	if (b == NULL)
		return;
	shares_print(g->shares, clock_ms(), &list);
	msg_put_limits(b, &(struct msg_limits){ .limits = buf_view(&list) }, MSG_VERSION);
	net_answered(g->net, net_conn_id(c));
	buf_fini(&list);
}

void gac_handle(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body)
{
	/* ddb-relay has the role of a tool. */
	if (type == MSG_shares_ask && (net_conn_role(c) == NET_ROUTER || net_conn_role(c) == NET_TOOL))
		on_shares_ask(arg, c, rid, body);
	else if (type == MSG_limits_ask && (net_conn_role(c) == NET_TOOL || net_conn_role(c) == NET_AUTOADMIN))
		on_limits_ask(arg, c, rid);
	else
		net_conn_drop(c, "not a message for gac");
}
