#include "units.h"

#include <stdlib.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/locate.h"
#include "calls/rpc_admin.h"
#include "data/catalogue.h"
#include "data/global.h"
#include "data/index.h"
#include "data/ledger.h"
#include "replicas.h"

static struct unit *add_unit(struct units *u, struct state_part is, const char *table, uint64_t group)
{
	if ((u->n & (u->n - 1)) == 0) /* full, at every power of two */
		u->v = mem_resize(u->v, (u->n > 0 ? 2 * u->n : 1) * sizeof *u->v);
	u->v[u->n] = (struct unit){ .is = is, .table = mem_str_or_null(table), .group = group };
	return &u->v[u->n++];
}

static int add_table(struct scrub *s, struct units *u, const char *name);

/* The rows of global indexes are in tables of their own. */
static int add_indexes(struct scrub *s, struct units *u, struct bytes definition)
{
	struct index_set set;
	int code = 0;

	if (!index_set_init(&set, definition))
		return 0;
	for (size_t i = 0; i < set.n && code == 0; i++)
		if (!set.v[i].local && set.v[i].table.n > 0 && set.v[i].status != INDEX_DELETING) {
			char *name = mem_fmt("%.*s", BYTES_ARG(set.v[i].table));

			code = add_table(s, u, name);
			free(name);
		}
	index_set_fini(&set);
	return code;
}

static bool is_global(const struct table *t)
{
	struct global g;

	return global_init(&g, t->definition) && global_is(&g);
}

/* A table that was dropped meanwhile is not an error. */
static int add_table(struct scrub *s, struct units *u, const char *name)
{
	struct location p;
	enum result r = locate_table(s->link, &s->cluster, name, &p);
	bool regions = s->level == SCRUB_REGIONS;
	size_t parts;
	int code = 0;

	if (r == RESULT_NO_TABLE)
		return 0;
	if (r != RESULT_OK) {
		log_err("table %s: the cluster does not respond; see `ddb status`", name);
		return DDB_EXIT_UNAVAILABLE;
	}
	parts = !regions || is_global(&p.table) ? p.parts : 0;
	for (size_t i = 0; i < parts; i++)
		add_unit(u,
		         (struct state_part){ .table = p.table.id,
		                              .low = bytes_copy_or_none(p.part[i].low),
		                              .high = bytes_copy_or_none(p.part[i].high) },
		         name, p.part[i].group);
	if (name[0] != '#' && !regions) /* each region derives its indexes by itself */
		code = add_indexes(s, u, p.table.definition);
	locate_fini(&p);
	return code;
}

static int add_tables(struct scrub *s, struct units *u)
{
	struct buf answer = { 0 };
	struct msg_admin_done m;
	int code = 0;

	if (rpc_admin_ask(s->link, &s->cluster, admin_archived(BYTES_NONE, BYTES_LIT(ADMIN_ALL)), &answer, &m) !=
	    RESULT_OK) {
		log_err("cannot get the list of tables from ddb-autoadmin; see `ddb status`");
		code = DDB_EXIT_UNAVAILABLE;
	}
	for (struct msg_listed_table t = { .next = m.body };
	     code == 0 && !scrub_must_stop(s) && admin_archived_answer(t.next, &t);) {
		char *text = mem_copy(t.name.p, t.name.n);

		code = add_table(s, u, text);
		free(text);
	}
	buf_fini(&answer);
	return code;
}

static int units_by_time(const void *pa, const void *pb)
{
	const struct unit *a = pa, *b = pb;

	if (a->is.time != b->is.time)
		return a->is.time < b->is.time ? -1 : 1;
	return (a->table != NULL) - (b->table != NULL); /* stores first: a damaged disk explains other findings */
}

/* Removes dropped tables and nodes from the state, and gives each unit the time of its last verification. */
static void match(struct scrub *s, struct units *u)
{
	struct state_part *all = mem_new((u->n + s->cluster.nodes_n) * sizeof *all + 1);
	size_t n = 0;

	for (size_t i = 0; i < u->n; i++)
		all[n++] = u->v[i].is;
	for (size_t i = 0; i < s->cluster.nodes_n; i++)
		all[n++] = (struct state_part){ .node = s->cluster.nodes[i].name };
	state_sort(all, n);
	state_keep(&s->state, all, n);
	free(all);
	for (size_t i = 0; i < u->n; i++)
		u->v[i].is.time = state_time(&s->state, &u->v[i].is, &u->v[i].is.bytes);
	if (u->n > 0)
		qsort(u->v, u->n, sizeof *u->v, units_by_time);
}

int units_find(struct scrub *s, struct units *out)
{
	bool disks = s->level == SCRUB_DISK || s->level == SCRUB_REFERENCE;
	int code = 0;

	*out = (struct units){ .n = 0 };
	for (size_t i = 0; disks && i < s->cluster.nodes_n; i++)
		add_unit(out, (struct state_part){ .node = mem_str(s->cluster.nodes[i].name) }, NULL, 0);
	if (s->level != SCRUB_REGIONS) {
		add_unit(out, (struct state_part){ .table = CATALOGUE_TABLE }, REPLICAS_CATALOGUE, CATALOGUE_GROUP);
		code = add_table(s, out, LEDGER_TABLE);
	}
	if (code == 0)
		code = add_tables(s, out);
	if (code == 0 && scrub_must_stop(s))
		code = DDB_EXIT_INCOMPLETE;
	if (code == 0)
		match(s, out);
	return code;
}

void units_fini(struct units *u)
{
	for (size_t i = 0; i < u->n; i++) {
		free(u->v[i].is.node);
		free((void *)u->v[i].is.low.p);
		free((void *)u->v[i].is.high.p);
		free(u->v[i].table);
	}
	free(u->v);
	*u = (struct units){ .n = 0 };
}
