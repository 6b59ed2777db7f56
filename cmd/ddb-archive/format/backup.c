#include "format/backup.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "format/index_file.h"
#include "format/job_notice.h"
#include "format/object.h"
#include "format/predecessor.h"

#define LOST_KIND "lost"
#define ID_MS_MAX UINT64_C(99999999999999)
#define CLOCK_SKEW_MS 5000 /* a date may be so far ahead without being wrong */

/* other: NULL, or the timeline in which the backup was made after the histories parted. */
static void describe(struct item_build *out, struct bytes record, struct bytes lost, bool deleted, const char *other)
{
	struct item_iter it = item_iter(record);
	struct bytes name;
	struct value v;

	item_build_reset(out);
	item_build_item(out);
	while (item_next_pair(&it, &name, &v))
		if (!bytes_is(name, "Status"))
			item_build_name(out, name), item_build_raw(out, v.raw);
	object_put_str(out, "OtherTimeline", other);
	if (lost.n > 0)
		attr_put_s(out, "Lost", bytes_utf8(lost) ? lost : BYTES_LIT("the archive is damaged"));
	attr_put_str(out, "Status",
	             deleted || lost.n > 0             ? "DELETED"
	             : attr_number(record, "Time") > 0 ? "AVAILABLE"
	                                               : "CREATING");
	item_build_close(out);
}

struct newest {
	size_t skip; /* the bytes of a name before the id */
	uint64_t ms;
};

static bool pass_id(void *arg, const char *name, uint64_t bytes)
{
	struct newest *n = arg;
	const char *id = name + n->skip;
	uint64_t ms;

	(void)bytes;
	if (bytes_u64((struct bytes){ (const uint8_t *)id, strcspn(id, "-") }, ID_MS_MAX - 1, &ms) && ms >= n->ms)
		n->ms = ms + 1;
	return true;
}

/* Raise *ms above the ids in this folder.  As a rule the listing is empty. */
static int pass_ids_of(struct archive *a, const char *folder, uint64_t *ms)
{
	char *prefix = mem_fmt("%s/" BACKUP_KIND "/", folder), *after = mem_fmt("%s%014" PRIu64, prefix, *ms);
	struct newest n = { strlen(prefix), *ms };
	enum repo_result r = repo_list(a->repo, prefix, after, pass_id, &n);
	int code = r == REPO_OK ? 0 : archive_failed(a, prefix, r);

	*ms = n.ms;
	free(after);
	free(prefix);
	return code;
}

/* The id sorts after those of all earlier backups, whatever their clocks or this one say. */
static int choose_id(struct archive *a, uint64_t ms, char id[JOB_STATE_ID_MAX])
{
	struct predecessor_walk w = predecessor_walk_begin(a);

	while (predecessor_walk_next(&w))
		w.code = pass_ids_of(a, w.view.id, &ms);
	if (w.code == 0)
		w.code = pass_ids_of(a, a->id, &ms);
	job_state_id_at(id, ms);
	return predecessor_walk_end(&w);
}

static void build_request(struct item_build *b, const struct backup_request *q, const char *id, uint64_t now_ms)
{
	char *arn = mem_fmt("%.*s/" BACKUP_KIND "/%s", BYTES_ARG(object_bytes(q->definition, "TableArn")), id);

	item_build_init(b);
	item_build_item(b);
	attr_put_str(b, "BackupArn", arn);
	attr_put_s(b, "BackupName", q->name);
	attr_put_str(b, "Type", q->system ? "SYSTEM" : "USER");
	attr_put_u64(b, "Created", now_ms);
	attr_put_u64(b, "Catalogued", 1);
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
	build_request(&b, q, id, now_ms);
	code = job_state_begin(a, &job, &b);
	if (code == 0 && out != NULL)
		describe(out, item_build_view(&b), BYTES_NONE, false, NULL);
	item_build_fini(&b);
	return code;
}

/* Leaves the item open. */
static void build_times(struct item_build *b, uint64_t time, uint64_t finished)
{
	item_build_init(b);
	item_build_item(b);
	attr_put_u64(b, "Time", time);
	attr_put_u64(b, "Finished", finished);
}

int backup_fix_time(struct job_state *r, uint64_t time, uint64_t finished)
{
	struct item_build step;
	int code;

	build_times(&step, time, finished);
	item_build_close(&step);
	code = job_state_step(r, &step);
	item_build_fini(&step);
	return code;
}

int backup_fixed_time(struct job_state *r, uint64_t *time, uint64_t *finished)
{
	struct buf raw = { 0 };
	struct bytes head;
	int code = job_state_last(r, &raw, &head);

	if (code == 0) {
		*time = attr_number(head, "Time");
		*finished = attr_number(head, "Finished");
	}
	buf_fini(&raw);
	return code;
}

int backup_done(struct job_state *r, uint64_t time, uint64_t finished)
{
	struct item_build more;
	int code;

	build_times(&more, time, finished);
	code = job_state_done(r, 0, &more);
	item_build_fini(&more);
	return code;
}

int backup_mark_lost(struct archive *a, const char *id, const char *why)
{
	struct item_build b;
	int code;

	item_build_init(&b);
	item_build_item(&b);
	item_build_name(&b, BYTES_LIT("Lost")), item_build_b(&b, bytes_str(why));
	item_build_close(&b);
	log_warn("backup %s cannot be restored: %s", id, why);
	code = job_state_exists(a, LOST_KIND, id) ? 0 : job_state_create(a, LOST_KIND, id, &b);
	job_notice_changed(a, BACKUP_KIND, id);
	item_build_fini(&b);
	return code;
}

int backup_unmark_lost(struct archive *a, const char *id)
{
	int code;

	if (job_state_lookup(a, LOST_KIND, id) == REPO_ABSENT)
		return 0;
	code = job_state_delete(a, LOST_KIND, id);
	job_notice_changed(a, BACKUP_KIND, id);
	return code;
}

int backup_delete(struct archive *a, const char *id)
{
	int code = job_state_purge(a, BACKUP_KIND, id);

	return code == 0 ? backup_unmark_lost(a, id) : code;
}

struct bytes backup_why_lost(struct bytes backup)
{
	return object_bytes(backup, "Lost");
}

/* A mark that cannot be fetched may exist, and one that is damaged does. */
static int read_mark(struct archive *a, const char *id, struct item_build *mark, struct bytes *lost)
{
	int code = job_state_get(a, LOST_KIND, id, mark);

	if (code == 0)
		*lost = backup_why_lost(item_build_view(mark));
	else if (code == DDB_EXIT_IO && job_state_exists(a, LOST_KIND, id))
		*lost = BYTES_LIT("the archive is damaged");
	else if (code != DDB_EXIT_NEGATIVE)
		return code;
	return 0;
}

static int read_backup(struct archive *a, const char *id, bool may_be_lost, bool deleted, struct item_build *out)
{
	struct item_build b, mark;
	struct bytes lost = BYTES_NONE;
	bool is_foreign = false;
	int code;

	item_build_init(&b);
	item_build_init(&mark);
	code = job_state_get(a, BACKUP_KIND, id, &b);
	if (code == 0 && may_be_lost)
		code = read_mark(a, id, &mark, &lost);
	if (code == 0 && lost.n == 0 && attr_number(item_build_view(&b), "Time") == 0 && predecessor_is_view(a))
		lost = BYTES_LIT("its cluster was lost before it was finished");
	if (code == 0 && predecessor_is_view(a))
		code = predecessor_is_foreign_backup(a, id, attr_number(item_build_view(&b), "Time"), &is_foreign);
	if (code == 0)
		describe(out, item_build_view(&b), lost, deleted, is_foreign ? a->id : NULL);
	item_build_fini(&b);
	item_build_fini(&mark);
	return code;
}

int backup_get(struct archive *a, const char *id, bool deleted, struct item_build *out)
{
	return read_backup(a, id, true, deleted, out);
}

/* --- all backups -------------------------------------------------------------------------------------------------- */

static int read_listed(struct archive *a, const char *id, bool marked, struct item_build *out)
{
	return read_backup(a, id, marked, false, out);
}

struct records_query backup_query(void)
{
	return (struct records_query){ .kind = BACKUP_KIND, .marks = LOST_KIND, .get = read_listed };
}

int backup_list(struct archive *a, struct records *out)
{
	return index_file_read_through(a, backup_query(), out);
}

static bool is_possible(uint64_t ms, uint64_t now_ms)
{
	return ms <= now_ms + CLOCK_SKEW_MS;
}

/* The first backup from i on whose date is possible; else that at i. */
static struct bytes first_dated(const struct records *all, size_t i, uint64_t now_ms)
{
	for (size_t k = i; k < all->n; k++)
		if (all->v[k].code == 0 && is_possible(attr_number(all->v[k].item, "Created"), now_ms))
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

	if (written_ms == 0 || !is_possible(written_ms, now_ms))
		return created_ms;
	return is_possible(created_ms, now_ms) ? MAX(created_ms, written_ms) : written_ms;
}

/* --- hiding ------------------------------------------------------------------------------------------------------- */

int backup_hide(struct archive *own, const char *folder, const char *id)
{
	char *name = mem_fmt("%s/hidden/%s-%s", own->id, folder, id);
	int code = archive_put_marker(own, name);

	job_notice_changed(own, BACKUP_KIND, id);
	free(name);
	return code;
}

static bool add_hidden(void *arg, const char *name, uint64_t bytes)
{
	const char *folder = strrchr(name, '/') + 1, *hyphen = strchr(folder, '-');
	struct record r = { 0 };

	(void)bytes;
	if (hyphen != NULL && hyphen - folder == RECORDS_FOLDER_DIGITS && job_state_is_id(hyphen + 1)) {
		memcpy(r.folder, folder, RECORDS_FOLDER_DIGITS);
		snprintf(r.id, sizeof r.id, "%s", hyphen + 1);
		records_add(arg, &r);
	}
	return true;
}

/* prefix: taken over. */
static int list_markers(struct archive *own, char *prefix, struct records *out)
{
	int code;

	*out = (struct records){ 0 };
	code = archive_list(own, add_hidden, out, "%s", prefix);
	records_sort(out);
	free(prefix);
	return code;
}

int backup_unhide(struct archive *own, const char *folder, const char *id)
{
	char *name = mem_fmt("%s/hidden/%s-%s", own->id, folder, id);
	int code = archive_delete(own, name);

	free(name);
	return code;
}

int backup_list_hidden(struct archive *own, struct records *out)
{
	return list_markers(own, mem_fmt("%s/hidden/", own->id), out);
}

int backup_is_hidden(struct archive *own, const char *folder, const char *id, bool *hidden)
{
	struct records found;
	int code = list_markers(own, mem_fmt("%s/hidden/%s-%s", own->id, folder, id), &found);

	*hidden = records_find(&found, folder, id) != NULL;
	records_fini(&found);
	return code;
}
