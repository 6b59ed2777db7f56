/* A new table: its definition, its partitions and where their replicas are. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "autoadmin.h"
#include "base/mem.h"
#include "proto/paxos.h"

#define REPLICAS 3

struct creating {
	uint64_t conn, rid;
	struct bytes asked; /* owned */
	struct tables_new new;
};

void tables_make_fini(struct tables_new *new)
{
	for (size_t i = 0; i < new->n; i++) {
		free((void *)new->v[i].definition.p);
		free((void *)new->v[i].partitions.p);
	}
	new->n = 0;
}

static void free_creating(struct creating *c)
{
	tables_make_fini(&c->new);
	free((void *)c->asked.p);
	free(c);
}

/* The TableId is unique in the world, because the cluster's id is random. */
static void table_uuid(char out[40], const uint8_t cluster[16], uint64_t id)
{
	snprintf(out, 40, "%08x-%04x-4%03x-8%03x-%012llx", load_u32(cluster), load_u16(cluster + 4),
	         load_u16(cluster + 6) & 0xfffu, load_u16(cluster + 8) & 0xfffu,
	         (unsigned long long)id & 0xffffffffffffu);
}

/* The router's definition with what only the catalogue knows added. */
static bool complete_definition(struct aa *a, struct bytes asked, struct bytes name, struct table *out)
{
	static const char *const given[] = { "Id",       "Version", "Schema",           "TableStatus",
		                             "TableArn", "TableId", "CreationDateTime", "Splits" };
	struct item_build *b = &a->build;
	struct item_iter it = item_iter(asked);
	struct buf arn = { 0 };
	struct num when;
	char text[40];
	struct bytes attribute;
	struct value v;
	uint64_t ms = aa_wall_ms(a);
	bool ok;

	item_build_reset(b);
	item_build_item(b);
	while (item_next_pair(&it, &attribute, &v)) {
		bool ours = false;

		for (size_t i = 0; i < ARRAY_LEN(given); i++)
			ours |= bytes_is(attribute, given[i]);
		if (ours)
			continue;
		item_build_name(b, attribute);
		item_build_raw(b, v.raw);
	}
	table_arn(&arn, a->options.cluster->region, "000000000000", name);
	item_build_name(b, BYTES_LIT("Id")), item_build_u64(b, a->next.table);
	item_build_name(b, BYTES_LIT("Version")), item_build_u64(b, a->next.version);
	item_build_name(b, BYTES_LIT("Schema")), item_build_u64(b, 1);
	/*
	 * A table with indexes stays CREATING, and takes no items, until its groups maintain the indexes.  This holds
	 * for the next autoadmin, too.
	 */
	item_build_name(b, BYTES_LIT("TableStatus"));
	item_build_s(b, bytes_str(table_status_name(tables_index_any(asked) ? TABLE_CREATING : TABLE_ACTIVE)));
	item_build_name(b, BYTES_LIT("TableArn")), item_build_s(b, buf_view(&arn));
	table_uuid(text, a->options.cluster->id, a->next.table);
	item_build_name(b, BYTES_LIT("TableId")), item_build_s(b, bytes_str(text));
	snprintf(text, sizeof text, "%llu.%03u", (unsigned long long)(ms / 1000), (unsigned)(ms % 1000));
	num_parse(&when, bytes_str(text));
	item_build_name(b, BYTES_LIT("CreationDateTime")), item_build_n(b, &when);
	ok = item_build_close(b) && item_build_ok(b) && table_init(out, item_build_view(b));
	buf_fini(&arn);
	return ok;
}

static void add_load(struct placement_node *p, struct bytes partitions)
{
	struct bytes part, one;

	while (msg_list_next(&partitions, &part)) {
		struct msg_partition m;
		struct msg_member member;
		bool ok = msg_get_partition(part, &m, MSG_VERSION);

		assert(ok); /* place made it */
		p->leads += m.leader == p->incarnation;
		while (msg_list_next(&m.members, &one))
			p->load += msg_get_member(one, &member, MSG_VERSION) && member.replica == p->incarnation;
	}
}

/* How many replicas a node has or will have.  Its report does not have those that were placed there just now. */
static struct placement_node load_of(struct aa *a, const struct aa_node *n)
{
	/* A node with a far clock comes last as a first leader, because it would hand over. */
	struct placement_node p = { n->incarnation, n->zone, 0, n->clock.verdict == MSG_CLOCK_FAR ? UINT32_MAX : 0 };

	for (const struct aa_table *t = a->tables; t != NULL; t = t->hh.next)
		for (size_t i = 0; i < t->nparts; i++)
			for (uint32_t j = 0; j < t->part[i].nmembers; j++)
				if (t->part[i].member[j] == n->incarnation) {
					p.load += replicas_on(n, t->part[i].group) == NULL &&
					          (!t->serving || !n->known);
					p.leads += j == 0;
				}
	p.load += n->nstates;
	for (const struct tables_new *new = a->making; new != NULL; new = new->next)
		for (size_t i = 0; i < new->n; i++)
			add_load(&p, new->v[i].partitions);
	return p;
}

/*
 * The nodes that are up and have room for one replica of each of `parts` partitions.  *full: some node is up and has no
 * room.
 */
static size_t find_candidates(struct aa *a, size_t parts, struct placement_node *out, bool *full)
{
	size_t n = 0;

	*full = false;
	for (size_t i = 0; i < a->nnodes; i++) {
		if (!node_is_up(a->node[i]) || a->node[i]->wanted != NODE_ACTIVE)
			continue;
		out[n] = load_of(a, a->node[i]);
		if (out[n].load + parts <= NODE_GROUPS_MAX)
			n++;
		else
			*full = true;
	}
	return n;
}

/*
 * The members are fixed here, even if a node is late to create its replica.  First leaders take turns, also from table
 * to table.
 */
static void place_partitions_on(struct placement_node *nodes, size_t n, size_t parts, struct aa_counters *c,
                                struct buf *out)
{
	for (size_t i = 0; i < parts; i++) {
		struct buf low = { 0 }, high = { 0 }, members = { 0 };
		uint32_t m[PX_MEMBERS_MAX];
		size_t got = placement_group(nodes, n, REPLICAS, c->group, m);

		placement_range(i, parts, &low, &high);
		for (size_t j = 0; j < got; j++)
			MSG_LIST_PUT(&members, member, (&(struct msg_member){ m[j], PX_STORAGE }), MSG_VERSION);
		MSG_LIST_PUT(out, partition,
		             (&(struct msg_partition){ .group = ++c->group,
		                                       .low = buf_view(&low),
		                                       .high = buf_view(&high),
		                                       .ballot = PX_BALLOT(1, m[0]),
		                                       .leader = m[0],
		                                       .members = buf_view(&members) }),
		             MSG_VERSION);
		buf_fini(&low);
		buf_fini(&high);
		buf_fini(&members);
	}
}

void state_put_table(struct aa *a, struct catalogue_write *w, struct bytes name, struct bytes definition,
                     struct bytes partitions, const char *condition)
{
	struct item_build *b = catalogue_row(a, "table", name);

	item_build_name(b, BYTES_LIT("definition")), item_build_b(b, definition);
	item_build_name(b, BYTES_LIT("partitions")), item_build_b(b, partitions);
	catalogue_put(a, w, condition);
}

static size_t count_partitions(const struct aa *a)
{
	size_t n = 0;

	for (const struct aa_table *t = a->tables; t != NULL; t = t->hh.next)
		n += t->deleted ? 0 : t->nparts;
	return n;
}

/*
 * A replica in each of three zones, or in all if there are fewer.  If a zone has no node that is up, the table is
 * refused, because it would begin without its redundancy.
 */
static enum result place_table(struct aa *a, const struct table *t, struct bytes *out)
{
	struct placement_node *nodes = mem_new(AA_NODES_MAX * sizeof *nodes);
	size_t parts = a->options.one_partition ? 1 : placement_partitions(t, &a->options.figures, count_partitions(a));
	struct buf partitions = { 0 };
	enum result r = RESULT_OK;
	bool full;
	size_t n = 0, wanted;

	for (size_t i = 0; i < a->nnodes; i++)
		if (a->node[i]->attempt != AA_ATTEMPT_NONE)
			nodes[n++].zone = a->node[i]->zone;
	wanted = placement_zones(nodes, n);
	n = find_candidates(a, parts, nodes, &full);
	if (placement_zones(nodes, n) < (wanted < REPLICAS ? wanted : REPLICAS)) {
		r = full ? RESULT_LIMIT : RESULT_UNAVAILABLE;
	} else {
		place_partitions_on(nodes, n, parts, &a->next, &partitions);
		*out = bytes_copy(buf_view(&partitions));
	}
	buf_fini(&partitions);
	free(nodes);
	return r;
}

enum result tables_make(struct aa *a, struct catalogue_write *w, struct bytes asked, struct tables_new *new,
                        struct table *t, const char **text)
{
	struct value name;
	enum result r;

	*t = (struct table){ 0 };
	*text = "the table's definition is malformed";
	if (!item_get(asked, BYTES_LIT("TableName"), &name) || name.tag != ITEM_S)
		return RESULT_INVALID;
	a->next.table++;
	if (!complete_definition(a, asked, name.body, t) ||
	    !tables_index_number(t, BYTES_NONE, level_reach(a), aa_wall_ms(a)))
		return RESULT_INVALID;
	assert(new->n < ARRAY_LEN(new->v));
	r = place_table(a, t, &new->v[new->n].partitions);
	*text = r == RESULT_LIMIT ? "Subscriber limit exceeded: the nodes have no room for more partitions"
	                          : "a zone has no node that is up";
	if (r != RESULT_OK)
		return r;
	new->v[new->n].definition = bytes_copy(t->definition);
	state_put_table(a, w, t->name, t->definition, new->v[new->n].partitions, "attribute_not_exists(pk)");
	new->n++;
	return RESULT_OK;
}

enum result tables_make_indexes(struct aa *a, struct catalogue_write *w, const struct table *t, struct tables_new *new,
                                const char **text)
{
	enum result r = RESULT_OK;
	struct index_set set;

	*text = "the table's indexes are malformed";
	if (!index_set_init(&set, t->definition))
		return RESULT_INVALID;
	for (size_t i = 0; i < set.n && r == RESULT_OK; i++) {
		struct item_build asked;
		struct table rows;

		if (set.v[i].local || state_table(a, set.v[i].table) != NULL)
			continue;
		item_build_init(&asked);
		tables_index_define(&asked, t, &set.v[i]);
		r = tables_make(a, w, item_build_view(&asked), new, &rows, text);
		table_fini(&rows);
		item_build_fini(&asked);
	}
	index_set_fini(&set);
	return r;
}

void tables_make_done(struct aa *a, struct tables_new *new)
{
	for (size_t i = 0; i < new->n; i++) {
		struct aa_table *t = state_add_table(a, new->v[i].definition, new->v[i].partitions);

		if (t == NULL)
			continue;
		t->checked = t->made = true;
		reconcile_table(a, t);
	}
}

static bool refuse_create(struct aa *a, struct creating *c, enum result r, const char *text)
{
	reply_admin(a, c->conn, c->rid, r, text, BYTES_NONE, false);
	free_creating(c);
	return false;
}

static bool build_create(struct aa *a, void *arg, struct catalogue_write *w)
{
	struct creating *c = arg;
	const char *why = NULL;
	enum result r;
	struct value v;
	struct table t;
	char *text, limit[256];

	if (!item_get(c->asked, BYTES_LIT("TableName"), &v) || v.tag != ITEM_S)
		return refuse_create(a, c, RESULT_INVALID, "TableName is missing");
	if (state_table(a, v.body) != NULL) {
		text = mem_fmt("Table already exists: %.*s", BYTES_ARG(v.body));
		refuse_create(a, c, RESULT_IN_USE, text);
		free(text);
		return false;
	}
	if (HASH_COUNT(a->tables) - a->deleted >= AA_TABLES_MAX)
		return refuse_create(a, c, RESULT_LIMIT,
		                     "Subscriber limit exceeded: There is a limit of 10000 tables per subscriber");
	a->next.version++;
	c->new.next = a->making;
	a->making = &c->new;
	r = tables_make(a, w, c->asked, &c->new, &t, &why);
	if (r == RESULT_OK && !quotas_allow(a, &t, limit, sizeof limit)) {
		r = RESULT_LIMIT;
		why = limit;
	}
	if (r == RESULT_OK)
		r = tables_make_indexes(a, w, &t, &c->new, &why);
	table_fini(&t);
	return r == RESULT_OK || refuse_create(a, c, r, why);
}

static void on_table_created(struct aa *a, void *arg, enum result r)
{
	struct creating *c = arg;
	struct aa_table *t = NULL;
	struct value name;

	if (r == RESULT_OK && a->loaded) {
		tables_make_done(a, &c->new);
		if (item_get(c->asked, BYTES_LIT("TableName"), &name))
			t = state_table(a, name.body);
	}
	if (t == NULL) {
		reply_admin(a, c->conn, c->rid, r == RESULT_OK ? RESULT_UNKNOWN : r, NULL, BYTES_NONE, false);
	} else {
		failures_forget(a, t->t.name);
		events_add(a, &(struct event){ .kind = "table",
		                               .of = EVENTS_OF_TABLES,
		                               .table = t->t.name,
		                               .before = "created: " });
		tables_describe_as(a, t, TABLE_CREATING, &a->build);
		await_table(a, c->conn, c->rid, item_build_view(&a->build), t);
	}
	free_creating(c);
}

void tables_create(struct aa *a, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct creating *c;
	struct value name;

	if (body.n > TABLE_DEFINITION_MAX || !item_check(body)) {
		reply_admin(a, conn, rid, RESULT_INVALID, "malformed definition", BYTES_NONE, false);
		return;
	}
	c = mem_new(sizeof *c);
	*c = (struct creating){ .conn = conn, .rid = rid, .asked = bytes_copy(body) };
	item_get(c->asked, BYTES_LIT("TableName"), &name);
	if (!changes_queue(a, &(struct change){ .about = name.body,
	                                        .places = true,
	                                        .build = build_create,
	                                        .done = on_table_created,
	                                        .arg = c }))
		refuse_create(a, c, RESULT_OVERLOADED, NULL);
}

/* --- the last step: its groups maintain its indexes, so items may come -------------------------------------------- */

struct opening {
	struct bytes name; /* owned */
	struct table new;
};

static void free_activating(struct opening *o)
{
	table_fini(&o->new);
	free((void *)o->name.p);
	free(o);
}

static bool build_activate(struct aa *a, void *arg, struct catalogue_write *w)
{
	struct opening *o = arg;
	struct aa_table *t = state_table(a, o->name);
	struct item_build *b = &a->build;
	struct buf partitions = { 0 };
	struct item_iter it;
	struct bytes name;
	struct value v;
	bool ok;

	if (t == NULL || t->t.status != TABLE_CREATING) {
		free_activating(o);
		return false;
	}
	a->next.version++;
	item_build_reset(b);
	item_build_item(b);
	for (it = item_iter(t->t.definition); item_next_pair(&it, &name, &v);) {
		item_build_name(b, name);
		if (bytes_is(name, "Version"))
			item_build_u64(b, a->next.version);
		else if (bytes_is(name, "TableStatus"))
			item_build_s(b, bytes_str(table_status_name(TABLE_ACTIVE)));
		else
			item_build_raw(b, v.raw);
	}
	ok = item_build_close(b) && item_build_ok(b) && table_init(&o->new, item_build_view(b));
	assert(ok);
	state_partitions(t, &partitions);
	state_put_table(a, w, o->name, o->new.definition, buf_view(&partitions), "attribute_exists(pk)");
	buf_fini(&partitions);
	return true;
}

/* If the change failed, reconcile_table tries again. */
static void on_activated(struct aa *a, void *arg, enum result r)
{
	struct opening *o = arg;
	struct aa_table *t = state_table(a, o->name);

	if (r == RESULT_OK && t != NULL) {
		state_redefine_table(a, t, &o->new);
		reconcile_table(a, t);
	}
	free_activating(o);
}

void tables_create_activate(struct aa *a, const struct aa_table *t)
{
	struct opening *o = mem_new(sizeof *o);

	o->name = bytes_copy(t->t.name);
	if (!changes_queue(a, &(struct change){
				      .about = o->name, .build = build_activate, .done = on_activated, .arg = o }))
		free_activating(o);
}
