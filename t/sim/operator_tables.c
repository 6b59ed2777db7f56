/*
 * Operators of tables.  The owner of the main table pursues its goals one after the other, whatever the answers are.
 * The others do random things to two scratch tables, and get in each other's way.  Answers are held against the
 * catalogue.
 */
#include <string.h>

#include "data/attr.h"
#include "data/index.h"
#include "item/item_build.h"
#include "operator_impl.h"

static const char *const names[OPERATOR_TABLES] = { SCHEMA_MAIN, "one", "two" };

static bool asked(const struct actor *o, const char *verb)
{
	return strcmp(o->verb, verb) == 0;
}

static int *credit_of(const struct actor *o)
{
	return asked(o, "create") || asked(o, "delete") ? &o->s->operators->credit[o->table][asked(o, "create")] : NULL;
}

static void describe(struct actor *o)
{
	operator_send(o, "describe", names[o->table], BYTES_NONE);
}

static void change(struct actor *o, const char *verb, struct bytes body)
{
	admin_doom(o->s);
	operator_send(o, verb, names[o->table], body);
	if (credit_of(o) != NULL)
		++*credit_of(o);
}

static struct bytes split_request(struct sim *s, uint8_t key, uint64_t token, uint64_t child)
{
	item_build_reset(s->build);
	item_build_item(s->build);
	item_build_name(s->build, child != 0 ? BYTES_LIT("Group") : BYTES_LIT("Token"));
	item_build_u64(s->build, child != 0 ? child : token);
	item_build_name(s->build, BYTES_LIT("Key"));
	item_build_b(s->build, (struct bytes){ &key, 1 });
	item_build_close(s->build);
	return item_build_view(s->build);
}

/* False: the table has no index of this name. */
static bool index_status(const struct sim *s, struct bytes described, const char *name, enum index_status *status)
{
	const struct index *x;
	struct index_set set;

	if (!index_set_init(&set, described))
		world_fail(s, "autoadmin describes a table whose indexes cannot be read");
	x = index_set_find(&set, bytes_str(name));
	if (x != NULL)
		*status = x->status;
	index_set_fini(&set);
	return x != NULL;
}

/* --- answers against the catalogue -------------------------------------------------------------------------------- */

void operator_explain(struct sim *s, const char *table, bool created)
{
	for (unsigned i = 0; i < OPERATOR_TABLES; i++)
		if (strcmp(names[i], table) == 0 && s->operators->credit[i][created]-- > 0)
			return;
	world_fail(s, "catalogue: table %s is %s, and nobody asks for that", table, created ? "created" : "deleted");
}

static void check_answer(struct actor *o, const struct msg_admin_done *m)
{
	const struct audit_table *now = audit_table(o->s, bytes_str(names[o->table]));
	uint64_t id, version;

	if (credit_of(o) != NULL && operator_is_refusal(m->result) && --*credit_of(o) < 0)
		world_fail(o->s, "autoadmin refuses to %s table %s, and has done it", o->verb, names[o->table]);
	if (m->result != RESULT_OK || asked(o, "split"))
		return;
	attr_u64(m->body, "Id", UINT64_MAX, &id);
	attr_u64(m->body, "Version", UINT64_MAX, &version);
	if (audit_version(o->s, bytes_str(names[o->table]), version) == NULL)
		world_fail(o->s, "autoadmin answers %s with a table %s that the catalogue never had", o->verb,
		           names[o->table]);
	if (asked(o, "delete") && now != NULL && now->id == id)
		world_fail(o->s, "autoadmin says that table %s is deleted, and the catalogue has it", now->name);
}

/* --- the owner of the main table ---------------------------------------------------------------------------------- */

enum goal { GOAL_CREATE, GOAL_SPLIT, GOAL_ADD_INDEX, GOAL_DELETE_INDEX, GOALS };

/* The first global index is there from the beginning or is created later, and it stays or is deleted. */
static bool index_comes(const struct sim *s)
{
	return s->indexed && (world_lot(s, 201) & 1);
}

static bool index_goes(const struct sim *s)
{
	return s->indexed && (world_lot(s, 201) & 2);
}

static void next_goal(struct actor *o)
{
	const bool wanted[GOALS] = { true, o->s->late != 0 && !costs_force_split(o->s), index_comes(o->s),
		                     index_goes(o->s) };

	do
		o->goal++;
	while (o->goal < GOALS && !wanted[o->goal]);
}

/* Most goals are reached under load, while there are faults. */
static bool is_due(const struct actor *o)
{
	const struct sim *s = o->s;
	uint64_t after = o->goal == GOAL_DELETE_INDEX && index_comes(s) ? 6000 : 1500;

	if (o->goal == GOAL_CREATE || o->goal == GOALS)
		return o->goal == GOAL_CREATE;
	return s->serving && (s->phase != PHASE_REPAIRABLE ||
	                      s->steps > s->serving_steps + after + world_lot(s, 204 + o->goal) % 5000);
}

static void owner_act(struct actor *o)
{
	struct sim *s = o->s;
	struct schema t = schema_main(s, !index_comes(s));

	if (!is_due(o))
		return;
	if (o->goal == GOAL_CREATE)
		change(o, "create", schema_table(s, &t));
	else if (o->goal == GOAL_SPLIT && o->child == 0)
		change(o, "split", split_request(s, s->group[s->late].hash, 1, 0));
	else if (o->goal == GOAL_SPLIT)
		operator_send(o, "split", SCHEMA_MAIN, split_request(s, 0, 0, o->child));
	else
		describe(o);
}

static void hear_of_split(struct actor *o, const struct msg_admin_done *m)
{
	if (m->result != RESULT_OK)
		return;
	attr_u64(m->body, "Group", UINT64_MAX, &o->child);
	if (o->child != o->s->group[o->s->late].id)
		world_fail(o->s, "autoadmin names group %llu for a split that makes another one", U(o->child));
	if (m->more)
		return;
	if (!audit_has(audit_table(o->s, BYTES_LIT(SCHEMA_MAIN)), o->child))
		world_fail(o->s, "autoadmin says that the main table is split, and the catalogue does not");
	next_goal(o);
}

static void hear_of_index(struct actor *o, struct bytes described)
{
	struct schema_index first = schema_global(o->s, 0);
	enum index_status status;
	bool there = index_status(o->s, described, first.name, &status);

	if (o->goal == GOAL_ADD_INDEX && !there)
		change(o, "update", schema_add_index(o->s, described, &first));
	else if (o->goal == GOAL_DELETE_INDEX && there && status != INDEX_DELETING)
		change(o, "update", schema_delete_index(o->s, described, first.name));
	else
		next_goal(o);
}

static void owner_hear(struct actor *o, const struct msg_admin_done *m)
{
	check_answer(o, m);
	if (m->result == RESULT_NO_TABLE || m->result == RESULT_INVALID)
		world_fail(o->s, "autoadmin refuses to %s the main table: %.*s", o->verb, (int)m->text.n,
		           (const char *)m->text.p);
	if (o->goal == GOAL_CREATE && (m->result == RESULT_OK || m->result == RESULT_IN_USE))
		next_goal(o);
	else if (o->goal == GOAL_SPLIT)
		hear_of_split(o, m);
	else if (asked(o, "describe") && m->result == RESULT_OK)
		hear_of_index(o, m->body);
}

static bool owner_is_done(const struct actor *o, const char **why)
{
	static const char *const whys[] = { "the main table cannot be created", "the main table cannot be split",
		                            "an index cannot be added", "an index cannot be deleted", "" };

	*why = whys[o->goal];
	return o->goal == GOALS;
}

const struct actor_role operator_owner = { owner_act, owner_hear, owner_is_done };

/* --- scratch tables ----------------------------------------------------------------------------------------------- */

/* The simulator has room for so many groups.  Those of a request that is refused are given back. */
static bool reserve(struct actor *o, unsigned groups)
{
	if (groups > o->s->operators->groups_left)
		return false;
	o->s->operators->groups_left -= groups;
	o->groups = groups;
	return true;
}

static void create_scratch(struct actor *o)
{
	struct sim *s = o->s;
	struct schema t = { .name = names[o->table], .global = { { "by-g", NULL, 0, 0, 1 } } };

	t.partitions = 1 + world_chance(s, 300);
	t.nglobals = world_chance(s, 400);
	t.stream = world_chance(s, 300);
	t.ttl = world_chance(s, 200);
	if (reserve(o, t.partitions + t.nglobals))
		change(o, "create", schema_table(s, &t));
}

static void change_scratch(struct actor *o, struct bytes described)
{
	struct sim *s = o->s;
	struct schema_index x = { "by-g", NULL, 0, 0, 1 };
	enum index_status status;
	bool indexed = index_status(s, described, x.name, &status);
	uint64_t what = world_below(s, 4);

	if (what == 0)
		change(o, "delete", BYTES_NONE);
	else if (what == 1 && reserve(o, 1))
		change(o, "split",
		       split_request(s, (uint8_t)(1 + world_below(s, 255)), 1 + world_below(s, UINT32_MAX), 0));
	else if (what == 2 && indexed)
		change(o, "update", schema_delete_index(s, described, x.name));
	else if (what == 2 && reserve(o, 1))
		change(o, "update", schema_add_index(s, described, &x));
	else if (what == 3)
		change(o, "update", schema_add_stream(s));
}

/* Was the only member of a new group lost before autoadmin placed the group on it (README, Limits)? */
static bool has_stillborn_group(const struct sim *s)
{
	for (const struct model_group *g = s->group; g < s->group + s->nmodels; g++)
		if (model_lives(g) && g->n == 0 && g->config[0].n == 1 && s->identity[g->config[0].m[0].replica].retired)
			return true;
	return false;
}

static void scratch_act(struct actor *o)
{
	o->table = 1 + world_chance(o->s, 250);
	if (operator_may_begin(o->s))
		describe(o);
	else if (has_stillborn_group(o->s))
		change(o, "delete", BYTES_NONE);
}

static void scratch_hear(struct actor *o, const struct msg_admin_done *m)
{
	check_answer(o, m);
	if (operator_is_refusal(m->result))
		o->s->operators->groups_left += o->groups;
	o->groups = 0;
	if (m->result == RESULT_INVALID)
		world_fail(o->s, "autoadmin refuses to %s a table: %.*s", o->verb, (int)m->text.n,
		           (const char *)m->text.p);
	if (!asked(o, "describe") || !operator_may_begin(o->s))
		return;
	if (m->result == RESULT_NO_TABLE)
		create_scratch(o);
	else if (m->result == RESULT_OK)
		change_scratch(o, m->body);
}

/* audit.c and spread.c see to what these operators have begun. */
static bool scratch_is_done(const struct actor *o, const char **why)
{
	(void)o, (void)why;
	return true;
}

const struct actor_role operator_scratch = { scratch_act, scratch_hear, scratch_is_done };
