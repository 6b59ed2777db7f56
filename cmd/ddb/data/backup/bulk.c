/* ddb bulk: asks the server to write the files of a bucket to a table that exists. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "data/backup/s3_job.h"
#include "grammar/command.h"
#include "json/json_member.h"

#define RATE_MIN 1024 /* the API's */

static const struct s3_job_kind bulk_puts = {
	.name = "bulk put",
	.command = "bulk",
	.mark = ":bulk-operation/",
	.describe = "DescribeBulkOperation",
	.description = "BulkOperationDescription",
	.list = "ListBulkOperations",
	.summaries = "BulkOperationsSummaryList",
	.arn = "BulkOperationArn",
	.status = "BulkOperationStatus",
	.items = "ProcessedItemCount",
};

struct bulk {
	const char *format, *compression, *report_url;
	struct s3_job_place from, report;
	uint64_t rate;
	bool list, cancel, no_wait, json;
};

static void open_place(struct data *d, const char *name, const struct s3_job_place *p)
{
	json_put_object(&d->w, name);
	s3_job_put(d, "S3Bucket", p->bucket);
	s3_job_put(d, "S3KeyPrefix", p->prefix);
}

static int start_bulk_put(struct data *d, struct bulk *m, const char *table)
{
	const char *compression;
	const char *format = s3_job_infer(&m->from, &compression);

	if (m->format == NULL && strcmp(format, "CSV") == 0) {
		log_err("%s: a bulk put reads DynamoDB JSON or Ion; `ddb load %s FILE` reads CSV", m->from.prefix,
		        table);
		return DDB_EXIT_USAGE;
	}
	s3_job_begin(d);
	s3_job_put(d, "TableName", table);
	open_place(d, "InputS3Configuration", &m->from);
	s3_job_put(d, "InputFormat", m->format != NULL ? m->format : format);
	s3_job_put(d, "InputCompressionType", m->compression != NULL ? m->compression : compression);
	json_write_object_end(&d->w);
	open_place(d, "OutputS3Configuration",
	           m->report_url != NULL ? &m->report : &(struct s3_job_place){ .bucket = m->from.bucket });
	json_put_raw(&d->w, "OutputType", BYTES_LIT("[\"ERROR\",\"CONDITION_CHECK_FAILURE\"]"));
	json_write_object_end(&d->w);
	if (m->rate > 0)
		json_put_u64(&d->w, "MaxWriteRequestUnits", m->rate);
	return data_call(d, "StartBulkPutItems");
}

static int cancel_bulk_put(struct data *d, const char *arn)
{
	int code;

	data_begin(d);
	s3_job_put(d, bulk_puts.arn, arn);
	code = data_call(d, "CancelBulkOperation");
	return code == 0 ? s3_job_describe(d, &bulk_puts, arn) : code;
}

/* The report is below a name that ends with the ARN's account and id. */
static void log_report(struct bytes description)
{
	struct bytes output = BYTES_LIT("{}");
	char *arn = schema_text(description, bulk_puts.arn), *mark = strstr(arn, bulk_puts.mark), *bucket, *prefix;
	size_t n;

	json_member(description, "OutputS3Configuration", &output);
	bucket = schema_text(output, "S3Bucket");
	prefix = schema_text(output, "S3KeyPrefix");
	for (n = strlen(prefix); n > 0 && prefix[n - 1] == '/';)
		n--;
	if (mark != NULL) {
		*mark = '\0';
		log_info("report: " S3_JOB_S3 "%s/%.*s%sAWSDynamoDB/BulkOperation/%s:%s/manifest-files.json", bucket,
		         (int)n, prefix, n > 0 ? "/" : "", strrchr(arn, ':') != NULL ? strrchr(arn, ':') + 1 : arn,
		         mark + strlen(bulk_puts.mark));
	}
	free(arn);
	free(bucket);
	free(prefix);
}

/* The reasons are only in the report, but a file in another form is the usual one. */
static void explain_form(struct bytes description)
{
	struct bytes input = BYTES_LIT("{}");

	json_member(description, "InputS3Configuration", &input);
	log_info("note: all records were rejected.  They were read as %s; `ddb load` reads plain items, dumps and CSV",
	         json_member_is(input, "InputFormat", "ION")
	                 ? "Ion, as in {Item:{id:\"a\"}}"
	                 : "DynamoDB JSON, as in {\"Item\":{\"id\":{\"S\":\"a\"}}}, and Ion needs --format ion");
}

static int follow_bulk_put(struct data *d, const struct bulk *m)
{
	bool completed;
	int code = s3_job_follow(d, &bulk_puts, !m->no_wait, m->json, m->cancel ? "CANCELLED" : "COMPLETED",
	                         &completed);
	struct bytes description = s3_job_description(d, &bulk_puts);
	char *read, *failed;

	if (!completed)
		return code;
	read = schema_text(description, bulk_puts.items);
	failed = schema_text(description, "FailedItemCount");
	log_info("%srecords processed: %s, of which rejected: %s", m->cancel ? "cancelled; " : "", read, failed);
	log_report(description);
	if (!m->cancel && failed[0] != '\0' && strcmp(failed, "0") != 0)
		code = DDB_EXIT_LINES;
	if (code == DDB_EXIT_LINES && strcmp(failed, read) == 0)
		explain_form(description);
	free(read);
	free(failed);
	return code;
}

static void check_options(const struct opt_usage *usage, struct bulk *m, int operands)
{
	const char *format = m->format;

	if (format != NULL && ((m->format = s3_job_format(format)) == NULL || strcmp(m->format, "CSV") == 0))
		opt_fail(usage, "--format %s: expected json or ion; for CSV, use ddb load", format);
	m->compression = s3_job_compression(usage, m->compression);
	if (m->report_url != NULL)
		s3_job_place_init(usage, &m->report, m->report_url);
	if (m->list && operands > 0)
		opt_fail(usage, "--list takes no operand");
	if (m->cancel && (m->list || m->from.bucket != NULL))
		opt_fail(usage, "--cancel takes the ARN of a bulk put; --list shows them");
}

int bulk_run(int argc, char **argv)
{
	struct data d = DATA_INIT;
	struct bulk m = { .format = NULL };
	const struct opt opts[] = {
		OPT_LAST('f', "format", "FORMAT", "json or ion (default: from the extension of PREFIX, else json)",
		         &m.format),
		OPT_LAST(0, "compression", "NAME", "gzip, zstd or none (default: from the extension of PREFIX)",
		         &m.compression),
		OPT_LAST(0, "report", "URL", "s3://BUCKET[/PREFIX] for the report (default: the input's bucket)",
		         &m.report_url),
		OPT_U64(0, "rate", "UNITS", "use at most UNITS write units per second, including indexes", &m.rate,
		        RATE_MIN, INT64_MAX),
		OPT_FLAG(0, "cancel", "stop the bulk put with this ARN", &m.cancel),
		OPT_FLAG('l', "list", "list the bulk puts", &m.list),
		OPT_FLAG(0, "no-wait", "print the bulk put's ARN without waiting for it to finish", &m.no_wait),
		OPT_FLAG('j', "json", "print the description as JSON", &m.json),
		DATA_OPTS(d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb bulk",
		.operands = "TABLE s3://BUCKET[/PREFIX] | ARN",
		.example = "ddb bulk music s3://imports/songs.json",
		.opts = opts,
		.operands_max = 2,
	};
	int i = command_parse(&usage, argc, argv), code;

	if (argc - i == 2 && access(argv[i + 1], F_OK) == 0 && strstr(argv[i], S3_JOB_S3) == NULL)
		opt_fail(&usage, "the server reads only s3://BUCKET[/PREFIX]; for a local file use `ddb load %s %s`",
		         argv[i], argv[i + 1]);
	s3_job_operands(&usage, &bulk_puts, m.list, argc - i, argv + i, &m.from);
	check_options(&usage, &m, argc - i);
	code = data_open(&d, NULL);
	if (code == 0 && m.list)
		code = s3_job_list(&d, &bulk_puts, NULL, m.json);
	else if (code == 0 && m.from.bucket != NULL)
		code = start_bulk_put(&d, &m, argv[i]);
	else if (code == 0)
		code = m.cancel ? cancel_bulk_put(&d, argv[i]) : s3_job_describe(&d, &bulk_puts, argv[i]);
	if (code == 0 && !m.list)
		code = follow_bulk_put(&d, &m);
	s3_job_place_fini(&m.from);
	s3_job_place_fini(&m.report);
	return data_close(&d, code);
}
