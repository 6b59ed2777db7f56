#include "export/export.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "data/attr.h"
#include "export/export_data.h"
#include "export/export_file.h"
#include "expr/expr_eval.h"
#include "format/inventory.h"
#include "format/object.h"
#include "json/item_json.h"
#include "pitr/history.h"
#include "pitr/pitr.h"
#include "push/capture.h"
#include "run/control_plane.h"
#include "run/job.h"
#include "timeline/timeline.h"

struct export
{
	struct job_state *r;
	struct export_target bucket;
	struct pitr pitr;
	char *root, *dir; /* PREFIX/AWSDynamoDB, and this export's folder in it */
	const char *id;
	struct export_data data;
	bool time_only;
	uint64_t version; /* of the definition whose partitions are the steps */
	uint64_t items, bytes, ended;
	struct buf files; /* manifest-files.json */
};

static bool request_has(const struct export *e, const char *name, const char *value)
{
	return bytes_is(object_bytes(e->r->asked, name), value);
}

/* --- times -------------------------------------------------------------------------------------------------------- */

static int load_times(void *arg, struct bytes head)
{
	struct export *e = arg;

	if (e->data.time == 0) {
		e->data.from = attr_number(head, "From");
		e->data.time = attr_number(head, "Time");
		e->version = attr_number(head, "Version");
	}
	return 0;
}

/* A time that the request names must also be exact, unless it says otherwise. */
static int check_time(struct export *e, const char *attribute, uint64_t time)
{
	bool is_exact = attr_number(e->r->asked, attribute) > 0 && attr_number(e->r->asked, "Inexact") == 0;
	int code = history_check(e->r->a, &e->pitr.coverage, e->pitr.table.name,
	                         COVERAGE_LOST | (is_exact ? COVERAGE_CLOCK : 0), time);
	char *why = mem_str(archive_why(e->r->a, code));

	if (code != 0)
		code = job_state_fail(e->r, code, "ExportTimeOutOfRange", "%s", why);
	free(why);
	return code;
}

/* The first step records the times and the partitions, so that a resumed export writes the same data. */
static int fix_times(struct export *e, const char *table)
{
	struct item_build b;
	int code;

	if (e->r->steps > 0) {
		code = job_state_steps(e->r, load_times, e);
		return code == 0 ? pitr_version(e->r->a, e->version, &e->pitr) : code;
	}
	e->data.from = attr_number(e->r->asked, "From");
	e->data.time = attr_number(e->r->asked, e->data.changes ? "To" : "Time");
	if (e->data.time == 0)
		e->data.time = e->pitr.restorable_time;
	code = check_time(e, e->data.changes ? "To" : "Time", e->data.time);
	if (code == 0)
		code = check_time(e, "From", e->data.from);
	if (code != 0)
		return code;
	if (e->data.time > e->pitr.restorable_time || e->data.from > e->data.time)
		return job_state_fail(e->r, DDB_EXIT_WINDOW, "ExportTimeOutOfRange",
		                      "table %s: the requested time is after the latest restorable time", table);
	item_build_init(&b);
	item_build_item(&b);
	attr_put_u64(&b, "From", e->data.from);
	attr_put_u64(&b, "Time", e->data.time);
	attr_put_u64(&b, "Version", e->pitr.table.version);
	job_state_put_progress(&b, 0, e->pitr.groups);
	item_build_close(&b);
	code = job_state_step(e->r, &b);
	item_build_fini(&b);
	return code;
}

/* --- manifests ---------------------------------------------------------------------------------------------------- */

static void add_file(struct buf *out, struct bytes file)
{
	struct bytes md5 = object_bytes(file, "Md5");
	struct json_write w = { .b = out };
	struct buf hex = { 0 };

	buf_hex(&hex, md5);
	json_write_object(&w);
	json_put_u64(&w, "itemCount", attr_number(file, "Items"));
	json_write_name(&w, "md5Checksum"), json_write_base64(&w, md5);
	json_put_string(&w, "etag", buf_view(&hex));
	json_put_string(&w, "dataFileS3Key", object_bytes(file, "Key"));
	json_write_object_end(&w);
	buf_u8(out, '\n');
	buf_fini(&hex);
}

static int add_step(void *arg, struct bytes head)
{
	struct export *e = arg;
	struct item_iter it;
	struct value v, file;

	if (!item_get(head, BYTES_LIT("Files"), &v))
		return 0;
	for (it = item_iter(v.body); item_next_value(&it, &file);)
		add_file(&e->files, file.body);
	e->items += attr_number(head, "Items");
	e->bytes += attr_number(head, "Bytes");
	if (attr_number(head, "Ended") > e->ended)
		e->ended = attr_number(head, "Ended");
	return 0;
}

/* 2020-11-04T07:28:34.028Z */
static void put_time(struct json_write *w, const char *name, uint64_t us)
{
	struct buf text = { 0 };

	timestamp_print(&text, us);
	text.n -= 4; /* drop the microseconds and the Z */
	buf_u8(&text, 'Z');
	json_put_string(w, name, buf_view(&text));
	buf_fini(&text);
}

static void put_string(struct json_write *w, const char *name, struct bytes s)
{
	json_write_name(w, name);
	if (s.n > 0)
		json_write_string(w, s);
	else
		json_write_null(w);
}

static void summarize(const struct export *e, const char *files, struct buf *out)
{
	struct json_write w = { .b = out };
	struct bytes asked = e->r->asked;

	json_write_object(&w);
	json_put_str(&w, "version", e->data.changes ? "2023-08-01" : "2020-06-30");
	put_string(&w, "exportArn", object_bytes(asked, "ExportArn"));
	put_time(&w, "startTime", attr_number(asked, "Started") * 1000);
	put_time(&w, "endTime", e->ended * 1000);
	put_string(&w, "tableArn", e->pitr.table.arn);
	put_string(&w, "tableId", object_bytes(e->pitr.table.definition, "TableId"));
	if (e->data.changes) {
		put_time(&w, "exportFromTime", e->data.from);
		put_time(&w, "exportToTime", e->data.time);
	} else {
		put_time(&w, "exportTime", e->data.time);
	}
	put_string(&w, "s3Bucket", object_bytes(asked, "Bucket"));
	put_string(&w, "s3Prefix", object_bytes(asked, "Prefix"));
	put_string(&w, "s3SseAlgorithm", object_bytes(asked, "SseAlgorithm"));
	put_string(&w, "s3SseKmsKeyId", object_bytes(asked, "SseKey"));
	put_string(&w, "manifestFilesS3Key", bytes_str(files));
	json_put_u64(&w, "billedSizeBytes", e->bytes);
	json_put_u64(&w, "itemCount", e->items);
	json_put_str(&w, "outputFormat", e->data.ion ? "ION" : "DYNAMODB_JSON");
	if (e->data.changes)
		json_put_str(&w, "outputView", e->data.old_images ? "NEW_AND_OLD_IMAGES" : "NEW_IMAGE");
	json_put_str(&w, "exportType", e->data.changes ? "INCREMENTAL_EXPORT" : "FULL_EXPORT");
	json_write_object_end(&w);
	buf_u8(out, '\n');
}

static int put_file(struct export *e, const char *stem, const char *suffix, struct bytes data)
{
	char *name = mem_fmt("%s/%s.%s", e->dir, stem, suffix);
	int code = export_file_put(e->r, e->bucket.repo, name, data);

	free(name);
	return code;
}

/* Write a manifest, and its MD5 in base64 under two names: the one that DynamoDB writes, and the one in its guide. */
static int put_manifest(struct export *e, const char *stem, struct bytes text)
{
	static const char *const suffixes[] = { "md5", "checksum" };
	struct buf sum = { 0 };
	struct json_write w = { .b = &sum };
	uint8_t md5[16];
	int code = put_file(e, stem, "json", text);

	export_file_md5(text, md5);
	json_write_base64(&w, (struct bytes){ md5, sizeof md5 });
	for (size_t i = 0; i < ARRAY_LEN(suffixes) && code == 0; i++)
		code = put_file(e, stem, suffixes[i], (struct bytes){ sum.p + 1, sum.n - 2 });
	buf_fini(&sum);
	return code;
}

static int put_manifests(struct export *e)
{
	char *files = mem_fmt("%s/manifest-files.json", e->dir);
	struct buf summary = { 0 };
	int code;

	code = job_state_steps(e->r, add_step, e);
	if (code == 0)
		code = put_manifest(e, "manifest-files", buf_view(&e->files));
	if (code == 0) {
		summarize(e, files, &summary);
		code = put_manifest(e, "manifest-summary", buf_view(&summary));
	}
	buf_fini(&summary);
	free(files);
	return code;
}

/* --- the whole export --------------------------------------------------------------------------------------------- */

static int open_bucket(struct export *e, const struct archive_options *o)
{
	struct bytes prefix = object_bytes(e->r->asked, "Prefix");
	char *started;
	int code;

	while (prefix.n > 0 && prefix.p[prefix.n - 1] == '/')
		prefix.n--;
	e->root = mem_fmt("%.*s%sAWSDynamoDB", BYTES_ARG(prefix), prefix.n > 0 ? "/" : "");
	e->dir = mem_fmt("%s/%s", e->root, e->id);
	started = mem_fmt("%s/_started", e->dir);
	code = export_target_open(e->r, o, e->r->asked, started, true, &e->bucket);
	if (code == 0)
		code = export_file_put(e->r, e->bucket.repo, started, BYTES_NONE);
	free(started);
	return code;
}

static bool read_filter(struct export *e)
{
	e->data.key = object_bytes(e->r->asked, "KeyCondition");
	e->data.filter = object_bytes(e->r->asked, "Filter");
	e->data.projection = object_bytes(e->r->asked, "Projection");
	return (e->data.key.n == 0 || expr_check(e->data.key, EXPR_KIND_CONDITION)) &&
	       (e->data.filter.n == 0 || expr_check(e->data.filter, EXPR_KIND_CONDITION)) &&
	       (e->data.projection.n == 0 || expr_check(e->data.projection, EXPR_KIND_PROJECTION));
}

/* While the export was queued, its table may have been dropped and the name reused. */
static int find_source(struct export *e, const char *table, uint64_t *restorable_time)
{
	struct bytes uuid = object_bytes(e->r->asked, "TableId");
	struct inventory *v;
	size_t n;
	uint64_t id = 0;
	int code;

	if (uuid.n == 0)
		return pitr_find(e->r->a, table, &e->pitr);
	code = inventory_list(e->r->a, &v, &n);
	for (const struct inventory *i = v; i < v + n && code == 0; i++) {
		if (strcmp(i->name, table) != 0)
			continue;
		if (bytes_eq(object_bytes(i->definition, "TableId"), uuid))
			id = i->table;
		else if (id != 0)
			*restorable_time = 0;
	}
	inventory_free(v, n);
	return code != 0 ? code : id == 0 ? DDB_EXIT_NEGATIVE : pitr_table(e->r->a, id, &e->pitr);
}

/*
 * Sets *restorable_time, unless the archive just ends earlier.  A client's export of the present must have all
 * acknowledged writes, so it waits for the cluster.  An operator's also works while the cluster is stopped.
 */
static int archive_last_writes(struct export *e, const char *table, uint64_t *restorable_time)
{
	struct push p = { .edit = NULL };
	uint64_t time, id;
	char *why;
	int code;

	if (!job_is_child()) {
		*restorable_time = push_now(e->r->a, table);
		return timeline_confirm(e->r->a);
	}
	code = capture_table(e->r->a, table, 0, &p, &time);
	id = p.chain != NULL ? p.location.table.id : 0;
	push_end(&p);
	if (code == 0)
		*restorable_time = time;
	if (code == 0 || attr_number(e->r->asked, e->data.changes ? "To" : "Time") > 0)
		return timeline_confirm(e->r->a);
	if (code != DDB_EXIT_NEGATIVE)
		return code;
	why = mem_str(archive_why(e->r->a, code));
	code = id > 0 && control_plane_table(e->r->a, table, id) != CONTROL_PLANE_GONE
	               ? job_state_fail(e->r, code, "InternalError", "the last writes cannot be archived: %s", why)
	               : 0;
	free(why);
	return code;
}

/* Each partition is one step, after that of fix_times. */
static int write_data(struct export *e)
{
	char *stem = mem_fmt("%s/data/%s", e->data.changes ? e->root : e->dir, e->id);
	int code = export_data_write(&e->data, e->r->steps - 1, e->r, e->bucket.repo, stem);

	free(stem);
	return code;
}

static int run_export(struct export *e, const struct archive_options *o, char *table)
{
	uint64_t restorable_time = 0;
	int code = e->r->steps == 0 ? archive_last_writes(e, table, &restorable_time) : 0;

	if (code != 0)
		return code;
	code = find_source(e, table, &restorable_time);
	if (code == DDB_EXIT_NEGATIVE)
		return job_state_fail(e->r, code, "TableNotFound", "table %s: the archive has no table of this name",
		                      table);
	if (restorable_time > 0)
		e->pitr.restorable_time = restorable_time;
	else if (code == 0 && attr_number(e->r->asked, "Inexact") == 0)
		e->pitr.restorable_time = history_whole(&e->pitr.coverage, e->pitr.restorable_time);
	if (code == 0 && !read_filter(e))
		code = job_state_fail(e->r, DDB_EXIT_NEGATIVE, "InvalidFilter",
		                      "table %s: the filter was compiled by another version of ddb", table);
	if (code == 0)
		code = fix_times(e, table);
	if (code != 0 || e->time_only)
		return code;
	code = open_bucket(e, o);
	if (code == 0)
		code = write_data(e);
	return code == 0 ? put_manifests(e) : code;
}

int export_run(struct job_state *r, const struct archive_options *o, bool time_only)
{
	struct bytes name = object_bytes(r->asked, "TableName");
	struct export e = { .r = r, .id = strrchr(r->dir, '/') + 1, .time_only = time_only };
	char *table = mem_copy(name.p, name.n), *manifest;
	struct item_build end;
	int code;

	e.data.ion = request_has(&e, "Format", "ION");
	e.data.changes = request_has(&e, "Type", "INCREMENTAL_EXPORT");
	e.data.old_images = !request_has(&e, "View", "NEW_IMAGE");
	e.data.pitr = &e.pitr;
	code = run_export(&e, o, table);
	item_build_init(&end);
	item_build_item(&end);
	if (code == 0 && !time_only) {
		manifest = mem_fmt("%s/manifest-summary.json", e.dir);
		attr_put_u64(&end, e.data.changes ? "To" : "Time", e.data.time);
		attr_put_u64(&end, "Items", e.items);
		attr_put_u64(&end, "Bytes", e.bytes);
		attr_put_str(&end, "Manifest", manifest);
		free(manifest);
	}
	if (code != 0 || !time_only)
		code = job_state_done(r, code, &end);
	item_build_fini(&end);
	export_target_close(&e.bucket);
	pitr_fini(&e.pitr);
	buf_fini(&e.files);
	free(e.root);
	free(e.dir);
	free(table);
	return code;
}
