/* data_warm: ddb warm. */
#include "base/exit.h"
#include "base/log.h"
#include "base/wait.h"
#include "cli/report.h"
#include "data/table/commands.h"
#include "data/table/data_create.h"

#define WAIT_MS_MAX 86400000 /* AWS may take hours */

/* WarmThroughput of the table, or of its index.  *warm is a view of d->schema.  Returns an exit code. */
static int describe_warm(struct data *d, const char *index, struct bytes *warm)
{
	struct bytes of;
	bool global = true;
	int code;

	data_schema_fini(&d->schema);
	code = data_describe(d);
	if (code != 0)
		return code;
	of = buf_view(&d->schema.text);
	if (index != NULL && (!data_schema_find(&d->schema, index, &of, &global) || !global)) {
		log_err("%s: it has no global index %s; `ddb index %s` lists them", d->table, index, d->table);
		return DDB_EXIT_NEGATIVE;
	}
	if (data_member(of, "WarmThroughput", warm))
		return 0;
	log_err("%s: the server does not report a warm throughput", d->table);
	return DDB_EXIT_NEGATIVE;
}

static int show_warm(struct data *d, const char *index)
{
	struct bytes warm;
	struct report r;
	int code = describe_warm(d, index, &warm);

	if (code != 0)
		return code;
	report_begin(&r, false);
	REPORT_ROW(&r, { "read", REPORT_DIGITS, .text = report_keep(&r, data_schema_text(warm, "ReadUnitsPerSecond")) },
	           { "write", REPORT_DIGITS, .text = report_keep(&r, data_schema_text(warm, "WriteUnitsPerSecond")) },
	           { "status", .text = report_keep(&r, data_schema_text(warm, "Status")) });
	report_end_in(&r, &d->out);
	return 0;
}

static int raise_warm(struct data *d, const char *index, uint64_t read, uint64_t write)
{
	data_begin(d);
	if (index != NULL) {
		json_write_name(&d->w, "GlobalSecondaryIndexUpdates");
		json_write_array(&d->w);
		json_write_object(&d->w);
		json_write_name(&d->w, "Update");
		json_write_object(&d->w);
		json_write_name(&d->w, "IndexName");
		json_write_str(&d->w, index);
	}
	data_create_put_warm(&d->w, read, write);
	if (index != NULL) {
		json_write_object_end(&d->w);
		json_write_object_end(&d->w);
		json_write_array_end(&d->w);
	}
	return data_call(d, "UpdateTable");
}

static int await_warm(struct data *d, const char *index)
{
	struct wait w = wait_begin(WAIT_MS_MAX, WAIT_API);
	struct bytes warm, status;

	do {
		int code = describe_warm(d, index, &warm);

		if (code != 0 || (data_member(warm, "Status", &status) && bytes_is(status, "\"ACTIVE\"")))
			return code;
	} while (wait_more(&w));
	log_err("%s: the warm throughput is still not active after a day", d->table);
	return DDB_EXIT_UNAVAILABLE;
}

int data_warm_run(int argc, char **argv)
{
	struct data d = DATA_INIT;
	const char *index = NULL;
	uint64_t read = 0, write = 0;
	bool no_wait = false;
	const struct opt opts[] = {
		OPT_STR('i', "index", "NAME", "of this global index", &index),
		OPT_U64(0, "read", "N", "raise it to N read units a second", &read, 1, DATA_CREATE_UNITS_MAX),
		OPT_U64(0, "write", "N", "raise it to N write units a second", &write, 1, DATA_CREATE_UNITS_MAX),
		OPT_FLAG(0, "no-wait", "do not wait until the partitions are split", &no_wait),
		DATA_OPTS(d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb warm",
		.operands = "TABLE",
		.what = "show or raise the warm throughput of a table, so that it is split before the load comes",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 1,
	};
	int i = opt_parse(&usage, argc, argv), code = data_open(&d, argv[i]);
	bool raises = read > 0 || write > 0;

	if (code == 0)
		code = raises ? raise_warm(&d, index, read, write) : show_warm(&d, index);
	if (code == 0 && raises && !no_wait)
		code = await_warm(&d, index);
	return data_close(&d, code);
}
