/* ddb seed--helper: the supervisor runs it to apply --seed (cmd/ddb-up/up/DESIGN, Seeds). */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "data/dump/seed.h"
#include "data/namespace.h"
#include "grammar/command.h"
#include "home/home_memory.h"

#define ALL_TABLES "*" /* as a line of HOME_SEED_UNFINISHED */
#define READ_BYTES 65536

struct seeder {
	struct client_opts where;
	const char *seed;
	struct home_seed_opts opts;
	char why[LOG_LINE_BYTES_MAX]; /* for the router, if a file has stopped the seed */
};

/* The table may be protected against deletion. */
static int empty_table(const struct client_opts *where, const char *table)
{
	char *body = mem_fmt("{\"TableNames\":[\"%s\"]}", table);
	struct client_answer a = { 0 };
	struct client *c = NULL;
	int code = client_open(where, &c);

	if (code == 0 && client_call(c, "ddb_Testing.Reset", bytes_str(body), &a) != 200)
		code = client_fail(c, &a);
	client_answer_fini(&a);
	client_close(c);
	free(body);
	return code;
}

static bool has_line(struct bytes text, const char *word)
{
	while (text.n > 0)
		if (bytes_is(text_take_until(&text, '\n'), word))
			return true;
	return false;
}

/* There may be none. */
static int read_note(const char *note, struct buf *tables)
{
	if (file_read(note, tables) == 0 || errno == ENOENT)
		return 0;
	return file_failed(note);
}

/* A table that exists is left alone, unless an earlier seed has left it unfinished: nobody has used it since. */
static int choose_tables(struct seed *s, const struct client_opts *where, const char *note)
{
	struct buf unfinished = { 0 }, begun = { 0 };
	int code = read_note(note, &unfinished);

	for (struct seed_table *t = s->table; code == 0 && t < s->table + s->n; t++) {
		t->wanted = !t->exists || has_line(buf_view(&unfinished), t->name) ||
		            has_line(buf_view(&unfinished), ALL_TABLES);
		if (!t->wanted)
			log_info("--seed: the table %s exists, and is left as it is", t->name);
		else
			buf_fmt(&begun, "%s\n", t->name);
		t->unfinished = t->wanted && t->exists;
		if (t->unfinished)
			code = empty_table(where, t->name);
	}
	if (code == 0 && file_replace(note, buf_view(&begun), FILE_DURABLE) != 0)
		code = DDB_EXIT_IO;
	buf_fini(&unfinished);
	buf_fini(&begun);
	return code;
}

static int seed_missing(struct seed *s, const struct client_opts *where, const char *note)
{
	int code = seed_compare(s);

	if (code == 0)
		code = choose_tables(s, where, note);
	return code == 0 ? seed_apply(s) : code;
}

/* The tables that a reset has emptied are unfinished, and the namespace's requests wait, until they have their seed. */
static int note_reset(const struct seeder *job, const char *note, const struct home_seed_request *q)
{
	struct buf tables = { 0 };
	int code = read_note(note, &tables);

	buf_bytes(&tables, q->tables.n > 0 ? q->tables : BYTES_LIT(ALL_TABLES "\n"));
	if (code == 0 && (file_replace(note, buf_view(&tables), FILE_DURABLE) != 0 ||
	                  home_seed_set_done(job->where.home, q->ns, false) != 0))
		code = DDB_EXIT_IO;
	buf_fini(&tables);
	return code;
}

/* Other tables stay as they are, also if they are missing. */
static int seed_after_reset(struct seed *s, struct bytes tables)
{
	int code;

	for (struct seed_table *t = s->table; t < s->table + s->n; t++)
		t->wanted = tables.n == 0 || has_line(tables, t->name);
	code = seed_compare(s);
	return code == 0 ? seed_apply(s) : code;
}

static int note_end(const struct seeder *job, const char *note, struct bytes ns)
{
	if (unlink(note) != 0 || file_sync_parent(note) != 0)
		return file_failed(note);
	return ns.n > 0 && home_seed_set_done(job->where.home, ns, true) != 0 ? DDB_EXIT_IO : 0;
}

/* An empty q->ns stands for the tables that all keys share. */
static int seed_namespace(struct seeder *job, const char *url, const struct home_seed_request *q)
{
	bool done = q->ns.n > 0 && home_seed_is_done(job->where.home, q->ns);
	struct client_opts where = job->where;
	struct seed s;
	char *region, *note;
	int code;

	if (done && !q->again)
		return 0; /* another router has asked first */
	note = q->ns.n > 0 ? mem_fmt("%s/" HOME_SEED_UNFINISHED_KEYS "/%.*s", job->where.home, BYTES_ARG(q->ns))
	                   : mem_fmt("%s/" HOME_SEED_UNFINISHED, job->where.home);
	where.endpoint = url;
	/* A region that is named here overrides that of a serverless.yml, so only a namespace names one. */
	where.region = region = q->ns.n > 0 ? mem_fmt("%.*s", BYTES_ARG(q->region)) : NULL;
	code = q->again ? note_reset(job, note, q) : 0;
	if (code == 0) {
		code = seed_open(&s, job->seed, &job->opts, &where);
		if (code == 0)
			code = done ? seed_after_reset(&s, q->tables) : seed_missing(&s, &where, note);
		if (s.bad_file != NULL)
			snprintf(job->why, sizeof job->why, "%s: " SEED_STOPS, s.bad_file);
		seed_close(&s);
	}
	if (code == 0)
		code = note_end(job, note, q->ns);
	free(region);
	free(note);
	return code;
}

static int seed_home_key(struct seeder *job)
{
	struct home_seed_request q = { 0 };
	struct namespace_text room;
	struct client *c;
	int code = client_open(&job->where, &c);

	if (code != 0)
		return code;
	q.region = bytes_str(client_region(c));
	q.ns = namespace_make(&room, client_key(c)->id, q.region);
	code = seed_namespace(job, job->where.endpoint, &q);
	client_close(c);
	return code;
}

static bool read_request(int router, struct buf *in, struct home_seed_request *q)
{
	ssize_t n = 1;

	while (n > 0 && in->n < HOME_SEED_REQUEST_BYTES_MAX) {
		n = read(router, buf_room(in, READ_BYTES), READ_BYTES);
		in->n += n > 0 ? (size_t)n : 0;
		if (home_seed_parse(buf_view(in), q))
			return true;
	}
	return false;
}

static int answer_router(struct seeder *job, int router)
{
	struct buf in = { 0 }, answer = { 0 };
	struct home_seed_request q;
	char *url;
	int code;

	if (!read_request(router, &in, &q)) {
		buf_fini(&in);
		return DDB_EXIT_USAGE;
	}
	if (q.again)
		log_limit(LOG_LEVEL_ERR); /* the key's first seed has given the warnings */
	url = mem_fmt("%s" HOME_SEED_PATH "%.*s", job->where.endpoint, BYTES_ARG(q.ns));
	code = seed_namespace(job, url, &q);
	buf_u8(&answer, (uint8_t)code);
	if (code != 0) {
		buf_fmt(&answer, "%s; the cluster's log has the details",
		        job->why[0] != '\0' ? job->why : exit_meaning(code));
		log_err("--seed: cannot load the seed data for the access key %.*s", (int)q.ns.n - 1,
		        (const char *)q.ns.p);
	}
	file_write_all(router, buf_view(&answer));
	buf_fini(&answer);
	buf_fini(&in);
	free(url);
	return code;
}

int seeder_run(int argc, char **argv)
{
	enum { FOR_ALL, FOR_HOME_KEY, FOR_REQUEST };
	static const char *const choices[] = { "all", "home-key", "request", NULL };
	struct seeder job = { .where = CLIENT_OPTS_INIT };
	uint64_t most = LOG_LEVEL_INFO;
	int whose = FOR_ALL, code;
	const struct opt opts[] = {
		OPT_STR(0, "seed", "DIR", "the files", &job.seed),
		OPT_CHOICE(0, "for", "KEYS", "all, home-key, or a router's request on standard input", &whose, choices),
		OPT_U64(0, "log-limit", "N", "a priority of syslog", &most, LOG_LEVEL_ERR, LOG_LEVEL_DEBUG),
		HOME_SEED_OPTS(0, job.opts),
		CLIENT_OPTS(job.where),
		OPT_END,
	};
	const struct opt_usage usage = { .program = "ddb seed--helper", .what = "a step of ddb up", .opts = opts };

	opt_parse(&usage, argc, argv);
	if (job.seed == NULL || job.where.home == NULL || job.where.endpoint == NULL)
		opt_fail(&usage, "--seed, --home or --endpoint is missing; to seed by hand, use `ddb reset --seed`");
	log_open("ddb");
	log_limit((enum log_level)most);
	code = home_memory_enter(job.where.home);
	if (code != 0)
		return code;
	if (whose == FOR_ALL)
		return seed_namespace(&job, job.where.endpoint, &(struct home_seed_request){ 0 });
	return whose == FOR_HOME_KEY ? seed_home_key(&job) : answer_router(&job, STDIN_FILENO);
}
