#include "verify/verdict.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/log.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "data/attr.h"
#include "folder/folder.h"
#include "folder/tables.h"
#include "format/backup.h"
#include "format/object.h"
#include "format/predecessor.h"
#include "legacy/legacy_tables.h"
#include "verify/loss.h"

#define LINES_MAX 100     /* in the log, for one table */
#define HIDDEN_MAX 20000  /* names that fit in a row */
#define NAMED_BACKUPS 3   /* in a text */
#define NAME_BYTES_MAX 48 /* of each */
#define SMALL_OBJECTS 256 /* all heads of a table with no more objects are read in any case */

struct judging {
	const struct verdict_folder *f;
	struct verdict *v;
	struct finding old;
	struct loss loss;
	struct buf cause, backups; /* the first cause, and the names of the first lost backups */
	bool logs;
};

void verdict_fini(struct verdict *v)
{
	findings_fini(&v->finding);
	records_fini(&v->backups);
}

static void add_line(struct judging *j, struct bytes text)
{
	const char *name = j->v->finding.name;

	if (++j->v->lines <= LINES_MAX && j->logs)
		log_err("verify: %s%s%s%.*s", name != NULL ? "table " : "", name != NULL ? name : "",
		        name != NULL ? ": " : "", BYTES_ARG(text));
	else if (j->v->lines == LINES_MAX + 1 && j->logs)
		log_err("verify: further findings of this table are not shown");
}

/* --- objects ------------------------------------------------------------------------------------------------------ */

/* An object that belongs to no table is needed as long as it has a row. */
static void judge_other(struct judging *j, const struct manifest_row *fault)
{
	bool is_access = bytes_starts(bytes_str(fault->key), BYTES_LIT("access/"));
	struct buf text = { 0 };

	buf_bytes(&text, object_bytes(fault->head, "Why"));
	if (is_access)
		buf_str(&text,
		        ", so the users, roles and keys cannot be recovered; `ddb-archive mend` writes it again");
	add_line(j, buf_view(&text));
	if (!j->f->is_inherited && j->v->finding.text.n == 0)
		buf_set(&j->v->finding.text, buf_view(&text));
	j->v->is_new = j->v->finding.text.n > 0 && j->v->finding.objects > j->old.objects;
	buf_fini(&text);
}

static void count_faults(struct judging *j)
{
	const struct row_list *found = &j->f->faults.found;
	struct finding *now = &j->v->finding;
	char *prefix = now->table != FINDINGS_OTHER ? mem_fmt("t/%016" PRIx64 "/", now->table) : mem_str("");

	for (size_t i = row_list_seek(found, prefix); i < found->n; i++) {
		struct manifest_row fault = row_list_at(found, i);

		if (now->table != FINDINGS_OTHER ? !bytes_starts(bytes_str(fault.key), bytes_str(prefix))
		                                 : strcmp(fault.key, "t/") >= 0)
			break;
		now->objects++;
		if (attr_is(fault.head, "Hidden", ITEM_TRUE) && now->hidden.n < HIDDEN_MAX)
			row_list_put(&now->hidden, &(struct manifest_row){ fault.key, .head = ITEM_EMPTY });
		if (now->table == FINDINGS_OTHER)
			judge_other(j, &fault);
		else
			add_line(j, object_bytes(fault.head, "Why"));
	}
	free(prefix);
}

/* In format 1 a part that is missing has no row.  A restore may do without that snapshot, so it need not be a loss. */
static void find_incomplete_snapshots(struct judging *j, const struct inventory_group *g)
{
	for (const struct inventory_snapshot *s = g->snapshot; s < g->snapshot + g->snapshots; s++)
		if (s->end.head.n > 0 && !s->is_complete) {
			char *text = mem_fmt("partition %" PRIu64 ": the snapshot at slot %" PRIu64
			                     " has %zu parts with %" PRIu64 " bytes instead of %" PRIu64
			                     " with %" PRIu64,
			                     g->group, s->slot, s->parts, s->bytes, attr_number(s->end.head, "Parts"),
			                     attr_number(s->end.head, "Bytes"));

			add_line(j, bytes_str(text));
			free(text);
		}
}

/* No row stands for a marker of format 1.  Its name says what a restore needs, so its damage is no loss either. */
static int find_damaged_markers(struct judging *j, struct archive *a, uint64_t table)
{
	struct row_list damaged = { .n = 0 };
	struct folder_info info;
	enum repo_result r;
	int code = folder_info(a, &info);

	if (code == 0 && info.is_legacy && (r = legacy_tables_find_damage(a, table, &damaged)) != REPO_OK)
		code = archive_failed(a, a->id, r);
	for (size_t k = 0; k < damaged.n; k++) {
		char *text = mem_fmt("%s/%s is damaged", a->id, row_list_at(&damaged, k).key);

		add_line(j, bytes_str(text));
		free(text);
	}
	row_list_fini(&damaged);
	return code;
}

/* --- backups and times -------------------------------------------------------------------------------------------- */

static int judge_backup(struct judging *j, const struct record *backup)
{
	uint64_t time = attr_number(backup->item, "Time");
	bool was_lost = backup_why_lost(backup->item).n > 0, is_lost;
	struct bytes name = object_bytes(backup->item, "BackupName");
	struct record result = *backup;
	int code = loss_at(&j->loss, time, MAX(time, attr_number(backup->item, "Finished")), &is_lost);

	if (code != 0 || (!is_lost && !was_lost))
		return code;
	result.why = is_lost ? j->loss.why : NULL;
	records_add(&j->v->backups, &result);
	j->v->is_new |= is_lost && !was_lost;
	if (is_lost && j->cause.n == 0)
		buf_str(&j->cause, j->loss.why);
	if (is_lost && j->v->finding.backups++ < NAMED_BACKUPS)
		buf_fmt(&j->backups, "%s%.*s (%s)", j->backups.n > 0 ? ", " : "", (int)MIN(name.n, NAME_BYTES_MAX),
		        (const char *)name.p, backup->id);
	return 0;
}

/* prune may have deleted the object that was the cause, so a known range keeps its first one. */
static void compare_ranges(struct judging *j)
{
	struct coverage *times = &j->v->finding.times;

	for (struct coverage_range *r = times->range; r < times->range + times->ranges; r++) {
		const struct coverage_range *known = NULL;

		for (const struct coverage_range *o = j->old.times.range; o < j->old.times.range + j->old.times.ranges;
		     o++)
			if (o->group == r->group && o->from <= r->from && r->to <= o->to)
				known = o;
		if (known != NULL)
			memcpy(r->why, known->why, sizeof r->why);
		j->v->is_new |= known == NULL;
		if (j->cause.n == 0)
			buf_str(&j->cause, r->why);
	}
}

static void describe_times(struct buf *text, const struct coverage *times)
{
	const struct coverage_range *r = times->range;

	buf_fmt(text, ", partition %" PRIu64 ": the times from ", r->group);
	timestamp_print_seconds(text, r->from);
	buf_str(text, r->to == COVERAGE_OPEN ? " up to the next snapshot" : " to ");
	if (r->to != COVERAGE_OPEN)
		timestamp_print_seconds(text, r->to);
	buf_str(text, " are lost");
	if (times->ranges > 1)
		buf_fmt(text, " (1 of %zu such periods)", times->ranges);
}

static void describe(struct judging *j, bool is_own)
{
	struct finding *f = &j->v->finding;

	if (f->times.ranges == 0 && f->backups == 0)
		return;
	buf_fmt(&f->text, "table %s%s%s", f->name, is_own ? "" : " of the predecessor ", is_own ? "" : j->f->id);
	if (f->times.ranges > 0)
		describe_times(&f->text, &f->times);
	if (f->backups > 0)
		buf_fmt(&f->text, "%s %" PRIu64 " backup%s lost: %.*s%s", f->times.ranges > 0 ? ", and" : ":",
		        f->backups, f->backups == 1 ? " is" : "s are", BYTES_ARG(j->backups),
		        f->backups > NAMED_BACKUPS ? ", ..." : "");
	buf_fmt(&f->text, ", because %.*s", BYTES_ARG(j->cause));
}

static int judge_table(struct judging *j, const struct inventory *i)
{
	const struct records *backups = &j->f->backups;
	struct finding *now = &j->v->finding;
	int code = j->f->is_inherited ? 0 : loss_of_times(&j->loss, &now->times);

	for (size_t g = 0; g < i->groups; g++)
		find_incomplete_snapshots(j, &i->group[g]);
	if (code == 0 && j->logs)
		code = find_damaged_markers(j, j->loss.a, i->table);
	compare_ranges(j);
	for (const struct record *b = backups->v; b < backups->v + backups->n && code == 0; b++)
		if (attr_number(b->item, "Table") == i->table && attr_number(b->item, "Time") > 0)
			code = judge_backup(j, b);
	describe(j, strcmp(j->f->id, j->loss.a->timeline) == 0);
	/* Without point-in-time recovery, deleting the lost backups accepts the loss. */
	j->old.acknowledged |= !i->coverage.followed && j->old.backups > 0 && now->backups == 0;
	j->v->missing_key = j->loss.missing_key;
	j->v->is_due = j->v->backups.n > 0;
	for (size_t k = 0; k < i->coverage.ranges; k++)
		j->v->is_due |= i->coverage.range[k].kind == COVERAGE_DAMAGE;
	return code;
}

int verdict_make(struct archive *a, const struct verdict_folder *f, uint64_t table, bool logs, struct verdict *out)
{
	struct archive own = predecessor_view(a, a->timeline), of = predecessor_view(a, f->id);
	struct inventory i = { .table = table };
	struct judging j = { f, out, .loss = { &of, &i, &f->faults }, .logs = logs };
	struct finding *now = &out->finding;
	int code = findings_get(&own, f->id, table, &j.old);

	*out = (struct verdict){ .finding.table = table };
	if (code == 0 && table != FINDINGS_OTHER && (code = inventory_read(&of, table, &i)) == 0)
		now->name = mem_str(i.name);
	j.loss.is_thorough = f->is_thorough || i.objects <= SMALL_OBJECTS || j.old.text.n > 0;
	count_faults(&j);
	if (code == 0 && loss_is_decidable(&j.loss)) {
		code = table != FINDINGS_OTHER ? judge_table(&j, &i) : 0;
		out->is_due |= now->objects + now->text.n + j.old.objects + j.old.text.n > 0;
	}
	out->forgets = now->objects < j.old.objects;
	now->acknowledged = now->text.n == 0 || (j.old.acknowledged && !out->is_new);
	if (table != FINDINGS_OTHER && now->text.n > 0 && (now->objects > 0 || !now->acknowledged)) {
		out->lines++;
		if (logs)
			log_err("verify: %.*s", BYTES_ARG(now->text));
	}
	inventory_fini(&i);
	findings_fini(&j.old);
	buf_fini(&j.cause);
	buf_fini(&j.backups);
	return code;
}

/* --- storing ------------------------------------------------------------------------------------------------------ */

/*
 * Earlier versions have recorded damage as a gap and a range of damage.  Nothing judges such times, so that range
 * stays.
 */
static int store_ranges(struct archive *a, const struct finding *f)
{
	struct coverage c;
	int code = tables_get(a, f->table, &c);

	for (size_t k = c.ranges; k > 0; k--)
		if (c.range[k - 1].kind == COVERAGE_DAMAGE &&
		    (c.range[k - 1].to == COVERAGE_OPEN ||
		     coverage_range_at(&c, COVERAGE_GAP, c.range[k - 1].from + 1) == NULL))
			coverage_remove(&c, k - 1);
	for (size_t k = 0; k < f->times.ranges; k++)
		coverage_exclude(&c, &f->times.range[k]);
	if (code == 0 && c.floor > 0)
		code = tables_put(a, &c);
	coverage_fini(&c);
	return code;
}

/*
 * The own folder has the marks of all backups that the cluster lists.  A folder that it has taken over gets them, too.
 */
int verdict_store(struct archive *a, const struct verdict_folder *f, const struct verdict *v)
{
	int code = v->is_due && !predecessor_is_view(a) ? findings_put(a, f->id, &v->finding) : 0;

	if (code == 0 && v->is_due && strcmp(a->id, f->id) == 0 && v->finding.table != FINDINGS_OTHER)
		code = store_ranges(a, &v->finding);
	for (const struct record *b = v->backups.v; b < v->backups.v + v->backups.n && code == 0; b++)
		code = b->why != NULL ? backup_mark_lost(a, f->id, b->id, b->why) : backup_unmark_lost(a, b->id);
	return code;
}
