/*
 * The oracle for the catalogue: follows the chosen entries of its group, and shares no code with autoadmin's own
 * reader.  It tells the other oracles which groups and incarnations there are, and checks every change:
 *  - only the process that has taken the lease last writes
 *  - no number of a table, a group or an incarnation is given out twice, and the counters never fall
 *  - the partitions of a table cover all keys once, and change only by a split that is chosen in the group's log
 *  - a table is created and deleted only on request, and a deleted one stays deleted
 *  - an index becomes ACTIVE, or goes, only when all groups of its table have been told of it
 *  - each group belongs to one table, to a split, or to a list of groups to drop
 */
#include <stdlib.h>
#include <string.h>

#include "data/catalogue.h"
#include "control.h"
#include "data/attr.h"
#include "data/table.h"
#include "data/index.h"
#include "base/mem.h"

enum counter { TABLES, GROUPS, INCARNATIONS, VERSIONS, COUNTERS };

struct lease {
	uint64_t slot, epoch, holder; /* from this slot on */
	uint32_t life;                /* of the holder's process; 0: it has not been heard of yet */
};

struct writer {
	uint64_t slot;
	uint32_t admin, life;
};

struct note { /* a row that lists groups to drop, or that notes a split */
	struct bytes key;
	uint64_t groups; /* a bit for each id */
	bool split;
};

struct audit {
	struct audit_table *row;
	size_t nrows;
	struct bytes *row_key; /* of each of these in the catalogue's group */
	struct lease *lease;
	size_t nleases;
	struct writer *writer; /* not checked yet */
	size_t nwriters;
	struct note note[2 * SIM_MODELS_MAX];
	size_t nnotes;
	uint64_t counter[COUNTERS];
	uint64_t given[COUNTERS]; /* the highest numbers in rows */
	bool draining[SIM_INCARNATIONS_MAX];
};

#define WRONG(s, fmt, ...) world_fail(s, "catalogue: " fmt, __VA_ARGS__)

static uint64_t number_in(struct bytes item, const char *name)
{
	uint64_t n;

	attr_u64(item, name, UINT64_MAX, &n);
	return n;
}

static struct bytes bytes_in(struct bytes item, const char *name)
{
	struct value v;

	return item_get(item, bytes_str(name), &v) ? v.body : BYTES_NONE;
}

static uint64_t number_of(struct bytes digits)
{
	uint64_t n = 0;

	for (size_t i = 0; i < digits.n; i++)
		n = 10 * n + (uint64_t)(digits.p[i] - '0');
	return n;
}

static bool next_partition(struct bytes *list, struct msg_partition *p)
{
	struct bytes part;

	return msg_list_next(list, &part) && msg_get_partition(part, p, MSG_VERSION);
}

static void note_number(struct audit *a, enum counter which, uint64_t n)
{
	if (n > a->given[which])
		a->given[which] = n;
}

/* --- questions ---------------------------------------------------------------------------------------------------- */

const struct audit_table *audit_row(const struct sim *s, size_t i)
{
	return i < s->audit->nrows ? &s->audit->row[i] : NULL;
}

const struct audit_table *audit_table(const struct sim *s, struct bytes name)
{
	for (const struct audit_table *t = s->audit->row; t < s->audit->row + s->audit->nrows; t++)
		if (t->current && bytes_is(name, t->name))
			return t;
	return NULL;
}

const struct audit_table *audit_version(const struct sim *s, struct bytes name, uint64_t version)
{
	for (const struct audit_table *t = s->audit->row; t < s->audit->row + s->audit->nrows; t++)
		if (t->version == version && bytes_is(name, t->name))
			return t;
	return NULL;
}

/* A bit for each id. */
static uint64_t groups_of(const struct audit_table *t)
{
	struct bytes list = t->partitions;
	struct msg_partition p;
	uint64_t groups = 0;

	while (next_partition(&list, &p))
		groups |= (uint64_t)1 << p.group % SIM_IDS_MAX;
	return groups;
}

bool audit_has(const struct audit_table *t, uint64_t group)
{
	return group < SIM_IDS_MAX && (groups_of(t) >> group & 1);
}

uint64_t audit_epoch(const struct sim *s)
{
	return s->audit->lease[s->audit->nleases - 1].epoch;
}

bool audit_draining(const struct sim *s, const struct machine *m)
{
	return s->audit->draining[m->incarnation];
}

/* --- groups ------------------------------------------------------------------------------------------------------- */

/* g: its model if the workload has one for it, else NULL. */
static struct model_group *give_out(struct sim *s, struct model_group *g, uint64_t id, uint64_t table)
{
	if (id >= SIM_IDS_MAX || s->by_id[id] != NULL || id <= s->audit->counter[GROUPS])
		WRONG(s, "group %llu is given out twice", U(id));
	if (g == NULL)
		g = model_add(s);
	if (g->id != 0)
		WRONG(s, "group %llu takes the place of group %llu", U(id), U(g->id));
	note_number(s->audit, GROUPS, id);
	g->id = id;
	g->table = table;
	s->by_id[id] = g;
	return g;
}

/* The model for partition i of a new table, if clients use that table. */
static struct model_group *role_of(struct sim *s, const struct audit_table *t, unsigned i)
{
	if (strcmp(t->name, SCHEMA_MAIN) == 0)
		return &s->group[i + (s->late != 0 && i >= s->late)];
	for (unsigned which = 0; s->indexed && which < 2; which++) {
		char *name = mem_fmt("#%llu.%u", U(s->group[0].table), schema_global(s, which).id);
		bool is = strcmp(t->name, name) == 0;

		free(name);
		if (is)
			return &s->group[s->nbases + which * s->nfirst + i];
	}
	return NULL;
}

static void place(struct sim *s, struct model_group *g, struct bytes members)
{
	struct px_config *c = &g->config[0];
	struct msg_member member;
	struct bytes part;

	while (c->n < PX_MEMBERS_MAX && msg_list_next(&members, &part) && msg_get_member(part, &member, MSG_VERSION))
		c->m[c->n++] = (struct px_member){ member.replica, member.role };
	g->born = true;
	spread_placed(s, g);
	if (g->index < s->ngroups)
		s->believed[g->index] = s->identity[c->m[0].replica].machine;
}

/* --- tables ------------------------------------------------------------------------------------------------------- */

static void check_cover(const struct sim *s, const struct audit_table *t)
{
	struct bytes list = t->partitions, end = BYTES_NONE;
	struct msg_partition p;
	bool gap = false;
	size_t n = 0;

	for (; next_partition(&list, &p); n++) {
		gap |= !bytes_eq(p.low, end) || (n > 0 && end.n == 0) ||
		       (p.high.n > 0 && bytes_cmp(p.low, p.high) >= 0);
		end = p.high;
	}
	if (gap || n == 0 || end.n > 0)
		WRONG(s, "the partitions of table %s do not cover each key once", t->name);
}

static void table_created(struct sim *s, const struct audit_table *t)
{
	struct bytes list = t->partitions;
	struct msg_partition p;

	if (t->id <= s->audit->counter[TABLES])
		WRONG(s, "table %s gets the id %llu, which another table has had", t->name, U(t->id));
	note_number(s->audit, TABLES, t->id);
	if (t->name[0] != '#') {
		operator_explain(s, t->name, true);
		s->count.tables_created++;
	}
	for (unsigned i = 0; next_partition(&list, &p); i++)
		place(s, give_out(s, role_of(s, t, i), p.group, t->id), p.members);
	if (s->late != 0 && strcmp(t->name, SCHEMA_MAIN) == 0)
		s->group[s->late].table = t->id;
}

/* Each partition keeps its first key.  A new one is the child of a split that has happened. */
static void check_partitions(const struct sim *s, const struct audit_table *old, const struct audit_table *t)
{
	struct bytes before = old->partitions, list = t->partitions;
	struct msg_partition was, p;
	bool more = next_partition(&before, &was);
	uint64_t last = 0;

	for (; next_partition(&list, &p); last = p.group) {
		const struct model_group *g = model_of(s, p.group);

		if (more && p.group == was.group && bytes_eq(p.low, was.low))
			more = next_partition(&before, &was);
		else if (g == NULL || !model_lives(g) || g->parent != last || audit_has(old, p.group))
			WRONG(s, "table %s gets a partition %llu that no split has made", t->name, U(p.group));
	}
	if (more)
		WRONG(s, "table %s loses partition %llu", t->name, U(was.group));
}

/* The child of a split must backfill a new index, even if the table's row does not list it yet. */
static void check_told(const struct sim *s, const struct audit_table *t, uint64_t version, bool goes)
{
	for (const struct model_group *g = s->group; g < s->group + s->nmodels; g++)
		if (model_lives(g) && g->table == t->id && g->indexes < version && (!goes || audit_has(t, g->id)))
			WRONG(s, "an index of table %s %s, and group %llu has not been told of it", t->name,
			      goes ? "goes" : "becomes ACTIVE", U(g->id));
}

/* The IndexVersion of the first row in which the index had the status that it has in t. */
static uint64_t status_since(const struct sim *s, const struct audit_table *t, const struct index *x)
{
	for (const struct audit_table *row = s->audit->row; row < t; row++) {
		struct index_set set;
		uint64_t version = 0;

		if (row->id != t->id || !index_set_init(&set, row->definition))
			continue;
		if (index_set_of(&set, x->id) != NULL && index_set_of(&set, x->id)->status == x->status)
			version = set.version;
		index_set_fini(&set);
		if (version != 0)
			return version;
	}
	return number_in(t->definition, "IndexVersion");
}

static void check_indexes(struct sim *s, const struct audit_table *old, const struct audit_table *t)
{
	struct index_set before, after;

	if (!index_set_init(&before, old->definition) || !index_set_init(&after, t->definition))
		WRONG(s, "the indexes of table %s cannot be read", t->name);
	for (const struct index *was = before.v; was < before.v + before.n; was++) {
		const struct index *x = index_set_of(&after, was->id);

		if (x == NULL) {
			if (was->status != INDEX_DELETING)
				WRONG(s, "table %s loses an index that nobody has deleted", t->name);
			check_told(s, t, status_since(s, old, was), true);
			s->count.indexes_deleted++;
		} else if (was->status == INDEX_CREATING && x->status == INDEX_ACTIVE) {
			check_told(s, t, status_since(s, old, was), false);
			for (unsigned i = 0; strcmp(t->name, SCHEMA_MAIN) == 0 && i < s->nbases; i++)
				derive_filled(s, i);
			s->count.indexes_filled++;
		}
	}
	index_set_fini(&before);
	index_set_fini(&after);
}

/* The newest row of the table with this id, if it is current.  Its name changes when only its stream stays. */
static struct audit_table *row_with(struct audit *a, uint64_t id)
{
	for (struct audit_table *t = a->row + a->nrows; t-- > a->row;)
		if (t->id == id && t->current)
			return t;
	return NULL;
}

static void table_row(struct sim *s, struct bytes key, struct bytes item)
{
	struct audit *a = s->audit;
	struct bytes name = bytes_in(item, "sk"), definition = bytes_in(item, "definition");
	struct audit_table t = { mem_copy(name.p, name.n),
		                 number_in(definition, "Id"),
		                 number_in(definition, "Version"),
		                 bytes_copy(definition),
		                 bytes_copy(bytes_in(item, "partitions")),
		                 true };
	const struct audit_table *namesake = audit_table(s, name);
	struct audit_table *old = row_with(a, t.id);

	if (t.version <= a->counter[VERSIONS] || (namesake != NULL && namesake != old))
		WRONG(s, "table %s is replaced by version %llu", t.name, U(t.version));
	note_number(a, VERSIONS, t.version);
	check_cover(s, &t);
	if (old == NULL) {
		table_created(s, &t);
	} else if (old == namesake) {
		check_partitions(s, old, &t);
		check_indexes(s, old, &t);
		old->current = false;
	} else {
		check_partitions(s, old, &t);
		s->count.streams_kept++;
	}
	a->row = mem_resize(a->row, (a->nrows + 1) * sizeof *a->row);
	a->row_key = mem_resize(a->row_key, (a->nrows + 1) * sizeof *a->row_key);
	a->row_key[a->nrows] = bytes_copy(key);
	a->row[a->nrows++] = t;
}

/* --- other rows --------------------------------------------------------------------------------------------------- */

static void lease_row(struct sim *s, uint64_t slot, struct bytes item)
{
	struct audit *a = s->audit;
	struct lease l = { slot, number_in(item, "epoch"), number_in(item, "holder"), 0 },
		     *old = &a->lease[a->nleases - 1];

	if (l.epoch == old->epoch && l.holder == old->holder)
		return;
	if (l.epoch != old->epoch + 1)
		WRONG(s, "the lease changes hands, and epoch %llu follows %llu", U(l.epoch), U(old->epoch));
	a->lease = mem_resize(a->lease, (a->nleases + 1) * sizeof *a->lease);
	a->lease[a->nleases++] = l;
	s->count.epochs++;
}

static void check_writer(const struct sim *s, const struct writer *w)
{
	struct lease *l = &s->audit->lease[s->audit->nleases - 1];

	while (l->slot > w->slot)
		l--;
	if (l->life == 0)
		l->life = w->life;
	if (l->holder != w->admin + 1 || l->life != w->life)
		WRONG(s, "autoadmin %u writes slot %llu, and another process has the lease", w->admin, U(w->slot));
}

/* A node answers in the step in which the slot is chosen, and the oracle sees the entry only after that step. */
static void check_writers(const struct sim *s)
{
	struct audit *a = s->audit;

	for (size_t i = a->nwriters; i-- > 0;)
		if (a->writer[i].slot <= s->group[s->ngroups].n) {
			check_writer(s, &a->writer[i]);
			a->writer[i] = a->writer[--a->nwriters];
		}
}

void audit_written(struct sim *s, uint32_t admin, uint32_t life, uint64_t slot)
{
	struct audit *a = s->audit;

	if (slot == 0) /* nothing has changed */
		return;
	a->writer = mem_resize(a->writer, (a->nwriters + 1) * sizeof *a->writer);
	a->writer[a->nwriters++] = (struct writer){ slot, admin, life };
	check_writers(s);
}

static void node_row(struct sim *s, struct bytes item)
{
	uint64_t incarnation = number_of(bytes_in(item, "sk"));
	struct identity *id = &s->identity[incarnation % SIM_INCARNATIONS_MAX];
	uint32_t number = (uint32_t)number_in(item, "number");
	struct value v;
	bool retired = item_get(item, BYTES_LIT("retired"), &v) && v.tag == ITEM_TRUE;

	if (incarnation >= SIM_INCARNATIONS_MAX)
		world_fail(s, "more incarnations than the simulator has room for");
	if (id->number != 0 ? id->number != number : incarnation <= s->audit->counter[INCARNATIONS])
		WRONG(s, "incarnation %llu is given out twice", U(incarnation));
	if (id->retired && !retired)
		WRONG(s, "incarnation %llu was retired, and comes back", U(incarnation));
	note_number(s->audit, INCARNATIONS, incarnation);
	id->machine = member_machine(bytes_in(item, "addr"));
	id->number = number;
	id->retired = retired;
	id->given_up |= retired || bytes_is(bytes_in(item, "wanted"), "lost");
	s->audit->draining[incarnation] = bytes_is(bytes_in(item, "wanted"), "draining");
}

static struct note *find_note(struct audit *a, struct bytes key)
{
	for (size_t i = 0; i < a->nnotes; i++)
		if (bytes_eq(a->note[i].key, key))
			return &a->note[i];
	return NULL;
}

static void add_note(struct sim *s, struct bytes key, uint64_t groups, bool split)
{
	struct audit *a = s->audit;

	if (find_note(a, key) != NULL)
		WRONG(s, "a list of groups to drop is overwritten by one with the groups %llx", U(groups));
	a->note[a->nnotes++] = (struct note){ bytes_copy(key), groups, split };
}

static void split_row(struct sim *s, struct bytes key, struct bytes item)
{
	const struct model_group *parent = model_of(s, number_in(item, "group"));
	uint64_t id = number_of(bytes_in(item, "sk"));

	if (find_note(s->audit, key) != NULL && model_of(s, id)->parent == number_in(item, "group"))
		return; /* its table gets another name */
	if (parent == NULL || !model_lives(parent))
		WRONG(s, "group %llu is to come from a group that is not there", U(id));
	give_out(s, parent->index < s->nbases ? &s->group[s->late] : NULL, id, parent->table)->parent = parent->id;
	add_note(s, key, (uint64_t)1 << id, true);
}

static void drop_row(struct sim *s, struct bytes key, struct bytes item)
{
	struct bytes list = bytes_in(item, "groups");
	uint64_t groups = 0;

	for (size_t at = 0; at + 8 <= list.n; at += 8) {
		struct model_group *g = model_of(s, load_u64(list.p + at));

		if (g == NULL)
			WRONG(s, "group %llu is to be dropped, and was never given out", U(load_u64(list.p + at)));
		g->dropped = true;
		groups |= (uint64_t)1 << g->id;
	}
	add_note(s, key, groups, false);
}

static void counters_row(struct sim *s, struct bytes item)
{
	static const char *const names[COUNTERS] = { "table", "group", "incarnation", "version" };

	for (unsigned i = 0; i < COUNTERS; i++) {
		if (number_in(item, names[i]) < s->audit->counter[i])
			WRONG(s, "the counter \"%s\" falls", names[i]);
		s->audit->counter[i] = number_in(item, names[i]);
	}
}

static void row_deleted(struct sim *s, struct bytes key)
{
	struct audit *a = s->audit;
	struct note *note = find_note(a, key);

	for (size_t i = 0; i < a->nrows; i++) {
		if (!a->row[i].current || !bytes_eq(a->row_key[i], key))
			continue;
		a->row[i].current = false;
		if (a->row[i].name[0] != '#') {
			operator_explain(s, a->row[i].name, false);
			s->count.tables_deleted++;
		}
	}
	if (note == NULL)
		return;
	for (struct model_group *g = s->group; g < s->group + s->nmodels; g++)
		/* its parent has refused to split */
		g->dropped |= note->split && !g->born && (note->groups >> g->id & 1);
	free((void *)note->key.p);
	*note = a->note[--a->nnotes];
}

/* --- entries ------------------------------------------------------------------------------------------------------ */

static void check_index_tables(const struct sim *s, const struct audit_table *t)
{
	struct index_set set;

	if (!index_set_init(&set, t->definition))
		WRONG(s, "the indexes of table %s cannot be read", t->name);
	for (const struct index *x = set.v; x < set.v + set.n; x++)
		if (!x->local && audit_table(s, x->table) == NULL)
			WRONG(s, "an index of table %s has no partitions", t->name);
	index_set_fini(&set);
}

/* An entry is one change, so this holds after each. */
static void check_whole(const struct sim *s)
{
	const struct audit *a = s->audit;
	uint64_t owned = (uint64_t)1 << CATALOGUE_GROUP;

	for (const struct audit_table *t = a->row; t < a->row + a->nrows; t++) {
		if (!t->current)
			continue;
		if (owned & groups_of(t))
			WRONG(s, "table %s shares a group with another table", t->name);
		owned |= groups_of(t);
		check_index_tables(s, t);
	}
	for (size_t i = 0; i < a->nnotes; i++)
		owned |= a->note[i].split ? a->note[i].groups : 0;
	for (const struct model_group *g = s->group; g < s->group + s->nmodels; g++)
		if (g->id != 0 && g->dropped == (owned >> g->id & 1))
			WRONG(s, "group %llu %s", U(g->id),
			      g->dropped ? "is in use, and to be dropped" : "is forgotten");
	for (unsigned i = 0; i < COUNTERS; i++)
		if (a->given[i] > a->counter[i])
			WRONG(s, "number %llu is in use, and its counter is lower", U(a->given[i]));
}

/*
 * The rows of an entry count in this order: the others refer to nodes and to visible tables, and all to the old
 * counters.
 */
enum kind { LEASE, NODE, TABLE, HIDDEN_TABLE, SPLIT, DROP, DELETED, META, BALANCE, OTHER };

static enum kind kind_of(const struct entry_row *row)
{
	static const char *const names[OTHER] = {
		"lease", "node", "table", "", "split", "drop", "", "meta", "balance"
	};
	unsigned kind = LEASE;

	if (row->flags & ENTRY_ROW_DELETE)
		return DELETED;
	while (kind < OTHER && !bytes_is(bytes_in(row->image, "pk"), names[kind]))
		kind++;
	return kind == TABLE && bytes_starts(bytes_in(row->image, "sk"), BYTES_LIT("#")) ? HIDDEN_TABLE : kind;
}

static void take_row(struct sim *s, uint64_t slot, enum kind kind, const struct entry_row *row)
{
	switch (kind) {
	case LEASE:
		lease_row(s, slot, row->image);
		break;
	case NODE:
		node_row(s, row->image);
		break;
	case TABLE:
	case HIDDEN_TABLE:
		table_row(s, row->key, row->image);
		break;
	case SPLIT:
		split_row(s, row->key, row->image);
		break;
	case DROP:
		drop_row(s, row->key, row->image);
		break;
	case DELETED:
		row_deleted(s, row->key);
		break;
	case META:
		counters_row(s, row->image);
		break;
	case BALANCE:
		balance_switched(s, bytes_is(bytes_in(row->image, "state"), "off"));
		break;
	case OTHER:
		break;
	}
}

void audit_entry(struct sim *s, uint64_t slot, const struct entry *e)
{
	struct entry_row row;
	struct bytes rest;
	unsigned kinds = 0;

	for (rest = e->rows; entry_row_next(&rest, &row);)
		kinds |= 1u << kind_of(&row);
	for (enum kind kind = LEASE; kind < OTHER; kind++)
		for (rest = e->rows; (kinds >> kind & 1) && entry_row_next(&rest, &row);)
			if (kind_of(&row) == kind)
				take_row(s, slot, kind, &row);
	check_writers(s);
	if (kinds & ~(1u << LEASE | 1u << META | 1u << BALANCE | 1u << OTHER))
		check_whole(s);
}

/* --- the beginning and the end ------------------------------------------------------------------------------------ */

/* The catalogue's group and the first incarnations follow from the cluster file. */
void audit_init(struct sim *s)
{
	struct model_group *g;

	s->audit = mem_new(sizeof *s->audit);
	s->audit->row = mem_new(0);
	s->audit->lease = mem_new(sizeof *s->audit->lease);
	s->audit->nleases = 1;
	g = give_out(s, &s->group[s->ngroups], CATALOGUE_GROUP, CATALOGUE_TABLE);
	g->born = true;
	for (const struct machine *m = s->machine; m < s->machine + s->nmachines; m++) {
		if (m->number == 0)
			continue;
		s->identity[m->incarnation] =
			(struct identity){ .machine = m->index, .number = m->number, .used = true };
		if (g->config->n < CATALOGUE_REPLICAS)
			g->config->m[g->config->n++] = (struct px_member){ m->incarnation, PX_STORAGE };
	}
}

void audit_fini(struct sim *s)
{
	struct audit *a = s->audit;

	for (size_t i = 0; i < a->nrows; i++) {
		free(a->row[i].name);
		free((void *)a->row[i].definition.p);
		free((void *)a->row[i].partitions.p);
		free((void *)a->row_key[i].p);
	}
	for (size_t i = 0; i < a->nnotes; i++)
		free((void *)a->note[i].key.p);
	free(a->row);
	free(a->row_key);
	free(a->lease);
	free(a->writer);
	free(a);
}

/*
 * NULL: nothing is left to do for the table.  A stream ends after its last split, by a node's clock that may be far
 * ahead.
 */
static const char *unfinished(const struct sim *s, const struct audit_table *t)
{
	const char *why = NULL;
	struct index_set set;

	if (!bytes_is(bytes_in(t->definition, "TableStatus"), "ACTIVE"))
		return "a table does not become ACTIVE";
	if (bytes_in(t->definition, "DeletedTable").n > 0 && bytes_in(t->definition, "Splits").n == 0)
		return "the stream of a deleted table stays";
	index_set_init(&set, t->definition);
	for (const struct index *x = set.v; x < set.v + set.n; x++)
		if (x->status != INDEX_ACTIVE)
			why = x->status == INDEX_CREATING ? "an index does not become ACTIVE"
			                                  : "a deleted index does not go";
	for (const struct model_group *g = s->group; g < s->group + s->nmodels; g++)
		if (g->table == t->id && model_lives(g) && g->indexes < set.version)
			why = "a group is not told of its indexes";
	if (attr_has(t->definition, TABLE_STREAM_ENABLING))
		why = "a stream does not become ENABLED";
	index_set_fini(&set);
	return why;
}

bool audit_settled(const struct sim *s, const char **why)
{
	const struct audit *a = s->audit;

	*why = NULL;
	for (const struct note *note = a->note; note < a->note + a->nnotes; note++)
		/* a drop row stays for long, so few runs wait for its end */
		if (note->split || world_lot(s, 620) % 16 == 0)
			*why = note->split ? "a split does not end" : "a list of groups to drop stays";
	for (const struct audit_table *t = a->row; *why == NULL && t < a->row + a->nrows; t++)
		if (t->current)
			*why = unfinished(s, t);
	return *why == NULL;
}
