/* Routers, and children of splits, wait here until the global indexes have what this group has written. */
#include <stdlib.h>

#include "base/mem.h"
#include "service/index/index_stream_impl.h"
#include "service/index/indexes.h"

static void drop_first_waiter(struct index_stream *f)
{
	struct asking *a = STAILQ_FIRST(&f->asking);

	STAILQ_REMOVE_HEAD(&f->asking, next);
	f->nasking--;
	free(a);
}

void index_stream_wait_forget(struct index_stream *f)
{
	while (f->nasking > 0)
		drop_first_waiter(f);
}

void index_stream_wait_refuse(struct node *n, struct group *g, struct index_stream *f)
{
	for (const struct asking *a; (a = STAILQ_FIRST(&f->asking)) != NULL; drop_first_waiter(f))
		if (a->child == 0)
			reply_refuse(n, g, a->conn, a->rid, MSG_done, RESULT_NOT_LEADER, NULL);
}

static void answer_waiter(struct node *n, struct group *g, const struct asking *a)
{
	struct buf out = { 0 };

	if (a->child != 0) {
		msg_put_index_sent_ack(&out, &(struct msg_index_sent_ack){ a->child, group_id(g), a->time },
		                       MSG_VERSION);
		turn_send(n, a->replica, MSG_index_sent_ack, buf_view(&out), 0);
	} else {
		msg_put_done(&out, &(struct msg_done){ .result = RESULT_OK }, MSG_VERSION);
		turn_answer(n, a->conn, a->rid, MSG_done, buf_view(&out), 0);
	}
	buf_fini(&out);
}

void index_stream_wait_answer(struct node *n, struct group *g, struct index_stream *f)
{
	struct asking *a;

	while ((a = STAILQ_FIRST(&f->asking)) != NULL && index_stream_knows(n, g, a->time)) {
		answer_waiter(n, g, a);
		drop_first_waiter(f);
	}
}

static void add_waiter(struct index_stream *f, const struct asking *of)
{
	struct asking *a = mem_copy(of, sizeof *of);

	STAILQ_INSERT_TAIL(&f->asking, a, next);
	f->nasking++;
}

void index_stream_wait(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct msg_index_wait m;
	struct index_stream *f;
	struct group *g;

	if (!msg_get_index_wait(body, &m, MSG_VERSION)) {
		reply_refuse(n, NULL, conn, rid, MSG_done, RESULT_INTERNAL, SERVICE_BAD_REQUEST);
		return;
	}
	g = replica_find(n, m.group);
	f = g != NULL && group_is_ready(g) ? index_stream_leading(n, g) : NULL;
	if (f == NULL || f->nasking == INDEX_STREAM_ASKING_MAX) {
		reply_refuse(n, g, conn, rid, MSG_done, f == NULL ? RESULT_NOT_LEADER : RESULT_OVERLOADED, NULL);
		return;
	}
	add_waiter(f, &(struct asking){ .conn = conn, .rid = rid, .time = f->newest });
	index_stream_wait_answer(n, g, f);
	if (f->nasking > 0)
		turn_changed(n, g); /* the next batch is due now */
}

bool index_stream_wait_is_needless(struct node *n, struct group *g)
{
	const struct index_set *set = indexes_of(n, g);

	return set->n > set->locals && index_stream_knows(n, g, service_group(g)->stream->newest);
}

static struct asking *find_child(struct index_stream *f, uint64_t child)
{
	struct asking *a;

	STAILQ_FOREACH(a, &f->asking, next)
		if (a->child == child)
			return a;
	return NULL;
}

/* A child repeats its query until it is answered, and may have another leader by then. */
void index_stream_on_sent(struct node *n, struct bytes body)
{
	struct msg_index_sent m;
	struct index_stream *f;
	struct asking *a;
	struct group *g;

	if (!msg_get_index_sent(body, &m, MSG_VERSION) || m.heir == 0) {
		replica_bad_message(n);
		return;
	}
	g = replica_find(n, m.group);
	f = g != NULL && group_is_ready(g) ? index_stream_leading(n, g) : NULL;
	a = f != NULL ? find_child(f, m.heir) : NULL;
	if (a != NULL)
		a->replica = m.from;
	if (f == NULL || a != NULL || f->nasking == INDEX_STREAM_ASKING_MAX)
		return;
	add_waiter(f, &(struct asking){ .child = m.heir, .replica = m.from, .time = m.time });
	turn_changed(n, g);
}
