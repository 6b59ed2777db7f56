#include "join.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/fault.h"
#include "base/log.h"
#include "base/mem.h"
#include "os/entropy.h"

#define ASK_EVERY_MS 200
#define ASK_MS 5000

struct joining {
	struct daemon *d;
	const struct cluster_node *self;
	struct identity *id;
	struct net_peer *autoadmin;
	uint64_t attempt;
	uv_timer_t again;
	bool asked, done, closed;
	uint16_t said; /* the last refusal, so that it is logged only once */
};

int join_first(struct identity *id, const struct cluster_node *self)
{
	id->incarnation = self->incarnation;
	return identity_save(id);
}

static void on_answer(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct joining *j = arg;
	struct msg_joined m;

	j->asked = false;
	if (j->done || outcome != NET_ANSWERED || type != MSG_joined || !msg_get_joined(body, &m, MSG_VERSION))
		return;
	if (m.result != 0 || m.incarnation == 0) {
		if (m.result != j->said)
			log_info("cannot join the cluster yet: %.*s", BYTES_ARG(m.text));
		j->said = m.result;
		net_elsewhere(j->autoadmin);
		return;
	}
	j->id->incarnation = m.incarnation;
	j->done = true;
	(void)fault_hit("node.admitted"); /* this and the next are for kills */
	daemon_end(j->d, identity_save(j->id));
	(void)fault_hit("node.joined");
}

static void on_again(uv_timer_t *t)
{
	struct joining *j = t->data;
	struct net_peer *p = j->autoadmin;
	struct buf *b;

	if (j->asked || j->done)
		return;
	b = net_request(p, MSG_join, clock_ms() + ASK_MS, on_answer, j);
	if (b == NULL)
		return;
	msg_put_join(b,
	             &(struct msg_join){ .number = j->self->number,
	                                 .name = bytes_str(j->self->name),
	                                 .zone = bytes_str(j->self->zone),
	                                 .addr = bytes_str(j->self->addr),
	                                 .attempt = j->attempt },
	             MSG_VERSION);
	net_repeatable(p);
	net_requested(p);
	j->asked = true;
}

static void closed(uv_handle_t *h)
{
	((struct joining *)h->data)->closed = true;
}

static void give_up(void *arg)
{
	struct joining *j = arg;

	j->done = true;
	daemon_end(j->d, DDB_EXIT_DONE);
}

int join_run(struct daemon *d, const struct cluster_node *self, struct identity *id)
{
	struct joining j = { .d = d, .self = self, .id = id };
	int code;

	if (!identity_is_new(id))
		log_warn("%s has no identity: its disk was wiped, or the node is new; joining as a new incarnation",
		         id->dir);
	code = identity_give_up(id, IDENTITY_LOST_RECORDS);
	if (code != 0)
		return code;
	entropy_fill(&j.attempt, sizeof j.attempt);
	j.autoadmin = daemon_dial(d, &d->cluster.autoadmin, NET_AUTOADMIN);
	if (j.autoadmin == NULL) {
		log_err("cannot join the cluster: the cluster file does not list an autoadmin");
		return DDB_EXIT_USAGE;
	}
	uv_timer_init(&d->loop, &j.again);
	j.again.data = &j;
	uv_timer_start(&j.again, on_again, 0, ASK_EVERY_MS);
	code = daemon_run(d, give_up, &j);
	d->ended = d->draining; /* unless the process is to end, the node itself runs next */
	d->drain = NULL;        /* it points to j */
	uv_timer_stop(&j.again);
	uv_close((uv_handle_t *)&j.again, closed);
	net_hangup(j.autoadmin);
	while (j.asked || !j.closed) /* they point to j */
		uv_run(&d->loop, UV_RUN_ONCE);
	return code;
}
