#include "rescue/rescue.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/catalogue.h"
#include "encryption.h"
#include "home/home.h"
#include "home/files/home_leftovers.h"
#include "home/home_rescue.h"
#include "rescue/rescue_impl.h"

#define LOG_FOUND "wal.found" /* the logs of a working copy: as the node has left it; */
#define LOG_ALONE "wal.alone" /* with each replica alone in its group; */
#define LOG_NEW "wal"         /* with only the groups that are kept */

/* --- 1. the logs as they were found */

static void close_survivor(struct survivor *s)
{
	survivor_close(s);
	identity_close(&s->id);
	free(s->dir);
	free(s->lone_store);
}

/* These two return an exit code.  *lost: the node is of no use. */
static int open_with_log(struct rescue *r, struct survivor *s, const struct cluster_node *line, bool *lost)
{
	int code = identity_open(&s->id, r->home, line->name, r->old.id);

	*lost = !s->id.used || s->id.number != line->number;
	if (code == 0)
		code = encryption_prepare(r->home, r->old.level, &s->id, &s->key);
	if (code == 0 && !*lost &&
	    !(survivor_copy(s, LOG_FOUND, "store") && survivor_verify(s, rescue_report_damaged, r) &&
	      survivor_open(s, LOG_FOUND, &r->old, lost)) &&
	    !*lost)
		code = DDB_EXIT_IO;
	return code;
}

static int open_without_log(struct rescue *r, struct survivor *s, const struct cluster_node *line, bool *lost)
{
	int code = identity_lock(&s->id, r->home, line->name);
	char *identity, *store = home_leftovers_last_store(s->id.dir, &identity);

	if (code == 0 && store != NULL)
		code = identity_read(&s->id, identity, r->old.id);
	*lost = !s->id.used || s->id.number != line->number;
	if (code == 0)
		code = encryption_prepare(r->home, r->old.level, &s->id, &s->key);
	if (code == 0 && !*lost &&
	    !(survivor_copy(s, NULL, store) && survivor_verify(s, rescue_report_damaged, r) && survivor_open_store(s)))
		code = DDB_EXIT_IO;
	s->lone_store = store;
	free(identity);
	return code;
}

/* For the survivors from `first` on.  One is of no use if no catalogue describes any of its groups. */
static bool replace_logs(struct rescue *r, size_t first)
{
	bool lost;

	for (struct survivor *s = r->survivor + first; s < r->survivor + r->nsurvivors; s++) {
		const struct alone_log *out = survivor_begin_log(s, LOG_FOUND, r->old.id);

		if (out == NULL)
			return false;
		rescue_store_describe(r, s, out);
		survivor_end_log(s);
	}
	for (size_t i = first; i < r->nsurvivors; i++) /* an open one must not move */
		survivor_close(&r->survivor[i]);
	for (size_t i = first; i < r->nsurvivors; i += !lost) {
		struct survivor *s = &r->survivor[i];

		if (!survivor_open(s, LOG_FOUND, &r->old, &lost) && !lost)
			return false;
		if (lost) {
			survivor_close(s);
			if (!survivor_remove(s, ""))
				return false;
			close_survivor(s);
			memmove(s, s + 1, (--r->nsurvivors - i) * sizeof *s);
		} else {
			rescue_report_lost_log(r, s, s->lone_store);
		}
	}
	return true;
}

static int open_survivor(struct rescue *r, const struct cluster_node *line, bool with_log)
{
	struct survivor *s = &r->survivor[r->nsurvivors];
	struct rescue_list *damaged = &r->report.damaged, before = *damaged;
	bool lost;
	int code;

	*s = (struct survivor){ .name = line->name,
		                .level = r->old.level,
		                .dir = mem_fmt("%s/node-%s/" HOME_RESCUE, r->home, line->name) };
	code = (with_log ? open_with_log : open_without_log)(r, s, line, &lost);
	if (code == 0 && !lost) {
		r->nsurvivors++;
		return 0;
	}
	survivor_close(s);
	if (code == 0 && !survivor_remove(s, ""))
		code = DDB_EXIT_IO;
	close_survivor(s);
	damaged->n = before.n; /* its store may be verified once more, without the log */
	damaged->json.n = before.json.n;
	damaged->text.n = before.text.n;
	return code;
}

/* Would the group serve again if the survivors were simply started? */
static bool recovers(uint64_t group, struct alone_nodes nodes)
{
	struct safety_partition p;

	alone_describe(group, nodes, &p);
	return safety_recovers(&p);
}

/* An entry has whole items, so it can do without earlier ones.  But it has only the changes of their local indexes. */
static bool write_alone(struct rescue *r, struct survivor *s, const struct alone_log *out, struct group *g,
                        struct alone_nodes nodes)
{
	struct index_set set;
	bool ok = survivor_indexes(s, g, &set);
	struct alone_gap gap = { .may_skip = set.locals == 0 && group_has_rows(g) };

	index_set_fini(&set);
	ok = ok && alone_write(out, s->node, g, nodes, &gap);
	if (gap.entries + gap.unread > 0)
		MEM_PUSH(r->gap, r->ngaps, (struct rescue_gap){ group_id(g), s, gap });
	return ok;
}

/* The logs from which s takes entries.  That of a lone store has made-up ones, which are for no other. */
static struct alone_nodes sources_of(const struct rescue *r, const struct survivor *s)
{
	struct alone_nodes nodes = { 0 };

	MEM_PUSH(nodes.v, nodes.n, s->node);
	for (const struct survivor *other = r->survivor; other < r->survivor + r->nsurvivors; other++)
		if (other != s && other->lone_store == NULL)
			MEM_PUSH(nodes.v, nodes.n, other->node);
	return nodes;
}

static void note_if_orphan(struct rescue *r, const struct group *g)
{
	for (size_t i = 0; i < r->nsurvivors; i++) {
		const struct group *other = replica_find(r->survivor[i].node, group_id(g));

		if (other != NULL && alone_has_rows(other))
			return;
	}
	MEM_PUSH(r->orphan, r->norphans,
	         (struct rescue_orphan){ group_table(g), alone_count_entries(g), bytes_copy(group_low(g)) });
}

static bool write_alone_logs(struct rescue *r)
{
	bool ok = true;

	for (struct survivor *s = r->survivor; ok && s < r->survivor + r->nsurvivors; s++) {
		const struct alone_log *out = survivor_begin_log(s, LOG_ALONE, r->new.id);
		struct alone_nodes nodes = sources_of(r, s);

		ok = out != NULL;
		for (struct group *g = NULL; ok && (g = replica_next(s->node, g)) != NULL;)
			if (alone_has_rows(g)) {
				r->has_stuck_group |= !recovers(group_id(g), nodes);
				ok = write_alone(r, s, out, g, nodes);
			} else {
				note_if_orphan(r, g);
			}
		if (out != NULL)
			survivor_end_log(s);
		free(nodes.v);
	}
	return ok;
}

/* --- 2. each replica alone */

struct rescue_group *rescue_find_group(const struct rescue *r, uint64_t id)
{
	for (size_t i = 0; i < r->ngroups; i++)
		if (r->group[i].id == id)
			return &r->group[i];
	return NULL;
}

/* better: a replica replaces one of its group that is less advanced. */
static void note_groups(struct rescue *r, struct survivor *s, bool better)
{
	const uint64_t made_up = s->lone_store != NULL ? ALONE_END_ENTRIES : 0;

	for (struct group *g = NULL; (g = replica_next(s->node, g)) != NULL;) {
		const struct rescue_group ours = {
			.id = group_id(g), .on = s, .slot = group_chosen(g) - made_up, .time = group_clock(g)
		};
		struct rescue_group *known = rescue_find_group(r, ours.id);

		if (known == NULL)
			MEM_PUSH(r->group, r->ngroups, ours);
		if (known == NULL || !better)
			continue;
		MEM_PUSH(r->spare, r->nspares, ours.slot > known->slot ? *known : ours);
		if (ours.slot > known->slot)
			*known = ours;
	}
}

static bool has_whole_change_log(const struct rescue_group *g)
{
	return alone_has_whole_change_log(g->on->node, replica_find(g->on->node, g->id));
}

/*
 * Replicas of the same slot fill each other's holes, but a group keeps the change log of only one.  That of a new
 * member may be incomplete, while a former member has all records.
 */
static void prefer_whole_change_logs(struct rescue *r)
{
	for (struct rescue_group *spare = r->spare; spare < r->spare + r->nspares; spare++) {
		struct rescue_group *chosen = rescue_find_group(r, spare->id), was = *chosen;

		if (spare->slot == chosen->slot && has_whole_change_log(spare) && !has_whole_change_log(chosen)) {
			*chosen = *spare;
			*spare = was;
		}
	}
}

static int by_id(const void *a, const void *b)
{
	const struct rescue_group *x = a, *y = b;

	return (x->id > y->id) - (x->id < y->id);
}

/* The groups are noted before they run, and write entries of their own.  Running may still carry out a split. */
static bool run_alone(struct rescue *r)
{
	bool lost;

	for (struct survivor *s = r->survivor; s < r->survivor + r->nsurvivors; s++) {
		survivor_close(s);
		if (!survivor_remove(s, LOG_FOUND) || !survivor_open(s, LOG_ALONE, &r->new, &lost))
			return false;
		note_groups(r, s, true);
	}
	for (struct survivor *s = r->survivor; s < r->survivor + r->nsurvivors; s++) {
		if (!survivor_settle(s))
			return false;
		note_groups(r, s, false);
	}
	prefer_whole_change_logs(r);
	if (r->ngroups > 0)
		qsort(r->group, r->ngroups, sizeof *r->group, by_id);
	for (struct rescue_group *g = r->group; g < r->group + r->ngroups; g++) {
		g->g = replica_find(g->on->node, g->id);
		r->time = g->time > r->time ? g->time : r->time;
	}
	for (const struct rescue_gap *p = r->gap; p < r->gap + r->ngaps; p++) {
		struct rescue_group *g = rescue_find_group(r, p->group);

		if (g == NULL || g->on != p->on)
			continue;
		if (p->is.entries > 0)
			g->time = p->is.time;
		g->left_out = p->is.unread + (p->is.may_skip ? 0 : p->is.entries);
	}
	r->catalogue = rescue_find_group(r, CATALOGUE_GROUP);
	return true;
}

/* Recovery reads the system rows and the locks that the holes have hidden. */
static bool close_holes(struct rescue *r)
{
	bool lost;

	if (!rescue_holes_close(r))
		return true;
	for (struct survivor *s = r->survivor; s < r->survivor + r->nsurvivors; s++) {
		survivor_close(s);
		if (!survivor_open(s, LOG_ALONE, &r->new, &lost) || !survivor_settle(s))
			return false;
	}
	for (struct rescue_group *g = r->group; g < r->group + r->ngroups; g++)
		g->g = replica_find(g->on->node, g->id);
	return true;
}

/* --- 3. the new files */

static void write_empty_groups(const struct rescue *r, const struct alone_log *out)
{
	for (const struct rescue_table *t = r->table; t < r->table + r->ntables; t++)
		for (const struct rescue_range *p = t->range; p < t->range + t->nranges; p++)
			if (p->from == NULL)
				alone_write_stored(out, p->group,
				                   &(struct msg_group_desc){ .table = t->t.id,
				                                             .schema = t->t.schema,
				                                             .low = p->low,
				                                             .high = p->high },
				                   &(struct store_meta){ .clock = r->time });
}

/* At its start the node drops the rows of the groups that its log lacks. */
static bool write_new_log(struct rescue *r, struct survivor *s)
{
	const struct alone_log *out = survivor_settle(s) ? survivor_begin_log(s, LOG_NEW, r->new.id) : NULL;
	bool ok = out != NULL;

	for (const struct rescue_group *g = r->group; ok && g < r->group + r->ngroups; g++)
		if (g->kept && g->on == s)
			ok = alone_write(out, s->node, g->g, (struct alone_nodes){ &s->node, 1 },
			                 &(struct alone_gap){ 0 });
	if (ok && s == r->catalogue->on)
		write_empty_groups(r, out);
	if (out != NULL)
		survivor_end_log(s);
	return ok;
}

static bool finish_copy(struct rescue *r, struct survivor *s)
{
	struct identity id = s->id;
	bool ok;

	survivor_close(s);
	id.dir = s->dir;
	memcpy(id.cluster, r->new.id, sizeof id.cluster);
	id.keys = (struct key_tally){ 0 };
	key_tally_merge(&id.keys, &s->id.keys);
	ok = survivor_remove(s, LOG_ALONE) && identity_add_key(&id, s->key) == 0 && identity_save(&id) == 0;
	key_tally_fini(&id.keys);
	return ok;
}

static bool write_files(struct rescue *r, const char *stage)
{
	bool ok = rescue_tx_settle(r) && rescue_catalogue_rewrite(r);

	for (size_t i = 0; ok && i < r->nsurvivors; i++)
		ok = write_new_log(r, &r->survivor[i]);
	for (size_t i = 0; ok && i < r->nsurvivors; i++)
		ok = finish_copy(r, &r->survivor[i]);
	return ok && cluster_save(stage, &r->new) == 0 && rescue_report_save(r);
}

static const struct survivor *survivor_named(const struct rescue *r, const char *name)
{
	for (size_t i = 0; i < r->nsurvivors; i++)
		if (strcmp(r->survivor[i].name, name) == 0)
			return &r->survivor[i];
	return NULL;
}

/* As a rule another zone has replicas of the same partitions.  The other nodes of its own zone do not. */
static bool is_store_needed(const struct rescue *r, const struct cluster_node *line)
{
	for (const struct survivor *s = r->survivor; s < r->survivor + r->nsurvivors && !r->uses_all_stores; s++)
		if (s->lone_store == NULL && strcmp(cluster_node(&r->old, s->name)->zone, line->zone) != 0)
			return false;
	return survivor_named(r, line->name) == NULL;
}

static int open_each(struct rescue *r, bool with_log)
{
	int code = 0;

	for (const struct cluster_node *n = r->old.nodes; code == 0 && n < r->old.nodes + r->old.nodes_n; n++)
		if (cluster_node(&r->new, n->name) != NULL && (with_log || is_store_needed(r, n)))
			code = open_survivor(r, n, with_log);
	return code;
}

/* A node that is of no use leaves the new cluster file, unless it is a host's first.  Both files have one order. */
static int open_survivors(struct rescue *r)
{
	size_t with_logs;
	int code;

	r->survivor = mem_new(r->old.nodes_n * sizeof *r->survivor);
	code = open_each(r, true);
	with_logs = r->nsurvivors;
	if (code == 0)
		code = open_each(r, false);
	if (code == 0 && !replace_logs(r, with_logs))
		code = DDB_EXIT_IO;
	for (size_t i = 0, kept = 0; code == 0 && i < r->old.nodes_n; i++) {
		const char *name = r->old.nodes[i].name;
		const struct survivor *s = survivor_named(r, name);

		if (s != NULL) {
			r->new.nodes[kept++].incarnation = s->id.incarnation;
		} else if (cluster_node(&r->new, name) != NULL) {
			log_warn("node %s is left out of the rescue: its log is missing, or has lost records", name);
			r->has_unused_store |= !r->uses_all_stores && !is_store_needed(r, &r->old.nodes[i]);
			if (cluster_host(&r->new, name) != NULL)
				kept++;
			else
				cluster_remove_node(&r->new, name);
		}
	}
	return code;
}

#define AGAIN_WITH_ALL_STORES (-1) /* in place of an exit code */

static int run(struct rescue *r, const char *home, const char *stage)
{
	int code = open_survivors(r);
	bool has_catalogue;

	if (code != 0)
		return code;
	if (!write_alone_logs(r) || !run_alone(r) || !close_holes(r))
		return DDB_EXIT_IO;
	has_catalogue = r->catalogue != NULL && r->catalogue->lost == NULL;
	if (has_catalogue && (code = rescue_plan_make(r)) != 0)
		return code;
	if (r->has_unused_store && (!has_catalogue || r->report.lost.n > 0))
		return AGAIN_WITH_ALL_STORES;
	if (!has_catalogue) {
		log_err("no node of %s has an intact replica of the catalogue, which defines the tables; rescue "
		        "another host, or restore the archive with `ddb-archive recover`; `ddb-node --rows "
		        "%s/node-NAME` prints the items that can still be read",
		        home, home);
		return DDB_EXIT_UNAVAILABLE;
	}
	if (!r->has_stuck_group && r->report.lost.n + r->report.lost_logs.n == 0 && !r->has_lost_rows) {
		log_err("the nodes of %s have a quorum and the rows of every partition, so nothing needs a rescue; "
		        "start them with `ddb up`",
		        home);
		return DDB_EXIT_NEGATIVE;
	}
	if (!write_files(r, stage))
		return DDB_EXIT_IO;
	return rescue_report_has_losses(&r->report) ? DDB_EXIT_INCOMPLETE : DDB_EXIT_DONE;
}

static int attempt(const char *home, bool uses_all_stores)
{
	char *stage = mem_fmt("%s/" HOME_RESCUE, home);
	struct rescue r = { .home = home, .uses_all_stores = uses_all_stores };
	int code = DDB_EXIT_USAGE;

	if (cluster_load(home, &r.old) == 0 && cluster_load(stage, &r.new) == 0)
		code = run(&r, home, stage);
	else
		log_err("%s: --rescue is for internal use; run `ddb rescue` instead", stage);
	for (size_t i = 0; i < r.nsurvivors; i++)
		close_survivor(&r.survivor[i]);
	for (size_t i = 0; i < r.ntables; i++) {
		table_fini(&r.table[i].t);
		free((void *)r.table[i].partitions.p);
		free(r.table[i].range);
	}
	for (size_t i = 0; i < r.ngroups; i++) {
		holes_drop(r.group[i].lost);
		holes_drop(r.group[i].outdated);
	}
	for (size_t i = 0; i < r.norphans; i++)
		free((void *)r.orphan[i].low.p);
	free(r.orphan);
	free(r.survivor);
	free(r.spare);
	free(r.group);
	free(r.gap);
	free(r.table);
	rescue_report_fini(&r.report);
	cluster_fini(&r.old);
	cluster_fini(&r.new);
	free(stage);
	return code;
}

int rescue_run(const char *home)
{
	int code;

	log_limit(LOG_LEVEL_WARN);
	code = attempt(home, false);
	if (code != AGAIN_WITH_ALL_STORES)
		return code;
	log_warn("some key ranges are missing on the usable nodes, so the rescue starts again, and also reads the "
	         "stores of nodes with an incomplete log; to exclude such a node, move its directory out of %s",
	         home);
	return attempt(home, true);
}
