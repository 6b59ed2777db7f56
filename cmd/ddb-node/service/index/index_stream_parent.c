/*
 * The child of a split sends its changes only after its ancestors have sent theirs, because the changes of an item must
 * arrive in order.  A system row names each ancestor, and the time of its last change.
 * Source: cmd/ddb-node/replica/DESIGN, Splits.
 */
#include <stdlib.h>

#include "base/mem.h"
#include "service/index/index_stream_impl.h"
#include "service/mutation.h"
#include "store/system_row.h"

void index_stream_parent_forget(struct index_stream *f)
{
	free(f->parents);
	f->parents = NULL;
	f->nparents = f->done_parents = 0;
	f->parents_known = false;
	f->parents_asked = 0;
}

/* False: it waits for the disk. */
static bool load_parents(struct node *n, struct group *g, struct index_stream *f)
{
	struct system_key from = system_row_parent(0), end = system_row_end(SYSTEM_ROW_PARENT);
	struct row_iter m;
	uint64_t id;

	if (!attempt_begin(n, &f->reading, ATTEMPT_CLIENT))
		return false;
	row_iter_open(&m, n, g, system_row_view(&from), system_row_view(&end), false, group_chosen(g));
	while (row_iter_next_or_tombstone(&m) && system_row_kind(m.key, &id) == SYSTEM_ROW_PARENT) {
		uint64_t time = system_row_parent_time(m.item);

		if (m.deleted || id == group_id(g) || time == 0)
			continue;
		MEM_PUSH(f->parents, f->nparents, (struct parent){ id, time, false });
	}
	row_iter_close(&m);
	f->parents_known = attempt_end_slice(n, &f->reading, g);
	if (!f->parents_known)
		index_stream_parent_forget(f);
	return f->parents_known;
}

/* Spare the next leader the queries.  If this entry is lost, it just makes them again. */
static void save_parents_done(struct node *n, struct group *g, const struct index_stream *f)
{
	struct mutation c;
	uint8_t none[8] = { 0 };
	uint64_t slot;

	mutation_begin(&c, n, g);
	for (size_t i = 0; i < f->nparents; i++) {
		struct system_key key = system_row_parent(f->parents[i].group);

		mutation_row(&c, system_row_view(&key), (struct bytes){ none, sizeof none });
	}
	mutation_propose(&c, 0, &slot);
	mutation_fini(&c);
}

static void query_parent(struct node *n, struct group *g, const struct parent *e)
{
	struct buf out = { 0 };

	msg_put_index_sent(&out, &(struct msg_index_sent){ e->group, group_id(g), replica_self(n), e->time },
	                   MSG_VERSION);
	turn_send_all(n, MSG_index_sent, buf_view(&out));
	buf_fini(&out);
}

bool index_stream_parents_done(struct node *n, struct group *g, struct index_stream *f)
{
	if (!f->parents_known && !load_parents(n, g, f))
		return false;
	if (f->nparents == 0)
		return true;
	if (f->done_parents == f->nparents) {
		save_parents_done(n, g, f);
		f->nparents = 0;
		return true;
	}
	if (f->parents_asked > 0 && turn_now(n) < f->parents_asked + replica_retry_us(n))
		return false;
	f->parents_asked = turn_now(n);
	for (size_t i = 0; i < f->nparents; i++)
		if (!f->parents[i].done)
			query_parent(n, g, &f->parents[i]);
	return false;
}

void index_stream_on_sent_ack(struct node *n, struct bytes body)
{
	struct msg_index_sent_ack m;
	struct index_stream *f;
	struct group *g;

	if (!msg_get_index_sent_ack(body, &m, MSG_VERSION)) {
		replica_bad_message(n);
		return;
	}
	g = replica_find(n, m.heir);
	f = g != NULL ? index_stream_leading(n, g) : NULL;
	for (size_t i = 0; f != NULL && i < f->nparents; i++) {
		struct parent *e = &f->parents[i];

		if (e->group != m.group || e->time != m.time || e->done)
			continue;
		e->done = true;
		f->done_parents++;
		turn_changed(n, g);
	}
}
