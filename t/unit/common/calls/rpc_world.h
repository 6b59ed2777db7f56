/* rpc_world: an rpc, and three processes that it calls.  Each has a loop of its own, which runs from a timer of the rpc's loop unless it hangs. */
#include <assert.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "check.h"
#include "calls/rpc_impl.h"

#define PROCESSES 3
#define FOR_EVER UINT64_MAX
#define STALL_MS 2500 /* longer than rpc waits for any process that it can do without */
#define FEW_TURNS 8   /* a call that waits for a second takes hundreds */

struct process {
	uv_loop_t loop;
	struct net *net; /* NULL: it is dead */
	char *addr;
	uint64_t hangs_until_ms;
	int got;
};

static struct {
	char home[32];
	struct cluster cluster;
	struct rpc *rpc;
	uv_timer_t timer;
	uv_check_t check;
	unsigned turns;
	struct process p[PROCESSES];
	unsigned (*serve)(size_t i, unsigned type, struct bytes body, struct buf *answer); /* returns the answer's type */
	struct buf answer;
} w;

static void on_request(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body)
{
	struct process *p = arg;
	struct buf answer = { 0 }, *b;

	p->got++;
	type = w.serve((size_t)(p - w.p), type, body, &answer);
	b = net_answer(p->net, net_conn_id(c), rid, type);
	if (b != NULL) {
		buf_bytes(b, buf_view(&answer));
		net_answered(p->net, net_conn_id(c));
	}
	buf_fini(&answer);
}

static inline unsigned echo(size_t i, unsigned type, struct bytes body, struct buf *answer)
{
	(void)body;
	buf_fmt(answer, "%zu", i);
	return type;
}

static void run_processes(uv_timer_t *t)
{
	(void)t;
	for (struct process *p = w.p; p < w.p + PROCESSES; p++)
		if (clock_ms() >= p->hangs_until_ms)
			uv_run(&p->loop, UV_RUN_NOWAIT);
}

static void count_turn(uv_check_t *c)
{
	(void)c;
	w.turns++;
}

static void start_process(size_t i)
{
	w.p[i].net = net_new(&w.p[i].loop, &(struct net_identity){ .role = NET_NODE, .name = "fake" });
	assert(net_listen(w.p[i].net, w.p[i].addr, on_request, &w.p[i]) != NULL);
}

static void end_process(size_t i)
{
	net_free(w.p[i].net);
	w.p[i].net = NULL;
	uv_run(&w.p[i].loop, UV_RUN_DEFAULT);
}

/* l: NULL, or the rpc of a fanout */
static void attach(struct rpc *l)
{
	w.rpc = l != NULL ? l : rpc_open(w.home, &w.cluster);
	uv_timer_init(&w.rpc->loop, &w.timer);
	uv_timer_start(&w.timer, run_processes, 1, 1);
	uv_check_init(&w.rpc->loop, &w.check);
	uv_check_start(&w.check, count_turn);
}

static void begin_processes(unsigned (*serve)(size_t i, unsigned type, struct bytes body, struct buf *answer))
{
	memset(&w, 0, sizeof w);
	strcpy(w.home, "/tmp/ddb-rpc-XXXXXX");
	assert(mkdtemp(w.home) != NULL);
	w.serve = serve;
	for (size_t i = 0; i < PROCESSES; i++) {
		uv_loop_init(&w.p[i].loop);
		w.p[i].addr = mem_fmt("unix:%s/%zu", w.home, i);
		start_process(i);
		cluster_add_addr(&w.cluster.memds, w.p[i].addr);
		cluster_add_addr(&w.cluster.autoadmin, w.p[i].addr);
		cluster_add_addr(&w.cluster.gac, w.p[i].addr);
	}
}

static void detach(void)
{
	uv_close((uv_handle_t *)&w.timer, NULL);
	uv_close((uv_handle_t *)&w.check, NULL);
}

static void end_processes(void)
{
	for (size_t i = 0; i < PROCESSES; i++) {
		end_process(i);
		CHECK_INT(uv_loop_close(&w.p[i].loop), 0);
		free(w.p[i].addr);
	}
	cluster_fini(&w.cluster);
	buf_fini(&w.answer);
	CHECK_INT(rmdir(w.home), 0);
}

static inline void begin(unsigned (*serve)(size_t i, unsigned type, struct bytes body, struct buf *answer))
{
	begin_processes(serve);
	attach(NULL);
}

static inline void end(void)
{
	detach();
	rpc_close(w.rpc);
	end_processes();
}
