/*
 * Operators send autoadmin the requests of routers and of `ddb`.  What each of them wants is in operator_tables.c,
 * operator_nodes.c and operator_balance.c.
 */
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "operator_impl.h"

#define PATIENCE_US (1500 * MS)
#define RETRY_US (30 * MS)
#define IDLE_US (50 * MS) /* a longer pause when there was nothing to do */

static void wake_in(struct actor *o, uint64_t us)
{
	world_at(o->s, o->s->now + us,
	         (struct sim_event){ .kind = SIM_OPERATOR, .machine = o->index, .a = ++o->serial });
}

static struct actor *add(struct sim *s, const struct actor_role *role, uint64_t pause_us)
{
	struct actor *o = &s->operators->v[s->operators->n];

	*o = (struct actor){ .s = s, .role = role, .index = s->operators->n++, .pause_us = pause_us };
	if (s->shrinks && role == &operator_nodes)
		o->until = 3 * SEC; /* the table gets some items first */
	wake_in(o, 50 * MS + world_below(s, pause_us));
	return o;
}

void operator_init(struct sim *s)
{
	unsigned scratchers = world_chance(s, 400) ? 0 : 1 + (unsigned)world_below(s, 2);

	s->operators = mem_new(sizeof *s->operators);
	s->operators->groups_left = SIM_MODELS_MAX - s->nmodels;
	add(s, &operator_owner, 40 * MS);
	for (unsigned zone = 0; zone < (s->shrinks ? s->nzones : 1); zone++)
		add(s, &operator_nodes, 50 * MS + world_below(s, 100 * MS))->zone = zone;
	if (world_lot(s, 630) % 2 == 0)
		add(s, &operator_balance, 300 * MS);
	while (scratchers-- > 0)
		add(s, &operator_scratch, 50 * MS + world_below(s, 500 * MS));
}

void operator_fini(struct sim *s)
{
	free(s->operators);
}

bool operator_may_begin(const struct sim *s)
{
	return s->phase == PHASE_REPAIRABLE || s->phase == PHASE_UNLIMITED;
}

bool operator_is_refusal(unsigned result)
{
	return result != RESULT_OK && result_info(result)->applied == RESULT_NO;
}

void operator_send(struct actor *o, const char *verb, const char *name, struct bytes body)
{
	struct msg_admin m = { .verb = bytes_str(verb), .name = bytes_str(name), .body = body };
	struct buf b = { 0 };

	o->verb = verb;
	wake_in(o, PATIENCE_US);
	msg_put_admin(&b, &m, MSG_VERSION);
	admin_request(o->s, o->turn, OPERATOR_CONN + o->index, o->serial, MSG_admin, buf_view(&b));
	buf_fini(&b);
}

static void conclude(struct actor *o, const struct msg_admin_done *m)
{
	bool elsewhere = m->result == RESULT_NOT_READY || m->result == RESULT_UNKNOWN;
	uint64_t serial = o->serial;

	if (m->result == RESULT_INTERNAL)
		world_fail(o->s, "autoadmin answers %s with an internal error", o->verb);
	o->turn += elsewhere;
	o->role->hear(o, m);
	if (o->serial != serial)
		return;
	o->verb = NULL;
	wake_in(o, world_spread(o->s, elsewhere ? RETRY_US : o->pause_us));
}

void operator_wake(struct sim *s, uint32_t index, uint64_t serial)
{
	struct actor *o = &s->operators->v[index];

	if (serial != o->serial)
		return;
	if (o->verb != NULL) {
		conclude(o, &(struct msg_admin_done){ .result = RESULT_UNKNOWN });
		return;
	}
	o->role->act(o);
	if (o->verb == NULL)
		wake_in(o, world_spread(s, o->pause_us + IDLE_US));
}

void operator_answer(struct sim *s, uint32_t index, uint64_t serial, unsigned type, struct bytes body)
{
	struct actor *o = &s->operators->v[index];
	struct msg_admin_done m = { .result = RESULT_NOT_READY };

	if (type != 0 && (type != MSG_admin_done || !msg_get_admin_done(body, &m, MSG_VERSION)))
		world_fail(s, "an operator cannot read the answer of autoadmin");
	if (serial == o->serial)
		conclude(o, &m);
}

bool operator_settled(const struct sim *s, const char **why)
{
	for (uint32_t i = 0; i < s->operators->n; i++) {
		const struct actor *o = &s->operators->v[i];

		if (!o->role->is_done(o, why))
			return false;
		*why = "an operator waits for an answer";
		if (o->verb != NULL)
			return false;
	}
	return true;
}
