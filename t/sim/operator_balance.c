/*
 * The operator of balancing, as with `ddb node balance`: asks for the plan, has it run, and switches balancing off and
 * on.  When faults end, it switches balancing on for good.
 */
#include "item/item_build.h"
#include "operator_impl.h"

enum step { ON, OFF, PLAN, RUN, DONE };

static void ask(struct actor *o, enum step step)
{
	static const char *const actions[] = { [ON] = "on", [OFF] = "off", [PLAN] = "plan", [RUN] = "run" };
	struct item_build *b = o->s->build;

	o->step = step;
	item_build_reset(b);
	item_build_item(b);
	item_build_name(b, BYTES_LIT("Action"));
	item_build_s(b, bytes_str(actions[step]));
	item_build_close(b);
	if (step != PLAN)
		admin_doom(o->s);
	operator_send(o, "balance", "", item_build_view(b));
}

static void act(struct actor *o)
{
	static const enum step steps[] = { ON, ON, ON, OFF, PLAN, PLAN, RUN, RUN, RUN };

	if (operator_may_begin(o->s) && o->s->serving)
		ask(o, steps[world_below(o->s, sizeof steps / sizeof *steps)]);
	else if (o->s->serving && (o->step != DONE || balance_is_off(o->s)))
		ask(o, ON);
}

static void hear(struct actor *o, const struct msg_admin_done *m)
{
	if (m->result == RESULT_INVALID || m->result == RESULT_NOT_SUPPORTED)
		world_fail(o->s, "autoadmin refuses to balance: %.*s", (int)m->text.n, (const char *)m->text.p);
	if (m->result != RESULT_OK)
		return;
	o->s->count.plans += o->step == PLAN;
	if (o->step == OFF)
		balance_told_off(o->s);
	if (o->step == ON)
		o->step = DONE;
}

static bool is_done(const struct actor *o, const char **why)
{
	*why = "balancing cannot be switched on";
	return o->step == DONE;
}

const struct actor_role operator_balance = { act, hear, is_done };
