#include "data/table/create.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "data/core/definitions.h"
#include "data/core/spec.h"
#include "data/table/commands.h"
#include "data/table/links.h"
#include "data/table/replica.h"
#include "data/table/scaling.h"
#include "grammar/command.h"
#include "json/json_member.h"
#include "remote/table_settings.h"

#define WAIT_MS_MAX 600000 /* AWS takes seconds, and minutes with many indexes */
#define NEW_MS 10000
#define RECOVERY_MS_MAX 60000

static bool is_missing(const struct data *d)
{
	return strcmp(d->answer.type, "ResourceNotFoundException") == 0;
}

static bool read_answer(struct data *d)
{
	struct bytes table;

	return json_member(buf_view(&d->answer.body), "Table", &table) && schema_read(&d->schema, table);
}

/* Can the table be read and written?  It can also while an index is created or deleted. */
static bool is_usable(struct data *d)
{
	return read_answer(d) && (schema_is(&d->schema, "ACTIVE") || schema_is(&d->schema, "UPDATING"));
}

static bool is_leaving(struct data *d)
{
	struct bytes replica;

	return read_answer(d) && schema_is(&d->schema, "DELETING") && schema_replica(&d->schema, 0, &replica);
}

/* Until new_until_ms the table may be too new for DescribeTable, which is eventually consistent at AWS. */
static int wait_for(struct data *d, bool gone, uint64_t new_until_ms)
{
	struct wait w = wait_begin(WAIT_MS_MAX, WAIT_API);
	uint64_t explain_at = clock_ms() + LINKS_QUIET_MS;
	bool was_deleting = false;

	for (;;) {
		data_begin(d);
		if (data_try(d, "DescribeTable") != 200 && is_missing(d) && clock_ms() < new_until_ms && wait_more(&w))
			continue;
		if (d->answer.status != 200)
			return gone && is_missing(d) ? 0 : data_fail(d);
		if (!gone && is_usable(d))
			return 0;
		if (gone && was_deleting && is_usable(d)) {
			log_err("%s: the table is in use again: it was kept as the last copy of a global table, or "
			        "created anew; see `ddb events`",
			        d->table);
			return DDB_EXIT_NEGATIVE;
		}
		was_deleting |= gone && is_leaving(d);
		if (gone && clock_ms() >= explain_at && read_answer(d)) {
			links_explain_wait(d);
			explain_at = UINT64_MAX;
		}
		if (!wait_more(&w)) {
			log_err("%s: still not %s after %d s", d->table, gone ? "gone" : "active", WAIT_MS_MAX / 1000);
			return DDB_EXIT_UNAVAILABLE;
		}
	}
}

int create_wait(struct data *d, bool gone)
{
	return wait_for(d, gone, 0);
}

int create_ready(struct data *d)
{
	return is_usable(d) ? 0 : create_wait(d, false);
}

/* --- requests */

struct create {
	const char *key, *sort, *provisioned;
	struct opt_list locals, globals;
	char *units; /* of provisioned, as a member; owned */
	uint64_t warm_read, warm_write;
	bool no_wait, all;
	struct reader_opts form;
	struct definitions_opts source;
};

void create_put_warm(struct json_write *w, uint64_t read, uint64_t write)
{
	json_put_object(w, "WarmThroughput");
	if (read > 0)
		json_put_u64(w, "ReadUnitsPerSecond", read);
	if (write > 0)
		json_put_u64(w, "WriteUnitsPerSecond", write);
	json_write_object_end(w);
}

int create_units(const char *text, char **member)
{
	uint64_t read = 0, write = 0;
	char *copy = mem_str(text != NULL ? text : ""), *colon = strchr(copy, ':');
	bool ok = text == NULL;

	*member = NULL;
	if (colon != NULL) {
		*colon = '\0';
		ok = opt_u64(copy, &read) && opt_u64(colon + 1, &write) && read > 0 && write > 0 &&
		     read < CREATE_UNITS_MAX && write < CREATE_UNITS_MAX;
	}
	free(copy);
	if (!ok) {
		log_err("--provisioned: \"%s\" is not READS:WRITES", text);
		return DDB_EXIT_USAGE;
	}
	if (text != NULL)
		*member = mem_fmt("\"ProvisionedThroughput\":{\"ReadCapacityUnits\":%" PRIu64
		                  ",\"WriteCapacityUnits\":%" PRIu64 "}",
		                  read, write);
	return 0;
}

static void put_throughput(struct data *d, const struct create *o, bool has_own)
{
	if (o->units != NULL || !has_own)
		json_put_str(&d->w, "BillingMode", o->units != NULL ? "PROVISIONED" : "PAY_PER_REQUEST");
	if (o->units != NULL)
		json_write_raw(&d->w, bytes_str(o->units));
	if (o->warm_read > 0 || o->warm_write > 0)
		create_put_warm(&d->w, o->warm_read, o->warm_write);
}

/* Write the local indexes, if hash names the table's partition key, or else the global ones. */
static bool put_indexes(struct json_write *w, struct spec *spec, const struct opt_list *texts, const char *hash)
{
	bool ok = true;

	if (texts->n == 0)
		return true;
	json_put_array(w, hash != NULL ? "LocalSecondaryIndexes" : "GlobalSecondaryIndexes");
	for (size_t i = 0; ok && i < texts->n; i++)
		ok = spec_index(spec, texts->v[i], hash, w);
	json_write_array_end(w);
	return ok;
}

static int put_options(struct data *d, const struct create *o)
{
	struct spec spec = { .units = o->units };
	struct buf indexes = { 0 };
	struct json_write w = { .b = &indexes };
	const char *hash, *sort = NULL;
	/* The server refuses an attribute that is in both keys. */
	bool ok = spec_attribute(&spec, bytes_str(o->key), &hash) &&
	          (o->sort == NULL || spec_attribute(&spec, bytes_str(o->sort), &sort)) &&
	          put_indexes(&w, &spec, &o->locals, hash) && put_indexes(&w, &spec, &o->globals, NULL);

	if (ok) {
		spec_definitions(&spec, &d->w);
		spec_keys(&d->w, hash, sort);
		if (indexes.n > 0)
			json_write_raw(&d->w, buf_view(&indexes));
		put_throughput(d, o, false);
	} else {
		log_err("%s", spec.message);
	}
	buf_fini(&indexes);
	spec_fini(&spec);
	return ok ? 0 : DDB_EXIT_USAGE;
}

/* Send the CreateTable whose body is in d. */
static int send_request(struct data *d, bool wait)
{
	int code = data_call(d, "CreateTable");

	return code == 0 && wait ? wait_for(d, false, clock_ms() + NEW_MS) : code;
}

/* --- from a schema */

static bool wants_recovery(struct bytes line, struct bytes *specification)
{
	struct bytes on;

	return json_member(line, SCHEMA_RECOVERY, specification) &&
	       json_member(*specification, "PointInTimeRecoveryEnabled", &on) && bytes_is(on, "true");
}

/* AWS refuses this for some seconds after a table has become ACTIVE. */
static int set_recovery(struct data *d, struct bytes specification)
{
	struct wait w = wait_begin(RECOVERY_MS_MAX, WAIT_API);

	for (;;) {
		data_begin(d);
		json_put_raw(&d->w, SCHEMA_RECOVERY, specification);
		if (data_try(d, "UpdateContinuousBackups") == 200)
			return 0;
		if (strstr(d->answer.message, "retry later") == NULL || !wait_more(&w))
			return data_fail(d);
	}
}

/* Time to live and recovery can be set only once the table is ACTIVE.  ttl may be NULL. */
static int set_later(struct data *d, struct bytes line, const char *ttl)
{
	struct bytes specification;
	bool recovery = wants_recovery(line, &specification);
	int code = ttl != NULL ? table_settings_set_ttl(d, ttl, true) : 0;

	if (code != 0)
		log_err("%s: the table was made, but without time to live%s", d->table,
		        recovery ? " and point-in-time recovery" : "");
	if (code == 0 && recovery && set_recovery(d, specification) != 0) {
		log_err("%s: the table was made, but without point-in-time recovery", d->table);
		code = DDB_EXIT_INCOMPLETE;
	}
	return code;
}

static int from_schema(struct data *d, struct bytes line, const struct create *o)
{
	char message[SCHEMA_MESSAGE_MAX], *ttl;
	struct bytes specification;
	int code;

	data_begin(d);
	if (!schema_members(&d->w, line, o->units, o->warm_read + o->warm_write > 0, message)) {
		log_err("%s: the schema: %s", d->table, message);
		return DDB_EXIT_USAGE;
	}
	put_throughput(d, o, true);
	ttl = schema_line_ttl(line);
	code = send_request(d, !o->no_wait || ttl != NULL || wants_recovery(line, &specification));
	if (code == 0)
		code = set_later(d, line, ttl);
	free(ttl);
	return code;
}

int create_finish(struct data *d, struct bytes line)
{
	char *ttl = schema_line_ttl(line), *has = NULL;
	int code = create_wait(d, false);

	if (code == 0 && ttl != NULL)
		code = table_settings_ttl(d, &has);
	if (code == 0)
		code = set_later(d, line, has == NULL ? ttl : NULL);
	free(has);
	free(ttl);
	return code;
}

int create_from(struct data *d, struct bytes line)
{
	return from_schema(d, line, &(struct create){ .key = NULL });
}

/* --- the command */

static int read_source(struct definitions *s, const char *path, struct reader *in, const struct reader_opts *form)
{
	int code = reader_open(in, path, form);

	if (code == 0)
		code = dir_is_directory(path) ? definitions_directory(s, path) : definitions_read(s, in);
	/* an input without a schema is a wrong argument, whatever the cause */
	return code == DDB_EXIT_IO ? DDB_EXIT_USAGE : code;
}

static bool is_repeated(const struct definitions *s, size_t i)
{
	size_t k = 0;

	while (strcmp(s->v[k].name, s->v[i].name) != 0)
		k++;
	return k < i;
}

/*
 * Create d->table, or all tables if that is NULL.  A table that exists already, or gets no recovery, does not stop the
 * others.
 */
static int from_file(struct data *d, const char *path, const struct create *o)
{
	const char *wanted = d->table;
	struct definitions s;
	struct reader in;
	int code, worst = 0;

	definitions_init(&s, &o->source, &o->form, d);
	code = read_source(&s, path, &in, &o->form);
	reader_close(&in);
	if (code == 0)
		code = definitions_choose(&s, wanted);
	for (size_t i = 0; code == 0 && i < s.n; i++) {
		if (is_repeated(&s, i))
			continue;
		d->table = s.v[i].name;
		code = from_schema(d, s.v[i].schema, o);
		if (code == 0 && wanted == NULL)
			log_info("%s: made", d->table);
		if (code == 0 || code == DDB_EXIT_INCOMPLETE) {
			replica_create(d, &s.v[i]);
			scaling_create(d, s.v[i].of);
		}
		if (s.v[i].optional && definitions_skip(d->table, code))
			code = 0;
		if (code == DDB_EXIT_NEGATIVE || code == DDB_EXIT_INCOMPLETE) {
			worst = code;
			code = 0;
		}
		if (code != 0 && wanted == NULL)
			log_err("stopped at %s, table %zu of %zu", d->table, i + 1, s.n);
	}
	d->table = wanted;
	definitions_fini(&s);
	return code != 0 ? code : worst;
}

static int from_options(struct data *d, const struct create *o)
{
	int code;

	data_begin(d);
	code = put_options(d, o);
	return code == 0 ? send_request(d, !o->no_wait) : code;
}

int create_run(int argc, char **argv)
{
	struct data d = DATA_INIT;
	struct create o = { .key = NULL };
	const struct opt opts[] = {
		OPT_STR('k', "key", "NAME:TYPE", "partition key; TYPE is S, N or B, S if it is left out", &o.key),
		OPT_STR(0, "sort", "NAME:TYPE", "sort key; none by default", &o.sort),
		OPT_LIST(0, "local", "NAME=SORT:TYPE", "a local index, by another sort key", &o.locals),
		OPT_LIST(0, "global", "NAME=KEY:TYPE/SORT:TYPE", "a global index; see ddb-tables(1) for more",
		         &o.globals),
		OPT_FLAG('a', "all", "create all tables of the file, under their own names", &o.all),
		DEFINITIONS_OPTS(o.source),
		OPT_STR(0, "encoding", "NAME", "character encoding, such as cp1252; UTF-8 and UTF-16 are detected",
		        &o.form.encoding),
		OPT_STR(0, "provisioned", "R:W", "provisioned capacity units; on demand by default", &o.provisioned),
		OPT_U64(0, "warm-read", "N", "warm throughput, in read units a second", &o.warm_read, 1,
		        CREATE_UNITS_MAX),
		OPT_U64(0, "warm-write", "N", "warm throughput, in write units a second", &o.warm_write, 1,
		        CREATE_UNITS_MAX),
		OPT_FLAG(0, "no-wait", "do not wait until it can be used", &o.no_wait),
		DATA_OPTS(d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb create",
		.operands = "TABLE [FILE | -] | [--all] FILE",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 2,
	};
	int i = command_parse(&usage, argc, argv), code;
	bool alone = argc - i == 1,
	     path = dir_is_file(argv[i]) || dir_is_directory(argv[i]) || strcmp(argv[i], "-") == 0 || argv[i][0] == '/';
	const char *from = !alone ? argv[i + 1] : o.all || (o.key == NULL && path) ? argv[i] : NULL;

	if (o.all && !alone)
		opt_fail(&usage, "--all takes a file or a directory, and no table");
	if ((from == NULL) == (o.key == NULL))
		opt_fail(&usage, "%s",
		         from == NULL ? "--key is missing, or a file that describes the table"
		                      : "--key cannot be combined with a file that describes the table");
	if (from != NULL && (o.sort != NULL || o.locals.n + o.globals.n > 0))
		opt_fail(&usage, "%s cannot be combined with a file that describes the table",
		         o.sort != NULL ? "--sort" : "an index");
	if (from == NULL && definitions_is_wanted(&o.source))
		opt_fail(&usage, "--like, --parameter and --stage need a file");
	code = data_open(&d, from != NULL && alone ? NULL : argv[i]);
	if (code == 0)
		code = create_units(o.provisioned, &o.units);
	if (code == 0)
		code = from != NULL ? from_file(&d, from, &o) : from_options(&d, &o);
	free(o.units);
	return data_close(&d, code);
}
