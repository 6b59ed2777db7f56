#include "tables/tables_warm.h"

#include "data/attr.h"
#include "data/warm.h"
#include "plan/placement.h"
#include "tables/tables_index.h"

struct pending { /* the attribute Warming */
	size_t n;
	struct {
		uint32_t index;
		uint64_t shares;
	} v[1 + INDEX_TABLES_MAX];
};

static void add_pending(struct pending *p, uint32_t index, uint64_t shares)
{
	if (shares == 0 || p->n == ARRAY_LEN(p->v))
		return;
	p->v[p->n].index = index;
	p->v[p->n++].shares = shares;
}

static void put_pending(struct item_build *b, const struct pending *p)
{
	item_build_name(b, BYTES_LIT(WARM_ATTRIBUTE));
	if (p->n == 0) {
		item_build_null(b);
		return;
	}
	item_build_open(b, ITEM_M);
	for (size_t i = 0; i < p->n; i++)
		warm_put_shares(b, p->v[i].index, p->v[i].shares);
	item_build_close(b);
}

/* --- a change raises the warm throughput -------------------------------------------------------------------------- */

static struct warm warm_in(const struct table *t, uint32_t index)
{
	return warm_of(index == WARM_TABLE ? t->definition : tables_index_entry(t->definition, index),
	               t->billing == TABLE_PAY_PER_REQUEST);
}

/* A table that becomes on demand gets the defaults, which nobody has asked for. */
static bool is_raised(const struct table *old, const struct table *new, uint32_t index)
{
	struct warm was = warm_in(old, index);

	if (new->billing == TABLE_PAY_PER_REQUEST)
		was = warm_higher(was, (struct warm){ WARM_READ_DEFAULT, WARM_WRITE_DEFAULT });
	return warm_exceeds(warm_in(new, index), was);
}

/* The shares that are pending after the change.  rows: the table that has the partitions of the index, or t itself. */
static uint64_t shares_after(const struct autoadmin *a, const struct autoadmin_table *t, const struct table *new,
                             uint32_t index, const struct autoadmin_table *rows)
{
	uint64_t before = warm_shares(t->t.definition, index), shares;

	if (rows == NULL || !is_raised(&t->t, new, index))
		return before;
	shares = placement_shares(warm_in(new, index), &a->options.figures, rows->part, rows->nparts);
	return shares > before ? shares : before;
}

static bool redefine(struct item_build *b, struct table *t, const struct pending *p)
{
	struct item_iter it = item_iter(t->definition);
	struct table new;
	struct bytes name;
	struct value v;

	item_build_reset(b);
	item_build_item(b);
	while (item_next_pair(&it, &name, &v))
		if (!bytes_is(name, WARM_ATTRIBUTE))
			item_build_name(b, name), item_build_raw(b, v.raw);
	put_pending(b, p);
	if (!item_build_close(b) || !item_build_ok(b) || !table_init(&new, item_build_view(b)))
		return false;
	table_fini(t);
	*t = new;
	return true;
}

bool tables_warm_begin(struct autoadmin *a, const struct autoadmin_table *t, struct table *new)
{
	struct pending p = { .n = 0 };
	bool more = false;

	if (a->options.one_partition)
		return true;
	add_pending(&p, WARM_TABLE, shares_after(a, t, new, WARM_TABLE, t));
	for (size_t i = 0; i < t->indexes.n; i++) {
		const struct index *x = &t->indexes.v[i];

		if (!x->local)
			add_pending(&p, x->id, shares_after(a, t, new, x->id, state_table(a, x->table)));
	}
	for (size_t i = 0; i < p.n; i++)
		more |= p.v[i].shares > warm_shares(t->t.definition, p.v[i].index);
	return !more || redefine(&a->build, new, &p);
}

/* --- the splits are done ------------------------------------------------------------------------------------------ */

void tables_warm_end(const struct autoadmin_table *t, uint32_t index, struct item_build *b)
{
	struct pending p = { .n = 0 };

	if (index != WARM_TABLE)
		add_pending(&p, WARM_TABLE, warm_shares(t->t.definition, WARM_TABLE));
	for (size_t i = 0; i < t->indexes.n; i++)
		if (t->indexes.v[i].id != index)
			add_pending(&p, t->indexes.v[i].id, warm_shares(t->t.definition, t->indexes.v[i].id));
	item_build_item(b);
	attr_put_u64(b, "Version", t->t.version);
	put_pending(b, &p);
	item_build_close(b);
}
