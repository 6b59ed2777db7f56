#include "balance/balance_admin.h"

#include <stdlib.h>

#include "balance/rebalance.h"
#include "catalogue/changes.h"
#include "data/attr.h"
#include "env/reply.h"
#include "events/events.h"
#include "json/json.h"
#include "nodes/nodes.h"
#include "proto/hot.h"

/* --- the plan ----------------------------------------------------------------------------------------------------- */

static void put_percent(struct json_write *w, const char *name, uint32_t pressure)
{
	json_put_double(w, name, 100.0 * pressure / MSG_PRESSURE_FULL, 1);
}

static void put_node_name(struct autoadmin *a, struct json_write *w, const char *name, uint32_t incarnation)
{
	const struct autoadmin_node *n = nodes_find(a, incarnation);

	if (n != NULL)
		json_put_str(w, name, n->name);
}

static void put_node(struct json_write *w, const struct autoadmin_node *n, const struct planner_node *planned)
{
	json_write_object(w);
	json_put_str(w, "node", n->name);
	json_put_str(w, "zone", n->zone);
	if (planned->measured) {
		put_percent(w, "pressure", planned->pressure_before);
		put_percent(w, "planned", planned->pressure);
	}
	json_put_u64(w, "replicas", planned->replicas);
	json_put_u64(w, "leads", planned->leads);
	json_write_object_end(w);
}

static void put_partition(struct autoadmin *a, struct json_write *w, const struct surveyed *of)
{
	const struct index *index = NULL;
	const struct autoadmin_table *owner = of->t != NULL ? state_owner(a, of->t, &index) : NULL;

	if (of->t != NULL)
		json_put_string(w, "table", (owner != NULL ? owner : of->t)->t.name);
	if (owner != NULL)
		json_put_string(w, "index", index->name);
	json_put_u64(w, "partition", of->p->group);
}

static void put_step(struct autoadmin *a, struct json_write *w, const struct surveyed *of, const struct move *m,
                     const char *state)
{
	static const char *const actions[] = {
		[PLANNER_LEAD] = "lead",
		[PLANNER_MOVE] = "move",
		[PLANNER_SPLIT] = "split",
	};
	static const char *const reasons[] = {
		[PLANNER_HEAT] = "heat",   [PLANNER_PART] = "split",  [PLANNER_SPACE] = "space",
		[PLANNER_COUNT] = "count", [PLANNER_DRAIN] = "drain", [PLANNER_ZONE] = "zone"
	};
	struct buf why = { 0 };

	json_write_object(w);
	json_put_str(w, "action", actions[m->action]);
	put_partition(a, w, of);
	put_node_name(a, w, "from", m->from);
	put_node_name(a, w, "to", m->to);
	json_put_bool(w, "leads", m->leads);
	json_put_str(w, "reason", reasons[m->reason]);
	moves_why(a, m, &why);
	json_put_string(w, "why", buf_view(&why));
	json_put_str(w, "state", state);
	json_write_object_end(w);
	buf_fini(&why);
}

static void put_unsplit(struct autoadmin *a, struct json_write *w, const struct survey *s)
{
	struct msg_hot_group m;
	struct buf why = { 0 };

	json_put_array(w, "unsplit");
	for (size_t i = 0; i < s->c.npartitions; i++) {
		if (!survey_is_unsplit(s, i, &m))
			continue;
		buf_clear(&why);
		hot_why(&m, &why);
		json_write_object(w);
		put_partition(a, w, &s->of[i]);
		put_percent(w, "heat", s->c.partition[i].leader_heat);
		json_put_string(w, "why", buf_view(&why));
		json_write_object_end(w);
	}
	json_write_array_end(w);
	buf_fini(&why);
}

static void write_plan(struct autoadmin *a, const struct survey *s, struct buf *out)
{
	struct json_write w = { .b = out };

	json_write_object(&w);
	json_put_bool(&w, "enabled", !a->rebalance->off);
	put_percent(&w, "mean", s->c.mean);
	json_put_array(&w, "nodes");
	for (size_t i = 0; i < s->c.nnodes; i++)
		put_node(&w, a->nodes->v[i], &s->c.node[i]);
	json_write_array_end(&w);
	json_put_array(&w, "steps");
	for (size_t i = 0; i < s->c.npartitions; i++) {
		const struct moving *m = moves_of(a, s->of[i].p->group);

		if (moves_is_active(m))
			put_step(a, &w, &s->of[i], &m->move, "under way");
	}
	for (size_t i = 0; i < s->nsteps; i++) {
		const struct move move = survey_move(s, &s->steps[i]);

		put_step(a, &w, &s->of[s->steps[i].partition], &move, "planned");
	}
	json_write_array_end(&w);
	put_unsplit(a, &w, s);
	json_write_object_end(&w);
}

static void answer_plan(struct autoadmin *a, uint64_t conn, uint64_t rid, bool run)
{
	struct buf json = { 0 };
	struct survey s;
	const char *why;

	if (!rebalance_may_plan(a, &why)) {
		reply_result(a, conn, rid, RESULT_NOT_READY, why);
		return;
	}
	survey_plan(&s, a, &a->rebalance->memory, SURVEY_AT_ONCE);
	write_plan(a, &s, &json);
	if (run) {
		rebalance_adopt(a, &s);
		a->rebalance->next_at = 0;
	}
	reply_ok(a, conn, rid, buf_view(&json));
	survey_fini(&s);
	buf_fini(&json);
}

/* --- the switch --------------------------------------------------------------------------------------------------- */

struct switching {
	uint64_t conn, rid;
	bool off;
};

bool balance_admin_load(struct autoadmin *a, struct bytes row)
{
	struct bytes state;

	if (!catalogue_bytes(row, "state", ITEM_S, &state))
		return false;
	a->rebalance->off = bytes_is(state, "off");
	return true;
}

static bool build_switch(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	const struct switching *s = arg;
	struct item_build *b = catalogue_row(a, "balance", BYTES_LIT("cluster"));

	attr_put_str(b, "state", s->off ? "off" : "on");
	catalogue_put(a, w, NULL);
	return true;
}

static void on_switched(struct autoadmin *a, void *arg, enum result r)
{
	struct switching *s = arg;

	if (r == RESULT_OK && a->rebalance->off != s->off) {
		a->rebalance->off = s->off;
		a->rebalance->evening_at = a->now;
		a->rebalance->next_at = 0;
		events_say(a, "balance", NULL, "balancing was switched %s", s->off ? "off" : "on");
	}
	if (r == RESULT_OK && s->off)
		moves_cancel_waiting(a);
	if (r == RESULT_OK)
		reply_ok(a, s->conn, s->rid, bytes_str(s->off ? "{\"enabled\":false}" : "{\"enabled\":true}"));
	else
		reply_result(a, s->conn, s->rid, r, "the change could not be written to the catalogue; try again");
	free(s);
}

static void switch_balancing(struct autoadmin *a, uint64_t conn, uint64_t rid, bool off)
{
	struct switching *s = mem_new(sizeof *s);

	*s = (struct switching){ conn, rid, off };
	if (changes_queue(a, &(struct change){ .build = build_switch, .done = on_switched, .arg = s }))
		return;
	reply_result(a, conn, rid, RESULT_OVERLOADED, "too many changes are queued; try again");
	free(s);
}

void balance_admin_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct bytes action;

	if (!catalogue_bytes(m->body, "Action", ITEM_S, &action))
		reply_result(a, conn, rid, RESULT_INVALID, "malformed");
	else if (bytes_is(action, "plan") || bytes_is(action, "run"))
		answer_plan(a, conn, rid, bytes_is(action, "run"));
	else if (bytes_is(action, "on") || bytes_is(action, "off"))
		switch_balancing(a, conn, rid, bytes_is(action, "off"));
	else
		reply_result(a, conn, rid, RESULT_NOT_SUPPORTED, "unknown action");
}
