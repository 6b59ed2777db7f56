#include "format/backup.h"

#include "base/clock.h"
#include "base/log.h"
#include "data/attr.h"
#include "format/object.h"
#include "format/predecessor.h"

#define LOST_KIND "lost"

static void copy_attribute(struct item_build *b, struct bytes from, const char *name, const char *as)
{
	struct value v;

	if (item_get(from, bytes_str(name), &v))
		attr_put_raw(b, as, v.raw);
}

int backup_create(struct archive *a, struct bytes name, struct bytes definition, const char *type,
                  char id[JOB_STATE_ID_MAX])
{
	struct buf arn = { 0 };
	struct item_build b;
	int code;

	job_state_id(id);
	buf_bytes(&arn, object_bytes(definition, "TableArn"));
	buf_fmt(&arn, "/" BACKUP_KIND "/%s", id);
	item_build_init(&b);
	item_build_item(&b);
	attr_put_s(&b, "BackupArn", buf_view(&arn));
	attr_put_s(&b, "BackupName", name);
	attr_put_str(&b, "Type", type);
	attr_put_u64(&b, "Created", clock_wall_us() / 1000);
	copy_attribute(&b, definition, "Id", "Table");
	copy_attribute(&b, definition, "TableName", "TableName");
	copy_attribute(&b, definition, "ItemCount", "Items");
	copy_attribute(&b, definition, "TableSizeBytes", "Bytes");
	item_build_name(&b, BYTES_LIT("Definition")), item_build_b(&b, definition);
	item_build_close(&b);
	code = job_state_create(a, BACKUP_KIND, id, &b);
	item_build_fini(&b);
	buf_fini(&arn);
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
		*time = object_u64(head, "Time");
		*finished = object_u64(head, "Finished");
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
	item_build_fini(&b);
	return code;
}

int backup_unmark_lost(struct archive *a, const char *id)
{
	return job_state_delete(a, LOST_KIND, id);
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

static void describe(struct item_build *out, struct bytes record, struct bytes lost, bool deleted)
{
	struct item_iter it = item_iter(record);
	struct bytes name;
	struct value v;

	item_build_reset(out);
	item_build_item(out);
	while (item_next_pair(&it, &name, &v))
		if (!bytes_is(name, "Status"))
			item_build_name(out, name), item_build_raw(out, v.raw);
	if (lost.n > 0)
		attr_put_s(out, "Lost", bytes_utf8(lost) ? lost : BYTES_LIT("the archive is damaged"));
	attr_put_str(out, "Status",
	             deleted || lost.n > 0            ? "DELETED"
	             : object_u64(record, "Time") > 0 ? "AVAILABLE"
	                                              : "CREATING");
	item_build_close(out);
}

int backup_get(struct archive *a, const char *id, bool deleted, struct item_build *out)
{
	struct item_build b, mark;
	struct bytes lost = BYTES_NONE;
	int code;

	item_build_init(&b);
	item_build_init(&mark);
	code = job_state_get(a, BACKUP_KIND, id, &b);
	if (code == 0 && job_state_get(a, LOST_KIND, id, &mark) == 0)
		lost = backup_why_lost(item_build_view(&mark));
	else if (code == 0 && object_u64(item_build_view(&b), "Time") == 0 && predecessor_is_view(a))
		lost = BYTES_LIT("its cluster was lost before it was finished");
	if (code == 0)
		describe(out, item_build_view(&b), lost, deleted);
	item_build_fini(&b);
	item_build_fini(&mark);
	return code;
}
