#include "restore/recover_copy.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/log.h"
#include "data/attr.h"
#include "folder/branch.h"
#include "folder/commit.h"
#include "folder/folder.h"
#include "folder/upload.h"
#include "legacy/legacy_copy.h"
#include "pitr/restore_plan.h"
#include "verify/loss.h"

/* --- the listing, and the commit to begin with -------------------------------------------------------------------- */

static int list_folder(struct recover_copy *c)
{
	int code = folder_listing_read(&c->a, "", &c->listed);

	for (size_t i = 0; i < c->listed.objects.n; i++) {
		const char *name = row_list_at(&c->listed.objects, i).key;
		uint64_t serial, n[ARCHIVE_MATCH_MAX];

		if (upload_parse(name, &serial))
			c->later = MAX(c->later, serial);
		if (archive_match(name, "access/#-#-#", n))
			c->access = MAX(c->access, n[0]);
	}
	return code;
}

/*
 * An upload is named after the commit that was current, so that commit has existed.  A cluster that still runs may have
 * made it after this process has read the manifest.
 */
static int check_commits(struct recover_copy *c, const struct folder_info *info)
{
	struct commit_listing l = { .n = 0 };
	enum repo_result r = c->later > info->newest ? commit_list(&c->a, false, &l) : REPO_OK;

	c->is_behind = info->newest > info->head.serial || c->later > (l.n > 0 ? l.v[0].serial : info->newest);
	if (info->lacks_key)
		log_err("the archive %s has been encrypted with a key that this cluster does not have, so only data "
		        "archived before that key came into use is recovered; load a newer kit with `ddb kit load`",
		        c->a.id);
	else if (c->is_behind && r == REPO_OK)
		log_err("the archive %s is incomplete: commit %" PRIu64 " of its manifest is damaged or missing, so "
		        "the last writes may be lost",
		        c->a.id, MAX(c->later, info->newest));
	free(l.v);
	return r == REPO_OK ? 0 : archive_failed(&c->a, c->a.id, r);
}

static int check_branches(struct recover_copy *c)
{
	uint64_t lost;
	int code = branch_find_lost(&c->a, &lost);
	char *text = lost > 0 ? branch_explain_lost(&c->a, lost) : NULL;

	c->has_lost_branch = lost > 0;
	if (text != NULL)
		log_err("%s; after `ddb-archive mend`, recover the missing tables by name", text);
	free(text);
	return code;
}

/*
 * Move to the newest commit up to `serial` whose pages are there.  DDB_EXIT_NEGATIVE, without logging: there is none.
 */
static int go_back(struct recover_copy *c, uint64_t serial, uint64_t *found)
{
	struct folder_info info;
	int code;

	do {
		code = serial > 0 ? folder_pin(&c->a, serial) : DDB_EXIT_NEGATIVE;
		if (code != 0 || (code = folder_info(&c->a, &info)) != 0)
			return code;
		*found = info.head.serial;
		serial = *found - 1;
	} while (!folder_has_pages(&c->a, &c->listed.objects));
	return 0;
}

/* The manifest is read first, so the listing has all objects that a running cluster has committed by then. */
int recover_copy_open(struct recover_copy *c, const struct archive *a)
{
	struct folder_info info;
	int code;

	*c = (struct recover_copy){ .a = *a };
	code = folder_info(&c->a, &info);
	c->is_legacy = info.is_legacy;
	if (code == 0 && (code = list_folder(c)) == 0)
		code = check_commits(c, &info);
	if (code != 0 || c->is_legacy)
		return code;
	if (folder_has_pages(&c->a, &c->listed.objects))
		return check_branches(c);
	c->is_behind = true;
	code = go_back(c, info.head.serial - 1, &c->base);
	log_err("the archive %s is incomplete: pages of its newest manifest are missing, %s", a->id,
	        code == 0 ? "so an earlier state is recovered" : "and no earlier manifest is complete");
	return code;
}

void recover_copy_close(struct recover_copy *c)
{
	folder_listing_fini(&c->listed);
}

/* --- one table ---------------------------------------------------------------------------------------------------- */

struct lack { /* what a restore of one partition would not find */
	struct recover_copy *c;
	uint64_t next;   /* the earliest time that the row at hand may have */
	uint64_t first;  /* the earliest time that needs a missing object; UINT64_MAX: none is missing */
	uint64_t serial; /* the latest commit that cannot name such an object */
};

/*
 * A segment from format 1 may have no head, and then the previous row must tell its time.  A cold object is not lost,
 * so the restore reports it rather than going back in time.
 */
static int note_if_missing(void *arg, const struct manifest_row *row)
{
	struct lack *l = arg;
	enum repo_result r = row->object != NULL ? folder_listing_check(&l->c->listed, row) : REPO_OK;
	bool has_key = row->object == NULL || row->key_id == KEYRING_UNKNOWN || repo_has_key(l->c->a.repo, row->key_id);
	struct segment segment;
	bool has_times = segment_of_row(row, &segment) && segment.has_head;
	uint64_t time = has_times ? segment.first_time : l->next;

	if (has_times)
		l->next = segment.last_time + 1;
	if ((has_key && (r == REPO_OK || r == REPO_COLD)) || time >= l->first)
		return 0;
	if (!has_key)
		l->c->missing_key = row->key_id;
	l->first = time;
	upload_parse(row->object, &l->serial);
	return 0;
}

/*
 * Lower *time if a restore of this partition to it would miss an object, and then set *older.  A restore reads on to
 * the entries that release its locks, so later segments matter, too.  If the rows from format 1 do not suffice, or the
 * key of their objects is missing, the restore has the last word, and falls back to a backup.
 */
static int check_partition(struct recover_copy *c, const struct inventory *i, struct bytes partition, bool is_backup,
                           uint64_t *time, uint64_t *older)
{
	struct restore_plan plan = { attr_number(partition, "Group"), *time, i->has_format_1 ? 0 : UINT64_MAX,
		                     .is_backup = is_backup };
	int code = restore_plan_make(&c->a, i, &plan);
	uint64_t begins = plan.snapshot != NULL ? plan.snapshot->time : 0;
	struct lack l = { c, .next = begins, .first = UINT64_MAX };

	if (code == DDB_EXIT_WINDOW && !i->has_format_1)
		*time = 0;
	if (code != 0 && code != DDB_EXIT_WINDOW)
		return code == DDB_EXIT_REFUSED && i->has_format_1 ? 0 : code;
	restore_plan_each_row(&plan, note_if_missing, &l);
	if (*time == 0 || l.first == UINT64_MAX)
		return 0;
	l.first = MIN(l.first, *time + 1);
	code = l.first > begins ? loss_include_locked_times(&(struct loss){ .a = &c->a, .i = i }, partition, &l.first)
	                        : 0;
	if (l.first <= *time) {
		*time = l.first - MIN(l.first, 1);
		*older = *older > 0 ? *older : l.serial;
	}
	return code;
}

/*
 * Lower *time to the latest for which the current commit has all objects of the table.  *older: the next commit that
 * may have a later time; 0 if there is none.
 */
static int try_commit(struct recover_copy *c, const struct recover_plan_table *s, bool is_base, uint64_t *time,
                      uint64_t *older)
{
	bool is_backup = s->how == RECOVER_PLAN_BACKUP;
	struct inventory i;
	int code = inventory_read(&c->a, s->coverage.table, &i);
	uint64_t end = MIN(i.coverage.time, coverage_merge_intents(&i.coverage).common);
	uint64_t most = is_base ? s->time : i.head.n > 0 ? MIN(s->time, end) : 0;
	struct value v;

	*older = 0;
	for (*time = UINT64_MAX; code == 0 && most < *time;) {
		most = *time = !is_backup ? recover_plan_latest(s, most) : most == s->time ? most : 0;
		if (most == 0)
			break;
		for (struct item_iter it = attr_iter(buf_view(&i.head), "Partitions");
		     code == 0 && most == *time && item_next_value(&it, &v);)
			code = check_partition(c, &i, v.body, is_backup, &most, older);
	}
	inventory_fini(&i);
	return code;
}

/* Find the latest time up to s->time that any commit can restore.  Each step leaves a missing object behind. */
static int check_table(struct recover_copy *c, struct recover_plan *p, struct recover_plan_table *s)
{
	uint64_t serial = UINT64_MAX, older = 0, time = 0;
	int code = folder_pin(&c->a, s->commit = c->base);

	c->missing_key = KEYRING_NONE;
	if (code == 0)
		code = try_commit(c, s, true, &s->checked, &older);
	if (code == 0 && s->checked < s->time && !s->is_cut) {
		if (c->missing_key != KEYRING_NONE)
			log_err("table %s: restoring to a later time needs the archive key " KEYRING_ID
			        ", which the key file does not have; looking for an earlier state.  `ddb kit load` "
			        "adds the keys of a newer kit",
			        s->name, c->missing_key);
		else
			log_err("table %s: the archive %s is incomplete: objects that its newest manifest names are "
			        "missing; looking for an earlier state that is complete",
			        s->name, c->a.id);
		p->incomplete = true;
	}
	while (code == 0 && older > 0 && s->checked < s->time) {
		if ((code = go_back(c, MIN(older, serial - 1), &serial)) == DDB_EXIT_NEGATIVE)
			return 0;
		if (code == 0 && (code = try_commit(c, s, false, &time, &older)) == 0 && time > s->checked) {
			s->checked = time;
			s->commit = serial;
		}
	}
	return code;
}

/* --- the plan ----------------------------------------------------------------------------------------------------- */

static bool is_restored_from(const struct recover_copy *c, const struct recover_plan_table *s)
{
	return s->time > 0 && strcmp(s->cluster, c->a.id) == 0;
}

static int check_legacy(struct recover_copy *c, struct recover_plan *p)
{
	struct legacy_copy old = { .a = &c->a, .ignores_intents = p->inexact };
	int code = legacy_copy_begin(&old);

	for (const struct recover_plan_table *s = p->v; s < p->v + p->n && code == 0; s++)
		if (is_restored_from(c, s) || (s->how == RECOVER_PLAN_NONE && strcmp(s->cluster, c->a.id) == 0))
			code = legacy_copy_check(&old, s->coverage.table, s->recovery || c->a.archives_all);
	p->incomplete |= old.is_suspect;
	return code;
}

/* If one table loses times, the common time may move, and the others must be checked again.  Times are only removed. */
int recover_copy_fit(struct recover_copy *c, struct recover_plan *p)
{
	bool is_settled = false;
	int code = 0;

	p->incomplete |= c->is_behind || c->has_lost_branch;
	while (code == 0 && !is_settled) {
		recover_plan_make(p);
		if (c->is_legacy)
			return check_legacy(c, p);
		is_settled = true;
		for (struct recover_plan_table *s = p->v; s < p->v + p->n && code == 0; s++) {
			s->wanted = MAX(s->wanted, s->time);
			if (!is_restored_from(c, s) || s->checked == s->time || (code = check_table(c, p, s)) != 0 ||
			    s->checked == s->time)
				continue;
			recover_plan_exclude(s, s->checked);
			is_settled = false;
		}
	}
	return code == 0 ? folder_pin(&c->a, c->base) : code;
}
