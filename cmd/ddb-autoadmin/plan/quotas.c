#include "plan/quotas.h"

#include <inttypes.h>
#include <stdio.h>

#include "catalogue/changes.h"
#include "catalogue/state.h"

struct units {
	uint64_t v[2]; /* read, write */
};

static void add_units(struct units *u, uint64_t read, uint64_t write)
{
	u->v[0] += read;
	u->v[1] += write;
}

static struct units units_of(const struct table *t, const struct index_set *indexes)
{
	struct units u = { { 0, 0 } };

	/* The hidden table of a global index does not count: the index has its capacity units. */
	if (t->billing != TABLE_PROVISIONED || t->name.p[0] == '#')
		return u;
	add_units(&u, t->read_units, t->write_units);
	for (const struct index *x = indexes->v; x < indexes->v + indexes->n; x++)
		if (!x->local)
			add_units(&u, x->read_units, x->write_units);
	return u;
}

static struct units units_in(const struct table *t)
{
	struct units u = { { 0, 0 } };
	struct index_set set;

	if (!index_set_init(&set, t->definition))
		return u;
	u = units_of(t, &set);
	index_set_fini(&set);
	return u;
}

/* Of all other tables, including those of the write that is being built. */
static struct units units_of_others(const struct autoadmin *a, struct bytes name)
{
	struct units all = { { 0, 0 } }, u;
	struct table t;

	for (const struct autoadmin_table *other = a->state->tables; other != NULL; other = other->hh.next)
		if (!bytes_eq(other->t.name, name)) {
			u = units_of(&other->t, &other->indexes);
			add_units(&all, u.v[0], u.v[1]);
		}
	for (const struct tables_new *new = a->changes->making; new != NULL; new = new->next)
		for (size_t i = 0; i < new->n; i++)
			if (table_init(&t, new->v[i].definition)) {
				u = bytes_eq(t.name, name) ? (struct units){ { 0, 0 } } : units_in(&t);
				add_units(&all, u.v[0], u.v[1]);
				table_fini(&t);
			}
	return all;
}

bool quotas_allow(struct autoadmin *a, const struct table *new, char *why, size_t size)
{
	static const char *const names[] = { "Read", "Write" };
	const uint64_t table[] = { a->options.figures.table_read, a->options.figures.table_write };
	const uint64_t account[] = { a->options.figures.account_read, a->options.figures.account_write };
	const struct autoadmin_table *t = state_table(a, new->name);
	struct units wanted = units_in(new), old = { { 0, 0 } }, others = { { 0, 0 } };

	if (t != NULL)
		old = units_of(&t->t, &t->indexes);
	if (account[0] > 0 || account[1] > 0)
		others = units_of_others(a, new->name);
	for (size_t i = 0; i < 2; i++) {
		bool one = table[i] > 0 && wanted.v[i] > table[i],
		     all = account[i] > 0 && wanted.v[i] + others.v[i] > account[i];

		if (wanted.v[i] <= old.v[i] || (!one && !all))
			continue;
		snprintf(why, size,
		         "Subscriber limit exceeded: %sCapacityUnits of %s, global indexes included, would be %" PRIu64
		         ". There is a limit of %" PRIu64,
		         names[i], one ? "the table" : "all tables", wanted.v[i] + (one ? 0 : others.v[i]),
		         one ? table[i] : account[i]);
		return false;
	}
	return true;
}
