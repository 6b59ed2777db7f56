#include "service/disk_queue.h"

#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#include "base/mem.h"
#include "service/service_impl.h"

struct disk_table { /* it exists while it has requests here */
	uint64_t id;
	size_t n, bytes, places;
	struct disk_requests line, prepares;
	UT_hash_handle hh;
};

static struct disk_queue *queue_of(const struct node *n)
{
	return &service_of(n)->disk_queue;
}

static struct disk_table *find_table(const struct disk_queue *q, uint64_t id)
{
	struct disk_table *t;

	HASH_FIND(hh, q->tables, &id, sizeof id, t);
	return t;
}

/* --- coming and going --------------------------------------------------------------------------------------------- */

static bool has_room(const struct disk_queue *q, const struct disk_table *t, size_t bytes)
{
	return t == NULL || t->n < DISK_QUEUE_OWN ||
	       (t->n < DISK_QUEUE_TABLE_REQUESTS_MAX && t->bytes + bytes <= DISK_QUEUE_TABLE_BYTES_MAX &&
	        q->n < DISK_QUEUE_REQUESTS_MAX && q->bytes + bytes <= DISK_QUEUE_BYTES_MAX);
}

static struct disk_table *add_table(struct disk_queue *q, uint64_t id)
{
	struct disk_table *t = mem_new(sizeof *t);

	t->id = id;
	TAILQ_INIT(&t->line);
	TAILQ_INIT(&t->prepares);
	HASH_ADD(hh, q->tables, id, sizeof t->id, t);
	return t;
}

static struct disk_request *keep(struct disk_queue *q, struct disk_table *t, const struct scheduler_request *r)
{
	struct disk_request *w = mem_resize(NULL, sizeof *w + r->body.n);
	struct msg_tx_prepare m;

	*w = (struct disk_request){ .request = *r, .table = t };
	w->request.body.p = memcpy(w->body, r->body.p, r->body.n);
	w->request.waited = w;
	TAILQ_INIT(&w->behind);
	TAILQ_INSERT_TAIL(&q->all, w, in_all);
	if (r->type == MSG_tx_prepare && msg_get_tx_prepare(w->request.body, &m, MSG_VERSION))
		w->txid = m.txid;
	if (w->txid.n > 0)
		TAILQ_INSERT_TAIL(&t->prepares, w, in_prepares);
	q->n++;
	q->bytes += r->body.n;
	t->n++;
	t->bytes += r->body.n;
	return w;
}

/* Its table stays. */
static void discard(struct disk_queue *q, struct disk_request *w)
{
	struct disk_table *t = w->table;

	attempt_fini(&w->attempt);
	TAILQ_REMOVE(&q->all, w, in_all);
	if (w->txid.n > 0)
		TAILQ_REMOVE(&t->prepares, w, in_prepares);
	q->n--;
	q->bytes -= w->request.body.n;
	q->places -= w->places;
	t->n--;
	t->bytes -= w->request.body.n;
	t->places -= w->places;
	free(w);
}

static void drop_table(struct disk_queue *q, struct disk_table *t)
{
	HASH_DEL(q->tables, t);
	free(t);
}

void disk_queue_init(struct disk_queue *q)
{
	*q = (struct disk_queue){ .n = 0 };
	TAILQ_INIT(&q->all);
}

void disk_queue_fini(struct disk_queue *q)
{
	while (q->n > 0)
		discard(q, TAILQ_FIRST(&q->all));
	while (q->tables != NULL)
		drop_table(q, q->tables);
}

static void refuse_queued(struct node *n, const struct scheduler_request *r, enum result why, const char *text)
{
	if (r->is_message)
		return; /* its sender repeats it */
	metrics_add(&service_of(n)->metrics.disk_refused, 1);
	reply_refuse(n, NULL, r->conn, r->rid, service_answer_type(r->type), why, text);
}

/* NULL: it is refused. */
static struct disk_request *admit_to_queue(struct node *n, uint64_t table, const struct scheduler_request *r)
{
	struct disk_queue *q = queue_of(n);
	struct disk_table *t = find_table(q, table);

	if (replica_is_over(n)) {
		refuse_queued(n, r, RESULT_NOT_READY, NULL);
		return NULL;
	}
	if (!has_room(q, t, r->body.n)) {
		refuse_queued(n, r, RESULT_OVERLOADED, "too many requests wait for the disk");
		return NULL;
	}
	metrics_add(&service_of(n)->metrics.disk_waited, 1);
	return keep(q, t != NULL ? t : add_table(q, table), r);
}

/* --- waiting ------------------------------------------------------------------------------------------------------ */

static void line_up(struct disk_request *w, struct disk_requests *line)
{
	w->line = line;
	TAILQ_INSERT_TAIL(line, w, in_line);
}

static void leave_line(struct disk_request *w)
{
	if (w->line != NULL)
		TAILQ_REMOVE(w->line, w, in_line);
	w->line = NULL;
}

static void schedule(struct node *n, void *arg)
{
	struct disk_request *w = arg;

	leave_line(w);
	w->scheduled = true;
	scheduler_add(&service_of(n)->scheduler, w->table->id, w->request.background,
	              &(struct scheduler_request){ .body = { w->body, 0 }, .waited = w });
}

static unsigned places_for(const struct scheduler_request *r)
{
	struct msg_write m;
	unsigned n = 0;

	if (r->type == MSG_write && msg_get_write(r->body, &m, MSG_VERSION))
		for (struct bytes op; msg_list_next(&m.ops, &op);)
			n++;
	return n > 0 ? n : 1;
}

static bool take_place(struct disk_queue *q, struct disk_request *w)
{
	struct disk_table *t = w->table;

	if (t->places >= DISK_QUEUE_OWN && (t->places >= DISK_QUEUE_TABLE_PLACES || q->places >= DISK_QUEUE_PLACES))
		return false;
	w->places = places_for(&w->request);
	t->places += w->places;
	q->places += w->places;
	return true;
}

static void begin_wait(struct node *n, struct disk_request *w)
{
	w->since = turn_now(n);
	w->scheduled = false;
	TAILQ_REMOVE(&queue_of(n)->all, w, in_all);
	TAILQ_INSERT_TAIL(&queue_of(n)->all, w, in_all);
}

/* It would hold a place for as long as the repair takes.  Its sender tries again instead, perhaps elsewhere. */
static void refuse_for_damage(struct node *n, const struct scheduler_request *r, struct attempt *a)
{
	enum result why = service_met_damage(n, a);

	/* To a reader of a stream, NOT_READY would say that there is nothing new. */
	refuse_queued(n, r, why == RESULT_NOT_READY && r->type == MSG_changes ? RESULT_NOT_LEADER : why, NULL);
	if (r->waited != NULL)
		disk_queue_remove(n, r->waited);
}

void disk_queue_add(struct node *n, const struct scheduler_request *r, struct attempt *a)
{
	struct disk_request *w;

	if (a->store.damaged != 0) {
		refuse_for_damage(n, r, a);
		return;
	}
	w = r->waited != NULL ? r->waited : admit_to_queue(n, a->store.table, r);
	if (w == NULL) {
		attempt_fini(a);
		return;
	}
	if (r->waited == NULL)
		w->attempt = *a;
	begin_wait(n, w);
	if (w->places > 0 || (TAILQ_EMPTY(&w->table->line) && take_place(queue_of(n), w))) {
		attempt_await(&w->attempt, schedule, w);
	} else {
		attempt_fini(&w->attempt);
		line_up(w, &w->table->line);
	}
}

/* A prepare that came after its finish would lock items until the ledger is asked about them, for seconds. */
bool disk_queue_holds_back(struct node *n, const struct scheduler_request *r)
{
	struct disk_request *prepare, *w;
	struct msg_tx_finish m;
	struct disk_table *t;

	if (r->type != MSG_tx_finish || queue_of(n)->n == 0 || r->waited != NULL ||
	    !msg_get_tx_finish(r->body, &m, MSG_VERSION))
		return false;
	t = find_table(queue_of(n), m.table);
	prepare = t != NULL ? TAILQ_LAST(&t->prepares, disk_requests) : NULL;
	while (prepare != NULL && !bytes_eq(prepare->txid, m.txid))
		prepare = TAILQ_PREV(prepare, disk_requests, in_prepares);
	w = prepare != NULL ? admit_to_queue(n, m.table, r) : NULL;
	if (w != NULL) {
		begin_wait(n, w);
		line_up(w, &prepare->behind);
	}
	return prepare != NULL;
}

void disk_queue_remove(struct node *n, struct disk_request *w)
{
	struct disk_queue *q = queue_of(n);
	struct disk_table *t = w->table;

	while (!TAILQ_EMPTY(&w->behind))
		schedule(n, TAILQ_FIRST(&w->behind));
	leave_line(w);
	discard(q, w);
	while (!TAILQ_EMPTY(&t->line) && take_place(q, TAILQ_FIRST(&t->line)))
		schedule(n, TAILQ_FIRST(&t->line));
	if (t->n == 0)
		drop_table(q, t);
}

void disk_queue_expire(struct node *n)
{
	for (struct disk_request *w = TAILQ_FIRST(&queue_of(n)->all), *next; w != NULL; w = next) {
		next = TAILQ_NEXT(w, in_all);
		if (!replica_is_over(n) && turn_now(n) < w->since + DISK_QUEUE_WAIT_US_MAX)
			return;
		if (w->scheduled)
			continue;
		refuse_queued(n, &w->request, RESULT_NOT_READY, NULL);
		disk_queue_remove(n, w);
	}
}
