#include "verify/verdict.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/log.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "data/attr.h"
#include "folder/tables.h"
#include "format/backup.h"
#include "format/findings.h"
#include "format/object.h"
#include "format/predecessor.h"
#include "verify/loss.h"
#include "verify/oddities.h"

#define LINES_MAX 100     /* in the log, for one table */
#define HIDDEN_MAX 20000  /* names that fit in a row */
#define NAMED_BACKUPS 3   /* in a text */
#define NAME_BYTES_MAX 48 /* of each */
#define SMALL_OBJECTS 256 /* all heads of a table with no more objects are read in any case */

struct named_backups {
	uint64_t n;
	struct buf names; /* of the first few */
};

struct judging {
	struct archive *a; /* as given to verdict_judge */
	struct verdict *v;
	struct finding old, now;
	struct loss loss;
	struct buf cause;                    /* the first one */
	struct named_backups lost, regained; /* the latter were lost before */
	uint64_t lines;
	bool is_new; /* a time or a backup is lost that was not before */
};

static void add_line(void *arg, struct bytes text)
{
	struct judging *j = arg;
	const char *name = j->now.name;

	if (j->v->is_brief)
		return;
	if (++j->lines <= LINES_MAX && j->v->logs)
		log_err("verify: %s%s%s%.*s", name != NULL ? "table " : "", name != NULL ? name : "",
		        name != NULL ? ": " : "", BYTES_ARG(text));
	else if (j->lines == LINES_MAX + 1 && j->v->logs)
		log_err("verify: further errors in this table are not shown");
}

/* --- objects ------------------------------------------------------------------------------------------------------ */

/* An object that belongs to no table is needed as long as it has a row. */
static void judge_other(struct judging *j, const struct manifest_row *fault)
{
	struct buf text = { 0 };

	buf_bytes(&text, object_bytes(fault->head, "Why"));
	if (bytes_starts(bytes_str(fault->key), BYTES_LIT("access/")))
		buf_str(&text,
		        ", so the users, roles and keys cannot be recovered; `ddb-archive mend` writes it again");
	add_line(j, buf_view(&text));
	if (!j->v->is_inherited && j->now.text.n == 0)
		buf_set(&j->now.text, buf_view(&text));
	j->is_new = j->now.text.n > 0 && j->now.objects > j->old.objects;
	buf_fini(&text);
}

static void count_faults(struct judging *j)
{
	const struct row_list *found = &j->v->faults->found;
	struct finding *now = &j->now;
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

/* --- backups ------------------------------------------------------------------------------------------------------ */

static void name_backup(struct named_backups *l, const struct record *backup)
{
	struct bytes name = object_bytes(backup->item, "BackupName");

	if (++l->n <= NAMED_BACKUPS)
		buf_fmt(&l->names, "%s%.*s (%s)", l->n > 1 ? ", " : "", (int)MIN(name.n, NAME_BYTES_MAX),
		        (const char *)name.p, backup->id);
	else if (l->n == NAMED_BACKUPS + 1)
		buf_str(&l->names, ", ...");
}

static void describe_backups(struct buf *text, const struct named_backups *l, const char *state)
{
	buf_fmt(text, " %" PRIu64 " backup%s %s: %.*s", l->n, l->n == 1 ? " is" : "s are", state, BYTES_ARG(l->names));
}

/* The own folder has the marks of all backups that the cluster lists.  One that it has taken over gets them, too. */
static int judge_backup(struct judging *j, const struct record *backup)
{
	uint64_t time = attr_number(backup->item, "Time");
	bool was_lost = backup_why_lost(backup->item).n > 0, is_lost;
	int code = loss_at(&j->loss, time, MAX(time, attr_number(backup->item, "Finished")), &is_lost);

	if (code != 0 || (!is_lost && !was_lost))
		return code;
	name_backup(is_lost ? &j->lost : &j->regained, backup);
	j->is_new |= !was_lost;
	if (is_lost && j->cause.n == 0)
		buf_str(&j->cause, j->loss.why);
	if (!j->v->stores)
		return 0;
	return is_lost ? backup_mark_lost(j->a, j->v->folder, backup->id, j->loss.why)
	               : backup_unmark_lost(j->a, backup->id);
}

/* --- times -------------------------------------------------------------------------------------------------------- */

static const struct coverage_range *find_damage_around(const struct coverage *c, const struct coverage_range *r)
{
	for (const struct coverage_range *o = c->range; o < c->range + c->ranges; o++)
		if (o->kind == COVERAGE_DAMAGE && o->group == r->group && o->from <= r->from && r->to <= o->to)
			return o;
	return NULL;
}

/*
 * prune may have deleted the object that was the cause, so a known range keeps its first one.  What a predecessor has
 * found by itself is known, too.
 */
static void compare_ranges(struct judging *j)
{
	struct coverage *times = &j->now.times;

	for (struct coverage_range *r = times->range; r < times->range + times->ranges; r++) {
		const struct coverage_range *known = find_damage_around(&j->old.times, r);

		if (known == NULL && predecessor_is_view(j->loss.a))
			known = find_damage_around(&j->loss.i->coverage, r);
		if (known != NULL)
			memcpy(r->why, known->why, sizeof r->why);
		j->is_new |= known == NULL;
		if (j->cause.n == 0)
			buf_str(&j->cause, r->why);
	}
}

static void describe_times(struct buf *text, const struct coverage *times, bool is_own)
{
	const struct coverage_range *r = times->range;

	buf_fmt(text, ", partition %" PRIu64 ": the times from ", r->group);
	timestamp_print_seconds(text, r->from);
	buf_str(text, r->to != COVERAGE_OPEN ? " to " : is_own ? " up to the next snapshot" : " on");
	if (r->to != COVERAGE_OPEN)
		timestamp_print_seconds(text, r->to);
	buf_str(text, " are lost");
	if (times->ranges > 1)
		buf_fmt(text, " (1 of %zu such periods)", times->ranges);
}

/*
 * Earlier versions have recorded damage as a gap and a range of damage.  Nothing judges such times, so that range
 * stays.
 */
static int store_ranges(struct archive *a, const struct finding *f)
{
	struct coverage c;
	int code = tables_get(a, f->table, &c);
	bool has_row = c.floor > 0 || c.ranges > 0 || f->times.ranges > 0;

	for (size_t k = c.ranges; k > 0; k--)
		if (c.range[k - 1].kind == COVERAGE_DAMAGE &&
		    (c.range[k - 1].to == COVERAGE_OPEN ||
		     coverage_range_at(&c, COVERAGE_GAP, c.range[k - 1].from + 1) == NULL))
			coverage_remove(&c, k - 1);
	for (size_t k = 0; k < f->times.ranges; k++)
		coverage_exclude(&c, &f->times.range[k]);
	if (code == 0 && has_row)
		code = tables_put(a, &c);
	coverage_fini(&c);
	return code;
}

/* --- a table ------------------------------------------------------------------------------------------------------ */

/* An inherited folder may have marks of its own, which stay.  Only a change of the finding shows that one has gone. */
static void describe(struct judging *j)
{
	bool is_own = !predecessor_is_view(j->loss.a);
	struct finding *f = &j->now;
	char *table = mem_fmt("table %s%s%s", f->name, is_own ? "" : " of the predecessor ",
	                      is_own ? "" : j->v->folder);

	if (f->times.ranges > 0 || f->backups > 0) {
		buf_str(&f->text, table);
		if (f->times.ranges > 0)
			describe_times(&f->text, &f->times, is_own);
		if (f->backups > 0) {
			buf_str(&f->text, f->times.ranges > 0 ? ", and" : ":");
			describe_backups(&f->text, &j->lost, "lost");
		}
		buf_fmt(&f->text, ", because %.*s", BYTES_ARG(j->cause));
	}
	if (j->regained.n > 0 && (!j->v->is_inherited || f->backups < j->old.backups)) {
		buf_fmt(&j->v->events, "%s:", table);
		describe_backups(&j->v->events, &j->regained, "restorable again");
		buf_u8(&j->v->events, 0);
	}
	free(table);
}

static int judge_table(struct judging *j, struct inventory *i)
{
	const struct records *backups = &j->v->backups;
	int code;

	if (j->v->end != COVERAGE_OPEN)
		coverage_exclude(&i->coverage,
		                 &(struct coverage_range){ COVERAGE_GAP, j->v->end, .to = COVERAGE_OPEN });
	code = loss_of_times(&j->loss, &j->now.times);
	if (code == 0 && j->v->logs)
		code = oddities_find(j->loss.a, i, j->v->faults, add_line, j);
	compare_ranges(j);
	for (const struct record *b = backups->v; b < backups->v + backups->n && code == 0; b++)
		if (attr_number(b->item, "Table") == i->table && attr_number(b->item, "Time") > 0)
			code = judge_backup(j, b);
	j->now.backups = j->lost.n;
	describe(j);
	/* Without point-in-time recovery, deleting the lost backups accepts the loss. */
	j->old.acknowledged |= !i->coverage.followed && j->old.backups > 0 && j->now.backups == 0;
	if (code == 0 && j->v->stores && strcmp(j->a->id, j->v->folder) == 0)
		code = store_ranges(j->a, &j->now);
	return code;
}

static bool has_damage_range(const struct coverage *c)
{
	for (size_t k = 0; k < c->ranges; k++)
		if (c->range[k].kind == COVERAGE_DAMAGE)
			return true;
	return false;
}

/* The text about an object of no table has had its line. */
static void report(struct judging *j)
{
	const struct finding *now = &j->now;
	struct verdict *v = j->v;

	if (now->table != FINDINGS_OTHER && now->text.n > 0 && (j->lines > 0 || !now->acknowledged)) {
		j->lines++;
		if (v->logs)
			log_err("verify: %.*s", BYTES_ARG(now->text));
	}
	if (j->is_new) {
		buf_fmt(&v->events, "the archive is damaged: %.*s", BYTES_ARG(now->text));
		buf_u8(&v->events, 0);
	}
	v->has_new_loss |= j->is_new;
	v->lines += j->lines;
	v->lost_backups += now->backups;
	v->missing_key = MAX(v->missing_key, j->loss.missing_key);
}

int verdict_judge(struct archive *a, struct verdict *v, uint64_t table, bool *is_due)
{
	struct archive own = predecessor_view(a, a->timeline), of = predecessor_view(a, v->folder);
	struct inventory i = { .table = table };
	struct judging j = { a, v, .now.table = table, .loss = { &of, &i, .f = v->faults } };
	int code = findings_get(&own, v->folder, table, &j.old);

	if (code == 0 && table != FINDINGS_OTHER && (code = inventory_read(&of, table, &i)) == 0)
		j.now.name = mem_str(i.name);
	j.loss.is_thorough = v->is_thorough || i.objects <= SMALL_OBJECTS || j.old.text.n > 0;
	count_faults(&j);
	*is_due = code == 0 && loss_is_decidable(&j.loss);
	if (*is_due && table != FINDINGS_OTHER)
		code = judge_table(&j, &i);
	*is_due &= j.now.objects + j.now.text.n + j.old.stored.n + j.regained.n > 0 || has_damage_range(&i.coverage);
	j.now.acknowledged = j.now.text.n == 0 || (j.old.acknowledged && !j.is_new);
	report(&j);
	if (code == 0 && *is_due && v->stores && !predecessor_is_view(a))
		code = findings_replace(a, &j.old, &j.now);
	inventory_fini(&i);
	findings_fini(&j.old);
	findings_fini(&j.now);
	buf_fini(&j.cause);
	buf_fini(&j.lost.names);
	buf_fini(&j.regained.names);
	return code;
}
