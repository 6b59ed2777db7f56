#include "restore/recover_read.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "format/backup.h"
#include "format/intent.h"
#include "format/inventory.h"
#include "format/object.h"
#include "format/restorable_time.h"
#include "format/retention.h"
#include "restore/rejoin.h"
#include "verify/verify.h"

struct ids {
	uint64_t *v;
	size_t n;
};

struct reading { /* of one cluster's archive */
	struct archive old;
	const struct recover_read_options *o;
	unsigned depth;    /* 0: it is the lost cluster's, and else a predecessor's */
	struct ids needed; /* of a predecessor only these tables are read */
	struct ids passed; /* tables that the archive has, and that are not wanted */
	struct recover_plan *table;
	size_t tables;
	struct item_build build;
	bool incomplete;
};

/* --- one cluster -------------------------------------------------------------------------------------------------- */

static bool has_id(const struct ids *l, uint64_t id)
{
	for (size_t i = 0; i < l->n; i++)
		if (l->v[i] == id)
			return true;
	return false;
}

static bool is_needed(const struct reading *r, uint64_t table)
{
	return r->depth == 0 || has_id(&r->needed, table);
}

static bool is_wanted(const struct reading *r, uint64_t table, struct bytes name)
{
	bool named = r->o->names_n == 0;

	for (size_t i = 0; i < r->o->names_n; i++)
		named |= bytes_is(name, r->o->names[i]);
	return named && is_needed(r, table);
}

static struct recover_plan *find_table(struct reading *r, uint64_t id)
{
	for (size_t i = 0; i < r->tables; i++)
		if (r->table[i].id == id)
			return &r->table[i];
	return NULL;
}

/* Of a table that was dropped long ago, prune has kept only what its backups need. */
static bool has_only_backups(struct archive *a, const struct inventory *i)
{
	struct retention keep = { .n = 0 };
	bool only = i->pruned > 0 && retention_load(a, i->table, i->pruned, &keep) == 0;

	for (size_t g = 0; g < i->groups && only; g++)
		only = retention_any(&keep, i->group[g].group) &&
		       retention_of(&keep, i->group[g].group, UINT64_MAX - 1) == NULL;
	retention_fini(&keep);
	return only;
}

static int add_table(void *arg, struct inventory *i)
{
	struct reading *r = arg;
	bool ended, recovery = false;
	struct table t;

	if (!is_wanted(r, i->table, bytes_str(i->name))) {
		MEM_PUSH(r->passed.v, r->passed.n, i->table);
		return 0;
	}
	ended = has_only_backups(&r->old, i);
	if (i->definition.n > 0 && table_init(&t, i->definition)) {
		recovery = t.recovery;
		table_fini(&t);
	}
	if (!ended && verify_missing_tail(&r->old, i) > 0) {
		log_err("table %s: its newest segments are missing, so it may lack writes from before the time that is "
		        "listed",
		        i->name);
		r->incomplete = true;
	}
	MEM_PUSH(r->table, r->tables,
	         (struct recover_plan){ .id = i->table,
	                                .from = i->table,
	                                .name = i->definition.n > 0 ? mem_str(i->name) : NULL,
	                                .begins = inventory_created(i),
	                                .floor = i->floor,
	                                .restorable_time = ended ? 0 : i->restorable_time,
	                                .dropped = ended,
	                                .plain = rejoin_was_plain(i->definition),
	                                .recovery = recovery,
	                                .global = rejoin_is_wanted(i->definition),
	                                .partial = rejoin_was_filling(i->definition) });
	memcpy(r->table[r->tables - 1].cluster, r->old.id, PREDECESSOR_ID_DIGITS);
	return 0;
}

/* Include backups that are marked as lost, because this repository may be an intact copy. */
static bool add_backup(void *arg, const char *id)
{
	struct reading *r = arg;
	struct bytes is, name;
	struct recover_plan *s;

	if (backup_get(&r->old, id, false, &r->build) != 0) {
		r->incomplete = true;
		return true;
	}
	is = item_build_view(&r->build);
	name = object_bytes(is, "TableName");
	s = find_table(r, attr_number(is, "Table"));
	if (attr_number(is, "Time") == 0 || !is_wanted(r, attr_number(is, "Table"), name))
		return true;
	if (s == NULL || s->name == NULL) {
		log_err("table %.*s has the backup %s, but its definition is damaged or missing", BYTES_ARG(name), id);
		r->incomplete = true;
		return true;
	}
	MEM_PUSH(s->backup, s->backups, attr_number(is, "Time"));
	qsort(s->backup, s->backups, sizeof *s->backup, mem_order_u64);
	/* A replica may have been kept as the last copy after its final backup. */
	if (!s->plain || !rejoin_was_removed(object_bytes(is, "Definition")))
		s->dropped |= bytes_is(object_bytes(is, "Type"), "SYSTEM");
	return true;
}

static int read_followed(struct reading *r)
{
	char *prefix = mem_fmt("%s/reach/", r->old.id), *there = NULL;
	enum repo_result listed;
	struct restorable_time *restorable_time;
	uint64_t round_time = UINT64_MAX;
	size_t n;
	int code = restorable_time_get(&r->old, &restorable_time, &n);

	for (size_t i = 0; i < n; i++) {
		struct recover_plan *s = find_table(r, restorable_time[i].table);

		if (s != NULL) {
			s->listed = true;
			/* The restorable times are not rewritten when recovery is turned off for the last table. */
			s->followed = restorable_time[i].followed && !s->dropped &&
			              (s->recovery || r->old.archives_all);
			if (s->followed && restorable_time[i].time < round_time)
				round_time = restorable_time[i].time;
		} else if (restorable_time[i].followed && r->o->names_n == 0 &&
		           is_needed(r, restorable_time[i].table)) {
			log_err("table %" PRIu64 " was archived continuously, but all its objects are missing",
			        restorable_time[i].table);
			r->incomplete = true;
		}
	}
	recover_plan_follow(r->table, r->tables, round_time);
	if (code == 0 && n == 0 && (listed = repo_first(r->old.repo, prefix, NULL, &there)) != REPO_OK)
		code = archive_failed(&r->old, prefix, listed);
	if (there != NULL) {
		log_err("%s is damaged: tables may be restored to earlier times than possible, and not to a common "
		        "time",
		        there);
		r->incomplete = true;
	}
	free(there);
	free(prefix);
	free(restorable_time);
	return code;
}

static int read_intents(struct reading *r)
{
	struct intent *v;
	size_t n;
	int code = intent_list(&r->old, &v, &n);

	for (size_t i = 0; i < r->tables; i++) {
		struct recover_plan *s = &r->table[i];
		struct intent whole = intent_merge(v, n, s->id);

		s->common = whole.common;
		if (whole.own < s->restorable_time)
			s->restorable_time = whole.own;
	}
	free(v);
	return code;
}

/* --- its predecessors --------------------------------------------------------------------------------------------- */

static int read_tables(struct reading *r);

/* After a fork or a rescue a table is older than its archive. */
static bool begins_too_late(const struct recover_plan *s, uint64_t time)
{
	return time > 0 && s->begins <= time && time < s->floor && (s->backups == 0 || time < s->backup[0]);
}

static bool lacks(struct reading *r, uint64_t table, const struct predecessor *link)
{
	const struct recover_plan *s = find_table(r, table);

	if (s != NULL && r->o->time <= link->end && begins_too_late(s, r->o->time))
		return true;
	if (s != NULL)
		return s->name != NULL && s->restorable_time == 0 && s->backups == 0 && !s->dropped;
	return is_needed(r, table) && !has_id(&r->passed, table);
}

/* After a fork the predecessor has the times and backups of another copy of the cluster. */
static void end_at_fork(struct recover_plan *s, uint64_t end)
{
	if (s->restorable_time > end)
		s->restorable_time = s->floor <= end ? end : 0;
	while (s->backups > 0 && s->backup[s->backups - 1] > end)
		s->backups--;
}

/* Move a predecessor's table into r, as the table `id`.  It shares no time with the tables of a later cluster. */
static int inherit_table(struct reading *r, uint64_t id, const struct predecessor *link, struct recover_plan *from)
{
	struct recover_plan *s = find_table(r, id), taken = *from;
	int code = taken.followed ? predecessor_limit_by(&r->old, link, &taken.restorable_time) : 0;

	if (link->is_fork)
		end_at_fork(&taken, link->end);
	*from = (struct recover_plan){ .id = 0 };
	taken.id = id;
	taken.followed = taken.recovery = false;
	if (s == NULL) {
		MEM_PUSH(r->table, r->tables, taken);
	} else {
		free(s->name);
		*s = taken;
	}
	return code;
}

/* A table that is missing in a folder which is there has expired. */
static int check_folder(struct reading *r, const struct reading *older)
{
	bool has;
	int code = archive_has_folder(&older->old, &has);

	if (code == 0 && !has && r->o->names_n == 0) {
		log_err("%zu of the tables are left out: only cluster %s has archived them, and this repository lacks "
		        "its folder; copy that here, or recover them with --repo URL --cluster %s",
		        older->needed.n, older->old.id, older->old.id);
		r->incomplete = true;
	}
	return code;
}

static int inherit_from(struct reading *r, const char *cluster, const struct predecessor_origin *v, size_t n)
{
	struct reading older = { .old = predecessor_view(&r->old, cluster), .o = r->o, .depth = r->depth + 1 };
	struct predecessor link;
	int code = predecessor_find(&r->old, cluster, &link);

	if (code != 0)
		return code;
	for (const struct predecessor_origin *o = v; o < v + n; o++)
		if (strcmp(o->id, cluster) == 0 && lacks(r, o->table, &link))
			MEM_PUSH(older.needed.v, older.needed.n, o->from);
	/* The failure of an earlier archive, such as a missing key, does not keep the other tables back. */
	if (older.needed.n > 0 && read_tables(&older) != 0) {
		log_err("%zu of the tables are left out: only cluster %s has archived them, and its archive cannot be "
		        "read",
		        older.needed.n, cluster);
		r->incomplete = true;
		n = 0;
	}
	if (older.needed.n > 0)
		code = check_folder(r, &older);
	for (const struct predecessor_origin *o = v; o < v + n && code == 0; o++) {
		struct recover_plan *s = strcmp(o->id, cluster) == 0 ? find_table(&older, o->from) : NULL;

		if (s != NULL && lacks(r, o->table, &link))
			code = inherit_table(r, o->table, &link, s);
	}
	r->incomplete |= older.incomplete;
	recover_plan_free(older.table, older.tables);
	free(older.needed.v);
	return code;
}

static int inherit(struct reading *r)
{
	struct predecessor_origin *origin = NULL;
	size_t origins = 0;
	int code = predecessor_origins(&r->old, &origin, &origins);

	for (size_t i = 0; i < origins && code == 0; i++) {
		size_t first = 0;

		while (strcmp(origin[first].id, origin[i].id) != 0)
			first++;
		if (first == i)
			code = inherit_from(r, origin[i].id, origin, origins);
	}
	free(origin);
	return code;
}

static int read_tables(struct reading *r)
{
	int code = inventory_each(&r->old, NULL, 0, add_table, r);

	item_build_init(&r->build);
	if (code == 0)
		code = job_state_list(&r->old, BACKUP_KIND, add_backup, r);
	if (code == 0)
		code = read_followed(r);
	if (code == 0 && !r->o->inexact)
		code = read_intents(r);
	if (code == 0 && r->depth < PREDECESSOR_DEPTH_MAX)
		code = inherit(r);
	item_build_fini(&r->build);
	free(r->passed.v);
	return code;
}

static bool has_name(const struct reading *r, const char *name)
{
	for (size_t i = 0; i < r->tables; i++)
		if (r->table[i].name != NULL && strcmp(r->table[i].name, name) == 0)
			return true;
	return false;
}

struct search {
	const struct reading *r;
	const char *cluster;
};

static int warn_if_missing(void *arg, struct inventory *i)
{
	const struct search *x = arg;

	if (i->definition.n > 0 && !has_name(x->r, i->name))
		log_warn("table %s is only in the archive of an earlier cluster, and nothing shows that the lost one "
		         "had it; to get it, repeat this command with --cluster %s %s",
		         i->name, x->cluster, i->name);
	return 0;
}

static int warn_of_unlinked(struct reading *r)
{
	struct predecessor_walk w = predecessor_walk_begin(&r->old);

	/* An earlier archive that cannot be read does not keep the lost cluster's tables from being recovered. */
	while (predecessor_walk_next(&w))
		inventory_each(&w.view, NULL, 0, warn_if_missing, &(struct search){ r, w.view.id });
	return predecessor_walk_end(&w);
}

static int by_id(const void *a, const void *b)
{
	return mem_order_u64(&((const struct recover_plan *)a)->id, &((const struct recover_plan *)b)->id);
}

int recover_read(const struct archive *lost, const struct recover_read_options *o, struct recover_plan **out, size_t *n,
                 bool *incomplete)
{
	struct reading r = { .old = *lost, .o = o };
	int code = read_tables(&r);

	for (size_t i = 0; i < o->names_n && code == 0; i++)
		if (!has_name(&r, o->names[i])) {
			log_err("table %s: the archive has no table of this name", o->names[i]);
			code = DDB_EXIT_NEGATIVE;
		}
	if (code == 0 && o->names_n == 0)
		code = warn_of_unlinked(&r);
	if (r.tables > 0)
		qsort(r.table, r.tables, sizeof *r.table, by_id);
	*out = r.table;
	*n = r.tables;
	*incomplete |= r.incomplete;
	return code;
}
