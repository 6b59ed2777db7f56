/* The index group: writes the rows that a source sends, each once. */
#include <stdlib.h>

#include "base/fault.h"
#include "base/log.h"
#include "base/mem.h"
#include "replica/space/space.h"
#include "service/index/index_stream_impl.h"
#include "service/mutation.h"
#include "store/system_row.h"

struct taken {
	struct msg_index_row row;
	size_t at; /* its index in the message */
};

static void drop_first(struct index_stream *f)
{
	struct owed *o = STAILQ_FIRST(&f->owed);

	STAILQ_REMOVE_HEAD(&f->owed, next);
	f->nowed--;
	free(o);
}

/* After a change of the leader their slots may hold other entries. */
void index_stream_apply_forget(struct index_stream *f)
{
	while (!STAILQ_EMPTY(&f->owed))
		drop_first(f);
}

static void send_ack(struct node *n, const struct group *g, uint32_t replica, uint64_t source, uint64_t upto)
{
	TURN_SEND(n, replica, 0, index_batch_ack,
	          &(struct msg_index_batch_ack){ group_id(g), source, replica_self(n), upto });
}

/* Acknowledge only when slot is chosen: the source then deletes its outbox rows. */
static void ack_when_chosen(struct node *n, struct group *g, struct index_stream *f, uint64_t slot,
                            const struct msg_index_batch *m)
{
	struct owed *o;
	bool now = slot <= group_chosen(g);

	if (now) {
		send_ack(n, g, m->from, m->source, m->upto);
	} else if (f->nowed < INDEX_STREAM_OWED_MAX) {
		o = mem_new(sizeof *o);
		*o = (struct owed){ .slot = slot, .source = m->source, .upto = m->upto, .replica = m->from };
		STAILQ_INSERT_TAIL(&f->owed, o, next);
		f->nowed++;
	}
}

void index_stream_apply_ack(struct node *n, struct group *g, struct index_stream *f)
{
	struct owed *o;

	while ((o = STAILQ_FIRST(&f->owed)) != NULL && o->slot <= group_chosen(g)) {
		send_ack(n, g, o->replica, o->source, o->upto);
		drop_first(f);
	}
}

/* Up to what time this group has the changes of source, and the slot that says so.  An unreadable row counts as 0. */
static void read_source_progress(struct node *n, struct group *g, uint64_t source, uint64_t *upto, uint64_t *slot)
{
	struct system_key key = system_row_source(source);
	struct image im = { 0 };
	struct cur c = { 0 };

	if (image_get(n, g, system_row_view(&key), OVERLAY_NEWEST, &im) && im.found)
		c = cur_of(im.item);
	*upto = cur_u64(&c);
	*slot = im.slot;
	buf_fini(&im.row);
}

/* Decode the rows of m into *v, which the caller frees.  False: m is malformed. */
static bool read_rows(const struct group *g, const struct msg_index_batch *m, struct taken **v, size_t *n)
{
	struct bytes rest = m->rows, raw;
	uint64_t last = m->after + 1;

	while (msg_list_next(&rest, &raw)) {
		struct taken t = { .at = *n };
		struct msg_index_row *r = &t.row;

		if (*n == ENTRY_ROWS_MAX - 1 || !msg_get_index_row(raw, r, MSG_VERSION) || r->time < last ||
		    r->time > m->upto || key_is_system(r->key) || r->key.n > ENTRY_KEY_BYTES_MAX ||
		    !group_in_range(g, r->key) || (r->item.n > 0 && !item_check(r->item)))
			return false;
		last = r->time;
		MEM_PUSH(*v, *n, t);
	}
	return rest.n == 0;
}

/* By key, the newest change first. */
static int order(const void *pa, const void *pb)
{
	const struct taken *a = pa, *b = pb;
	int c = bytes_cmp(a->row.key, b->row.key);

	return c != 0 ? c : a->at > b->at ? -1 : a->at < b->at;
}

static enum result propose_rows(struct node *n, struct group *g, const struct msg_index_batch *m, uint64_t upto,
                                struct taken *v, size_t nrows, uint64_t *slot)
{
	struct system_key key = system_row_source(m->source);
	enum result verdict = RESULT_OVERLOADED;
	struct mutation c;
	uint8_t le[8];

	if (nrows > 0)
		qsort(v, nrows, sizeof *v, order);
	heat_claim(n, g, HEAT_LEADING);
	mutation_begin(&c, n, g);
	for (size_t i = 0; i < nrows; i++) {
		heat_touch(n, v[i].row.key);
		if (v[i].row.time > upto && (i == 0 || !bytes_eq(v[i - 1].row.key, v[i].row.key)))
			mutation_row(&c, v[i].row.key, v[i].row.item);
	}
	store_u64(le, m->upto);
	mutation_row(&c, system_row_view(&key), (struct bytes){ le, sizeof le });
	if (!mutation_too_large(&c))
		verdict = mutation_propose(&c, 0, slot);
	else
		replica_bad_message(n);
	mutation_fini(&c);
	return verdict;
}

/* Has a key of the batch left this group by a split?  Then the source sends it to the other one. */
static bool redirect(struct node *n, struct group *g, const struct msg_index_batch *m)
{
	struct bytes rest = m->rows, raw;
	struct buf partition = { 0 };
	struct msg_index_row r;
	bool moved = false;

	while (!moved && msg_list_next(&rest, &raw) && msg_get_index_row(raw, &r, MSG_VERSION))
		moved = !key_is_system(r.key) && split_has_left(g, r.key);
	if (!moved)
		return false;
	split_partition(n, g, r.key, &partition);
	TURN_SEND(n, m->from, 0, index_moved,
	          &(struct msg_index_moved){ group_id(g), m->source, buf_view(&partition) });
	buf_fini(&partition);
	return true;
}

static void apply_batch(struct node *n, struct group *g, struct index_stream *f, const struct msg_index_batch *m)
{
	struct taken *v = NULL;
	uint64_t upto, slot;
	size_t nrows = 0;

	read_source_progress(n, g, m->source, &upto, &slot);
	if (attempt_missed(n))
		return;
	if (!read_rows(g, m, &v, &nrows)) {
		replica_bad_message(n);
	} else if (m->upto <= upto) {
		ack_when_chosen(n, g, f, slot, m);
	} else if (m->after > upto || fault_hit("index.gap") != 0) {
		log_err("group %llu: gap in the changes from group %llu: the index has them up to %llu, but the batch "
		        "begins after %llu",
		        (unsigned long long)group_id(g), (unsigned long long)m->source, (unsigned long long)upto,
		        (unsigned long long)m->after);
		metrics_add(&service_of(n)->metrics.index_gaps, 1);
	} else if (propose_rows(n, g, m, upto, v, nrows, &slot) == RESULT_OK) {
		ack_when_chosen(n, g, f, slot, m);
	}
	free(v);
}

/* Without an acknowledgement the source sends the batch again, to all nodes. */
void index_stream_on_batch(struct node *n, struct bytes body)
{
	struct msg_index_batch m;
	struct group *g;
	struct index_stream *f;

	if (!msg_get_index_batch(body, &m, MSG_VERSION) || m.source == 0 || m.after >= m.upto) {
		replica_bad_message(n);
		return;
	}
	g = replica_find(n, m.group);
	f = g != NULL ? index_stream_leading(n, g) : NULL;
	if (f != NULL && group_may_serve(n, g) && replica_room_for(n, g) == RESULT_OK && space_takes_rows(n, g) &&
	    !redirect(n, g, &m))
		apply_batch(n, g, f, &m);
}
