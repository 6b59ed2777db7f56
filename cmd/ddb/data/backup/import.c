/* ddb import: asks the server to create a table from files in a bucket. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "data/backup/s3_job.h"
#include "data/core/mistyped.h"
#include "data/core/reader.h"
#include "data/core/spec.h"
#include "data/table/create.h"
#include "grammar/command.h"

static const struct s3_job_kind imports = {
	.name = "import",
	.command = "import",
	.mark = "/import/",
	.describe = "DescribeImport",
	.description = "ImportTableDescription",
	.list = "ListImports",
	.summaries = "ImportSummaryList",
	.arn = "ImportArn",
	.status = "ImportStatus",
	.items = "ImportedItemCount",
};

struct import {
	const char *table, *format, *compression, *delimiter, *header;
	const char *key, *sort, *provisioned;
	struct opt_list globals;
	struct s3_job_place from;
};

/* --- the files ---------------------------------------------------------------------------------------------------- */

/* Infer the options that were not given from the prefix. */
static void infer_format(struct import *m)
{
	const char *compression;
	const char *format = s3_job_infer(&m->from, &compression);

	if (m->compression == NULL)
		m->compression = compression;
	if (m->format == NULL)
		m->format = m->delimiter != NULL || m->header != NULL ? "CSV" : format;
	if (m->delimiter == NULL && strcmp(m->format, "CSV") == 0 && s3_job_is_tsv(&m->from))
		m->delimiter = "\t";
}

static void put_csv(struct data *d, const struct import *m)
{
	json_put_object(&d->w, "InputFormatOptions");
	json_put_object(&d->w, "Csv");
	s3_job_put(d, "Delimiter", m->delimiter);
	if (m->header != NULL) {
		json_put_array(&d->w, "HeaderList");
		for (const char *at = m->header; at != NULL; at = strchr(at, ',') != NULL ? strchr(at, ',') + 1 : NULL)
			json_write_string(&d->w, (struct bytes){ (const uint8_t *)at, strcspn(at, ",") });
		json_write_array_end(&d->w);
	}
	json_write_object_end(&d->w);
	json_write_object_end(&d->w);
}

static void put_source(struct data *d, const struct import *m)
{
	json_put_object(&d->w, "S3BucketSource");
	s3_job_put(d, "S3Bucket", m->from.bucket);
	s3_job_put(d, "S3KeyPrefix", m->from.prefix);
	json_write_object_end(&d->w);
	s3_job_put(d, "InputFormat", m->format);
	s3_job_put(d, "InputCompressionType", m->compression);
	if (m->delimiter != NULL || m->header != NULL)
		put_csv(d, m);
}

/* --- the table ---------------------------------------------------------------------------------------------------- */

/* Write the members of a CreateTable into the open object. */
static int put_table(struct data *d, const struct import *m)
{
	char *units;
	bool ok = create_units(m->provisioned, &units) == 0;
	struct spec spec = { .units = units };
	const char *hash, *sort = NULL;

	if (!ok)
		return DDB_EXIT_USAGE;
	ok = spec_attribute(&spec, bytes_str(m->key), &hash) &&
	     (m->sort == NULL || spec_attribute(&spec, bytes_str(m->sort), &sort));
	if (m->globals.n > 0) {
		json_put_array(&d->w, "GlobalSecondaryIndexes");
		for (size_t i = 0; ok && i < m->globals.n; i++)
			ok = spec_index(&spec, m->globals.v[i], NULL, &d->w);
		if (ok)
			json_write_array_end(&d->w);
	}
	if (ok) {
		spec_definitions(&spec, &d->w);
		spec_keys(&d->w, hash, sort);
		s3_job_put(d, "BillingMode", units != NULL ? "PROVISIONED" : "PAY_PER_REQUEST");
		if (units != NULL)
			json_write_raw(&d->w, bytes_str(units));
	} else {
		log_err("%s", spec.message);
	}
	spec_fini(&spec);
	free(units);
	return ok ? 0 : DDB_EXIT_USAGE;
}

static int start_import(struct data *d, struct import *m)
{
	int code;

	infer_format(m);
	s3_job_begin(d);
	put_source(d, m);
	json_put_object(&d->w, "TableCreationParameters");
	s3_job_put(d, "TableName", m->table);
	code = put_table(d, m);
	if (code != 0)
		return code;
	json_write_object_end(&d->w);
	code = data_call(d, "ImportTable");
	if (code != 0 && strcmp(d->answer.type, "ResourceInUseException") == 0)
		log_err("an import creates a new table; to fill an existing table, use `ddb load %s FILE` for a local "
		        "file, or `ddb bulk` for the files in a bucket",
		        m->table);
	return code;
}

/* A local file with --key: ddb create, and then ddb load. */
static int create_and_load(struct data *d, const struct opt_usage *usage, const struct import *m, const char *table,
                           const char *path)
{
	int code;

	if (m->format != NULL || m->compression != NULL || m->header != NULL)
		opt_fail(usage, "--format, --compression and --header are for s3://BUCKET; ddb load has options for "
		                "local files");
	if (m->delimiter != NULL && reader_separator(m->delimiter) == 0)
		return DDB_EXIT_USAGE;
	if (strcmp(path, "-") != 0 && access(path, R_OK) != 0)
		opt_fail(usage, "%s: %s; give a file or s3://BUCKET/PREFIX", path, strerror(errno));
	log_info("without s3://BUCKET this runs ddb create and ddb load");
	code = data_open(d, table);
	data_begin(d);
	if (code == 0)
		code = put_table(d, m);
	if (code == 0)
		code = data_call(d, "CreateTable");
	if (code == 0)
		code = creation_wait(d);
	if (code == 0)
		code = s3_job_locally(d, load_run, table, path, m->delimiter);
	return data_close(d, code);
}

/* --- the command -------------------------------------------------------------------------------------------------- */

/* Log the outcome, and return the exit code.  code: the result of s3_job_follow. */
static int log_result(const struct data *d, int code, bool completed)
{
	struct bytes description = s3_job_description(d, &imports);
	char *items = schema_text(description, imports.items), *failure = schema_text(description, "FailureCode");
	bool none = strcmp(items, "0") == 0;

	if (completed && none) {
		log_warn("no items were found under this prefix; the table is empty");
	} else if (completed) {
		log_info("items imported: %s", items);
	} else if (strcmp(failure, "ItemValidationError") == 0) {
		log_err(none ? "the table is empty; drop it before you try again" : "the other items were imported");
		code = DDB_EXIT_LINES;
	}
	free(items);
	free(failure);
	return code;
}

static void check_import_options(const struct opt_usage *usage, struct import *m)
{
	const char *format = m->format;

	if (format != NULL && (m->format = s3_job_format(format)) == NULL)
		opt_fail(usage, "--format %s: expected json, ion or csv", format);
	m->compression = s3_job_compression(usage, m->compression);
	if (m->delimiter != NULL && strcmp(m->delimiter, "tab") == 0)
		m->delimiter = "\t";
	if (m->from.bucket != NULL && m->key == NULL)
		opt_fail(usage,
		         "--key is missing: an import creates a new table, which needs a key, such as --key id:S");
}

int import_run(int argc, char **argv)
{
	struct data d = DATA_INIT;
	struct import m = { .table = NULL };
	bool list = false, no_wait = false, json = false, completed;
	const struct opt opts[] = {
		OPT_STR('k', "key", "NAME:TYPE", "partition key; TYPE is S, N or B (default: S)", &m.key),
		OPT_STR(0, "sort", "NAME:TYPE", "sort key (default: none)", &m.sort),
		OPT_LIST(0, "global", "NAME=KEY:TYPE/SORT:TYPE", "add a global secondary index, as in ddb create",
		         &m.globals),
		OPT_LAST(0, "provisioned", "R:W", "provisioned read and write capacity units (default: on demand)",
		         &m.provisioned),
		OPT_LAST('f', "format", "FORMAT", "json, ion or csv (default: from the extension of PREFIX, else json)",
		         &m.format),
		OPT_LAST(0, "compression", "NAME", "gzip, zstd or none (default: from the extension of PREFIX)",
		         &m.compression),
		OPT_LAST(0, "delimiter", "CHAR", "CSV delimiter: one character, or the word tab (default: a comma)",
		         &m.delimiter),
		OPT_LAST(0, "separator", "CHAR", "the same as --delimiter", &m.delimiter),
		OPT_STR(0, "header", "NAMES", "CSV column names, separated by commas (default: the first row)",
		        &m.header),
		OPT_FLAG('l', "list", "list the imports of one table or of all tables", &list),
		OPT_FLAG(0, "no-wait", "print the import's ARN without waiting for it to finish", &no_wait),
		OPT_FLAG('j', "json", "print the description as JSON", &json),
		DATA_OPTS(d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb import",
		.operands = "TABLE s3://BUCKET[/PREFIX] | ARN",
		.what = "With a local path instead of s3://, it works like ddb load.",
		.example = "ddb import songs s3://imports/songs.csv --key song",
		.opts = opts,
		.operands_max = 2,
	};
	char *operand[2];
	int i, code;

	if (!s3_job_is_meant(argc, argv)) {
		if (s3_job_peek(&usage, argc, argv, operand) && m.key != NULL)
			return create_and_load(&d, &usage, &m, operand[0], operand[1]);
		log_info("without s3://BUCKET this runs ddb load%s",
		         strcmp(argv[1], "list") == 0 ? ", into the table \"list\"; --list shows the imports" : "");
		return load_run(argc, argv);
	}
	i = command_parse(&usage, argc, argv);
	m.table = argv[i];
	s3_job_operands(&usage, &imports, list, argc - i, argv + i, &m.from);
	check_import_options(&usage, &m);
	code = data_open(&d, NULL);
	if (code == 0 && list)
		code = s3_job_list(&d, &imports, m.table, json);
	else if (code == 0)
		code = m.from.bucket != NULL ? start_import(&d, &m) : s3_job_describe(&d, &imports, argv[i]);
	if (code == 0 && !list) {
		code = s3_job_follow(&d, &imports, !no_wait, json, "COMPLETED", &completed);
		code = log_result(&d, code, completed);
		if (m.from.bucket != NULL && strcmp(m.format, "CSV") == 0 && (completed || code == DDB_EXIT_LINES)) {
			d.table = m.table;
			mistyped_warn_imported(&d);
		}
	}
	s3_job_place_fini(&m.from);
	return data_close(&d, code);
}
