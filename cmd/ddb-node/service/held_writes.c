#include "service/held_writes.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "data/catalogue.h"
#include "service/global/global_ask.h"
#include "service/service_impl.h"

struct held_write {
	struct fair_window_item item; /* must be first */
	TAILQ_ENTRY(held_write) link;
	uint64_t since;
	struct scheduler_request request; /* its body is the following one, unless disk_queue has it */
	uint8_t body[];
};

void held_writes_fini(struct held_writes *all)
{
	struct held_write *h;

	while ((h = TAILQ_FIRST(all)) != NULL) {
		TAILQ_REMOVE(all, h, link);
		free(h);
	}
}

static bool may_be_held(unsigned type, struct bytes body)
{
	bool writes = type == MSG_write || type == MSG_tx_prepare || type == MSG_tx_commit || type == MSG_index_batch ||
	              (type == MSG_global_ask && global_ask_writes(body));

	return writes && body.n >= 8 && load_u64(body.p) != CATALOGUE_GROUP;
}

/* Each of these requests begins with its group.  NULL: it will be refused, so it has nothing to wait for. */
static struct group *leader_of(const struct node *n, const uint8_t *body)
{
	struct group *g = replica_find(n, load_u64(body));

	return g != NULL && group_leads(g) && !replica_is_stopping(n) ? g : NULL;
}

static bool group_is_full(const struct node *n, const struct group *g)
{
	return !backpressure_has_slots(g) || !backpressure_has_room(n, g);
}

static bool is_blocked(void *arg, const struct fair_window_item *item)
{
	const struct group *g = leader_of(arg, ((const struct held_write *)item)->request.body.p);

	return g != NULL && group_is_full(arg, g);
}

static struct fair_window *window_of(struct node *n)
{
	struct fair_window *w = backpressure_window(n);

	w->is_blocked = is_blocked;
	w->arg = n;
	return w;
}

/* The source of an index_batch sends it again by itself. */
static void refuse_held(struct node *n, const struct scheduler_request *r, enum result why)
{
	metrics_add(&service_of(n)->metrics.held_refused, 1);
	if (!r->is_message)
		reply_refuse(n, NULL, r->conn, r->rid, service_answer_type(r->type), why, NULL);
	if (r->waited != NULL)
		disk_queue_remove(n, r->waited);
}

bool held_writes_take(struct node *n, const struct scheduler_request *r)
{
	struct group *g = may_be_held(r->type, r->body) ? leader_of(n, r->body.p) : NULL;
	struct fair_window *w;
	struct held_write *h;
	size_t bytes;

	if (g == NULL)
		return false;
	w = window_of(n);
	bytes = backpressure_cost(n, r->body.n);
	if (!group_is_full(n, g) && fair_window_admits(w, group_table(g), bytes, turn_now(n)))
		return false;
	if (w->waiting_bytes + bytes > HELD_WRITES_BYTES_MAX / (fair_window_is_quiet(w, group_table(g)) ? 1 : 2)) {
		refuse_held(n, r, RESULT_NOT_READY);
		return true;
	}
	h = mem_resize(NULL, sizeof *h + (r->waited == NULL ? r->body.n : 0));
	*h = (struct held_write){ .item.bytes = bytes, .since = turn_now(n), .request = *r };
	if (r->waited == NULL)
		h->request.body.p = memcpy(h->body, r->body.p, r->body.n);
	TAILQ_INSERT_TAIL(&service_of(n)->held, h, link);
	fair_window_push(w, group_table(g), &h->item, turn_now(n));
	metrics_add(&service_of(n)->metrics.held, 1);
	return true;
}

/* h has left the window. */
static void release(struct node *n, struct held_write *h, held_writes_serve *serve)
{
	TAILQ_REMOVE(&service_of(n)->held, h, link);
	metrics_observe(&service_of(n)->metrics.held_us, turn_now(n) - h->since);
	heat_charge(n); /* what the turn did before is not this write's work */
	serve(n, &h->request);
	free(h);
}

void held_writes_release(struct node *n, held_writes_serve *serve)
{
	struct fair_window_item *item;

	while (!TAILQ_EMPTY(&service_of(n)->held) && (item = fair_window_pop(window_of(n), turn_now(n))) != NULL)
		release(n, (struct held_write *)item, serve);
}

void held_writes_tick(struct node *n, held_writes_serve *serve)
{
	struct service *s = service_of(n);

	for (struct held_write *h = TAILQ_FIRST(&s->held), *next; h != NULL; h = next) {
		next = TAILQ_NEXT(h, link);
		if (leader_of(n, h->request.body.p) == NULL) {
			fair_window_remove(window_of(n), &h->item);
			release(n, h, serve);
		} else if (turn_now(n) >= h->since + s->opt.hold_us) {
			fair_window_remove(window_of(n), &h->item);
			TAILQ_REMOVE(&s->held, h, link);
			refuse_held(n, &h->request, RESULT_OVERLOADED);
			free(h);
		}
	}
}
