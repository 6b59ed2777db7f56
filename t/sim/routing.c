/*
 * memds, with its real map, and what clients learn from it.  All that the map takes must have been chosen in the
 * catalogue, and no table goes back to an earlier version while the process lives.
 */
#include <stdlib.h>

#include "control.h"
#include "cmd/ddb-memds/map.h"
#include "base/mem.h"
#include "data/attr.h"
#include "data/table.h"

struct routing {
	struct map *map;
	uint32_t life;
	struct told {
		const char *name; /* of audit.c */
		uint64_t version;
	} told[SIM_MODELS_MAX];
	size_t ntold;
	uint64_t cached; /* the version of the main table that clients have */
};

void routing_init(struct sim *s)
{
	s->routing = mem_new(sizeof *s->routing);
	s->routing->map = map_new();
}

void routing_fini(struct sim *s)
{
	map_free(s->routing->map);
	free(s->routing);
}

uint32_t routing_life(const struct sim *s)
{
	return s->routing->life;
}

void routing_restart(struct sim *s)
{
	struct routing *r = s->routing;

	world_say(s, "memds: starts again");
	s->count.memds_restarts++;
	map_free(r->map);
	*r = (struct routing){ .map = map_new(), .life = r->life + 1, .cached = r->cached };
}

/* --- what autoadmin says ------------------------------------------------------------------------------------------ */

static struct told *told_of(struct sim *s, struct bytes name)
{
	struct routing *r = s->routing;
	const struct audit_table *t;

	for (size_t i = 0; i < r->ntold; i++)
		if (bytes_is(name, r->told[i].name))
			return &r->told[i];
	for (size_t i = 0; (t = audit_row(s, i)) != NULL && r->ntold < SIM_MODELS_MAX; i++)
		if (bytes_is(name, t->name)) {
			r->told[r->ntold] = (struct told){ t->name, 0 };
			return &r->told[r->ntold++];
		}
	world_fail(s, "memds: is told of a table %.*s, which the catalogue never had", (int)name.n,
	           (const char *)name.p);
}

/* The IndexVersion with which the table got the stream that it has in t. */
static uint64_t stream_since(const struct sim *s, const struct audit_table *t)
{
	struct bytes label = attr_string(t->definition, "LatestStreamLabel");
	const struct audit_table *row = audit_row(s, 0);

	while (row->id != t->id || !bytes_eq(attr_string(row->definition, "LatestStreamLabel"), label))
		row++;
	return attr_number(row->definition, "IndexVersion");
}

/* Routers send writes to a table as soon as memds has it, and report its stream as ENABLED unless it is marked. */
static void check_stream(struct sim *s, const struct audit_table *t)
{
	if (!attr_has(t->definition, "StreamSpecification") || attr_has(t->definition, TABLE_STREAM_ENABLING))
		return;
	for (const struct model_group *g = s->group; g < s->group + s->nmodels; g++)
		if (g->table == t->id && (model_lives(g) || audit_has(t, g->id)) && g->indexes < stream_since(s, t))
			world_fail(s, "memds: gets table %s before group %llu has begun its stream", t->name, U(g->id));
}

static void check_table(struct sim *s, const struct msg_map_table *m)
{
	const struct audit_table *row = audit_version(s, m->name, m->version), *now = audit_table(s, m->name);
	struct told *told = told_of(s, m->name);

	if (m->version < told->version)
		world_fail(s, "memds: table %s goes back from version %llu to %llu", told->name, U(told->version),
		           U(m->version));
	told->version = m->version;
	if (m->definition.n == 0 && now != NULL && now->version <= m->version)
		world_fail(s, "memds: is told that table %s is deleted, and the catalogue has it", told->name);
	if (m->definition.n > 0 &&
	    (row == NULL || !bytes_eq(row->definition, m->definition) || !bytes_eq(row->partitions, m->partitions)))
		world_fail(s, "memds: gets a version %llu of table %s that the catalogue never had", U(m->version),
		           told->name);
	if (m->definition.n > 0)
		check_stream(s, row);
	s->count.pushes++;
}

static enum map_result take(struct sim *s, uint64_t conn, unsigned type, struct bytes body)
{
	struct map *map = s->routing->map;
	struct msg_map_complete complete;
	struct msg_map_table table;
	struct msg_map_nodes nodes;
	enum map_result r;

	if (type == MSG_map_nodes && msg_get_map_nodes(body, &nodes, MSG_VERSION))
		return map_nodes(map, conn, &nodes);
	if (type == MSG_map_complete && msg_get_map_complete(body, &complete, MSG_VERSION))
		return map_complete(map, conn, &complete);
	if (type != MSG_map_table || !msg_get_map_table(body, &table, MSG_VERSION))
		return MAP_BAD;
	r = map_table(map, conn, &table);
	if (r == MAP_OK)
		check_table(s, &table);
	return r;
}

static void acknowledge(struct sim *s, enum map_result r, struct buf *out)
{
	struct map_state state = map_state(s->routing->map);
	struct msg_map_ack ack = { .complete = state.complete, .epoch = state.epoch };

	ack.result = r == MAP_OK ? RESULT_OK : r == MAP_FENCED ? RESULT_FENCED : RESULT_INVALID;
	msg_put_map_ack(out, &ack, MSG_VERSION);
}

/*
 * The map may refuse a table that a deposed autoadmin sends as malformed, since its groups are another table's by now.
 */
static bool is_deposed(const struct sim *s, struct bytes body)
{
	return body.n >= 8 && load_u64(body.p) < map_state(s->routing->map).epoch;
}

void routing_event(struct sim *s, const struct sim_event *e)
{
	struct bytes body = { e->packet->body, e->packet->n };
	bool asks = e->packet->type == MSG_lookup;
	struct msg_lookup lookup;
	struct buf b = { 0 };

	if (e->life != s->routing->life)
		return;
	if (asks && msg_get_lookup(body, &lookup, MSG_VERSION)) {
		map_route(s->routing->map, &lookup, &b);
	} else {
		enum map_result r = take(s, e->a, e->packet->type, body);

		if (r == MAP_BAD && !is_deposed(s, body))
			world_fail(s, "memds: refuses what autoadmin says as malformed");
		acknowledge(s, r, &b);
	}
	admin_answer(s, ADMIN_MEMDS, e->a, e->b, asks ? MSG_route : MSG_map_ack, buf_view(&b));
	buf_fini(&b);
}

/* --- what clients ask --------------------------------------------------------------------------------------------- */

/* route is a view of b. */
static void look_up(struct sim *s, const char *table, struct buf *b, struct msg_route *route)
{
	buf_clear(b);
	map_route(s->routing->map, &(struct msg_lookup){ .table = bytes_str(table), .limit = SIM_MODELS_MAX }, b);
	if (!msg_get_route(buf_view(b), route, MSG_VERSION))
		world_fail(s, "memds: an answer that cannot be read");
}

static void find_home(struct sim *s, const struct model_group *g, struct bytes partitions)
{
	struct sim_key key = model_key(g, 0);
	struct msg_partition p;
	struct bytes part;

	while (msg_list_next(&partitions, &part) && msg_get_partition(part, &p, MSG_VERSION))
		if (p.high.n == 0 || bytes_cmp(sim_key_view(&key), p.high) < 0)
			break;
	if (g->id == 0 || s->home[g->index] != g->id) /* a node may have told of the split before memds */
		s->home[g->index] = p.group;
	if (!s->serving && machine_of(s, p.leader) != NULL)
		s->believed[g->index] = machine_of(s, p.leader)->index;
	if (s->indexed && g->indexes == 0)
		world_fail(s, "memds: has the main table before its group %llu maintains the indexes", U(p.group));
}

void routing_look_up(struct sim *s)
{
	struct msg_route route;
	struct buf b = { 0 };

	look_up(s, SCHEMA_MAIN, &b, &route);
	if (route.result == RESULT_OK && route.table_version > s->routing->cached) {
		s->routing->cached = route.table_version;
		for (unsigned i = 0; i < s->nbases; i++)
			find_home(s, &s->group[i], route.partitions);
		if (!s->serving)
			s->phase_steps = s->serving_steps = s->steps;
		s->serving = true;
	}
	buf_fini(&b);
}

bool routing_settled(struct sim *s, const char **why)
{
	struct map_state state = map_state(s->routing->map);
	const struct audit_table *t;
	struct msg_route route;
	struct buf b = { 0 };
	size_t tables = 0;
	bool same = state.complete;

	for (size_t i = 0; same && (t = audit_row(s, i)) != NULL; i++)
		if (t->current) {
			look_up(s, t->name, &b, &route);
			same = route.result == RESULT_OK && route.table_version == t->version;
			tables++;
		}
	buf_fini(&b);
	*why = "memds has other tables than the catalogue";
	return same && tables == state.tables;
}
