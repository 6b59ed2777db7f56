#include "catalogue/state.h"

#include <stdlib.h>
#include <string.h>

#include "data/attr.h"
#include "data/catalogue.h"
#include "data/catalogue_rows.h"
#include "data/lineage.h"
#include "nodes/replicas.h"

void state_init(struct autoadmin *a)
{
	const struct cluster *c = a->options.cluster;
	struct autoadmin_partition *p = &a->state->catalogue;

	TAILQ_INIT(&a->state->due);
	p->group = CATALOGUE_GROUP;
	for (size_t i = 0; i < c->nodes_n && i < CATALOGUE_REPLICAS; i++)
		p->member[p->nmembers++] = c->nodes[i].incarnation;
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

struct autoadmin_table *state_table(const struct autoadmin *a, struct bytes name)
{
	struct autoadmin_table *t;

	HASH_FIND(hh, a->state->tables, name.p, name.n, t);
	return t;
}

struct autoadmin_table *state_global(const struct autoadmin *a, uint64_t id)
{
	struct autoadmin_table *t;

	HASH_FIND(of_globals, a->state->globals, &id, sizeof id, t);
	return t;
}

struct autoadmin_partition *state_partition_of(struct autoadmin *a, uint64_t group, const struct autoadmin_table **of)
{
	for (struct autoadmin_table *t = a->state->tables; t != NULL; t = t->hh.next)
		for (size_t i = 0; i < t->nparts; i++)
			if (t->part[i].group == group) {
				*of = t;
				return &t->part[i];
			}
	*of = NULL;
	return a->state->catalogue.group == group ? &a->state->catalogue : NULL;
}

struct autoadmin_table *state_newest(const struct autoadmin *a)
{
	const struct autoadmin_table *first = a->state->tables;

	return first != NULL ? ELMT_FROM_HH(first->hh.tbl, first->hh.tbl->tail) : NULL;
}

/* The table of a new index is among the newest. */
struct autoadmin_table *state_owner(const struct autoadmin *a, const struct autoadmin_table *rows,
                                    const struct index **index)
{
	for (struct autoadmin_table *t = state_is_hidden(rows->t.name) ? state_newest(a) : NULL; t != NULL;
	     t = t->hh.prev)
		for (size_t i = 0; i < t->indexes.n; i++) {
			if (!bytes_eq(t->indexes.v[i].table, rows->t.name))
				continue;
			if (index != NULL)
				*index = &t->indexes.v[i];
			return t;
		}
	return NULL;
}

void state_describe(const struct autoadmin *a, const struct autoadmin_table *t, struct buf *out)
{
	const struct index *index;
	const struct autoadmin_table *owner = state_owner(a, t, &index);

	if (owner != NULL)
		buf_fmt(out, "index %.*s of ", BYTES_ARG(index->name));
	buf_fmt(out, "table %.*s", BYTES_ARG((owner != NULL ? owner : t)->t.name));
}

bool state_is_hidden(struct bytes name)
{
	return bytes_starts(name, BYTES_LIT("#"));
}

struct bytes state_deleted_name(struct bytes definition)
{
	return attr_string(definition, "DeletedTable");
}

bool state_indexes_changing(const struct autoadmin_table *t)
{
	for (size_t i = 0; i < t->indexes.n; i++)
		if (t->indexes.v[i].status == INDEX_CREATING || t->indexes.v[i].status == INDEX_DELETING)
			return true;
	return false;
}

bool state_is_filling(const struct autoadmin_table *t)
{
	return t->global != NULL && global_self(t->global)->state == GLOBAL_CREATING;
}

bool state_is_archived(const struct autoadmin_table *t, bool all)
{
	return t->t.recovery || (all && !state_is_hidden(t->t.name));
}

void state_partitions(const struct autoadmin_table *t, struct buf *out)
{
	for (size_t i = 0; i < t->nparts; i++) {
		const struct autoadmin_partition *p = &t->part[i];
		struct buf members = { 0 };

		for (uint32_t j = 0; j < p->nmembers; j++)
			MSG_LIST_PUT(&members, member, (&(struct msg_member){ p->member[j], PX_STORAGE }), MSG_VERSION);
		MSG_LIST_PUT(out, partition,
		             (&(struct msg_partition){ .group = p->group,
		                                       .low = p->low,
		                                       .high = p->high,
		                                       .ballot = p->ballot,
		                                       .leader = PX_BALLOT_REPLICA(p->ballot),
		                                       .members = buf_view(&members) }),
		             MSG_VERSION);
		buf_fini(&members);
	}
}

void state_count(const struct autoadmin *a, const struct autoadmin_table *t, uint64_t *rows, uint64_t *bytes)
{
	*rows = *bytes = 0;
	for (size_t i = 0; i < t->nparts; i++) {
		const struct replica_report *best = replicas_freshest(a, t->part[i].group);

		if (best == NULL)
			continue;
		*rows += best->rows;
		*bytes += best->bytes;
	}
}

/* --- changing tables in memory ------------------------------------------------------------------------------------ */

static void forget_members(struct autoadmin *a, struct autoadmin_table *t)
{
	if (t->global != NULL)
		HASH_DELETE(of_globals, a->state->globals, t);
	free(t->global);
	t->global = NULL;
}

/* After each change of the definition, into which the members point. */
static void read_members(struct autoadmin *a, struct autoadmin_table *t)
{
	struct global g;

	if (!global_init(&g, t->t.definition) || !global_is(&g)) {
		forget_members(a, t);
	} else if (t->global != NULL) {
		*t->global = g;
	} else {
		t->global = mem_copy(&g, sizeof g);
		HASH_ADD(of_globals, a->state->globals, t.id, sizeof t->t.id, t);
	}
}

static void free_table(struct autoadmin_table *t)
{
	for (size_t i = 0; i < t->nparts; i++) {
		free((void *)t->part[i].low.p);
		free((void *)t->part[i].high.p);
	}
	free(t->part);
	free(t->follow.refusal);
	free(t->deletion.error);
	table_fini(&t->t);
	index_set_fini(&t->indexes);
	free(t);
}

static struct autoadmin_appointed *find_appointed(const struct state *s, uint32_t incarnation)
{
	for (size_t i = 0; i < s->nappointed; i++)
		if (s->appointed[i].incarnation == incarnation)
			return &s->appointed[i];
	return NULL;
}

uint32_t state_appointed(const struct autoadmin *a, uint32_t incarnation)
{
	const struct autoadmin_appointed *x = find_appointed(a->state, incarnation);

	return x != NULL ? x->partitions : 0;
}

static void count_partition(struct state *s, const struct autoadmin_table *t, const struct autoadmin_partition *p)
{
	struct autoadmin_appointed *x = find_appointed(s, p->member[0]);

	s->partitions += !t->deleted;
	if (x != NULL)
		x->partitions++;
	else
		MEM_PUSH(s->appointed, s->nappointed, (struct autoadmin_appointed){ p->member[0], 1 });
}

static void uncount_partition(struct state *s, const struct autoadmin_table *t, const struct autoadmin_partition *p)
{
	struct autoadmin_appointed *x = find_appointed(s, p->member[0]);

	s->partitions -= !t->deleted;
	if (--x->partitions == 0)
		*x = s->appointed[--s->nappointed];
}

static bool add_partition(struct autoadmin *a, struct autoadmin_table *t, const struct msg_partition *m)
{
	struct autoadmin_partition p;
	struct lineage l;

	if (t->nparts == PARTITIONS_PER_TABLE_MAX || !partition_from_message(m, &p))
		return false;
	lineage_of(t->t.definition, p.group, &l);
	p.parent = l.parent;
	p.split_at = a->now;
	p.low = bytes_copy(p.low);
	p.high = bytes_copy(p.high);
	MEM_PUSH(t->part, t->nparts, p);
	return true;
}

struct autoadmin_table *state_add_table(struct autoadmin *a, struct bytes definition, struct bytes partitions)
{
	struct autoadmin_table *t = mem_new(sizeof *t);
	struct bytes part;
	bool ok = table_init(&t->t, definition) && index_set_init(&t->indexes, definition);

	while (ok && msg_list_next(&partitions, &part)) {
		struct msg_partition m;

		ok = msg_get_partition(part, &m, MSG_VERSION) && add_partition(a, t, &m);
	}
	if (!ok || partitions.n > 0 || t->nparts == 0 || state_table(a, t->t.name) != NULL) {
		free_table(t);
		return NULL;
	}
	HASH_ADD_KEYPTR(hh, a->state->tables, t->t.name.p, t->t.name.n, t);
	read_members(a, t);
	t->deleted = state_is_hidden(t->t.name) && state_deleted_name(definition).n > 0;
	a->state->deleted += t->deleted;
	for (size_t i = 0; i < t->nparts; i++)
		count_partition(a->state, t, &t->part[i]);
	a->state->creating++;
	a->state->created_at = a->now;
	return t;
}

void state_set_serving(struct autoadmin *a, struct autoadmin_table *t, bool serving)
{
	a->state->creating -= serving && !t->serving;
	a->state->creating += !serving && t->serving;
	a->state->created_at = a->now;
	t->serving = serving;
}

void state_redefine_table(struct autoadmin *a, struct autoadmin_table *t, struct table *new)
{
	HASH_DEL(a->state->tables, t); /* the hash key points into the old definition */
	table_fini(&t->t);
	index_set_fini(&t->indexes);
	index_set_init(&t->indexes, new->definition);
	t->told = false;
	t->stepped_at = 0;
	t->t = *new;
	*new = (struct table){ 0 };
	HASH_ADD_KEYPTR(hh, a->state->tables, t->t.name.p, t->t.name.n, t);
	read_members(a, t);
}

void state_remove_table(struct autoadmin *a, struct autoadmin_table *t)
{
	state_set_serving(a, t, true);
	if (t->due)
		TAILQ_REMOVE(&a->state->due, t, of_due);
	a->state->deleted -= t->deleted;
	for (size_t i = 0; i < t->nparts; i++)
		uncount_partition(a->state, t, &t->part[i]);
	HASH_DEL(a->state->tables, t);
	forget_members(a, t);
	free_table(t);
}

void state_mark_due(struct autoadmin *a, struct autoadmin_table *t)
{
	if (!t->due)
		TAILQ_INSERT_TAIL(&a->state->due, t, of_due);
	t->due = true;
}

struct autoadmin_table *state_take_due(struct autoadmin *a)
{
	struct autoadmin_table *t = TAILQ_FIRST(&a->state->due);

	if (t != NULL) {
		TAILQ_REMOVE(&a->state->due, t, of_due);
		t->due = false;
	}
	return t;
}

struct autoadmin_partition *state_split_partitions(const struct autoadmin_table *t, size_t at,
                                                   const struct autoadmin_partition *child)
{
	struct autoadmin_partition *v = mem_new((t->nparts + 1) * sizeof *v);

	memcpy(v, t->part, (at + 1) * sizeof *v);
	memcpy(v + at + 2, t->part + at + 1, (t->nparts - at - 1) * sizeof *v);
	v[at + 1] = *child;
	v[at].high = child->low;
	v[at].stuck_bytes = 0;
	return v;
}

void state_split_table(struct autoadmin *a, struct autoadmin_table *t, size_t at,
                       const struct autoadmin_partition *child)
{
	struct autoadmin_partition *parts = state_split_partitions(t, at, child);

	free((void *)t->part[at].high.p);
	parts[at].high = bytes_copy(child->low);
	parts[at + 1].low = bytes_copy(child->low);
	parts[at + 1].high = bytes_copy(child->high);
	free(t->part);
	t->part = parts;
	t->nparts++;
	count_partition(a->state, t, child);
}

/* --- rows of tables ----------------------------------------------------------------------------------------------- */

void state_put_table(struct autoadmin *a, struct catalogue_write *w, struct bytes name, struct bytes definition,
                     struct bytes partitions, const char *condition)
{
	catalogue_rows_table(&a->build, name, definition, partitions);
	catalogue_put(a, w, condition);
}

void state_put_definition(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_table *t,
                          struct bytes definition)
{
	struct buf partitions = { 0 };

	state_partitions(t, &partitions);
	state_put_table(a, w, t->t.name, definition, buf_view(&partitions), "attribute_exists(pk)");
	buf_fini(&partitions);
}

/* The table is taken to be serving until all nodes have reported their groups (check_table in reconcile.c). */
bool state_load_table(struct autoadmin *a, struct bytes row)
{
	struct bytes definition, partitions;
	struct autoadmin_table *t;

	if (!catalogue_bytes(row, "definition", ITEM_B, &definition) ||
	    !catalogue_bytes(row, "partitions", ITEM_B, &partitions))
		return false;
	t = state_add_table(a, definition, partitions);
	if (t != NULL)
		state_set_serving(a, t, t->t.status != TABLE_CREATING);
	return t != NULL;
}

void state_clear_tables(struct autoadmin *a)
{
	struct autoadmin_table *t, *next;

	HASH_ITER(hh, a->state->tables, t, next)
		state_remove_table(a, t);
	free(a->state->appointed);
	a->state->appointed = NULL;
}

/* --- groups that wait to be dropped ------------------------------------------------------------------------------- */

void state_add_drop(struct autoadmin *a, struct autoadmin_drop *d)
{
	d->since = a->now;
	d->due = true;
	d->next = a->state->drops;
	a->state->drops = d;
}

void state_free_drop(struct autoadmin_drop *d)
{
	if (d != NULL)
		free(d->group);
	free(d);
}

bool state_load_drop(struct autoadmin *a, struct bytes row)
{
	struct bytes groups;
	struct autoadmin_drop *d;
	uint64_t table;

	if (!catalogue_sort_number(row, &table) || !catalogue_bytes(row, "groups", ITEM_B, &groups) ||
	    groups.n % 8 != 0)
		return false;
	d = mem_new(sizeof *d);
	*d = (struct autoadmin_drop){ .table = table, .group = mem_new(groups.n), .n = groups.n / 8 };
	for (size_t i = 0; i < d->n; i++)
		d->group[i] = load_u64(groups.p + 8 * i);
	state_add_drop(a, d);
	return true;
}

void state_clear_drops(struct autoadmin *a)
{
	while (a->state->drops != NULL) {
		struct autoadmin_drop *d = a->state->drops;

		a->state->drops = d->next;
		state_free_drop(d);
	}
}
