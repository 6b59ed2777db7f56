/* tables: ddb tables, ddb desc and ddb drop. */
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "cli/report.h"
#include "data/table/links.h"
#include "data/table/tables.h"
#include "grammar/command.h"
#include "json/json_member.h"
#include "remote/creation.h"
#include "remote/isolation.h"
#include "remote/table_settings.h"

#define TIME_MAX 64

static char *key_text(const struct key_schema *key)
{
	struct buf b = { 0 };

	schema_key_text(key, &b);
	return buf_take_str(&b);
}

static char *billing_of(struct bytes table)
{
	struct bytes part;
	char *mode = json_member(table, "BillingModeSummary", &part) ? schema_text(part, "BillingMode") : mem_str("");
	char *read, *write, *text;

	if (strcmp(mode, "PAY_PER_REQUEST") == 0 || !json_member(table, "ProvisionedThroughput", &part)) {
		free(mode);
		return mem_str("on demand");
	}
	read = schema_text(part, "ReadCapacityUnits");
	write = schema_text(part, "WriteCapacityUnits");
	text = mem_fmt("%s read, %s write", read, write);
	free(mode);
	free(read);
	free(write);
	return text;
}

/* --- desc */

static void put_line(struct buf *out, const char *name, char *text)
{
	if (text[0] != '\0') {
		buf_fmt(out, "%-9s", name);
		out_text(out, bytes_str(text));
		buf_str(out, "\n");
	}
	free(text);
}

static void show_indexes(struct data *d)
{
	struct bytes index;
	bool global;

	for (size_t i = 0; schema_index(&d->schema, i, &index, &global); i++) {
		char *name = schema_text(index, "IndexName"), *status = schema_text(index, "IndexStatus");
		struct buf keys = { 0 }, has = { 0 };

		schema_index_text(&d->schema, index, &keys);
		schema_projection_text(index, &has);
		if (keys.n > 0)
			put_line(&d->out, "index",
			         mem_fmt("%s: %.*s; %s, %.*s%s%s", name, BYTES_ARG(keys),
			                 schema_index_kind(index, global), BYTES_ARG(has),
			                 status[0] == '\0' ? "" : "; ", status));
		buf_fini(&keys);
		buf_fini(&has);
		free(name);
		free(status);
	}
}

static void show_replicas(struct data *d)
{
	struct bytes replica;

	for (size_t i = 0; schema_replica(&d->schema, i, &replica); i++) {
		char *region = schema_text(replica, "RegionName"), *status = schema_text(replica, "ReplicaStatus");

		put_line(&d->out, "replica", mem_fmt("%s; %s", region, status));
		free(region);
		free(status);
	}
}

static char *time_of(struct bytes object, const char *member)
{
	char *text = schema_text(object, member), shown[TIME_MAX] = "";
	time_t t = (time_t)strtod(text, NULL);
	struct tm tm;

	if (text[0] != '\0' && gmtime_r(&t, &tm) != NULL)
		strftime(shown, sizeof shown, "%Y-%m-%dT%H:%M:%SZ", &tm);
	free(text);
	return mem_str(shown);
}

static char *stream_of(struct bytes table)
{
	struct bytes stream, on;
	char *view, *arn, *text;

	if (!json_member(table, "StreamSpecification", &stream) || !json_member(stream, "StreamEnabled", &on) ||
	    !bytes_is(on, "true"))
		return mem_str("off");
	view = schema_text(stream, "StreamViewType");
	arn = schema_text(table, "LatestStreamArn");
	text = mem_fmt("on, %s%s%s", view, arn[0] != '\0' ? "; " : "", arn);
	free(view);
	free(arn);
	return text;
}

static char *deletion_of(struct bytes table)
{
	struct bytes on;

	return mem_str(json_member(table, "DeletionProtectionEnabled", &on) && bytes_is(on, "true") ? "protected"
	                                                                                            : "allowed");
}

/*
 * ttl_of and recovery_of return "" if the request fails: the server may lack the operation, or the user the permission.
 */
static char *ttl_of(struct data *d)
{
	char *attribute, *text;

	if (!table_settings_try_ttl(d, &attribute))
		return mem_str("");
	text = attribute != NULL ? mem_fmt("on, %s", attribute) : mem_str("off");
	free(attribute);
	return text;
}

static char *recovery_of(struct data *d)
{
	struct bytes backups, recovery;
	char *status, *days, *first, *last, *text;

	data_begin(d);
	if (data_try(d, "DescribeContinuousBackups") != 200 ||
	    !json_member(buf_view(&d->answer.body), "ContinuousBackupsDescription", &backups) ||
	    !json_member(backups, "PointInTimeRecoveryDescription", &recovery))
		return mem_str("");
	status = schema_text(recovery, "PointInTimeRecoveryStatus");
	days = schema_text(recovery, "RecoveryPeriodInDays");
	first = time_of(recovery, "EarliestRestorableDateTime");
	last = time_of(recovery, "LatestRestorableDateTime");
	if (strcmp(status, "ENABLED") != 0)
		text = mem_str("off");
	else
		text = mem_fmt("on%s%s%s%s%s%s%s", days[0] != '\0' ? ", " : "", days,
		               days[0] == '\0'          ? ""
		               : strcmp(days, "1") == 0 ? " day"
		                                        : " days",
		               first[0] != '\0' ? "; from " : "", first, last[0] != '\0' ? " to " : "", last);
	free(status);
	free(days);
	free(first);
	free(last);
	return text;
}

static void show_table(struct data *d)
{
	struct bytes table = buf_view(&d->schema.text);

	put_line(&d->out, "table", schema_text(table, "TableName"));
	put_line(&d->out, "status", schema_text(table, "TableStatus"));
	put_line(&d->out, "key", key_text(&d->schema.key));
	put_line(&d->out, "units", billing_of(table));
	show_indexes(d);
	show_replicas(d);
	put_line(&d->out, "stream", stream_of(table));
	client_once(d->client);
	put_line(&d->out, "ttl", ttl_of(d));
	put_line(&d->out, "recovery", recovery_of(d));
	put_line(&d->out, "deletion", deletion_of(table));
	put_line(&d->out, "items", schema_text(table, "ItemCount"));
	put_line(&d->out, "bytes", schema_text(table, "TableSizeBytes"));
	put_line(&d->out, "created", time_of(table, "CreationDateTime"));
	put_line(&d->out, "arn", schema_text(table, "TableArn"));
}

int tables_desc_run(int argc, char **argv)
{
	struct data d = DATA_INIT;
	bool json = false, schema = false;
	const struct opt opts[] = {
		OPT_FLAG('j', "json", "print the whole description as JSON", &json),
		OPT_FLAG(0, "schema", "print the schema, as input for `ddb create TABLE -`", &schema),
		DATA_OPTS(d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb desc",
		.operands = "TABLE",
		.example = "ddb desc music",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 1,
	};
	int i = command_parse(&usage, argc, argv);
	int code = data_open(&d, argv[i]);

	if (code == 0)
		code = data_describe(&d);
	if (code == 0 && schema) {
		schema_line(&d.schema, true, &d.out);
	} else if (code == 0 && json) {
		data_put_json(&d, buf_view(&d.schema.verbatim));
	} else if (code == 0) {
		show_table(&d);
	}
	return data_close(&d, code);
}

/* --- tables */

static bool read_page(struct data *d, struct tables_names *names, char **last)
{
	struct json_read r;
	struct bytes list;
	bool ok;

	if (!json_member(buf_view(&d->answer.body), "TableNames", &list))
		return false;
	json_read_init(&r, list, DATA_DEPTH_MAX);
	ok = json_read_next(&r) == JSON_ARRAY;
	while (ok && json_read_next(&r) == JSON_STRING) {
		MEM_PUSH(names->v, names->n, mem_copy(r.str.p, r.str.n));
	}
	ok = ok && r.token == JSON_ARRAY_END;
	json_read_fini(&r);
	free(*last);
	*last = json_member_text(buf_view(&d->answer.body), "LastEvaluatedTableName");
	return ok;
}

int tables_list(struct data *d, struct tables_names *names)
{
	char *last = NULL;
	int code;

	do {
		data_begin(d);
		json_put_optional(&d->w, "ExclusiveStartTableName", last);
		code = data_call(d, "ListTables");
		if (code == 0 && !read_page(d, names, &last)) {
			log_err("ListTables: malformed response from the server");
			code = DDB_EXIT_UNAVAILABLE;
		}
	} while (code == 0 && last != NULL);
	free(last);
	return code;
}

static void add_table_row(struct report *r, const struct data *d)
{
	struct bytes table = buf_view(&d->schema.text);
	struct bytes index;
	bool global;
	size_t n = 0;

	while (schema_index(&d->schema, n, &index, &global))
		n++;
	REPORT_ROW(r, { "table", .text = report_keep(r, schema_text(table, "TableName")) },
	           { "status", .text = report_keep(r, schema_text(table, "TableStatus")),
	             .colour = schema_is(&d->schema, "ACTIVE") ? NULL : "yellow" },
	           { "key", .text = report_keep(r, key_text(&d->schema.key)) },
	           { "units", .text = report_keep(r, billing_of(table)) }, { "indexes", REPORT_NUMBER, .number = n },
	           { "items", REPORT_DIGITS, .text = report_keep(r, schema_text(table, "ItemCount")) },
	           { "bytes", REPORT_DIGITS, .text = report_keep(r, schema_text(table, "TableSizeBytes")) });
}

/* Describe each table: as a row of r, or, if r is NULL, as a line of JSON. */
static int describe_all(struct data *d, const struct tables_names *names, struct report *r)
{
	for (size_t i = 0; i < names->n; i++) {
		int code;

		d->table = names->v[i];
		schema_fini(&d->schema);
		code = data_describe(d);
		if (code == DDB_EXIT_NEGATIVE)
			continue; /* dropped since */
		if (code != 0)
			return code;
		if (r != NULL) {
			add_table_row(r, d);
			continue;
		}
		data_put_json(d, buf_view(&d->schema.verbatim));
		code = data_flush(d);
		if (code != 0)
			return code;
	}
	return 0;
}

static int show_long(struct data *d, const struct tables_names *names)
{
	struct report r;
	int code;

	report_begin(&r, false);
	code = describe_all(d, names, &r);
	if (code == 0)
		code = report_end(&r);
	report_fini(&r);
	return code;
}

int tables_run(int argc, char **argv)
{
	struct data d = DATA_INIT;
	struct tables_names names = { NULL, 0 };
	bool wide = false, json = false;
	const struct opt opts[] = {
		OPT_FLAG('l', "long", "also show each table's status, keys and size", &wide),
		OPT_FLAG('j', "json", "print each table's description as a line of JSON", &json),
		DATA_OPTS(d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb tables",
		.example = "ddb tables --long",
		.opts = opts,
	};
	int code;

	command_parse(&usage, argc, argv);
	code = data_open(&d, NULL);
	if (code == 0)
		code = tables_list(&d, &names);
	if (code == 0 && names.n == 0)
		isolation_explain(d.client, "has no tables", NULL);
	if (code == 0 && json)
		code = describe_all(&d, &names, NULL);
	else if (code == 0 && wide)
		code = show_long(&d, &names);
	for (size_t i = 0; code == 0 && !json && !wide && i < names.n; i++) {
		out_text(&d.out, bytes_str(names.v[i]));
		buf_str(&d.out, "\n");
	}
	MEM_FREE_ALL(names.v, names.n);
	return data_close(&d, code);
}

/* --- drop */

int tables_drop_run(int argc, char **argv)
{
	struct data d = DATA_INIT;
	bool yes = false, no_wait = false;
	const struct opt opts[] = {
		OPT_FLAG('y', "yes", "do not ask for confirmation", &yes),
		OPT_FLAG(0, "no-wait", "do not wait until the table is deleted", &no_wait),
		DATA_OPTS(d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb drop",
		.operands = "TABLE",
		.example = "ddb drop music --yes",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 1,
	};
	int i = command_parse(&usage, argc, argv), code;

	if (!yes && !isatty(STDIN_FILENO))
		opt_fail(&usage, "standard input is not a terminal: confirm with --yes");
	if (!yes && !command_confirm("Delete the table %s and all its items?", argv[i]))
		return DDB_EXIT_NEGATIVE;
	code = data_open(&d, argv[i]);
	data_begin(&d);
	if (code == 0)
		code = data_call(&d, "DeleteTable");
	if (code == 0 && !no_wait)
		code = creation_wait_gone(&d, links_explain_wait);
	return data_close(&d, code);
}
