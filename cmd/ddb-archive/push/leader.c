#include "push/leader.h"

enum result leader_advance(const struct leader *l, uint64_t time, uint64_t *newest)
{
	struct msg_barrier_done m = { .time = 0 };
	struct buf q = { 0 }, answer = { 0 };
	enum result r;

	msg_put_log_advance(&q, &(struct msg_log_advance){ l->part->group, l->table, time }, MSG_VERSION);
	r = locate_ask(l->link, l->part, MSG_log_advance, buf_view(&q), &answer);
	if (r == RESULT_OK && !msg_get_barrier_done(buf_view(&answer), &m, MSG_VERSION))
		r = RESULT_INTERNAL;
	*newest = m.time;
	buf_fini(&q);
	buf_fini(&answer);
	return r == RESULT_NOT_SUPPORTED ? RESULT_OK : r;
}

enum result leader_complete(const struct leader *l, uint64_t keep, uint64_t *time)
{
	struct msg_log_part m = { .time = 0 };
	struct buf q = { 0 }, answer = { 0 };
	enum result r;

	msg_put_log_read(
		&q, &(struct msg_log_read){ .group = l->part->group, .table = l->table, .from = keep, .consistent = 1 },
		MSG_VERSION);
	r = locate_ask(l->link, l->part, MSG_log_read, buf_view(&q), &answer);
	if (r == RESULT_OK && !msg_get_log_part(buf_view(&answer), &m, MSG_VERSION))
		r = RESULT_INTERNAL;
	if (r == RESULT_OK && leader_is_split(l->part, m.partition))
		r = RESULT_NO_GROUP;
	*time = m.time;
	buf_fini(&q);
	buf_fini(&answer);
	return r;
}

bool leader_is_split(const struct location_part *p, struct bytes partition)
{
	struct msg_partition m;

	return partition.n > 0 && msg_get_partition(partition, &m, MSG_VERSION) && !bytes_eq(m.high, p->high);
}

const char *leader_why(enum result r)
{
	switch (r) {
	case RESULT_UNAVAILABLE:
		return "no node answers";
	case RESULT_CONFLICT:
		return "a transaction remains undecided; `ddb status` shows whether the table #ledger has leaders";
	default:
		return result_info(r)->name;
	}
}
