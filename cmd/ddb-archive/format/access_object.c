#include "format/access_object.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/exit.h"
#include "base/mem.h"
#include "data/attr.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "format/object.h"
#include "legacy/legacy_objects.h"
#include "legacy/legacy_upload.h"

#define ACCESS_DIR "access/"
#define GETS_MAX 3 /* in format 1 a writer may replace the object between the listing and the get */

static_assert(ACCESS_BYTES_MAX + 16 * ACCESS_RECORDS_MAX <= OBJECT_DATA_BYTES_MAX, "all records fit into one object");

static bool open_object(struct access_object *k)
{
	char why[ACCESS_WHY_MAX];
	struct access_record r;
	struct bytes head;
	uint64_t n = 0;

	if (!object_open(buf_view(&k->raw), &head, &k->records) || attr_number(head, "Version") != k->version)
		return false;
	k->fingerprint = object_bytes(head, "Fingerprint");
	k->account = object_bytes(head, "Account");
	k->region = object_bytes(head, "Region");
	for (struct cur c = cur_of(buf_view(&k->records)); cur_rest(&c).n > 0; n++)
		if (!access_record_decode(cur_lenbytes(&c), &r, why))
			return false;
	return n == attr_number(head, "Records");
}

int access_object_get(struct archive *a, struct access_object *out)
{
	enum repo_result result = REPO_ABSENT;
	int code = 0;

	*out = (struct access_object){ 0 };
	for (unsigned gets = 0; gets < GETS_MAX && result == REPO_ABSENT; gets++) {
		struct rows r = rows_begin(a, ACCESS_DIR);

		access_object_fini(out);
		result = REPO_OK;
		if (rows_previous(&r) && r.row.object != NULL && archive_number(r.row.key, &out->version)) {
			out->name = mem_fmt("%s/%s", a->id, r.row.object);
			result = upload_get(a, &r.row, &out->raw);
		}
		code = rows_end(&r);
	}
	if (result != REPO_OK && result != REPO_DAMAGED && result != REPO_ABSENT)
		return archive_failed(a, out->name, result);
	out->damaged = out->name != NULL && (result != REPO_OK || !open_object(out));
	return code;
}

int access_object_version(struct archive *a, uint64_t *version)
{
	struct rows r = rows_begin(a, ACCESS_DIR);

	*version = 0;
	if (rows_previous(&r))
		archive_number(r.row.key, version);
	return rows_end(&r);
}

void access_object_fini(struct access_object *k)
{
	free(k->name);
	buf_fini(&k->raw);
	buf_fini(&k->records);
	*k = (struct access_object){ 0 };
}

static void make_object(const struct archive *a, struct access_set *set, struct buf *raw)
{
	struct item_build head;
	struct buf records = { 0 };

	access_set_sort(set);
	for (const struct access_entry *e = access_set_first(set); e != NULL; e = access_set_next(e))
		buf_lenbytes(&records, e->item);
	item_build_init(&head);
	item_build_item(&head);
	attr_put_u64(&head, "Version", access_set_version(set));
	attr_put_u64(&head, "Records", access_set_count(set));
	attr_put_s(&head, "Fingerprint", access_set_fingerprint(set));
	object_put_str(&head, "Account", cluster_account(&a->cluster));
	object_put_str(&head, "Region", a->cluster.region);
	item_build_close(&head);
	object_make(&head, buf_view(&records), raw);
	item_build_fini(&head);
	buf_fini(&records);
}

int access_object_store(struct archive *a, struct access_set *set, struct row_list *staged)
{
	char *key = mem_fmt(ACCESS_DIR "%016" PRIx64, access_set_version(set));
	struct buf raw = { 0 };
	struct bytes head;
	int code;

	make_object(a, set, &raw);
	object_open(buf_view(&raw), &head, NULL);
	code = legacy_upload_store(a, &(struct upload){ key, head, buf_view(&raw), 0 }, staged);
	buf_fini(&raw);
	free(key);
	return code == DDB_EXIT_BUSY ? 0 : code; /* another host was faster */
}

/* In format 1 the object is the row. */
int access_object_delete_older(struct archive *a, uint64_t version)
{
	struct rows r = rows_begin(a, ACCESS_DIR);
	struct folder_info folder;
	uint64_t older;

	r.code = folder_info(a, &folder);
	while (rows_next(&r) && archive_number(r.row.key, &older) && older < version) {
		enum repo_result result = folder.is_legacy ? legacy_objects_delete(a, r.row.key) : REPO_OK;

		r.code = result == REPO_OK ? rows_delete(a, "%s", r.row.key) : archive_failed(a, r.row.key, result);
	}
	return rows_end(&r);
}
