#include "tables/tables_make.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogue/attrs.h"
#include "catalogue/state.h"
#include "control/level.h"
#include "data/attr.h"
#include "nodes/nodes.h"
#include "nodes/replicas.h"
#include "plan/placement.h"
#include "tables/deletion.h"
#include "tables/tables_index.h"
#include "tables/tables_stream.h"

void tables_make_fini(struct tables_new *new)
{
	for (size_t i = 0; i < new->n; i++) {
		free((void *)new->v[i].definition.p);
		free((void *)new->v[i].partitions.p);
	}
	new->n = 0;
}

/* The TableId is unique in the world, because the cluster's id is random. */
static void table_uuid(char out[40], const uint8_t cluster[16], uint64_t id)
{
	snprintf(out, 40, "%08x-%04x-4%03x-8%03x-%012llx", load_u32(cluster), load_u16(cluster + 4),
	         load_u16(cluster + 6) & 0xfffu, load_u16(cluster + 8) & 0xfffu,
	         (unsigned long long)id & 0xffffffffffffu);
}

/* The router's definition with what only the catalogue knows added. */
static bool complete_definition(struct autoadmin *a, struct bytes asked, struct bytes name, struct table *out)
{
	static const char *const given[] = {
		"Id",      "Version",          "Schema", TABLE_STATUS,          "TableArn",
		"TableId", "CreationDateTime", "Splits", TABLE_STREAM_ENABLING, DELETION_SETTLED
	};
	struct item_build *b = &a->build;
	struct buf arn = { 0 };
	char text[40];
	bool ok;

	item_build_reset(b);
	item_build_item(b);
	attrs_copy_all_but(b, asked, given, ARRAY_LEN(given));
	table_arn(&arn, a->options.cluster->region, cluster_account(a->options.cluster), name);
	attr_put_u64(b, "Id", a->changes->next.table);
	attr_put_u64(b, "Version", a->changes->next.version);
	attr_put_u64(b, "Schema", 1);
	/*
	 * A table with indexes or a stream stays CREATING, and takes no items, until its groups know of them.  The
	 * status is in the catalogue so that the next autoadmin waits, too.
	 */
	table_put_status(b, tables_index_any(asked) || tables_stream_any(asked) ? TABLE_CREATING : TABLE_ACTIVE);
	attr_put_s(b, "TableArn", buf_view(&arn));
	table_uuid(text, a->options.cluster->id, a->changes->next.table);
	attr_put_str(b, "TableId", text);
	attr_put_time(b, "CreationDateTime", autoadmin_wall_ms(a));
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

		assert(ok); /* place_partitions_on has made it */
		p->leads += m.leader == p->incarnation;
		while (msg_list_next(&m.members, &one))
			p->load += msg_get_member(one, &member, MSG_VERSION) && member.replica == p->incarnation;
	}
}

/* A node's report lacks only replicas of tables that do not serve yet, and these are among the newest. */
static uint32_t count_unreported(const struct autoadmin *a, const struct autoadmin_node *n)
{
	size_t tables = n->known ? a->state->creating : HASH_COUNT(a->state->tables);
	uint32_t replicas = 0;

	for (const struct autoadmin_table *t = state_newest(a); tables > 0; t = t->hh.prev) {
		if (t->serving && n->known)
			continue;
		tables--;
		for (const struct autoadmin_partition *p = t->part; p < t->part + t->nparts; p++)
			for (uint32_t i = 0; i < p->nmembers; i++)
				replicas += p->member[i] == n->incarnation && replicas_on(n, p->group) == NULL;
	}
	return replicas;
}

/* How many replicas a node has or will have. */
static struct placement_node load_of(struct autoadmin *a, const struct autoadmin_node *n)
{
	/* A node with a wrong clock comes last as a first leader, because it would give up the leadership. */
	struct placement_node p = { .incarnation = n->incarnation,
		                    .zone = n->zone,
		                    .leads = n->clock.verdict == MSG_CLOCK_FAR ? PLACEMENT_LEADS_LAST : 0,
		                    .shunned = n->load.shunned,
		                    .down = !node_is_up(n) };

	p.leads += state_appointed(a, n->incarnation);
	p.load = n->nreports + count_unreported(a, n);
	for (const struct tables_new *new = a->changes->making; new != NULL; new = new->next)
		for (size_t i = 0; i < new->n; i++)
			add_load(&p, new->v[i].partitions);
	return p;
}

/* The nodes among which the replicas of one table are placed. */
struct candidates {
	struct placement_node v[CLUSTER_NODES_MAX];
	size_t n;
	bool full; /* some node was left out because it has no room */
};

/* Adds n if it has room for one replica of each of `parts` partitions. */
static void add_candidate(struct autoadmin *a, struct candidates *c, const struct autoadmin_node *n, size_t parts)
{
	c->v[c->n] = load_of(a, n);
	if (c->v[c->n].load + parts <= NODE_GROUPS_MAX)
		c->n++;
	else
		c->full = true;
}

static bool is_active_and_up(const struct autoadmin_node *n)
{
	return n->wanted == NODE_ACTIVE && node_is_up(n);
}

static bool is_active_and_down(const struct autoadmin_node *n)
{
	return n->wanted == NODE_ACTIVE && node_has_joined(n) && !node_is_up(n);
}

/* Add the nodes that are fit, of the zones that have no candidate yet.  only: of that zone alone, unless NULL. */
static void add_zones(struct autoadmin *a, struct candidates *c, bool (*is_fit)(const struct autoadmin_node *n),
                      const char *only, size_t parts)
{
	size_t before = c->n;

	for (size_t i = 0; i < a->nodes->n; i++) {
		const struct autoadmin_node *n = a->nodes->v[i];
		bool wanted = is_fit(n) && (only == NULL || strcmp(n->zone, only) == 0);

		for (size_t j = 0; wanted && j < before; j++)
			wanted = strcmp(c->v[j].zone, n->zone) != 0;
		if (wanted)
			add_candidate(a, c, n, parts);
	}
}

/*
 * If too few zones have a node that can take a replica now, a node that is up will do in the others: it may report in a
 * moment, or its disk may recover.  Failing that, so does one that is down: it gets its replica when it is back, or is
 * replaced like any member.  The table serves on a quorum meanwhile.  False: no quorum is up.
 */
static bool find_candidates(struct autoadmin *a, size_t parts, size_t zones, const char *only, struct candidates *c)
{
	add_zones(a, c, node_can_take_replica, only, parts);
	if (placement_zones(c->v, c->n) < zones)
		add_zones(a, c, is_active_and_up, only, parts);
	if (placement_zones(c->v, c->n) >= zones)
		return true;
	if (c->full || placement_zones(c->v, c->n) <= zones / 2)
		return false;
	add_zones(a, c, is_active_and_down, only, parts);
	return true;
}

/*
 * The members are fixed here, even if a node is late to create its replica.  First leaders take turns, also from table
 * to table.
 */
static void place_partitions_on(struct placement_node *nodes, size_t n, size_t parts, struct autoadmin_counters *c,
                                struct buf *out)
{
	struct placement_members *placed = mem_new(parts * sizeof *placed);

	placement_table(nodes, n, c->group, placed, parts);
	for (size_t i = 0; i < parts; i++) {
		struct buf low = { 0 }, high = { 0 }, members = { 0 };
		const uint32_t *m = placed[i].v;

		placement_range(i, parts, &low, &high);
		for (size_t j = 0; j < placed[i].n; j++)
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
	free(placed);
}

static size_t count_new_partitions(const struct autoadmin *a, const struct table *t, size_t splits)
{
	size_t nodes = 0;

	if (a->options.one_partition)
		return 1;
	for (size_t i = 0; i < a->nodes->n; i++)
		nodes += is_active_and_up(a->nodes->v[i]);
	return placement_like_source(placement_partitions(t, &a->options.figures, a->state->partitions, nodes), splits);
}

/*
 * The zone of the catalogue's only replica, as long as the cluster cannot grow; else NULL.  A table in a second zone
 * would be one more host whose death stops requests.
 */
static const char *only_zone(const struct autoadmin *a)
{
	const struct replica_report *s = replicas_newest(a, a->state->catalogue.group);
	const struct autoadmin_node *n = s != NULL && s->nmembers == 1 ? nodes_find(a, s->member[0]) : NULL;

	if (n == NULL || n->wanted != NODE_ACTIVE ||
	    nodes_count_zones(a, is_active_and_up, PARTITION_REPLICAS) == PARTITION_REPLICAS)
		return NULL;
	return n->zone;
}

static bool is_active(const struct autoadmin_node *n)
{
	return is_active_and_up(n) || is_active_and_down(n);
}

/* A replica in each of three zones, or in all if there are fewer.  The others follow when there are (growth.h). */
static enum result place_table(struct autoadmin *a, const struct table *t, size_t splits, struct bytes *out)
{
	struct candidates *c = mem_new(sizeof *c);
	const char *only = only_zone(a);
	size_t parts = count_new_partitions(a, t, splits);
	size_t zones = only != NULL ? 1 : nodes_count_zones(a, is_active, PARTITION_REPLICAS);
	struct buf partitions = { 0 };
	enum result r = RESULT_OK;

	if (zones == 0 || !find_candidates(a, parts, zones, only, c)) {
		r = c->full ? RESULT_LIMIT : RESULT_UNAVAILABLE;
	} else {
		place_partitions_on(c->v, c->n, parts, &a->changes->next, &partitions);
		*out = bytes_copy(buf_view(&partitions));
	}
	buf_fini(&partitions);
	free(c);
	return r;
}

enum result tables_make(struct autoadmin *a, struct catalogue_write *w, struct bytes asked, struct tables_new *new,
                        struct table *t, const char **text)
{
	struct value name;
	enum result r;

	*t = (struct table){ 0 };
	*text = "the table's definition is malformed";
	if (!item_get(asked, BYTES_LIT("TableName"), &name) || name.tag != ITEM_S)
		return RESULT_INVALID;
	a->changes->next.table++;
	if (!complete_definition(a, asked, name.body, t) ||
	    !tables_index_number(t, BYTES_NONE, level_reach(a), autoadmin_wall_ms(a)))
		return RESULT_INVALID;
	assert(new->n < ARRAY_LEN(new->v));
	r = place_table(a, t, new->n == 0 ? new->splits : 0, &new->v[new->n].partitions);
	*text = r == RESULT_LIMIT ? "Subscriber limit exceeded: the nodes have no room for more partitions"
	                          : "too few zones have a node that is up";
	if (r != RESULT_OK)
		return r;
	new->v[new->n].definition = bytes_copy(t->definition);
	state_put_table(a, w, t->name, t->definition, new->v[new->n].partitions, "attribute_not_exists(pk)");
	new->n++;
	return RESULT_OK;
}

enum result tables_make_indexes(struct autoadmin *a, struct catalogue_write *w, const struct table *t,
                                struct tables_new *new, const char **text)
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

void tables_make_done(struct autoadmin *a, struct tables_new *new)
{
	for (size_t i = 0; i < new->n; i++) {
		struct autoadmin_table *t = state_add_table(a, new->v[i].definition, new->v[i].partitions);

		if (t == NULL)
			continue;
		t->checked = t->made = true;
		state_mark_due(a, t);
	}
}
