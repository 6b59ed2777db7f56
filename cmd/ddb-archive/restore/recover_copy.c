#include "restore/recover_copy.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "folder/commit.h"
#include "folder/folder.h"
#include "folder/upload.h"
#include "legacy/legacy_copy.h"
#include "pitr/restore_plan.h"

#define LOCK_US 5000000u /* few locks are held for longer */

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
	if (c->is_behind && r == REPO_OK)
		log_err("the archive %s is incomplete: commit %" PRIu64 " of its manifest is damaged or missing, so "
		        "the last writes may be lost",
		        c->a.id, MAX(c->later, info->newest));
	free(l.v);
	return r == REPO_OK ? 0 : archive_failed(&c->a, c->a.id, r);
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
	if (code != 0 || c->is_legacy || folder_has_pages(&c->a, &c->listed.objects))
		return code;
	c->is_behind = true;
	code = go_back(c, info.head.serial - 1, &c->base);
	log_err("the archive %s is incomplete: pages of its newest manifest are missing, %s", a->id,
	        code == 0 ? "so an earlier state is recovered" : "and so are those of the earlier ones");
	return code;
}

void recover_copy_close(struct recover_copy *c)
{
	folder_listing_fini(&c->listed);
}

/* --- one table ---------------------------------------------------------------------------------------------------- */

struct lack { /* what a restore would not find */
	struct recover_copy *c;
	const struct restore_plan *plan;
	uint64_t time;   /* the latest time that may do without it */
	uint64_t serial; /* the latest commit that cannot name it; UINT64_MAX: nothing is missing */
};

/* A restore reads on to the entries that release its locks, so it must stay clear of a segment that is missing. */
static int note_if_missing(void *arg, const struct manifest_row *row)
{
	struct lack *l = arg;
	uint64_t time = l->plan->snapshot->time, margin = 1, serial = 0;
	enum repo_result r = row->object != NULL ? folder_listing_check(&l->c->listed, row) : REPO_OK;
	struct segment segment;
	bool has_key = row->key_id == KEYRING_UNKNOWN || repo_has_key(l->c->a.repo, row->key_id);

	/* A cold object is not lost, so the restore reports it rather than going back in time. */
	if (row->object == NULL || (has_key && (r == REPO_OK || r == REPO_COLD)))
		return 0;
	if (segment_of_row(row, &segment)) {
		time = segment.first_time;
		margin = LOCK_US;
	}
	if (time > l->plan->time)
		return 0;
	if (has_key)
		upload_parse(row->object, &serial);
	else
		l->c->missing_key = row->key_id; /* no earlier commit helps */
	l->time = MIN(l->time, time - MIN(time, margin));
	l->serial = MIN(l->serial, serial);
	return 0;
}

/* If the rows from format 1 do not suffice, the restore has the last word. */
static int find_lack(struct recover_copy *c, const struct inventory *i, uint64_t time, bool is_backup, struct lack *l)
{
	struct value v;
	int code = 0;

	*l = (struct lack){ c, .time = time, .serial = UINT64_MAX };
	for (struct item_iter it = attr_iter(buf_view(&i->head), "Partitions");
	     code == 0 && item_next_value(&it, &v);) {
		struct restore_plan plan = { attr_number(v.body, "Group"), time, .is_backup = is_backup };

		l->plan = &plan;
		code = restore_plan_make(&c->a, i, &plan);
		if (code == DDB_EXIT_WINDOW && !i->has_format_1)
			l->time = l->serial = 0;
		if (code == 0 || code == DDB_EXIT_WINDOW)
			code = restore_plan_each_row(&plan, note_if_missing, l);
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
	struct lack l = { .time = is_base ? s->time : i.head.n > 0 ? MIN(s->time, end) : 0, .serial = 0 };

	*older = 0;
	for (bool is_first = true; code == 0 && l.serial != UINT64_MAX; is_first = false) {
		*time = !is_backup ? recover_plan_latest(s, l.time) : l.time == s->time ? l.time : 0;
		if (*time == 0)
			break;
		code = find_lack(c, &i, *time, is_backup, &l);
		if (is_first && l.serial != UINT64_MAX)
			*older = l.serial;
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
			log_err("table %s: later times need the key " KEYRING_ID
			        ", which the key file does not have; looking for an earlier state.  `ddb kit load` "
			        "adds the keys of a newer kit",
			        s->name, c->missing_key);
		else
			log_err("table %s: the archive %s is incomplete: objects that its newest manifest names are "
			        "missing; "
			        "looking for an earlier state that is complete",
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

	p->incomplete |= c->is_behind;
	while (code == 0 && !is_settled) {
		recover_plan_make(p);
		if (c->is_legacy)
			return check_legacy(c, p);
		is_settled = true;
		for (struct recover_plan_table *s = p->v; s < p->v + p->n && code == 0; s++) {
			if (!is_restored_from(c, s) || s->checked == s->time || (code = check_table(c, p, s)) != 0 ||
			    s->checked == s->time)
				continue;
			recover_plan_exclude(s, s->checked);
			is_settled = false;
		}
	}
	return code == 0 ? folder_pin(&c->a, c->base) : code;
}
