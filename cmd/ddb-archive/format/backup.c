#include "format/backup.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/mem.h"
#include "data/attr.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "format/object.h"
#include "format/predecessor.h"

#define LOST_KIND "lost"
#define HIDDEN_KEY "hidden/%s-%s"
#define ID_MS_MAX UINT64_C(99999999999999)
#define CLOCK_SKEW_MS 5000 /* a date may be so far ahead without being wrong */

/* other: NULL, or the timeline in which the backup was made after the histories parted. */
static void describe(struct item_build *out, struct bytes record, struct bytes lost, bool deleted, const char *other)
{
	records_copy_without(out, record, "Status");
	object_put_str(out, "OtherTimeline", other);
	if (lost.n > 0)
		attr_put_s(out, "Lost", bytes_utf8(lost) ? lost : BYTES_LIT("the archive is damaged"));
	attr_put_str(out, "Status",
	             deleted || lost.n > 0             ? "DELETED"
	             : attr_number(record, "Time") > 0 ? "AVAILABLE"
	                                               : "CREATING");
	item_build_close(out);
}

/* Raise *ms above the ids in this folder.  As a rule the loop is empty. */
static int pass_ids_of(struct archive *a, uint64_t *ms)
{
	struct rows r = rows_begin(a, BACKUP_KIND "/");

	rows_start_at(&r, "%014" PRIu64, *ms);
	while (rows_next(&r)) {
		struct bytes digits = { (const uint8_t *)rows_rest(&r), strcspn(rows_rest(&r), "-") };
		uint64_t taken;

		if (bytes_u64(digits, ID_MS_MAX - 1, &taken))
			*ms = MAX(*ms, taken + 1);
	}
	return rows_end(&r);
}

/* The id sorts after those of all earlier backups, whatever their clocks or this one say. */
static int choose_id(struct archive *a, uint64_t ms, char id[JOB_STATE_ID_MAX])
{
	struct predecessor_walk w = predecessor_walk_begin(a);

	while (predecessor_walk_next(&w))
		if (pass_ids_of(&w.view, &ms) == DDB_EXIT_UNAVAILABLE) /* backups that cannot be read have no order */
			w.code = DDB_EXIT_UNAVAILABLE;
	if (w.code == 0)
		w.code = pass_ids_of(a, &ms);
	job_state_id_at(id, ms);
	return predecessor_walk_end(&w);
}

static void build_request(struct item_build *b, const struct backup_request *q, const char *id, uint64_t now_ms,
                          uint64_t key_id)
{
	char *arn = mem_fmt("%.*s/" BACKUP_KIND "/%s", BYTES_ARG(object_bytes(q->definition, "TableArn")), id);

	item_build_init(b);
	item_build_item(b);
	attr_put_str(b, "BackupArn", arn);
	attr_put_s(b, "BackupName", q->name);
	attr_put_str(b, "Type", q->system ? "SYSTEM" : "USER");
	attr_put_u64(b, "Created", now_ms);
	attr_put_u64(b, "Catalogued", 1);
	if (key_id != KEYRING_NONE)
		attr_put_u64(b, "ArchiveKey", key_id);
	if (q->final)
		attr_put_u64(b, "Final", 1);
	attr_copy_as(b, q->definition, "Id", "Table");
	attr_copy(b, q->definition, "TableName");
	attr_copy_as(b, q->definition, "ItemCount", "Items");
	attr_copy_as(b, q->definition, "TableSizeBytes", "Bytes");
	item_build_name(b, BYTES_LIT("Definition")), item_build_b(b, q->definition);
	item_build_close(b);
	free(arn);
}

/* A system backup does not hold its table: whoever has requested it waits for it. */
int backup_create(struct archive *a, const struct backup_request *q, char id[JOB_STATE_ID_MAX], struct item_build *out)
{
	const struct job_notice job = { .kind = BACKUP_KIND,
		                        .id = id,
		                        .table = object_bytes(q->definition, "TableName"),
		                        .table_id = attr_number(q->definition, "Id"),
		                        .holds = !q->system,
		                        .final = q->final };
	uint64_t now_ms = clock_wall_us() / 1000;
	struct item_build b;
	int code = choose_id(a, now_ms, id);

	if (code != 0)
		return code;
	build_request(&b, q, id, now_ms, repo_key(a->repo));
	code = job_state_begin(a, &job, &b);
	if (code == 0 && out != NULL)
		describe(out, item_build_view(&b), BYTES_NONE, false, NULL);
	item_build_fini(&b);
	return code;
}

int backup_enter(struct archive *a, struct job_state *r, uint64_t time, uint64_t finished, bool is_done)
{
	attr_put_u64(&r->head, "Time", time);
	attr_put_u64(&r->head, "Finished", finished);
	return is_done ? job_state_enter_result(a, r, 0) : job_state_enter_step(a, r);
}

/* --- deleting and marking ----------------------------------------------------------------------------------------- */

struct lost_mark {
	const char *folder, *id;
	struct bytes head;
};

/* The first reason stays, and a backup that has been deleted gets no mark. */
static int put_lost_mark(struct archive *a, void *arg)
{
	const struct lost_mark *m = arg;
	struct archive of = predecessor_view(a, m->folder);

	if (job_state_exists(a, LOST_KIND, m->id) ||
	    rows_get(&of, NULL, BACKUP_KIND "/%s/" RECORDS_ASKED, m->id) == DDB_EXIT_NEGATIVE)
		return 0;
	return rows_put_head(a, m->head, LOST_KIND "/%s/" RECORDS_ASKED, m->id);
}

int backup_mark_lost(struct archive *a, const char *folder, const char *id, const char *why)
{
	struct item_build b;
	int code;

	item_build_init(&b);
	item_build_item(&b);
	item_build_name(&b, BYTES_LIT("Lost")), item_build_b(&b, bytes_str(why));
	item_build_close(&b);
	code = folder_commit(a, put_lost_mark, &(struct lost_mark){ folder, id, item_build_view(&b) });
	item_build_fini(&b);
	return code;
}

int backup_unmark_lost(struct archive *a, const char *id)
{
	int code = rows_get(a, NULL, LOST_KIND "/%s/" RECORDS_ASKED, id);

	if (code == 0)
		return job_state_purge(a, LOST_KIND, id);
	return code == DDB_EXIT_NEGATIVE ? 0 : code;
}

static int delete_rows(struct archive *a, void *id)
{
	int code = job_state_purge(a, BACKUP_KIND, id);

	return code == 0 ? job_state_purge(a, LOST_KIND, id) : code;
}

int backup_delete(struct archive *a, const char *id)
{
	return folder_commit(a, delete_rows, (void *)id);
}

struct failed_attempt {
	const char *id, *why;
	bool discard, is_made;
};

static int put_failed_attempt(struct archive *a, void *arg)
{
	struct failed_attempt *f = arg;
	int code = rows_get(a, NULL, BACKUP_KIND "/%s/" RECORDS_DONE, f->id);

	f->is_made = code == 0;
	if (code != DDB_EXIT_NEGATIVE)
		return code;
	return f->discard ? backup_delete(a, f->id) : backup_mark_lost(a, a->id, f->id, f->why);
}

int backup_fail(struct archive *a, const char *id, const char *why, bool discard, bool *is_made)
{
	struct failed_attempt f = { id, why, discard, false };
	int code = folder_commit(a, put_failed_attempt, &f);

	*is_made = code == 0 && f.is_made;
	return code;
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

struct bytes backup_why_lost(struct bytes backup)
{
	return object_bytes(backup, "Lost");
}

/* Turn a plain record into that of ddb-protocol(5).  mark: NULL if it has none.  A damaged mark counts, too. */
static int complete(struct archive *a, struct record *r, const struct record *mark, bool deleted)
{
	struct bytes lost = mark != NULL ? backup_why_lost(mark->item) : BYTES_NONE;
	uint64_t time = attr_number(r->item, "Time");
	bool is_foreign = false;
	struct item_build b;
	int code = 0;

	if (mark != NULL && mark->code == DDB_EXIT_IO) {
		lost = BYTES_LIT("the archive is damaged");
	} else if (mark != NULL && mark->code != 0) {
		r->code = mark->code;
		r->why = mem_str(mark->why);
	} else if (mark == NULL && time == 0 && predecessor_is_view(a)) {
		lost = BYTES_LIT("its cluster was lost before it was finished");
	}
	if (predecessor_is_view(a))
		code = predecessor_is_foreign_backup(a, r->id, time, &is_foreign);
	item_build_init(&b);
	describe(&b, r->item, lost, deleted, is_foreign ? a->id : NULL);
	free((void *)r->item.p);
	r->item = bytes_copy(item_build_view(&b));
	item_build_fini(&b);
	return code;
}

/* id: NULL for all. */
static int read_backups(struct archive *a, const char *id, bool deleted, struct records *out)
{
	struct archive own = predecessor_view(a, a->timeline);
	struct records marks = { .n = 0 };
	int code;

	*out = (struct records){ .n = 0 };
	code = records_read(a, BACKUP_KIND, id, out);
	if (code == 0 && out->n > 0)
		code = records_read(a, LOST_KIND, id, &marks);
	if (code == 0 && out->n > 0 && predecessor_is_view(a))
		code = records_read(&own, LOST_KIND, id, &marks);
	records_sort(&marks);
	for (size_t i = 0; i < out->n && code == 0; i++)
		if (out->v[i].code == 0)
			code = complete(a, &out->v[i], records_find(&marks, NULL, out->v[i].id), deleted);
	records_fini(&marks);
	return code;
}

int backup_get(struct archive *a, const char *id, bool deleted, struct item_build *out)
{
	struct records found;
	int code = read_backups(a, id, deleted, &found);

	if (code == 0)
		code = records_build(a, &found, out);
	records_fini(&found);
	return code;
}

int backup_list(struct archive *a, struct records *out)
{
	return read_backups(a, NULL, false, out);
}

bool backup_is_possible(uint64_t ms, uint64_t now_ms)
{
	return ms <= now_ms + CLOCK_SKEW_MS;
}

/* The first backup from i on whose date is possible; else that at i. */
static struct bytes first_dated(const struct records *all, size_t i, uint64_t now_ms)
{
	for (size_t k = i; k < all->n; k++)
		if (all->v[k].code == 0 && backup_is_possible(attr_number(all->v[k].item, "Created"), now_ms))
			return all->v[k].item;
	return all->v[i].item;
}

uint64_t backup_created_ms(const struct records *all, size_t i, uint64_t now_ms)
{
	return attr_number(first_dated(all, i, now_ms), "Created");
}

/* Created is by the agent's clock, and Time by those of the nodes. */
uint64_t backup_made_ms(const struct records *all, size_t i, uint64_t now_ms)
{
	struct bytes backup = first_dated(all, i, now_ms);
	uint64_t created_ms = attr_number(backup, "Created"), written_ms = attr_number(backup, "Time") / 1000;

	if (written_ms == 0 || !backup_is_possible(written_ms, now_ms))
		return created_ms;
	return backup_is_possible(created_ms, now_ms) ? MAX(created_ms, written_ms) : written_ms;
}

/* --- hiding ------------------------------------------------------------------------------------------------------- */

int backup_hide(struct archive *own, const char *folder, const char *id)
{
	return rows_put_head(own, ITEM_EMPTY, HIDDEN_KEY, folder, id);
}

int backup_unhide(struct archive *own, const char *folder, const char *id)
{
	return rows_delete(own, HIDDEN_KEY, folder, id);
}

int backup_list_hidden(struct archive *own, struct records *out)
{
	struct rows r = rows_begin(own, "hidden/");

	*out = (struct records){ .n = 0 };
	while (rows_next(&r)) {
		struct record hidden = { .code = 0 };
		const char *id = predecessor_parse_id(rows_rest(&r), hidden.folder);

		if (id != NULL && job_state_is_id(id)) {
			strcpy(hidden.id, id);
			records_add(out, &hidden);
		}
	}
	records_sort(out);
	return rows_end(&r);
}

int backup_is_hidden(struct archive *own, const char *folder, const char *id, bool *hidden)
{
	int code = rows_get(own, NULL, HIDDEN_KEY, folder, id);

	*hidden = code == 0;
	return code == DDB_EXIT_NEGATIVE ? 0 : code;
}
