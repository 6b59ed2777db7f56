/* warming: ddb warm. */
#include "base/exit.h"
#include "base/log.h"
#include "base/signals.h"
#include "base/wait.h"
#include "cli/report.h"
#include "data/table/create.h"
#include "grammar/command.h"
#include "json/json_member.h"

#define WAIT_MS_MAX 86400000 /* AWS may take hours */

/* The description of the table, or of its index.  *of is a view of d->schema.  Returns an exit code. */
static int describe(struct data *d, const char *index, struct bytes *of)
{
	bool global = true;
	int code;

	schema_fini(&d->schema);
	code = data_describe(d);
	if (code != 0)
		return code;
	*of = buf_view(&d->schema.text);
	if (index != NULL && (!schema_find(&d->schema, index, of, &global) || !global || schema_is_vector(*of))) {
		log_err("%s has no global index %s; `ddb index %s` lists its indexes", d->table, index, d->table);
		return DDB_EXIT_NEGATIVE;
	}
	return 0;
}

/* The same for its WarmThroughput. */
static int describe_warm(struct data *d, const char *index, struct bytes *warm)
{
	struct bytes of;
	int code = describe(d, index, &of);

	if (code != 0 || json_member(of, "WarmThroughput", warm))
		return code;
	log_err("%s: the server does not report a warm throughput", d->table);
	return DDB_EXIT_NEGATIVE;
}

static int show_warm(struct data *d, const char *index, bool json)
{
	struct bytes warm;
	struct report r;
	int code = describe_warm(d, index, &warm);

	if (code != 0)
		return code;
	if (json) {
		data_put_json(d, warm);
		return 0;
	}
	report_begin(&r, false);
	REPORT_ROW(&r, { "read", REPORT_DIGITS, .text = report_keep(&r, schema_text(warm, "ReadUnitsPerSecond")) },
	           { "write", REPORT_DIGITS, .text = report_keep(&r, schema_text(warm, "WriteUnitsPerSecond")) },
	           { "status", .text = report_keep(&r, schema_text(warm, "Status")) });
	report_end_in(&r, &d->out);
	return 0;
}

static int raise_warm(struct data *d, const char *index, uint64_t read, uint64_t write)
{
	struct bytes of;
	/* UpdateTable has the same answer for a missing index as for a missing table. */
	int code = index != NULL ? describe(d, index, &of) : 0;

	if (code != 0)
		return code;
	data_begin(d);
	if (index != NULL) {
		json_put_array(&d->w, "GlobalSecondaryIndexUpdates");
		json_write_object(&d->w);
		json_put_object(&d->w, "Update");
		json_put_str(&d->w, "IndexName", index);
	}
	creation_put_warm(&d->w, read, write);
	if (index != NULL) {
		json_write_object_end(&d->w);
		json_write_object_end(&d->w);
		json_write_array_end(&d->w);
	}
	return data_call(d, "UpdateTable");
}

static int await_warm(struct data *d, const char *index, struct signals *stop)
{
	struct wait w = wait_begin(WAIT_MS_MAX, WAIT_API);
	struct bytes warm, status;
	int code = signals_open(stop, (const int[]){ SIGINT, SIGTERM, SIGHUP, 0 });

	if (code != 0)
		return code;
	w.signals = stop;
	do {
		code = describe_warm(d, index, &warm);

		if (code != 0 || (json_member(warm, "Status", &status) && bytes_is(status, "\"ACTIVE\"")))
			return code;
	} while (wait_more(&w));
	if (signals_asked(stop)) {
		log_warn("%s: the partitions are still being split; `ddb warm %s%s%s` shows its status", d->table,
		         d->table, index != NULL ? " -i " : "", index != NULL ? index : "");
		return DDB_EXIT_NEGATIVE;
	}
	log_err("%s: the warm throughput is still not active after a day", d->table);
	return DDB_EXIT_UNAVAILABLE;
}

int warming_run(int argc, char **argv)
{
	struct data d = DATA_INIT;
	const char *index = NULL;
	uint64_t read = 0, write = 0;
	struct signals stop = { .fd = -1 };
	bool no_wait = false, json = false;
	const struct opt opts[] = {
		OPT_STR('i', "index", "NAME", "apply to this global index instead of the table", &index),
		OPT_U64(0, "read", "N", "raise it to N read units per second", &read, 1, CREATE_UNITS_MAX),
		OPT_U64(0, "write", "N", "raise it to N write units per second", &write, 1, CREATE_UNITS_MAX),
		OPT_FLAG(0, "no-wait", "do not wait until the partitions are split", &no_wait),
		OPT_FLAG('j', "json", "print the warm throughput as JSON", &json),
		DATA_OPTS(d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb warm",
		.operands = "TABLE",
		.what = "Raising it splits the table into more partitions before the load arrives.",
		.example = "ddb warm music --write 5000",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 1,
	};
	int i = command_parse(&usage, argc, argv), code = data_open(&d, argv[i]);
	bool raises = read > 0 || write > 0;

	if (code == 0 && raises)
		code = raise_warm(&d, index, read, write);
	if (code == 0 && raises && !no_wait)
		code = await_warm(&d, index, &stop);
	signals_close(&stop);
	if (code == 0 && (!raises || json))
		code = show_warm(&d, index, json);
	code = data_close(&d, code);
	signals_leave(&stop);
	return code;
}
