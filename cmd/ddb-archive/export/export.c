#include "export/export.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "data/attr.h"
#include "export/export_data.h"
#include "export/export_file.h"
#include "export/export_target.h"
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

struct export_job {
	struct job_state *r;
	struct export_target bucket;
	struct pitr pitr;
	struct export_data data;
	uint64_t items, bytes, ended;
	struct buf files; /* manifest-files.json */
};

static bool request_has(const struct export_job *e, const char *name, const char *value)
{
	return bytes_is(object_bytes(e->r->asked, name), value);
}

/* --- times -------------------------------------------------------------------------------------------------------- */

/* A time that the request names must also be exact, unless it says otherwise. */
static int check_time(struct export_job *e, const char *attribute, uint64_t time)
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
static int fix_times(struct export_job *e)
{
	int code;

	if (e->r->steps > 0) {
		code = job_state_load_step(e->r, 1);
		e->data.from = attr_number(e->r->step, "From");
		e->data.time = attr_number(e->r->step, "Time");
		return code == 0 ? pitr_version(e->r->a, attr_number(e->r->step, "Version"), &e->pitr) : code;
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
		                      "table %s: the requested time is after the latest restorable time", e->r->table);
	attr_put_u64(&e->r->head, "From", e->data.from);
	attr_put_u64(&e->r->head, "Time", e->data.time);
	attr_put_u64(&e->r->head, "Version", e->pitr.table.version); /* its partitions are the further steps */
	job_state_put_progress(e->r, 0, e->pitr.groups);
	return job_state_step(e->r);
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

static void add_step(struct export_job *e, struct bytes step)
{
	struct value file;

	for (struct item_iter it = attr_iter(step, "Files"); item_next_value(&it, &file);)
		add_file(&e->files, file.body);
	e->items += attr_number(step, "Items");
	e->bytes += attr_number(step, "Bytes");
	e->ended = MAX(e->ended, attr_number(step, "Ended"));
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

static void summarize(const struct export_job *e, const char *files, struct buf *out)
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

static int put_file(struct export_job *e, const char *stem, const char *suffix, struct bytes data)
{
	char *name = mem_fmt("%s/%s.%s", e->bucket.folder, stem, suffix);
	int code = export_target_check(e->r, e->bucket.repo, repo_put(e->bucket.repo, name, data));

	free(name);
	return code;
}

/* Write a manifest, and its MD5 in base64 under two names: the one that DynamoDB writes, and the one in its guide. */
static int put_manifest(struct export_job *e, const char *stem, struct bytes text)
{
	static const char *const suffixes[] = { "md5", "checksum" };
	struct buf sum = { 0 };
	struct json_write w = { .b = &sum };
	uint8_t md5[EXPORT_FILE_MD5_BYTES];
	int code = put_file(e, stem, "json", text);

	export_file_md5(text, md5);
	json_write_base64(&w, (struct bytes){ md5, sizeof md5 });
	for (size_t i = 0; i < ARRAY_LEN(suffixes) && code == 0; i++)
		code = put_file(e, stem, suffixes[i], (struct bytes){ sum.p + 1, sum.n - 2 });
	buf_fini(&sum);
	return code;
}

static int put_manifests(struct export_job *e)
{
	char *files = mem_fmt("%s/manifest-files.json", e->bucket.folder);
	struct buf summary = { 0 };
	int code = 0;

	for (uint64_t n = 1; n <= e->r->steps && (code = job_state_load_step(e->r, n)) == 0; n++)
		add_step(e, e->r->step);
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

static bool read_filter(struct export_job *e)
{
	e->data.key = object_bytes(e->r->asked, "KeyCondition");
	e->data.filter = object_bytes(e->r->asked, "Filter");
	e->data.projection = object_bytes(e->r->asked, "Projection");
	return (e->data.key.n == 0 || expr_check(e->data.key, EXPR_KIND_CONDITION)) &&
	       (e->data.filter.n == 0 || expr_check(e->data.filter, EXPR_KIND_CONDITION)) &&
	       (e->data.projection.n == 0 || expr_check(e->data.projection, EXPR_KIND_PROJECTION));
}

/* While the export was queued, its table may have been dropped and the name reused. */
static int find_source(struct export_job *e, uint64_t *restorable_time)
{
	struct bytes uuid = object_bytes(e->r->asked, "TableId");
	struct inventory *v;
	size_t n;
	uint64_t id = 0;
	int code;

	if (uuid.n == 0)
		return pitr_find(e->r->a, e->r->table, &e->pitr);
	code = inventory_list(e->r->a, &v, &n);
	for (const struct inventory *i = v; i < v + n && code == 0; i++) {
		if (strcmp(i->name, e->r->table) != 0)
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
static int archive_last_writes(struct export_job *e, uint64_t *restorable_time)
{
	struct push p = { .edit = NULL };
	uint64_t time, id;
	char *why;
	int code;

	if (!job_is_child()) {
		*restorable_time = push_now(e->r->a, e->r->table);
		return timeline_confirm(e->r->a);
	}
	code = capture_table(e->r->a, e->r->table, 0, &p, &time);
	id = p.chain != NULL ? p.location.table.id : 0;
	push_end(&p);
	if (code == 0)
		*restorable_time = time;
	if (code == 0 || attr_number(e->r->asked, e->data.changes ? "To" : "Time") > 0)
		return timeline_confirm(e->r->a);
	if (code != DDB_EXIT_NEGATIVE)
		return code;
	why = mem_str(archive_why(e->r->a, code));
	code = id > 0 && control_plane_table(e->r->a, e->r->table, id) != CONTROL_PLANE_GONE
	               ? job_state_fail(e->r, code, "InternalError", "the last writes cannot be archived: %s", why)
	               : 0;
	free(why);
	return code;
}

/* Find the table in the archive, and take the first step if that is still to do. */
static int prepare_export(struct export_job *e)
{
	uint64_t restorable_time = 0;
	int code = e->r->steps == 0 ? archive_last_writes(e, &restorable_time) : 0;

	if (code != 0)
		return code;
	code = find_source(e, &restorable_time);
	if (code == DDB_EXIT_NEGATIVE)
		return job_state_fail(e->r, code, "TableNotFound", "table %s: the archive has no table of this name",
		                      e->r->table);
	if (code != 0)
		return code;
	if (restorable_time > 0)
		e->pitr.restorable_time = restorable_time;
	else if (attr_number(e->r->asked, "Inexact") == 0)
		e->pitr.restorable_time = history_whole(&e->pitr.coverage, e->pitr.restorable_time);
	if (!read_filter(e))
		return job_state_fail(e->r, DDB_EXIT_NEGATIVE, "InvalidFilter",
		                      "table %s: the filter was compiled by another version of ddb", e->r->table);
	return fix_times(e);
}

/* Each partition is one step, after that of fix_times.  Incremental exports share the folder AWSDynamoDB/data. */
static int write_export(struct export_job *e, const struct archive_options *o)
{
	struct job_state *r = e->r;
	char *folder = mem_fmt("AWSDynamoDB/%s", r->id), *stem, *manifest;
	int code = export_target_begin(r, o, r->asked, folder, &e->bucket);
	size_t n = strlen(e->bucket.folder) - (e->data.changes ? 1 + strlen(r->id) : 0);

	stem = mem_fmt("%.*s/data/%s", (int)n, e->bucket.folder, r->id);
	manifest = mem_fmt("%s/manifest-summary.json", e->bucket.folder);
	if (code == 0)
		code = export_data_write(&e->data, r->steps - 1, r, e->bucket.repo, stem);
	if (code == 0 && (code = put_manifests(e)) == 0) {
		attr_put_u64(&r->head, e->data.changes ? "To" : "Time", e->data.time);
		attr_put_u64(&r->head, "Items", e->items);
		attr_put_u64(&r->head, "Bytes", e->bytes);
		attr_put_str(&r->head, "Manifest", manifest);
	}
	free(folder);
	free(stem);
	free(manifest);
	return code;
}

int export_run(struct job_state *r, const struct archive_options *o, bool time_only)
{
	struct export_job e = { .r = r, .data.pitr = &e.pitr };
	int code;

	e.data.ion = request_has(&e, "Format", "ION");
	e.data.changes = request_has(&e, "Type", "INCREMENTAL_EXPORT");
	e.data.old_images = !request_has(&e, "View", "NEW_IMAGE");
	code = prepare_export(&e);
	if (code == 0 && !time_only)
		code = write_export(&e, o);
	if (code != 0 || !time_only)
		code = job_state_done(r, code);
	export_target_close(&e.bucket);
	pitr_fini(&e.pitr);
	buf_fini(&e.files);
	return code;
}
