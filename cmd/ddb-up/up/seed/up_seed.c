/*
 * --seed.  Clients wait for the port, or for an answer there, and must not find half of a seed.  So the seed goes
 * through a router of its own at another port, and the cluster's routers start when that one has ended.
 * Where each key has its own tables, that seeds the home's key, and up_seeder.c the others.
 */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "data/dump/seed.h"
#include "data/namespace.h"
#include "home/home.h"
#include "up/up.h"

#define PORT_FILE "run/seed.port"
#define UNFINISHED "seeding"           /* in the home: the tables that a seed has begun and not finished, one a line */
#define UNFINISHED_KEYS "seeding-keys" /* a directory with such a file for each namespace */
#define ALL_TABLES "*"                 /* as a line of such a file */

/* --- in the supervisor */

bool up_seed_is_for_each_key(const struct up *u)
{
	return u->seed != NULL && u->cluster.isolated && !u->shared_db;
}

/* Without a seed people may use the unfinished tables, so no later seed may empty them. */
static int forget_unfinished(const struct up *u)
{
	char *dir = mem_fmt("%s/" UNFINISHED_KEYS, u->home);
	bool of_keys = rmdir(dir) != 0 && errno != ENOENT;
	int code = 0;

	if (of_keys || home_has(u->home, UNFINISHED))
		log_warn("the last seed of %s did not finish, so tables may lack items; `ddb reset --seed` makes them "
		         "anew",
		         u->home);
	if (of_keys && home_remove(dir) != 0) {
		log_err("%s: %m", dir);
		code = DDB_EXIT_IO;
	}
	free(dir);
	return code == 0 && home_write_line(u->home, UNFINISHED, NULL) != 0 ? DDB_EXIT_IO : code;
}

/* No key has had its seed in this run. */
static int prepare_for_keys(const struct up *u)
{
	char *done = mem_fmt("%s/" HOME_SEED_DONE, u->home), *notes = mem_fmt("%s/" UNFINISHED_KEYS, u->home);
	const char *failed = NULL;

	if ((home_has(u->home, HOME_SEED_DONE) && home_remove(done) != 0) || mkdir(done, 0700) != 0)
		failed = done;
	else if ((mkdir(notes, 0700) != 0 && errno != EEXIST) || file_sync_parent(notes) != 0)
		failed = notes;
	if (failed != NULL)
		log_err("%s: %m", failed);
	free(notes);
	free(done);
	return failed != NULL ? DDB_EXIT_IO : 0;
}

int up_seed_check(const struct up *u)
{
	if (u->seed == NULL)
		return forget_unfinished(u);
	if (u->router && !u->hosts)
		return up_seed_is_for_each_key(u) ? prepare_for_keys(u) : 0;
	log_err("--seed: the cluster has other hosts; start without it, and run `ddb reset --seed %s`", u->seed);
	return DDB_EXIT_USAGE;
}

static void set_routers_aside(struct up *u, bool aside)
{
	for (struct up_child *c = u->children; c < u->children + u->children_n; c++)
		if (c->phase == UP_ROUTER && c != u->seed_router)
			c->removed = aside;
}

void up_seed_begin(struct up *u)
{
	struct up_child *c;
	char *port_file;

	if (u->seed == NULL || u->role == UP_LEVEL_ONLY || u->taken != NULL)
		return;
	port_file = mem_fmt("%s/" PORT_FILE, u->home);
	c = u->seed_router = up_child_add(u, UP_ROUTER, "seed-router", "ddb-router");
	up_child_text(c, "--listen", "127.0.0.1:0");
	up_child_text(c, "--port-file", port_file);
	up_child_arg(c, "--any-key");
	if (u->cluster.isolated && u->shared_db)
		up_child_arg(c, "--shared-db");
	set_routers_aside(u, true);
	free(port_file);
}

void up_seed_done(struct up *u)
{
	u->seed_router->removed = true;
	uv_timer_stop(&u->seed_router->restart);
	up_child_signal(u->seed_router, SIGTERM);
}

void up_seed_reap(struct up *u)
{
	const struct up_child *ended = u->seed_router;

	if (ended == NULL || !ended->removed || ended->pid > 0 || u->stopping)
		return;
	set_routers_aside(u, false);
	u->seed_router = NULL;
	home_write_line(u->home, PORT_FILE, NULL);
	for (struct up_child *c = u->children; c < u->children + u->children_n; c++)
		if (c->phase == UP_ROUTER && c != ended)
			up_child_start(c);
}

/* --- in the probe */

int up_seed_port(const struct up *u)
{
	char line[16];
	uint64_t port;

	return home_read_line(u->home, PORT_FILE, line, sizeof line) && opt_u64(line, &port) ? (int)port : 0;
}

/* --- in the probe, and in the seeder */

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
	log_err("%s: %m", note);
	return DDB_EXIT_IO;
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
static int note_reset(const struct up *u, const char *note, const struct home_seed_request *q)
{
	struct buf tables = { 0 };
	int code = read_note(note, &tables);

	buf_bytes(&tables, q->tables.n > 0 ? q->tables : BYTES_LIT(ALL_TABLES "\n"));
	if (code == 0 && (file_replace(note, buf_view(&tables), FILE_DURABLE) != 0 ||
	                  home_seed_set_done(u->home, q->ns, false) != 0))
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

static int note_end(const struct up *u, const char *note, struct bytes ns)
{
	if (unlink(note) != 0 || file_sync_parent(note) != 0) {
		log_err("%s: %m", note);
		return DDB_EXIT_IO;
	}
	return ns.n > 0 && home_seed_set_done(u->home, ns, true) != 0 ? DDB_EXIT_IO : 0;
}

int up_seed_namespace(const struct up *u, const char *url, const struct home_seed_request *q)
{
	bool done = q->ns.n > 0 && home_seed_is_done(u->home, q->ns);
	struct client_opts where = CLIENT_OPTS_INIT;
	struct seed s;
	char *region, *note;
	int code;

	if (done && !q->again)
		return 0; /* another router has asked first */
	note = q->ns.n > 0 ? mem_fmt("%s/" UNFINISHED_KEYS "/%.*s", u->home, BYTES_ARG(q->ns))
	                   : mem_fmt("%s/" UNFINISHED, u->home);
	where.home = u->home;
	where.endpoint = url;
	/* A region that is named here overrides that of a serverless.yml, so only a namespace names one. */
	where.region = region = q->ns.n > 0 ? mem_fmt("%.*s", BYTES_ARG(q->region)) : NULL;
	code = q->again ? note_reset(u, note, q) : 0;
	if (code == 0) {
		code = seed_open(&s, u->seed, &u->seed_opts, &where);
		if (code == 0)
			code = done ? seed_after_reset(&s, q->tables) : seed_missing(&s, &where, note);
		seed_close(&s);
	}
	if (code == 0)
		code = note_end(u, note, q->ns);
	free(region);
	free(note);
	return code;
}

int up_seed_apply(const struct up *u, struct client *c)
{
	struct home_seed_request q = { .region = bytes_str(client_region(c)) };
	struct namespace_text room;

	if (up_seed_is_for_each_key(u))
		q.ns = namespace_make(&room, client_key(c)->id, q.region);
	return up_seed_namespace(u, client_endpoint(c), &q);
}
