#include "push/replicas.h"

#include "base/exit.h"

#define FOLLOWER_MS 20000 /* long enough for a killed node to restart */

static struct buf request_log(const struct push_part *o, uint64_t from, uint32_t bytes, bool of_leader)
{
	const struct msg_log_read m = { o->at->group, o->p->location.table.id, from, bytes, .consistent = of_leader };
	struct buf q = { 0 };

	msg_put_log_read(&q, &m, MSG_VERSION);
	return q;
}

/* --- the leader --------------------------------------------------------------------------------------------------- */

enum result replicas_read(const struct push_part *o, uint64_t from, uint32_t bytes, struct buf *answer,
                          struct msg_log_part *m)
{
	struct buf q = request_log(o, from, bytes, true);
	enum result r;

	push_note_progress(o->p->progress_ms);
	r = locate_ask(o->a->link, o->at, MSG_log_read, buf_view(&q), answer);
	if (r == RESULT_OK && !msg_get_log_part(buf_view(answer), m, MSG_VERSION))
		r = RESULT_INTERNAL;
	buf_fini(&q);
	return r;
}

bool replicas_have_split(const struct push_part *o, const struct msg_log_part *m)
{
	struct msg_partition now;

	return m->partition.n > 0 && msg_get_partition(m->partition, &now, MSG_VERSION) &&
	       !bytes_eq(now.high, o->at->high);
}

enum result replicas_advance(const struct push_part *o, uint64_t time, uint64_t *newest)
{
	struct msg_barrier_done m = { .time = 0 };
	struct buf q = { 0 }, answer = { 0 };
	enum result r;

	msg_put_log_advance(&q, &(struct msg_log_advance){ o->at->group, o->p->location.table.id, time }, MSG_VERSION);
	r = locate_ask(o->a->link, o->at, MSG_log_advance, buf_view(&q), &answer);
	if (r == RESULT_OK && !msg_get_barrier_done(buf_view(&answer), &m, MSG_VERSION))
		r = RESULT_INTERNAL;
	*newest = m.time;
	buf_fini(&q);
	buf_fini(&answer);
	return r == RESULT_NOT_SUPPORTED ? RESULT_OK : r;
}

const char *replicas_why(enum result r)
{
	switch (r) {
	case RESULT_UNAVAILABLE:
		return "no node responds";
	case RESULT_CONFLICT:
		return "a transaction remains undecided; `ddb status` shows whether the table #ledger has leaders";
	default:
		return result_info(r)->name;
	}
}

int replicas_failed(const struct push_part *o, enum result r)
{
	return archive_error(o->a, DDB_EXIT_UNAVAILABLE, "table %.*s, partition %" PRIu64 ": %s",
	                     BYTES_ARG(o->p->location.table.name), o->at->group, replicas_why(r));
}

/* --- the others --------------------------------------------------------------------------------------------------- */

static bool ask_for_entries(const struct push_part *o, const struct location_part *of, size_t replica,
                            struct bytes question, struct buf *answer, struct msg_log_part *m)
{
	buf_clear(answer);
	return locate_ask_replica(o->a->link, of, replica, MSG_log_read, question, answer) &&
	       msg_get_log_part(buf_view(answer), m, MSG_VERSION) && m->result == RESULT_OK;
}

static bool has_slot(const struct msg_log_part *m, uint64_t slot)
{
	return m->first == slot && m->entries.n > 0;
}

/* Ask each other replica once.  *lost: all of them have answered, and none has the slot. */
static bool ask_followers(const struct push_part *o, uint64_t from, struct bytes question, struct buf *answer,
                          struct msg_log_part *m, bool *lost)
{
	*lost = true;
	for (size_t i = 1; i < o->at->replicas; i++) {
		bool told = ask_for_entries(o, o->at, i, question, answer, m);

		if (told && has_slot(m, from))
			return true;
		*lost &= told && m->chosen >= from;
	}
	return false;
}

/*
 * A former member keeps its log until the members are complete without it.  The routing map does not name it, so all
 * nodes are asked.  Most have nothing to do with the partition, so nobody waits for one that is down.
 */
static bool ask_former_members(const struct push_part *o, uint64_t from, struct bytes question, struct buf *answer,
                               struct msg_log_part *m)
{
	struct cluster now = { 0 };
	bool found = false;

	if (o->a->cluster.nodes_n > 0 && cluster_load(o->a->home, &now) == 0)
		for (size_t i = 0; i < now.nodes_n && !found; i++) {
			/* locate would wait for the only replica of a partition to start. */
			const struct location_part node = { .replica = { now.nodes[i].addr, o->at->replica[0] },
				                            .replicas = 2 };

			found = ask_for_entries(o, &node, 0, question, answer, m) && has_slot(m, from);
		}
	cluster_fini(&now);
	return found;
}

/*
 * A replica sends only entries that it knows are chosen.  While one is not responding, perhaps because it is
 * restarting, the slot does not count as lost.
 */
int replicas_read_elsewhere(const struct push_part *o, uint64_t from, struct buf *answer, struct msg_log_part *m)
{
	struct wait w = wait_begin(FOLLOWER_MS, WAIT_CLUSTER);
	struct buf q = request_log(o, from, REPLICAS_READ_BYTES, false);
	bool found, lost;

	while (!(found = ask_followers(o, from, buf_view(&q), answer, m, &lost)) && !lost && rpc_retry(o->a->link, &w))
		;
	found = found || ask_former_members(o, from, buf_view(&q), answer, m);
	buf_fini(&q);
	if (found || lost)
		return found ? 0 : DDB_EXIT_NEGATIVE;
	return archive_error(o->a, DDB_EXIT_UNAVAILABLE,
	                     "table %.*s, partition %" PRIu64 ": the leader's log is missing slot %" PRIu64
	                     ", and a replica that may have it does not respond",
	                     BYTES_ARG(o->p->location.table.name), o->at->group, from);
}

static void ignore_answer(void *arg, struct bytes answer)
{
	(void)arg, (void)answer;
}

/* A request for no bytes says that the archive has all earlier entries. */
void replicas_keep(const struct push_part *o, uint64_t from, bool are_earlier_slots_archived)
{
	struct buf q = request_log(o, from, are_earlier_slots_archived ? 0 : 1, false);

	for (size_t i = 0; i < o->at->replicas; i++)
		locate_send(o->a->link, o->at, i, MSG_log_read, buf_view(&q), ignore_answer, NULL);
	rpc_wait(o->a->link, 0);
	buf_fini(&q);
}
