/* dump: ddb dump, of one table or of all. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/core/dir.h"
#include "data/core/guard.h"
#include "data/core/page.h"
#include "data/core/pool.h"
#include "data/table/tables.h"
#include "grammar/command.h"
#include "remote/creation.h"
#include "remote/isolation.h"
#include "remote/table_settings.h"

struct dump {
	struct data d;
	bool no_schema, gzip;
	uint64_t segments;
	const char *table; /* NULL: all */
	struct outfile file;
	struct dir dir;
	struct output out;
};

/* Dump the table of o->d to o->file.  label: of the progress line. */
static int dump_table(struct dump *o, const char *label)
{
	struct data *d = &o->d;
	struct buf fixed = { 0 };
	struct page_job job = {
		.op = "Scan",
		.out = &o->out,
	};
	int code = o->no_schema ? data_describe(d) : table_settings_describe(d);

	if (code == 0)
		code = outfile_open(&o->file);
	if (code == 0) {
		job.segments = schema_may_segment(&d->schema) ? (unsigned)o->segments : 1;
		if (!isatty(o->file.fd))
			job.progress = progress_start(label, 0);
		buf_fmt(&fixed, "\"ConsistentRead\":%s", d->eventual ? "false" : "true");
		job.fixed = buf_view(&fixed);
		if (!o->no_schema)
			schema_line(&d->schema, d->typed, &d->out);
		code = outfile_write(&o->file, &d->out);
	}
	if (code == 0)
		code = page_run(d, &job);
	buf_fini(&fixed);
	buf_clear(&d->out); /* what a malformed page has left */
	return outfile_close(&o->file, code);
}

/* Say what else can be tried if a ddb cluster runs, but is unavailable.  Returns code. */
static int advise(const struct dump *o, int code)
{
	if (code != DDB_EXIT_UNAVAILABLE || !o->d.answer.connected || client_home(o->d.client) == NULL ||
	    strcmp(o->d.answer.type, "InternalServerError") == 0)
		return code;
	if (o->table == NULL || !o->d.eventual)
		log_info("note: if the cluster has lost its quorum, `ddb dump --eventual TABLE` reads one table from "
		         "the nodes that are left; do not restart them until you have the dump");
	else
		log_info("note: without a quorum, even --eventual fails if this host was restarted, or if a partition "
		         "has no replica left; see LOST NODES in ddb-up(1)");
	return code;
}

/* --- one table */

static int work_one(void *arg)
{
	struct dump *o = arg;
	int code = data_open(&o->d, o->table);

	if (code == 0)
		code = advise(o, dump_table(o, o->table));
	if (code == 0 && o->file.path != NULL && isatty(STDERR_FILENO))
		log_info("%s: %" PRIu64 " items written to %s", o->table, o->out.shown, o->file.name);
	return data_close(&o->d, output_end(&o->out, code));
}

static void clean_one(void *arg)
{
	outfile_clean(&((struct dump *)arg)->file);
}

static int dump_one(struct dump *o, const char *path)
{
	int code = outfile_name(&o->file, path, o->gzip);

	if (code == 0)
		code = o->file.beside != NULL ? guard(work_one, clean_one, o) : work_one(o);
	outfile_fini(&o->file);
	return code;
}

/* --- all */

/* Does the answer in d say that the table does not exist? */
static bool is_gone(const struct data *d, int code)
{
	return code == DDB_EXIT_NEGATIVE && strcmp(d->answer.type, "ResourceNotFoundException") == 0;
}

/* Dump table i, from 0, of n tables. */
static int dump_next(struct dump *o, const char *table, size_t i, size_t n)
{
	char *path = dir_file(&o->dir, table, i, o->gzip), *what = mem_fmt("%s, %zu of %zu", table, i + 1, n);
	struct data *d = &o->d;
	int code;

	d->table = table;
	schema_fini(&d->schema);
	data_begin(d);
	code = data_call(d, "DescribeTable");
	if (code == 0)
		code = creation_ready(d);
	if (code == 0)
		code = outfile_name(&o->file, path, o->gzip);
	if (code == 0)
		code = dump_table(o, what);
	outfile_fini(&o->file);
	free(what);
	free(path);
	return code;
}

static int work_all(void *arg)
{
	struct dump *o = arg;
	struct tables_names names = { NULL, 0 };
	size_t done = 0;
	int code = data_open(&o->d, NULL);

	if (code == 0)
		code = advise(o, tables_list(&o->d, &names));
	if (code == 0 && names.n == 0)
		isolation_explain(o->d.client, "has no tables", NULL);
	for (size_t i = 0; code == 0 && i < names.n; i++) {
		code = dump_next(o, names.v[i], i, names.n);
		if (is_gone(&o->d, code)) {
			log_warn("%s: this table was dropped during the dump, and is not included", names.v[i]);
			code = 0;
		} else {
			done++;
		}
	}
	if (code == 0 && isatty(STDERR_FILENO))
		log_info("%zu tables with %" PRIu64 " items written to %s", done, o->out.shown, o->dir.path);
	MEM_FREE_ALL(names.v, names.n);
	return data_close(&o->d, output_end(&o->out, code));
}

static void clean_all(void *arg)
{
	dir_clean(&((struct dump *)arg)->dir);
}

static int dump_all(struct dump *o, const char *path)
{
	int code = dir_make(&o->dir, path);

	if (code != 0)
		return code;
	code = guard(work_all, clean_all, o);
	if (code != 0)
		clean_all(o);
	return code == 0 ? dir_finish(&o->dir) : code;
}

int dump_run(int argc, char **argv)
{
	struct dump o = { .d = DATA_INIT, .segments = 1 };
	bool plain = false, all = false;
	const struct opt opts[] = {
		OPT_FLAG('a', "all", "write all tables to a new directory, one file per table", &all),
		OPT_FLAG('z', "gzip", "compress with gzip (the default if FILE ends in .gz)", &o.gzip),
		OPT_FLAG(0, "plain", "write plain JSON; sets and binary values lose their types", &plain),
		OPT_FLAG(0, "typed", "write DynamoDB JSON, which keeps all types (the default)", &o.d.typed),
		OPT_FLAG(0, "no-schema", "write only the items, without the table's schema", &o.no_schema),
		OPT_U64(0, "segments", "N", "scan N segments in parallel (default: 1)", &o.segments, 1, POOL_MAX),
		OPT_FLAG(0, "eventual", "use eventually consistent reads, which cost half but may miss recent writes",
		         &o.d.eventual),
		DATA_OPTS(o.d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb dump",
		.operands = "TABLE [FILE | -] | --all DIRECTORY",
		.example = "ddb dump music music.json.gz",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 2,
	};
	int i = command_parse(&usage, argc, argv);

	if (plain && o.d.typed)
		opt_fail(&usage, "give --plain or --typed, not both");
	if (all && (argc - i > 1 || o.no_schema))
		opt_fail(&usage, o.no_schema ? "--all writes schemas, so it cannot be combined with --no-schema"
		                             : "--all takes a directory and nothing else");
	o.d.typed = !plain;
	o.out = (struct output){ .plain = plain, .to = &o.file };
	output_begin(&o.out, &o.d); /* it has no options to refuse */
	if (all)
		return dump_all(&o, argv[i]);
	o.table = argv[i];
	return dump_one(&o, argc - i > 1 ? argv[i + 1] : NULL);
}
