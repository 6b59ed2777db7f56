#include "op/table/op_replica_ask.h"

#include <stdlib.h>

#include "api/api_admin.h"
#include "audit/audit.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "auth/gate_peer.h"
#include "route/pause.h"

#define RESERVE_MS 3000 /* of the request's time, for the change that follows the questions to peers */
#define RELAY_MS 3000   /* time that ddb-relay may need to start */
#define RELAY_RETRY_MS 50
#define RELAY_DOWN "ddb-relay does not run on this host; `ddb status` and log/relay.log in the home say why"

struct question {
	struct api_req *q;
	void (*done)(struct api_req *q, const struct op_replica_told *told);
	struct buf pass; /* to a peer: the region_pass */
	uint64_t retry_until_ms;
};

static void finish(struct question *x, struct op_replica_told told)
{
	x->done(x->q, &told);
	buf_fini(&x->pass);
	free(x);
}

/* body: with RESULT_OK, a global_state. */
static struct op_replica_told read_answer(unsigned result, struct bytes text, struct bytes body)
{
	struct op_replica_told told = { .result = RESULT_INTERNAL, .reached = true, .text = text };
	struct msg_global_state m;

	if (result != RESULT_OK && result < RESULT_COUNT) {
		told.result = (enum result)result;
	} else if (result == RESULT_OK && admin_global_answer(body, &m) &&
	           (m.definition.n == 0 || item_check(m.definition))) {
		told.result = RESULT_OK;
		told.definition = m.definition;
	}
	return told;
}

/* --- this region -------------------------------------------------------------------------------------------------- */

static void on_admin_answer(void *arg, enum result result, const struct msg_admin_done *m)
{
	if (m != NULL)
		finish(arg, read_answer(result, m->text, m->body));
	else
		finish(arg,
		       read_answer(result == RESULT_NOT_READY ? RESULT_UNAVAILABLE : result, BYTES_NONE, BYTES_NONE));
}

void op_replica_ask_here(struct api_req *q, const struct msg_global_edit *edit,
                         void (*done)(struct api_req *q, const struct op_replica_told *told))
{
	struct question x = { .q = q, .done = done };
	struct admin_request request = admin_global(q->m[API_TABLE_NAME].s, edit);
	struct buf by = { 0 };

	api_admin_by(q, &by);
	request.by = buf_view(&by);
	request.table = gate_judged_id(q);
	rpc_admin_send(&(struct rpc_admin_async){ .peer = q->r->autoadmin,
	                                          .request = request,
	                                          .deadline_ms = q->deadline_ms,
	                                          .retry_until_ms = q->deadline_ms,
	                                          .loop = q->r->loop },
	               on_admin_answer, mem_copy(&x, sizeof x));
	buf_fini(&by);
}

/* --- a peer ------------------------------------------------------------------------------------------------------- */

static void send_pass(void *arg);

static void give_up(struct question *x, unsigned result, struct bytes text)
{
	struct op_replica_told told = read_answer(result, text, BYTES_NONE);

	told.reached = false;
	finish(x, told);
}

static void retry_or_give_up(struct question *x)
{
	if (clock_ms() < x->retry_until_ms)
		pause_for(x->q->r->loop, RELAY_RETRY_MS, send_pass, x);
	else
		give_up(x, RESULT_UNAVAILABLE, BYTES_LIT(RELAY_DOWN));
}

static void on_region_answer(struct question *x, const struct msg_region_answer *m)
{
	struct bytes rest = m->answers, part;
	struct msg_global_told told;

	if (m->result != RESULT_OK)
		give_up(x, m->result, m->text);
	else if (msg_list_next(&rest, &part) && msg_get_global_told(part, &told, MSG_VERSION))
		finish(x, read_answer(told.result, told.text, told.body));
	else
		give_up(x, RESULT_INTERNAL, BYTES_LIT("its answer is malformed"));
}

static void on_relay_answer(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct msg_region_answer m;

	if (outcome == NET_UNSENT)
		retry_or_give_up(arg);
	else if (type == MSG_region_answer && msg_get_region_answer(body, &m, MSG_VERSION))
		on_region_answer(arg, &m);
	else
		give_up(arg, RESULT_UNAVAILABLE, BYTES_LIT("no answer came in time"));
}

static void send_pass(void *arg)
{
	struct question *x = arg;
	struct net_peer *relay = x->q->r->relay;
	struct buf *b = NULL;

	if (relay != NULL)
		b = net_request(relay, MSG_region_pass, x->q->deadline_ms - RESERVE_MS, on_relay_answer, x);
	if (b == NULL) {
		retry_or_give_up(x);
		return;
	}
	buf_bytes(b, buf_view(&x->pass));
	net_requested(relay);
}

static void put_pass(struct buf *out, const struct api_req *q, struct bytes region, const struct msg_global_edit *edit)
{
	struct msg_region_request request = { .name = q->m[API_TABLE_NAME].s, .type = MSG_global_edit };
	struct buf body = { 0 }, list = { 0 };

	msg_put_global_edit(&body, edit, MSG_VERSION);
	request.body = buf_view(&body);
	MSG_LIST_PUT(&list, region_request, &request, MSG_VERSION);
	msg_put_region_pass(out, &(struct msg_region_pass){ region, buf_view(&list) }, MSG_VERSION);
	buf_fini(&body);
	buf_fini(&list);
}

void op_replica_ask_peer(struct api_req *q, struct bytes region, const struct msg_global_edit *edit,
                         void (*done)(struct api_req *q, const struct op_replica_told *told))
{
	struct question x = { .q = q, .done = done, .retry_until_ms = q->start_us / 1000 + RELAY_MS };

	put_pass(&x.pass, q, region, edit);
	send_pass(mem_copy(&x, sizeof x));
}

struct notice {
	struct audit *audit;
	char *region;
};

static void on_audited(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct notice *sent = arg;
	struct msg_region_answer m;

	if (outcome != NET_ANSWERED || type != MSG_region_answer || !msg_get_region_answer(body, &m, MSG_VERSION) ||
	    m.result != RESULT_OK) {
		log_warn("region %s is unreachable, so a request about its replica is recorded only in this host's "
		         "audit log",
		         sent->region);
		audit_count_unsent(sent->audit);
	}
	free(sent->region);
	free(sent);
}

void op_replica_ask_to_audit(struct api_req *q, struct bytes region, const struct audit_line *line)
{
	struct net_peer *relay = q->r->relay;
	struct item_build notice;
	struct buf *b;
	struct notice *sent;

	if (q->r->audit == NULL || !gate_peer_is_known(q->r, region))
		return;
	sent = mem_new(sizeof *sent);
	*sent = (struct notice){ q->r->audit, mem_copy(region.p, region.n) };
	b = relay != NULL ? net_request(relay, MSG_region_pass, clock_ms() + ROUTER_DEADLINE_MS, on_audited, sent)
	                  : NULL;
	if (b == NULL) {
		on_audited(sent, NET_UNSENT, 0, BYTES_NONE);
		return;
	}
	item_build_init(&notice);
	gate_peer_notice(&notice, q, line);
	put_pass(b, q, region,
	         &(struct msg_global_edit){ .action = MSG_GLOBAL_DESCRIBE, .body = item_build_view(&notice) });
	net_requested(relay);
	item_build_fini(&notice);
}
