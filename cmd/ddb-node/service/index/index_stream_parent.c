/*
 * A group that came of a split sends its changes when the groups that had its keys before have sent theirs: those of an
 * item must arrive in order.  A system row names each such group, and the time of its last change (DESIGN, Splits).
 */
#include <stdlib.h>

#include "base/mem.h"
#include "service/change.h"
#include "service/index/index_stream_impl.h"
#include "store/system_row.h"

void index_stream_parent_forget(struct index_stream *f)
{
	free(f->elder);
	f->elder = NULL;
	f->nelders = f->done_elders = 0;
	f->elders_known = false;
	f->elders_asked = 0;
}

static void know(struct node *n, struct group *g, struct index_stream *f)
{
	struct system_key from = system_row_parent(0);
	struct merge m;
	uint64_t id;

	f->elders_known = true;
	merge_open(&m, n, g, system_row_view(&from), BYTES_NONE, false, group_chosen(g));
	while (merge_next(&m) && system_row_kind(m.key, &id) == SYSTEM_ROW_PARENT) {
		uint64_t time = system_row_parent_time(m.item);

		if (id == group_id(g) || time == 0)
			continue;
		MEM_PUSH(f->elder, f->nelders, (struct elder){ id, time, false });
	}
	merge_close(&m);
}

/* The next leader need not ask again.  If the entry is lost, it does. */
static void note(struct node *n, struct group *g, const struct index_stream *f)
{
	struct change c;
	uint8_t none[8] = { 0 };
	uint64_t slot;

	change_begin(&c, n, g);
	for (size_t i = 0; i < f->nelders; i++) {
		struct system_key key = system_row_parent(f->elder[i].group);

		change_row(&c, system_row_view(&key), (struct bytes){ none, sizeof none });
	}
	change_propose(&c, 0, &slot);
	change_fini(&c);
}

static void ask(struct node *n, struct group *g, const struct elder *e)
{
	struct buf out = { 0 };

	msg_put_index_sent(&out, &(struct msg_index_sent){ e->group, group_id(g), turn_self(n), e->time }, MSG_VERSION);
	turn_send_all(n, MSG_index_sent, buf_view(&out));
	buf_fini(&out);
}

bool index_stream_is_next(struct node *n, struct group *g, struct index_stream *f)
{
	if (!f->elders_known)
		know(n, g, f);
	if (f->nelders == 0)
		return true;
	if (f->done_elders == f->nelders) {
		note(n, g, f);
		f->nelders = 0;
		return true;
	}
	if (f->elders_asked > 0 && turn_now(n) < f->elders_asked + replica_retry_us(n))
		return false;
	f->elders_asked = turn_now(n);
	for (size_t i = 0; i < f->nelders; i++)
		if (!f->elder[i].done)
			ask(n, g, &f->elder[i]);
	return false;
}

void index_stream_told(struct node *n, struct bytes body)
{
	struct msg_index_sent_ack m;
	struct index_stream *f;
	struct group *g;

	if (!msg_get_index_sent_ack(body, &m, MSG_VERSION)) {
		replica_bad_message(n);
		return;
	}
	g = turn_find(n, m.heir);
	f = g != NULL ? index_stream_leading(n, g) : NULL;
	for (size_t i = 0; f != NULL && i < f->nelders; i++) {
		struct elder *e = &f->elder[i];

		if (e->group != m.group || e->time != m.time || e->done)
			continue;
		e->done = true;
		f->done_elders++;
		turn_changed(n, g);
	}
}
