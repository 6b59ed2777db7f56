#include "balance/moves.h"

#include <stdlib.h>

#include "base/log.h"
#include "events/events.h"
#include "nodes/nodes.h"

#define STUCK_MS 10000
#define PART_MS 60000 /* after a split, its parts are parted within this time or never */

struct moving *moves_of(const struct autoadmin *a, uint64_t group)
{
	struct moving *m;

	HASH_FIND(hh, a->moves->by_group, &group, sizeof group, m);
	return m;
}

struct moving *moves_note(struct autoadmin *a, uint64_t group)
{
	struct moving *m = moves_of(a, group);

	if (m == NULL) {
		m = mem_new(sizeof *m);
		m->group = group;
		HASH_ADD(hh, a->moves->by_group, group, sizeof m->group, m);
	}
	return m;
}

struct moving *moves_want(struct autoadmin *a, uint64_t group, const struct move *move)
{
	struct moving *m = moves_note(a, group);

	m->move = *move;
	m->stage = MOVE_WAITING;
	m->begun_at = m->alive_at = m->seen_at = a->now;
	m->leader_heat = m->follower_heat = 0;
	return m;
}

void moves_end(struct autoadmin *a, struct moving *m)
{
	m->stage = MOVE_NONE;
	m->alive_at = a->now;
}

static struct moving *begin_anew(struct autoadmin *a, uint64_t group)
{
	struct moving *m = moves_note(a, group);

	m->memory = (struct planner_partition_memory){ 0 };
	m->leader_heat = m->follower_heat = 0;
	m->split_at = a->now;
	m->split_planned = false;
	m->parent = 0;
	return m;
}

void moves_note_split(struct autoadmin *a, const struct autoadmin_split *s)
{
	struct moving *child = begin_anew(a, s->child);

	begin_anew(a, s->group);
	child->split_for_heat = s->reason == SPLIT_HEAT;
	if (s->reason == SPLIT_HEAT || s->reason == SPLIT_CAP || s->reason == SPLIT_WARM)
		child->parent = s->group;
}

void moves_cancel_waiting(struct autoadmin *a)
{
	for (struct moving *m = a->moves->by_group; m != NULL; m = m->hh.next)
		if (m->stage == MOVE_WAITING)
			moves_end(a, m);
}

static const char *name_of(const struct autoadmin *a, uint32_t incarnation)
{
	const struct autoadmin_node *n = nodes_find(a, incarnation);

	return n != NULL ? n->name : "(removed)";
}

static const char *what_moves(const struct move *m)
{
	return m->action == PLANNER_LEAD ? "the leadership" : m->leads ? "a replica and the leadership" : "a replica";
}

static void record_event(struct autoadmin *a, const struct moving *m, const char *before, const char *behind)
{
	log_info("%spartition %llu%s", before, (unsigned long long)m->group, behind);
	events_add(a, &(struct event){ .kind = "balance",
	                               .node = name_of(a, m->move.to),
	                               .of = EVENTS_OF_PARTITIONS,
	                               .partition = m->group,
	                               .before = before,
	                               .behind = behind });
}

/* The more of a snapshot would be lost, the longer a move may stall.  A drain takes its joiner up again anyway. */
static bool has_stalled(const struct autoadmin *a, const struct moving *m)
{
	uint64_t spent = m->stage == MOVE_REPLICA && m->move.reason != PLANNER_DRAIN ? m->alive_at - m->begun_at : 0;
	uint64_t stalled = a->now - m->alive_at;

	return stalled > STUCK_MS && (stalled > spent || stalled > PLANNER_MEMORY_MS);
}

/*
 * Otherwise the planner or the drain would make the same step again at once, and for ever.  Neither of them chooses a
 * node that is down, so such a node may be tried again as soon as it is back.
 */
static void avoid_target(const struct autoadmin *a, struct moving *m)
{
	const struct autoadmin_node *to = nodes_find(a, m->move.to);
	struct planner_partition_memory *memory = &m->memory;

	if (to != NULL && !node_is_up(to))
		return;
	if (a->now >= memory->moved_at + PLANNER_MEMORY_MS)
		*memory = (struct planner_partition_memory){ 0 };
	m->stalled_to = m->move.to;
	memory->moved_at = a->now;
	if (memory->nleft < PLANNER_LEFT_MAX)
		memory->left[memory->nleft++] = m->move.to;
}

static void give_up(struct autoadmin *a, struct moving *m)
{
	char *before = mem_fmt("node %s does not get %s of ", name_of(a, m->move.to),
	                       m->stage == MOVE_LEADERSHIP ? "the leadership" : what_moves(&m->move));

	record_event(a, m, before, ", because the move has stalled");
	free(before);
	avoid_target(a, m);
	moves_end(a, m);
}

static void forget(struct autoadmin *a, struct moving *m)
{
	HASH_DEL(a->moves->by_group, m);
	free(m);
}

void moves_expire(struct autoadmin *a)
{
	struct moving *m, *next;

	HASH_ITER(hh, a->moves->by_group, m, next) {
		if (moves_is_active(m) && m->seen_at != a->now)
			moves_end(a, m);
		else if (m->stage != MOVE_NONE && m->stage != MOVE_WAITING && has_stalled(a, m))
			give_up(a, m);
		if (a->now > m->split_at + PART_MS)
			m->parent = 0;
		if (!moves_is_active(m) && a->now > m->alive_at + PLANNER_MEMORY_MS &&
		    a->now > m->split_at + PLANNER_MEMORY_MS)
			forget(a, m);
	}
}

void moves_clear(struct autoadmin *a)
{
	struct moving *m, *next;

	HASH_ITER(hh, a->moves->by_group, m, next)
		forget(a, m);
}

/* --- words -------------------------------------------------------------------------------------------------------- */

static unsigned percent_of(uint32_t pressure)
{
	return (pressure + MSG_PRESSURE_FULL / 200) / (MSG_PRESSURE_FULL / 100);
}

void moves_why(const struct autoadmin *a, const struct move *m, struct buf *out)
{
	const struct autoadmin_node *n = nodes_find(a, m->relieved);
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
	case PLANNER_ZONE:
		buf_fmt(out, "the zone of node %s has two of its replicas", name);
		break;
	}
}

/* Moves for equal numbers and for drains come by the hundred.  Their events name no table, so that they are merged. */
void moves_record_event(struct autoadmin *a, const struct autoadmin_table *t, const struct moving *m)
{
	const struct move *move = &m->move;
	char *before = mem_fmt("node %s gets %s of ", name_of(a, move->to), what_moves(move)), *behind;
	struct buf text = { 0 };

	if (t != NULL && move->reason != PLANNER_COUNT && move->reason != PLANNER_DRAIN) {
		buf_fmt(&text, " of ");
		state_describe(a, t, &text);
	}
	buf_fmt(&text, ", because ");
	moves_why(a, move, &text);
	behind = mem_copy(text.p, text.n);
	record_event(a, m, before, behind);
	free(before);
	free(behind);
	buf_fini(&text);
}
