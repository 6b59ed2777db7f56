/* ddb export: asks the server to export a table to a bucket. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/timestamp.h"
#include "data/backup/s3_job.h"
#include "grammar/command.h"
#include "home/here.h"
#include "home/home.h"

static const struct s3_job_kind exports = {
	.name = "export",
	.command = "export",
	.mark = "/export/",
	.describe = "DescribeExport",
	.description = "ExportDescription",
	.list = "ListExports",
	.summaries = "ExportSummaries",
	.arn = "ExportArn",
	.status = "ExportStatus",
	.items = "ItemCount",
	.unit = "partitions",
};

struct export
{
	const char *table, *format, *view;
	struct s3_job_place to;
	uint64_t from_us, to_us; /* 0: not given */
};

static void put_time(struct data *d, const char *name, uint64_t us)
{
	if (us > 0)
		json_put_double(&d->w, name, (double)us / 1e6, 6);
}

static void put_request(struct data *d, const struct export *e, const char *arn)
{
	s3_job_begin(d);
	s3_job_put(d, "TableArn", arn);
	s3_job_put(d, "S3Bucket", e->to.bucket);
	s3_job_put(d, "S3Prefix", e->to.prefix);
	s3_job_put(d, "ExportFormat", e->format);
	if (e->from_us == 0) {
		put_time(d, "ExportTime", e->to_us);
		return;
	}
	s3_job_put(d, "ExportType", "INCREMENTAL_EXPORT");
	json_put_object(&d->w, "IncrementalExportSpecification");
	put_time(d, "ExportFromTime", e->from_us);
	put_time(d, "ExportToTime", e->to_us);
	s3_job_put(d, "ExportViewType", e->view);
	json_write_object_end(&d->w);
}

static int start_export(struct data *d, const struct export *e)
{
	char *arn;
	int code;

	d->table = e->table;
	code = data_describe(d);
	if (code != 0)
		return code;
	d->table = NULL;
	arn = schema_text(buf_view(&d->schema.text), "TableArn");
	put_request(d, e, arn);
	free(arn);
	code = data_call(d, "ExportTableToPointInTime");
	if (code != 0 && strcmp(d->answer.type, "PointInTimeRecoveryUnavailableException") == 0)
		log_err("an export needs `ddb recovery %s on` first; or use `ddb dump %s FILE` to write a local file",
		        e->table, e->table);
	if (code != 0 && strcmp(d->answer.type, "InvalidExportTimeException") == 0)
		log_err("`ddb recovery %s` shows the times that can be exported", e->table);
	return code;
}

/* A cluster without an object store keeps its buckets in the home directory. */
static void log_local_bucket(const struct data *d, const char *bucket, const char *manifest)
{
	char *home = home_path(d->where.home);
	char *name = mem_fmt("buckets/%s/%s", bucket, manifest), *path = NULL, *real = NULL;
	struct cluster c = { .level = 0 };
	struct stat st;

	if (home != NULL && home_exists(home) && home_has(home, name))
		path = mem_fmt("%s/buckets/%s", home, bucket);
	if (path != NULL && lstat(path, &st) == 0 && S_ISLNK(st.st_mode))
		real = realpath(path, NULL);
	if (path != NULL)
		log_info("the bucket is the directory %s", real != NULL ? real : path);
	if (path != NULL && real == NULL && cluster_load(home, &c) == 0 && here_lacks_some(home, &c))
		log_warn("only this host has the bucket's directory; to share it with the other hosts, move it into "
		         "the folder `buckets` of the archive's directory");
	cluster_fini(&c);
	free(real);
	free(path);
	free(name);
	free(home);
}

static void print_result(struct data *d)
{
	struct bytes description = s3_job_description(d, &exports);
	char *bucket = schema_text(description, "S3Bucket"), *manifest = schema_text(description, "ExportManifest");
	char *items = schema_text(description, exports.items), *url = mem_fmt(S3_JOB_S3 "%s/%s", bucket, manifest);

	log_info("items exported: %s", items);
	log_local_bucket(d, bucket, manifest);
	out_text(&d->out, bytes_str(url));
	buf_str(&d->out, "\n");
	free(bucket);
	free(manifest);
	free(items);
	free(url);
}

/* Fall back on ddb dump.  For a directory, write the file that `ddb dump --all` would write there. */
static int dump_locally(int argc, char **argv)
{
	struct data d = DATA_INIT;
	const struct opt opts[] = { DATA_OPTS(d), OPT_END };
	char *operand[2], *path;
	struct stat st;
	int code;

	if (!s3_job_peek(&(struct opt_usage){ .program = "ddb export", .what = "", .opts = opts, .operands_max = 2 },
	                 argc, argv, operand) ||
	    stat(operand[1], &st) != 0 || !S_ISDIR(st.st_mode)) {
		log_info("without s3://BUCKET this runs ddb dump");
		return dump_run(argc, argv);
	}
	path = mem_fmt("%s/%s.jsonl", operand[1], operand[0]);
	log_info("without s3://BUCKET this runs ddb dump, to %s", path);
	code = s3_job_locally(&d, dump_run, operand[0], path, NULL);
	free(path);
	return code;
}

static uint64_t read_time(const struct opt_usage *usage, const char *option, const char *text)
{
	uint64_t us = 0;

	if (text != NULL && !timestamp_parse(text, clock_wall_us(), &us))
		opt_fail(usage, "%s \"%s\": write 2026-12-23T16:00:00Z, seconds since 1970, or \"10 minutes ago\"",
		         option, text);
	return text != NULL && us == 0 ? 1 : us;
}

static const char *read_format(const struct opt_usage *usage, const char *text)
{
	const char *format = text != NULL ? s3_job_format(text) : "DYNAMODB_JSON";

	if (format == NULL || strcmp(format, "CSV") == 0)
		opt_fail(usage, "--format %s: an export is json or ion", text);
	return format;
}

int export_run(int argc, char **argv)
{
	struct data d = DATA_INIT;
	struct export e = { .table = NULL };
	const char *format = NULL, *from = NULL, *to = NULL;
	bool new_image = false, list = false, no_wait = false, json = false, completed = false;
	const struct opt opts[] = {
		OPT_LAST('f', "format", "FORMAT", "json or ion (default: json)", &format),
		OPT_STR('t', "to-time", "TIME",
		        "point in time, such as \"10 minutes ago\" or 2026-12-23T16:00Z (default: now)", &to),
		OPT_STR(0, "incremental-from", "TIME",
		        "export only the changes since TIME, a period of 15 minutes to 24 hours", &from),
		OPT_FLAG(0, "new-image", "omit the old images from an incremental export", &new_image),
		OPT_FLAG('l', "list", "list the exports of one table or of all tables", &list),
		OPT_FLAG(0, "no-wait", "print the export's ARN without waiting for it to finish", &no_wait),
		OPT_FLAG('j', "json", "print the description as JSON", &json),
		DATA_OPTS(d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb export",
		.operands = "TABLE s3://BUCKET[/PREFIX] | ARN",
		.what = "With a local path instead of s3://, it works like ddb dump.",
		.example = "ddb export music s3://exports/today",
		.opts = opts,
		.operands_max = 2,
	};
	int i, code;

	if (!s3_job_is_meant(argc, argv))
		return dump_locally(argc, argv);
	i = command_parse(&usage, argc, argv);
	e = (struct export){ .table = argv[i],
		             .format = read_format(&usage, format),
		             .view = new_image ? "NEW_IMAGE" : NULL,
		             .from_us = read_time(&usage, "--incremental-from", from),
		             .to_us = read_time(&usage, "--to-time", to) };
	if (new_image && from == NULL)
		opt_fail(&usage, "--new-image needs --incremental-from");
	s3_job_operands(&usage, &exports, list, argc - i, argv + i, &e.to);
	code = data_open(&d, NULL);
	if (code == 0 && list)
		code = s3_job_list(&d, &exports, e.table, json);
	else if (code == 0)
		code = e.to.bucket != NULL ? start_export(&d, &e) : s3_job_describe(&d, &exports, argv[i]);
	if (code == 0 && !list)
		code = s3_job_follow(&d, &exports, !no_wait, json, "COMPLETED", &completed);
	if (completed && !json)
		print_result(&d);
	s3_job_place_fini(&e.to);
	return data_close(&d, code);
}
