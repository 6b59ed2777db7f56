#include "balance/moves.h"

#include <stdlib.h>

#include "base/log.h"
#include "events/events.h"
#include "nodes/nodes.h"

#define STUCK_MS 10000
#define PART_MS 60000 /* after a split, its parts are parted within this time or never */

struct moving *moves_of(const struct aa *a, uint64_t group)
{
	struct moving *m;

	HASH_FIND(hh, a->moves->by_group, &group, sizeof group, m);
	return m;
}

struct moving *moves_note(struct aa *a, uint64_t group)
{
	struct moving *m = moves_of(a, group);

	if (m == NULL) {
		m = mem_new(sizeof *m);
		m->group = group;
		HASH_ADD(hh, a->moves->by_group, group, sizeof m->group, m);
	}
	return m;
}

struct moving *moves_want(struct aa *a, uint64_t group, const struct move *move)
{
	struct moving *m = moves_note(a, group);

	m->move = *move;
	m->stage = MOVE_WAITING;
	m->alive_at = a->now;
	m->leader_heat = m->follower_heat = 0;
	return m;
}

void moves_end(struct aa *a, struct moving *m)
{
	m->stage = MOVE_NONE;
	m->alive_at = a->now;
}

static struct moving *begin_anew(struct aa *a, uint64_t group)
{
	struct moving *m = moves_note(a, group);

	m->memory = (struct planner_partition_memory){ 0 };
	m->leader_heat = m->follower_heat = 0;
	m->split_at = a->now;
	m->parent = 0;
	return m;
}

void moves_note_split(struct aa *a, uint64_t parent, uint64_t child, bool part)
{
	begin_anew(a, parent);
	begin_anew(a, child)->parent = part ? parent : 0;
}

void moves_cancel_waiting(struct aa *a)
{
	for (struct moving *m = a->moves->by_group; m != NULL; m = m->hh.next)
		if (m->stage == MOVE_WAITING && m->move.reason != PLANNER_DRAIN)
			moves_end(a, m);
}

static void forget(struct aa *a, struct moving *m)
{
	HASH_DEL(a->moves->by_group, m);
	free(m);
}

void moves_expire(struct aa *a)
{
	struct moving *m, *next;

	HASH_ITER(hh, a->moves->by_group, m, next) {
		if (moves_is_active(m) && a->now > m->alive_at + STUCK_MS) {
			log_info("group %llu: its move has stalled, and is given up", (unsigned long long)m->group);
			moves_end(a, m);
		}
		if (a->now > m->split_at + PART_MS)
			m->parent = 0;
		if (a->now > m->alive_at + PLANNER_MEMORY_MS && a->now > m->split_at + PLANNER_MEMORY_MS)
			forget(a, m);
	}
}

void moves_clear(struct aa *a)
{
	struct moving *m, *next;

	HASH_ITER(hh, a->moves->by_group, m, next)
		forget(a, m);
}

/* --- words -------------------------------------------------------------------------------------------------------- */

static const char *name_of(const struct aa *a, uint32_t incarnation)
{
	const struct aa_node *n = nodes_find(a, incarnation);

	return n != NULL ? n->name : "(removed)";
}

static unsigned percent_of(uint32_t pressure)
{
	return (pressure + MSG_PRESSURE_FULL / 200) / (MSG_PRESSURE_FULL / 100);
}

void moves_why(const struct aa *a, const struct move *m, struct buf *out)
{
	const struct aa_node *n = nodes_find(a, m->relieved);
	const char *name = name_of(a, m->relieved);

	switch (m->reason) {
	case PLANNER_HEAT:
		buf_fmt(out, "node %s has a pressure of %u %%, and the mean is %u %%", name, percent_of(m->pressure),
		        percent_of(m->mean));
		break;
	case PLANNER_PART:
		buf_fmt(out, "node %s leads both parts of a split", name);
		break;
	case PLANNER_SPACE:
		buf_fmt(out, "the disk of node %s is nearly full", name);
		break;
	case PLANNER_COUNT:
		buf_fmt(out, m->action == PLANNER_LEAD ? "node %s leads more partitions" : "node %s has more replicas",
		        name);
		break;
	case PLANNER_DRAIN:
		buf_fmt(out, "node %s is %s", name, n != NULL && n->wanted == NODE_LOST ? "given up" : "being drained");
		break;
	}
}

/* Moves for equal numbers and for drains come by the hundred.  Their events name no table, so that they are merged. */
void moves_record_event(struct aa *a, const struct aa_table *t, const struct moving *m)
{
	const struct move *move = &m->move;
	const char *to = name_of(a, move->to);
	const char *what = move->action == PLANNER_LEAD ? "the leadership"
	                   : move->leads                ? "a replica and the leadership"
	                                                : "a replica";
	char *before = mem_fmt("node %s gets %s of ", to, what), *behind;
	struct buf text = { 0 };

	if (t != NULL && move->reason != PLANNER_COUNT && move->reason != PLANNER_DRAIN) {
		buf_fmt(&text, " of ");
		state_describe(a, t, &text);
	}
	buf_fmt(&text, ", because ");
	moves_why(a, move, &text);
	behind = mem_copy(text.p, text.n);
	log_info("%spartition %llu%s", before, (unsigned long long)m->group, behind);
	events_add(a, &(struct event){ .kind = "balance",
	                               .node = to,
	                               .of = EVENTS_OF_PARTITIONS,
	                               .partition = m->group,
	                               .before = before,
	                               .behind = behind });
	free(before);
	free(behind);
	buf_fini(&text);
}
