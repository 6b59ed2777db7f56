/*
 * The operator of nodes, who works on one machine at a time, as with `ddb node`:
 *  - a cluster that began with one node gets its second and third zone before anything else
 *  - a machine that is not part of the cluster is added
 *  - a node is drained, and made active again after a while, empty or not
 *  - a node is drained and removed; its machine is wiped, and added later
 *  - a machine is destroyed; its node is removed as lost, and a new machine is added in its place
 *
 * In a cluster that shrinks, each zone has two machines and an operator of its own.  These drain one machine each at
 * the same moment, as `ddb config set nodes 1` does, and mostly wait until it is empty.
 */
#include "item/item_build.h"
#include "operator_impl.h"

#define SHRINK_EVERY_US (3 * SEC)
#define SHRINK_PATIENCE_US (10 * SEC)

enum step { IDLE, ADD, DRAIN, DRAINING, ACTIVATE, REMOVE, ABANDONED, REMOVE_LOST, REMOVED };

static bool has_company(const struct machine *m)
{
	for (uint32_t i = m->index % m->s->nzones; i < m->s->nmachines; i += m->s->nzones)
		if (i != m->index && m->s->machine[i].number != 0)
			return true;
	return false;
}

static void ask(struct actor *o, const char *verb, struct bytes body)
{
	struct member_names n = member_names(o->machine);

	operator_send(o, verb, n.name, body);
}

static void ask_to_add(struct actor *o)
{
	struct member_names n = member_names(o->machine);
	struct item_build *b = o->s->build;

	item_build_reset(b);
	item_build_item(b);
	item_build_name(b, BYTES_LIT("zone"));
	item_build_s(b, bytes_str(n.zone));
	item_build_name(b, BYTES_LIT("addr"));
	item_build_s(b, bytes_str(n.addr));
	item_build_close(b);
	ask(o, "node-add", item_build_view(b));
}

static void go_to(struct actor *o, enum step step)
{
	o->step = step;
	o->until = o->s->now + world_below(o->s, 2 * SEC);
	if (o->s->shrinks && step == DRAINING)
		o->until += world_below(o->s, SHRINK_PATIENCE_US);
	if (o->s->shrinks && step == IDLE)
		o->until = (o->s->now / SHRINK_EVERY_US + 1) * SHRINK_EVERY_US;
	admin_doom(o->s);
}

/* Often one that has a log replica, since its group is in the middle of another change. */
static struct machine *choose_machine(struct sim *s)
{
	const struct model_group *g = &s->group[world_below(s, s->ngroups + 1)];

	for (uint32_t i = 0; model_lives(g) && i < model_config(g)->n; i++)
		if (model_config(g)->m[i].role == PX_LOG)
			return &s->machine[s->identity[model_config(g)->m[i].replica].machine];
	return &s->machine[world_below(s, s->nmachines)];
}

/* NULL: there are three zones. */
static struct machine *missing_zone(struct sim *s)
{
	for (uint32_t i = 1; s->grows && s->count.nodes_added < 2; i++)
		if (s->machine[i].number == 0)
			return &s->machine[i];
	return NULL;
}

/* The first machines of all zones, or the second ones. */
static struct machine *choose_surplus(struct actor *o)
{
	struct sim *s = o->s;

	return &s->machine[o->zone + s->nzones * (world_lot(s, 611 + s->now / SHRINK_EVERY_US) % 2)];
}

static void begin(struct actor *o)
{
	struct sim *s = o->s;
	struct machine *m = s->shrinks ? choose_surplus(o) : choose_machine(s);

	if (missing_zone(s) != NULL) {
		o->machine = missing_zone(s);
		if (s->serving && (s->now >= o->until || !operator_may_begin(s)))
			go_to(o, ADD);
		return;
	}
	if (!operator_may_begin(s) || !s->serving || s->now < o->until || (!s->shrinks && world_lot(s, 610) % 4 == 0))
		return;
	o->machine = m;
	if (m->number == 0) {
		go_to(o, ADD);
	} else if (!spread_may_spare(m)) {
		return; /* with two zones no group could become whole */
	} else if (world_chance(s, s->shrinks ? 950 : 800)) {
		go_to(o, DRAIN);
	} else if (damage_destroy(m)) {
		s->count.nodes_lost++;
		m->gone = true;
		go_to(o, ABANDONED);
	}
}

/* While the cluster heals, the operator waits for all that autoadmin has to do by itself. */
static bool has_waited(const struct actor *o, bool for_autoadmin)
{
	if (operator_may_begin(o->s) || !for_autoadmin)
		return o->s->now >= o->until || !operator_may_begin(o->s);
	return spread_load(o->s, o->machine->index) == 0;
}

static void act(struct actor *o)
{
	switch ((enum step)o->step) {
	case IDLE:
		begin(o);
		break;
	case ADD:
		ask_to_add(o);
		break;
	case DRAIN:
		ask(o, "node-drain", BYTES_NONE);
		break;
	case DRAINING:
		if (has_waited(o, true) || (o->s->shrinks && spread_load(o->s, o->machine->index) == 0))
			go_to(o, world_chance(o->s, 500) ? ACTIVATE : REMOVE);
		break;
	case ACTIVATE:
		ask(o, "node-activate", BYTES_NONE);
		break;
	case REMOVE:
		ask(o, "node-remove", BYTES_NONE);
		break;
	case ABANDONED:
		if (has_waited(o, admin_replaces(o->s) && has_company(o->machine)))
			go_to(o, REMOVE_LOST);
		break;
	case REMOVE_LOST:
		ask(o, "node-remove-lost", BYTES_NONE);
		break;
	case REMOVED:
		if (has_waited(o, true))
			go_to(o, ADD);
		break;
	}
}

static void added(struct actor *o, struct bytes body)
{
	struct msg_node node;

	if (!msg_get_node(body, &node, MSG_VERSION) || node.incarnation >= SIM_INCARNATIONS_MAX ||
	    o->s->identity[node.incarnation].number != node.number)
		world_fail(o->s, "autoadmin says that it has added a node, and the catalogue does not have it");
	o->s->count.nodes_added++;
	o->machine->number = node.number;
	o->machine->gone = false;
	machine_start_in(o->machine, world_below(o->s, 100 * MS));
}

/* Its line leaves the cluster file, so its process ends. */
static void removed(struct actor *o)
{
	struct machine *m = o->machine;

	o->s->count.nodes_removed++;
	if (m->up) {
		machine_die(m, CRASH_KILL, SIM_NEVER);
		machine_bury(m);
	}
	machine_wipe(m);
	m->flipped = false;
	m->number = 0;
}

static bool is_another_draining(const struct actor *o)
{
	for (const struct machine *m = o->s->machine; m < o->s->machine + o->s->nmachines; m++)
		if (m != o->machine && audit_draining(o->s, m))
			return true;
	return false;
}

static void hear(struct actor *o, const struct msg_admin_done *m)
{
	bool removing = o->step == REMOVE || o->step == REMOVE_LOST;

	if (removing && (m->result == RESULT_OK || m->result == RESULT_NO_GROUP)) {
		removed(o);
		go_to(o, REMOVED);
	} else if (m->result == RESULT_INVALID || m->result == RESULT_NO_GROUP) {
		world_fail(o->s, "autoadmin refuses %s: %.*s", o->verb, (int)m->text.n, (const char *)m->text.p);
	} else if (m->result == RESULT_OK) {
		if (o->step == ADD)
			added(o, m->body);
		o->s->count.nodes_drained += o->step == DRAIN;
		o->s->count.joint_drains += o->step == DRAIN && is_another_draining(o);
		go_to(o, o->step == DRAIN ? DRAINING : IDLE);
	}
}

/* A former member stays until an operator has rescued the lost rows, so its node cannot be removed. */
static bool keeps_lost_rows(const struct machine *m)
{
	for (const struct model_group *g = m->s->group; m->up && g < m->s->group + m->s->nbases; g++)
		if (g->has_lost_rows && replica_find(m->node, g->id) != NULL && spread_load(m->s, m->index) == 0)
			return true;
	return false;
}

static bool is_done(const struct actor *o, const char **why)
{
	static const char *const whys[] = {
		[IDLE] = "",
		[ADD] = "a node cannot be added",
		[DRAIN] = "a node cannot be drained",
		[DRAINING] = "a node that is drained keeps replicas",
		[ACTIVATE] = "a node cannot be made active",
		[REMOVE] = "a node that is drained cannot be removed",
		[ABANDONED] = "a node that is down for long is not replaced",
		[REMOVE_LOST] = "a node that is lost cannot be removed",
		[REMOVED] = "a node that is removed is still a member",
	};

	*why = whys[o->step];
	return o->step == IDLE || (o->step == REMOVE && keeps_lost_rows(o->machine));
}

const struct actor_role operator_nodes = { act, hear, is_done };
