#include "restore/recover_read.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "folder/folder.h"
#include "format/backup.h"
#include "format/inventory.h"
#include "format/object.h"
#include "restore/rejoin.h"

#define DELETION_US (60 * UINT64_C(1000000))   /* rounds may archive a table for so long after its final backup */
#define ATTEMPT_US (86400 * UINT64_C(1000000)) /* a cluster that has archived for longer was in service */

struct source {                  /* the folder of the lost cluster, or of a predecessor */
	struct predecessor link; /* `end` is UINT64_MAX for the lost cluster */
	struct recover_plan_table *v;
	size_t n;
	struct predecessor_origin *origin;
	size_t origins;
	bool is_unreadable, was_in_service;
	size_t lacking; /* tables that are left out because it is unreadable */
};

/* --- one folder --------------------------------------------------------------------------------------------------- */

/*
 * Format 1 does not record that a table was dropped, and a manifest does so a little later.  But a table with recovery
 * gets a SYSTEM backup first.  That is a proof only if the archive does not go on afterwards, because the deletion may
 * have failed.  And a replica that its peers have removed may have been kept as a plain table, if it was the last copy.
 */
static bool is_final_backup(const struct recover_plan_table *s, const struct inventory *i, struct bytes backup)
{
	uint64_t end = MAX(attr_number(backup, "Time"), attr_number(backup, "Finished"));

	return bytes_is(object_bytes(backup, "Type"), "SYSTEM") && s->recovery &&
	       s->coverage.time <= end + (s->coverage.followed ? 0 : DELETION_US) &&
	       !(rejoin_state(i->definition) == GLOBAL_GONE &&
	         rejoin_state(object_bytes(backup, "Definition")) == GLOBAL_DELETING);
}

/* Include backups that are marked as lost, because this repository may be an intact copy. */
static void add_backups(struct source *f, struct recover_plan_table *s, const struct inventory *i,
                        const struct records *backups)
{
	struct bytes last = ITEM_EMPTY;

	for (const struct record *b = backups->v; b < backups->v + backups->n; b++) {
		uint64_t time = attr_number(b->item, "Time");

		if (attr_number(b->item, "Table") != i->table || time == 0 || (f->link.is_fork && time > f->link.end))
			continue;
		MEM_PUSH(s->backup, s->backups, time);
		qsort(s->backup, s->backups, sizeof *s->backup, mem_order_u64);
		last = b->item;
		f->was_in_service |= bytes_is(object_bytes(last, "Type"), "USER");
	}
	if (s->name != NULL && is_final_backup(s, i, last))
		s->coverage.dropped = MAX(s->coverage.time, attr_number(last, "Time")) + 1;
}

/* Takes the coverage out of i. */
static struct recover_plan_table table_of(const struct archive *a, struct inventory *i)
{
	struct recover_plan_table s = { .name = i->definition.n > 0 ? mem_str(i->name) : NULL,
		                        .begins = inventory_created(i),
		                        .coverage = i->coverage,
		                        .is_archived = true,
		                        .global = rejoin_state(i->definition) <= GLOBAL_ACTIVE,
		                        .partial = rejoin_state(i->definition) == GLOBAL_CREATING };
	struct table t;

	i->coverage = (struct coverage){ .table = i->table };
	memcpy(s.cluster, a->id, PREDECESSOR_ID_DIGITS);
	if (i->definition.n > 0 && table_init(&t, i->definition)) {
		s.recovery = t.recovery;
		table_fini(&t);
	}
	return s;
}

/*
 * The first version wrote no floor.  And format 1 keeps its last round when recovery is turned off for the last table.
 */
static void complete_legacy(const struct archive *a, struct recover_plan_table *s)
{
	if (s->coverage.floor == 0 && s->coverage.dropped == 0 && s->coverage.ranges == 0)
		s->coverage.floor = s->begins;
	s->coverage.followed &= s->recovery || a->archives_all;
}

/*
 * Limit the times of the tables by their intents.  Of a predecessor only those times count that it had when it was
 * linked.  Its tables also keep the common time that they had then, at which its successor may have got some of them.
 */
static int limit_times(struct archive *lost, const struct recover_plan *p, struct source *f)
{
	uint64_t end = UINT64_MAX, common;
	int code = f->link.end < end ? predecessor_limit_by(lost, &f->link, &end) : 0;

	recover_plan_follow(f->v, f->n);
	for (struct recover_plan_table *s = f->v; s < f->v + f->n; s++) {
		struct coverage *c = &s->coverage;

		if (!p->inexact) {
			s->whole = coverage_merge_intents(c).common;
			c->time = MIN(c->time, coverage_merge_intents(c).own);
		}
		if (c->followed || f->link.is_fork)
			c->time = MIN(c->time, end);
		if (c->dropped > end && f->link.is_fork)
			c->dropped = 0;
	}
	common = recover_plan_common_time(f->v, f->n);
	for (struct recover_plan_table *s = f->v; s < f->v + f->n && f->link.end < UINT64_MAX && !p->apart; s++)
		if (s->coverage.followed && recover_plan_latest(s, common) == common)
			s->coverage.time = common;
	return code;
}

static struct recover_plan_table *find_by_id(const struct source *f, uint64_t table)
{
	for (size_t i = 0; i < f->n; i++)
		if (f->v[i].coverage.table == table)
			return &f->v[i];
	return NULL;
}

static void report_backups(struct recover_plan *p, const struct source *f, const struct records *backups)
{
	for (const struct record *b = backups->v; b < backups->v + backups->n; b++) {
		const struct recover_plan_table *x = find_by_id(f, attr_number(b->item, "Table"));
		struct bytes name = object_bytes(b->item, "TableName");
		bool is_wanted = p->names_n == 0;

		for (size_t i = 0; i < p->names_n; i++)
			is_wanted |= bytes_is(name, p->names[i]);
		if (b->code != 0)
			log_err("backup %s: %s", b->id, b->why);
		else if (is_wanted && attr_number(b->item, "Time") > 0 && (x == NULL || x->name == NULL))
			log_err("table %.*s has the backup %s, but its definition is damaged or missing",
			        BYTES_ARG(name), b->id);
		else
			continue;
		p->incomplete = true;
	}
}

static int by_table(const void *x, const void *y)
{
	const struct recover_plan_table *s = x, *o = y;

	return mem_order_u64(&s->coverage.table, &o->coverage.table);
}

static void add_origins(struct source *f)
{
	for (const struct predecessor_origin *o = f->origin; o < f->origin + f->origins; o++)
		if (find_by_id(f, o->table) == NULL)
			MEM_PUSH(f->v, f->n, (struct recover_plan_table){ .coverage.table = o->table });
	if (f->n > 0)
		qsort(f->v, f->n, sizeof *f->v, by_table);
}

static int read_source(struct archive *lost, struct recover_plan *p, struct source *f)
{
	struct archive a = predecessor_view(lost, f->link.id);
	struct records backups = { .n = 0 };
	struct inventory *all = NULL;
	struct folder_info info;
	size_t n = 0;
	int code = folder_info(&a, &info);

	if (code == 0 && (code = inventory_list(&a, &all, &n)) == 0 && (code = backup_list(&a, &backups)) == 0)
		code = predecessor_origins(&a, &f->origin, &f->origins);
	for (struct inventory *i = all; i < all + n; i++) {
		struct recover_plan_table s = table_of(&a, i);

		if (info.is_legacy)
			complete_legacy(&a, &s);
		add_backups(f, &s, i, &backups);
		s.coverage.followed &= s.coverage.dropped == 0;
		f->was_in_service |= s.coverage.floor > 0 && s.coverage.time > s.coverage.floor + ATTEMPT_US;
		MEM_PUSH(f->v, f->n, s);
	}
	if (code == 0)
		code = limit_times(lost, p, f);
	if (f->link.end == UINT64_MAX)
		report_backups(p, f, &backups);
	add_origins(f);
	records_fini(&backups);
	inventory_free(all, n);
	return code;
}

/* --- all folders -------------------------------------------------------------------------------------------------- */

struct sources {
	struct source *v; /* the lost cluster, and then its predecessors from the newest to the oldest */
	size_t n;
	struct recover_plan *p;
};

static int newest_source_first(const void *x, const void *y)
{
	return mem_order_u64(&((const struct source *)y)->link.end, &((const struct source *)x)->link.end);
}

/* The failure of an earlier archive, such as a missing key, does not keep the other tables back. */
static int read_sources(struct archive *lost, struct sources *all)
{
	struct predecessor_walk w = predecessor_walk_begin(lost);

	MEM_PUSH(all->v, all->n, (struct source){ .link.end = UINT64_MAX });
	memcpy(all->v->link.id, lost->id, PREDECESSOR_ID_DIGITS);
	while (predecessor_walk_next(&w))
		MEM_PUSH(all->v, all->n, (struct source){ .link = *w.link });
	qsort(all->v + 1, all->n - 1, sizeof *all->v, newest_source_first);
	if (w.code == 0)
		w.code = read_source(lost, all->p, all->v);
	for (struct source *f = all->v + 1; f < all->v + all->n && w.code == 0; f++) {
		struct archive view = predecessor_view(lost, f->link.id);
		bool exists;

		f->is_unreadable = folder_exists(&view, &exists) != 0 || !exists || read_source(lost, all->p, f) != 0;
	}
	return predecessor_walk_end(&w);
}

/* A table that is missing in a folder which can be read has expired. */
static void connect_origin(const struct sources *all, const struct source *own, const struct predecessor_origin *o)
{
	struct recover_plan_table *x = find_by_id(own, o->table);

	x->coverage.dropped = x->coverage.dropped > 0 ? x->coverage.dropped : o->dropped;
	for (struct source *f = all->v; f < all->v + all->n; f++) {
		if (strcmp(f->link.id, o->id) != 0 || f == own)
			continue;
		x->fork_end = f->link.is_fork ? f->link.end : UINT64_MAX;
		if (f->is_unreadable && find_by_id(f, o->from) == NULL)
			f->lacking += !x->is_archived && x->coverage.dropped == 0 && own == all->v;
		else if ((x->origin = find_by_id(f, o->from)) != NULL)
			x->has_origin = x->origin->is_continued = true;
	}
}

/* The cluster may have written after its fork and before its first snapshot, and no folder has those times. */
static bool is_after_fork(const struct recover_plan_table *x, uint64_t time)
{
	return x->is_archived && x->coverage.time > time && x->origin != NULL && time > x->fork_end;
}

/*
 * The table whose folder has that time: x, or one that it continues.  NULL: no folder has the table at all.
 */
static struct recover_plan_table *find_archived(const struct recover_plan *p, struct recover_plan_table *x,
                                                uint64_t time)
{
	struct recover_plan_table *found = NULL;
	bool is_cut = false;

	for (unsigned depth = 0; x != NULL && depth < PREDECESSOR_DEPTH_MAX; x = x->origin, depth++) {
		if (x->is_archived && (found == NULL || x->name != NULL))
			found = x;
		x->is_cut = is_cut;
		if (recover_plan_is_hopeless(p, x))
			is_cut = true;
		else if (recover_plan_latest(x, time) > 0 || recover_plan_backup(x, time) > 0 || is_after_fork(x, time))
			break;
	}
	return found;
}

static bool is_name_taken(const struct sources *all, const struct recover_plan_table *x, uint64_t time)
{
	for (const struct source *f = all->v; f < all->v + all->n; f++)
		for (const struct recover_plan_table *o = f->v; o < f->v + f->n && strcmp(f->link.id, x->cluster) != 0;
		     o++)
			if (o->is_taken && o->name != NULL && o->begins <= time && strcmp(o->name, x->name) == 0)
				return true;
	return false;
}

/*
 * head: a table that no later one continues.  is_had: the lost cluster had it, or was meant to get it.  The table
 * counts as dropped when its head was, whichever folder has its items.
 */
static void take_table(const struct sources *all, const struct source *f, struct recover_plan_table *head, bool is_had)
{
	uint64_t time = all->p->time > 0 ? all->p->time : UINT64_MAX;
	struct recover_plan_table *x = find_archived(all->p, head, time);

	if (x == NULL || (f != all->v && (x->name == NULL || is_name_taken(all, x, time))))
		return;
	if (is_had) {
		x->is_taken = true;
		x->coverage.dropped = head->coverage.dropped;
	} else if (head->coverage.dropped == 0 && all->p->names_n == 0) {
		log_warn("table %s is not recovered, because it is only in the archive of a predecessor of the lost "
		         "cluster; to recover it, repeat this command with --cluster %s %s",
		         x->name, f->link.id, x->name);
	}
}

/* Returns the newest predecessor whose recovery was only attempted, or NULL. */
static const struct source *take_tables(const struct sources *all)
{
	const struct source *attempted = NULL;
	bool is_attempt = false;

	for (struct source *f = all->v; f < all->v + all->n; f++)
		for (size_t i = 0; i < f->origins; i++)
			connect_origin(all, f, &f->origin[i]);
	for (struct source *f = all->v; f < all->v + all->n; f++) {
		bool has_time = all->p->time > 0 && all->p->time <= f->link.end;

		is_attempt &= !f->link.is_fork;
		attempted = attempted == NULL && is_attempt ? f : attempted;
		for (size_t i = 0; i < f->n; i++)
			if (!f->v[i].is_continued)
				take_table(all, f, &f->v[i], f == all->v || has_time || is_attempt);
		if (is_attempt && f->link.is_partial && !has_time) {
			log_err("cluster %s was recovered from an incomplete copy of the archive of %s, so some writes "
			        "are missing; if that recovery was only an attempt, complete the copy, and recover "
			        "into a new cluster with --cluster %s",
			        all->v->link.id, f->link.id, f->link.id);
			all->p->incomplete = true;
		}
		is_attempt = (f == all->v || is_attempt) && !f->was_in_service;
		if (f->lacking > 0 && all->p->names_n == 0) {
			log_err("%zu of the tables are not recovered: only cluster %s has archived them, and its "
			        "folder in this repository is missing or unreadable; copy the folder here, or recover "
			        "them with --repo URL --cluster %s",
			        f->lacking, f->link.id, f->link.id);
			all->p->incomplete = true;
		}
	}
	return attempted;
}

int recover_read(struct archive *lost, struct recover_plan *p, char attempted[PREDECESSOR_ID_DIGITS + 1])
{
	struct sources all = { .p = p };
	int code = read_sources(lost, &all);
	const struct source *older = code == 0 ? take_tables(&all) : NULL;
	const char *unknown;

	if (older != NULL)
		memcpy(attempted, older->link.id, PREDECESSOR_ID_DIGITS);
	for (struct source *f = all.v + all.n; f-- > all.v;) {
		for (struct recover_plan_table *x = f->v; x < f->v + f->n; x++)
			if (x->is_taken)
				MEM_PUSH(p->v, p->n, *x);
			else
				recover_plan_table_fini(x);
		free(f->v);
		free(f->origin);
	}
	free(all.v);
	if (code != 0 || (unknown = recover_plan_select(p)) == NULL)
		return code;
	return archive_error(lost, DDB_EXIT_NEGATIVE, "table %s: the archive has no table of this name", unknown);
}
