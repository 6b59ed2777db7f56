#include "backup.h"

#include "clock.h"
#include "object.h"

static void copy(struct item_build *b, struct bytes from, const char *name, const char *as)
{
	struct value v;

	if (item_get(from, bytes_str(name), &v)) {
		item_build_name(b, bytes_str(as));
		item_build_raw(b, v.raw);
	}
}

int backup_ask(struct archive *a, struct bytes name, struct bytes definition, const char *type, char id[RECORD_ID_MAX])
{
	struct buf arn = { 0 };
	struct item_build b;
	int code;

	record_id(id);
	buf_bytes(&arn, object_bytes(definition, "TableArn"));
	buf_fmt(&arn, "/" BACKUP_KIND "/%s", id);
	item_build_init(&b);
	item_build_item(&b);
	item_build_name(&b, BYTES_LIT("BackupArn")), item_build_s(&b, buf_view(&arn));
	item_build_name(&b, BYTES_LIT("BackupName")), item_build_s(&b, name);
	item_build_name(&b, BYTES_LIT("Type")), item_build_s(&b, bytes_str(type));
	object_put_u64(&b, "Created", clock_wall_us() / 1000);
	copy(&b, definition, "Id", "Table");
	copy(&b, definition, "TableName", "TableName");
	copy(&b, definition, "ItemCount", "Items");
	copy(&b, definition, "TableSizeBytes", "Bytes");
	item_build_name(&b, BYTES_LIT("Definition")), item_build_b(&b, definition);
	item_build_close(&b);
	code = record_ask(a, BACKUP_KIND, id, &b);
	item_build_fini(&b);
	buf_fini(&arn);
	return code;
}

int backup_done(struct record *r, uint64_t time, uint64_t finished)
{
	struct item_build more;
	int code;

	item_build_init(&more);
	item_build_item(&more);
	object_put_u64(&more, "Time", time);
	object_put_u64(&more, "Finished", finished);
	code = record_done(r, 0, &more);
	item_build_fini(&more);
	return code;
}

int backup_get(struct archive *a, const char *id, bool deleted, struct item_build *out)
{
	struct item_build b;
	struct item_iter it;
	struct bytes name;
	struct value v;
	int code;

	item_build_init(&b);
	code = record_get(a, BACKUP_KIND, id, &b);
	if (code == 0) {
		bool done = object_u64(item_build_view(&b), "Time") > 0;

		item_build_reset(out);
		item_build_item(out);
		for (it = item_iter(item_build_view(&b)); item_next_pair(&it, &name, &v);)
			if (!bytes_is(name, "Status"))
				item_build_name(out, name), item_build_raw(out, v.raw);
		item_build_name(out, BYTES_LIT("Status"));
		item_build_s(out, bytes_str(deleted ? "DELETED" : done ? "AVAILABLE" : "CREATING"));
		item_build_close(out);
	}
	item_build_fini(&b);
	return code;
}
