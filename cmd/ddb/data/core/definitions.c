#include "data/core/definitions.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "home/cluster.h"
#include "home/home.h"
#include "json/json_member.h"
#include "template/template_batch.h"

char *definitions_path(const struct definitions *s, const char *path)
{
	const char *slash = path[0] != '/' ? strrchr(s->name, '/') : NULL;

	return mem_fmt("%.*s%s", slash != NULL ? (int)(slash - s->name) + 1 : 0, s->name, path);
}

/* Only regular files are included: a pipe or a device may never end. */
static bool read_include(void *arg, const char *path, struct buf *text)
{
	const struct definitions *s = arg;
	char *whole = definitions_path(s, path);
	bool ok = dir_is_file(whole);

	if (ok) {
		struct reader in;
		struct bytes all;

		ok = reader_open(&in, whole, s->form) == 0 && reader_rest(&in, &all) == 0;
		if (ok)
			buf_bytes(text, all);
		reader_close(&in);
	}
	free(whole);
	return ok;
}

/* NULL: it is not known.  To be freed. */
static char *find_account(const struct data *d)
{
	const char *home = client_home(d->client), *given = getenv("AWS_ACCOUNT_ID");
	struct cluster c = { 0 };
	char *account = NULL;

	if (home == NULL && given == NULL && !client_is_aws(d->client))
		home = home_named(NULL); /* `ddb env` sets it together with the endpoint */
	if (home != NULL && cluster_load(home, &c) == 0)
		account = mem_str(cluster_account(&c));
	else if (given != NULL && cluster_is_account(given))
		account = mem_str(given);
	else if (!client_is_aws(d->client))
		account = mem_str(CLUSTER_ACCOUNT);
	cluster_fini(&c);
	return account;
}

void definitions_init(struct definitions *s, const struct definitions_opts *opts, const struct reader_opts *form,
                      const struct data *d)
{
	*s = (struct definitions){ .opts = *opts, .form = form };
	s->opts.given.region = client_region(d->client);
	s->opts.given.region_chosen = d->where.region != NULL;
	s->opts.given.account = s->account = find_account(d);
	s->opts.given.variable = getenv;
	s->opts.given.include = read_include;
	s->opts.given.arg = s;
}

void definitions_fini(struct definitions *s)
{
	free(s->account);
	for (size_t i = 0; i < s->files_n; i++)
		dir_files_fini(&s->files[i]);
	free(s->files);
	dir_files_fini(&s->schemas);
	for (size_t i = 0; i < s->n; i++)
		dir_files_fini(&s->seeds[i]);
	free(s->seeds);
	free(s->v);
	template_fini(&s->template);
}

bool definitions_is_wanted(const struct definitions_opts *opts)
{
	return !opts->seeding && (opts->like != NULL || opts->given.stage != NULL || opts->given.parameters.n > 0);
}

size_t definitions_log(void (*log)(const char *fmt, ...), const char *subject, const struct buf *report)
{
	struct bytes rest = buf_view(report);
	size_t lines = 0;

	for (const uint8_t *end; rest.n > 0 && (end = memchr(rest.p, '\n', rest.n)) != NULL; lines++) {
		size_t n = (size_t)(end - rest.p);

		log("%.255s%s%.*s", subject != NULL ? subject : "", subject != NULL ? ": " : "", (int)n,
		    (const char *)rest.p);
		rest = (struct bytes){ end + 1, rest.n - n - 1 };
	}
	if (report->over)
		log("further messages are not shown");
	return lines;
}

static int check_options(const struct template_given *g)
{
	for (size_t i = 0; i < g->parameters.n; i++) {
		const char *p = g->parameters.v[i];

		if (p[0] == '=' || strchr(p, '=') == NULL || !bytes_utf8(bytes_str(p))) {
			log_err("--parameter %s: not NAME=VALUE, in UTF-8", p);
			return DDB_EXIT_USAGE;
		}
	}
	if (bytes_utf8(bytes_str(g->stage != NULL ? g->stage : "")) && bytes_utf8(bytes_str(g->region)))
		return 0;
	log_err("--stage or the region is not UTF-8");
	return DDB_EXIT_USAGE;
}

static int read_tables(struct definitions *s, const char *name, struct bytes text)
{
	int code = check_options(&s->opts.given);

	if (code != 0 || template_read(&s->template, name, text, &s->opts.given))
		return code;
	definitions_log(log_err, NULL, &s->template.error);
	return DDB_EXIT_USAGE;
}

int definitions_text(struct definitions *s, const char *name, struct bytes text)
{
	s->name = name;
	return read_tables(s, name, text);
}

/*
 * Read the schemas that the input begins with: `ddb tables --json` prints several, and a dump has one, followed by
 * items.
 */
static void read_schemas(struct reader *in, struct buf *text)
{
	struct bytes line, version;
	bool typed, dump = false;

	while (!dump && !text->over && reader_schema(in, &line, &typed)) {
		buf_bytes(text, line);
		buf_u8(text, '\n');
		dump = json_member(line, "DumpVersion", &version);
		free((void *)(uintptr_t)line.p);
	}
}

/* dump: it must begin with a schema. */
static int read_input(struct definitions *s, struct reader *in, bool dump)
{
	struct buf text = { .max = INPUT_WINDOW_BYTES_MAX + INPUT_WINDOW_BYTES_MAX / 4 };
	struct bytes rest;
	int code = 0;

	read_schemas(in, &text);
	if (text.n == 0 && dump) {
		log_err("%s: not a dump: it does not begin with a table's schema", in->name);
		code = DDB_EXIT_USAGE;
	} else if (text.n == 0 && (code = reader_rest(in, &rest)) == 0) {
		/* Restore the empty lines that were skipped, so that messages have the right line numbers. */
		for (uint64_t line = 1; line < in->line && !text.over; line++)
			buf_u8(&text, '\n');
		buf_bytes(&text, rest);
	}
	if (code == 0 && text.over) {
		log_err("%s: more than %zu MB, too much for a file that describes tables", in->name,
		        INPUT_WINDOW_BYTES_MAX >> 20);
		code = DDB_EXIT_USAGE;
	}
	if (code == 0)
		code = read_tables(s, in->name, text.n > 0 ? buf_view(&text) : BYTES_LIT(""));
	buf_fini(&text);
	return code;
}

/* An object that fills the window cannot be sorted, but the loader reads it for one table. */
bool definitions_is_batch(struct bytes head)
{
	return head.n < INPUT_WINDOW_BYTES_MAX && template_batch_recognize(head);
}

struct batches {
	struct reader *in;
	enum reader_result last;
};

static bool next_batch(void *arg, struct bytes *object, unsigned *line)
{
	struct batches *b = arg;

	b->last = reader_object(b->in);
	*object = b->in->text;
	*line = (unsigned)b->in->line;
	return b->last == READER_ITEM;
}

static int read_batches(struct definitions *s, struct reader *in)
{
	struct batches b = { .in = in };
	bool ok = template_batch_read(&s->template, in->name, next_batch, &b);

	s->batch = true;
	definitions_log(log_err, NULL, &s->template.error);
	if (b.last == READER_REFUSED)
		log_err("%s: line %" PRIu64 ": %s", in->name, in->where, in->message);
	return b.last == READER_FAILED ? DDB_EXIT_IO : ok && b.last == READER_END ? 0 : DDB_EXIT_USAGE;
}

int definitions_read(struct definitions *s, struct reader *in)
{
	s->name = in->name;
	return s->opts.given.items && definitions_is_batch(reader_head(in)) ? read_batches(s, in)
	                                                                    : read_input(s, in, false);
}

int definitions_named_files(struct definitions *s, const char *name, struct bytes text, struct dir_files *files)
{
	int code = check_options(&s->opts.given);

	s->name = name;
	if (code == 0 && !template_read(&s->template, name, text, &s->opts.given) && s->template.named.n > 0) {
		definitions_log(log_err, NULL, &s->template.error);
		code = DDB_EXIT_USAGE;
	}
	for (size_t i = 0; i < s->template.named.n; i++)
		dir_files_add(files, definitions_path(s, s->template.named.v[i]));
	return code;
}

static bool is_migration(const struct definitions *s, const char *path)
{
	struct reader in;
	struct bytes head = reader_open(&in, path, s->form) == 0 ? reader_head(&in) : BYTES_NONE, table;
	bool is = json_member(head, "Table", &table) && template_recognize(head);

	reader_close(&in);
	return is;
}

/* If one file is a migration, all are read, so that none is passed over. */
static int find_migrations(struct definitions *s)
{
	struct dir_files all = { 0 };
	int code = dir_json(s->name, false, &all);
	bool found = false;

	for (size_t i = 0; !found && i < all.n; i++)
		found = dir_is_file(all.v[i]) && is_migration(s, all.v[i]);
	dir_files_fini(&all);
	if (found)
		return dir_json(s->name, true, &s->schemas);
	if (code == 0)
		log_err("%s: no dumps found in this directory; expected *.jsonl or *.jsonl.gz files, dynamodump's "
		        "schema.json, or an export's directory AWSDynamoDB/ID",
		        s->name);
	return DDB_EXIT_USAGE;
}

int definitions_directory(struct definitions *s, const char *path)
{
	const struct dir_files *schemas = &s->schemas;
	int code = dir_read(path, &s->schemas);
	bool migrations = code == 0 && schemas->n == 0;

	s->name = path;
	if (migrations)
		code = find_migrations(s);
	s->files = mem_new(schemas->n * sizeof *s->files);
	for (size_t i = 0; code == 0 && i < schemas->n; i++) {
		struct reader in;

		code = reader_open(&in, schemas->v[i], s->form);
		if (code == 0)
			code = read_input(s, &in, dir_is_dump(schemas->v[i]));
		reader_close(&in);
		if (code == 0 && s->template.n != i + 1) {
			log_err("%s: this file must describe exactly one table", schemas->v[i]);
			code = DDB_EXIT_USAGE;
		}
		if (code == 0 && !migrations)
			code = dir_items(schemas->v[i], &s->files[s->files_n++]);
	}
	return code;
}

bool definitions_is_unnamed(const struct definitions *s)
{
	return s->template.n == 1 && s->template.v[0].name == NULL && s->template.v[0].id == NULL;
}

const char *definitions_batch_table(const struct definitions *s)
{
	return s->batch && s->template.n == 1 ? s->template.v[0].name : NULL;
}
