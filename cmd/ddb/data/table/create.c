#include "data/table/create.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/core/definitions.h"
#include "data/core/spec.h"
#include "data/table/replica.h"
#include "data/table/scaling.h"
#include "grammar/command.h"

struct create {
	const char *key, *sort, *provisioned;
	struct opt_list locals, globals;
	struct creation_opts how; /* its units are owned */
	bool all;
	struct reader_opts form;
	struct definitions_opts source;
};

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
	struct spec spec = { .units = o->how.units };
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
		creation_put_throughput(d, &o->how, false);
	} else {
		log_err("%s", spec.message);
	}
	buf_fini(&indexes);
	spec_fini(&spec);
	return ok ? 0 : DDB_EXIT_USAGE;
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
		code = creation_from(d, s.v[i].schema, &o->how);
		if (code == 0 && wanted == NULL)
			log_info("%s: table created", d->table);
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
	return code == 0 ? creation_send(d, !o->how.no_wait) : code;
}

int create_run(int argc, char **argv)
{
	struct data d = DATA_INIT;
	struct create o = { .key = NULL };
	const struct opt opts[] = {
		OPT_STR('k', "key", "NAME:TYPE", "partition key; TYPE is S, N or B (default: S)", &o.key),
		OPT_STR(0, "sort", "NAME:TYPE", "sort key (default: none)", &o.sort),
		OPT_LIST(0, "local", "NAME=SORT:TYPE", "add a local secondary index", &o.locals),
		OPT_LIST(0, "global", "NAME=KEY:TYPE/SORT:TYPE", "add a global secondary index; see ddb-tables(1)",
		         &o.globals),
		OPT_LAST(0, "provisioned", "R:W", "provisioned read and write capacity units (default: on demand)",
		         &o.provisioned),
		OPT_FLAG(0, "no-wait", "do not wait until the table is ready", &o.how.no_wait),
		OPT_FLAG('a', "all", "create all tables in the file, under their own names", &o.all),
		DEFINITIONS_OPTS(o.source),
		OPT_LAST(0, "encoding", "NAME", "character encoding, such as cp1252; UTF-8 and UTF-16 are detected",
		         &o.form.encoding),
		OPT_U64(0, "warm-read", "N", "warm throughput, in read units per second", &o.how.warm_read, 1,
		        CREATE_UNITS_MAX),
		OPT_U64(0, "warm-write", "N", "warm throughput, in write units per second", &o.how.warm_write, 1,
		        CREATE_UNITS_MAX),
		DATA_OPTS(d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb create",
		.operands = "TABLE [FILE | -] | [--all] FILE",
		.example = "ddb create orders --key customer --sort number:N",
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
		         from == NULL ? "no partition key given.  Example: ddb create orders --key id"
		                      : "--key cannot be combined with a file that describes the table");
	if (from != NULL && (o.sort != NULL || o.locals.n + o.globals.n > 0))
		opt_fail(&usage, "%s cannot be combined with a file that describes the table",
		         o.sort != NULL ? "--sort" : "an index");
	if (from == NULL && definitions_is_wanted(&o.source))
		opt_fail(&usage, "--like, --parameter and --stage need a file");
	code = data_open(&d, from != NULL && alone ? NULL : argv[i]);
	if (code == 0)
		code = create_units(o.provisioned, &o.how.units);
	if (code == 0)
		code = from != NULL ? from_file(&d, from, &o) : from_options(&d, &o);
	free(o.how.units);
	return data_close(&d, code);
}
