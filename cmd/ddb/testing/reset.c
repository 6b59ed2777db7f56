/* ddb reset: empties or drops tables, and perhaps seeds them. */
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "data/dump/seed.h"
#include "data/table.h"
#include "grammar/command.h"
#include "json/json_member.h"
#include "proto/msg_compat.h"

#define TIMEOUT_MS 3600000 /* the server answers when it has deleted all items, and limits each of its steps */

struct reset {
	struct data d;
	char **names; /* none: all tables */
	size_t n;
	bool drop, json, no_seed;
	const char *seed;
	struct home_seed_opts seed_opts;
};

/* Where each key has its own tables, the user may have meant those of another key. */
static void report(struct reset *r)
{
	struct data *d = &r->d;
	struct bytes names;

	if (r->json)
		buf_fmt(&d->out, "%.*s\n", BYTES_ARG(d->answer.body));
	else if (r->seed == NULL && json_member(buf_view(&d->answer.body), "TableNames", &names) &&
	         bytes_is(names, "[]"))
		log_info("the access key %.*s has no tables in %s", BYTES_ARG(client_key(d->client)->id),
		         client_region(d->client));
}

/* Returns the status.  no_seed: the cluster shall not load its own seed afterwards. */
static int ask_reset(struct reset *r, bool no_seed)
{
	struct data *d = &r->d;

	data_begin(d);
	if (r->n > 0) {
		json_put_array(&d->w, "TableNames");
		for (size_t i = 0; i < r->n; i++)
			json_write_str(&d->w, r->names[i]);
		json_write_array_end(&d->w);
	}
	json_put_bool(&d->w, "Drop", r->drop);
	if (no_seed)
		json_put_bool(&d->w, "Seed", false);
	client_once(d->client); /* the server has retried what can be */
	return data_try(d, "ddb_Testing.Reset");
}

/* may_lack: it is no error if the table does not exist. */
static int send_reset(struct reset *r, bool may_lack)
{
	struct data *d = &r->d;
	int status = ask_reset(r, r->no_seed || r->seed != NULL);

	if (status != 200 && msg_compat_reset_lacks_seed(d->answer.message))
		status = ask_reset(r, false);
	if (status == 200) {
		report(r);
		return 0;
	}
	if (strcmp(d->answer.type, "UnknownOperationException") == 0) {
		log_err("%s does not support resets: it is not ddb, or is an earlier version",
		        client_endpoint(d->client));
		return DDB_EXIT_USAGE;
	}
	return may_lack && strcmp(d->answer.type, "ResourceNotFoundException") == 0 ? 0 : data_fail(d);
}

/* --- with a seed */

static const struct seed_table *find_table(const struct seed *s, const char *name)
{
	for (size_t i = 0; i < s->n; i++)
		if (strcmp(s->table[i].name, name) == 0)
			return &s->table[i];
	return NULL;
}

static bool is_named(const struct reset *r, const char *name)
{
	for (size_t i = 0; i < r->n; i++)
		if (strcmp(r->names[i], name) == 0)
			return true;
	return r->n == 0;
}

/*
 * A named table that the seed is about to create needs no reset.  The server is asked in any case, so that one that is
 * not for tests gets no seed.
 */
static int reset_existing(struct reset *r, const struct seed *s)
{
	size_t named = r->n;

	r->n = 0;
	for (size_t i = 0; i < named; i++) {
		const struct seed_table *t = find_table(s, r->names[i]);

		if (t == NULL || t->exists)
			r->names[r->n++] = r->names[i];
	}
	if (named == 0 || r->n > 0)
		return send_reset(r, false);
	r->n = 1;
	return send_reset(r, true);
}

static int check_definitions(const struct seed *s)
{
	for (const struct seed_table *t = s->table; t < s->table + s->n; t++) {
		if (t->wanted && t->required && t->schema.n == 0) {
			log_err("%s: --drop would drop the table %s, and no seed data file describes how to create it "
			        "again",
			        t->path, t->name);
			return DDB_EXIT_USAGE;
		}
	}
	return 0;
}

static int reset_and_seed(struct reset *r)
{
	struct seed s;
	int code = seed_open(&s, r->seed, &r->seed_opts, &r->d.where);

	for (size_t i = 0; i < s.n; i++)
		s.table[i].wanted = is_named(r, s.table[i].name);
	if (code == 0)
		code = seed_compare(&s);
	if (code == 0 && r->drop)
		code = check_definitions(&s);
	if (code == 0)
		code = reset_existing(r, &s);
	for (size_t i = 0; i < s.n; i++)
		s.table[i].exists &= !r->drop;
	if (code == 0)
		code = seed_apply(&s);
	seed_close(&s);
	return code;
}

int reset_run(int argc, char **argv)
{
	struct reset r = { .d = DATA_INIT };
	const struct opt opts[] = {
		OPT_FLAG(0, "drop", "drop the tables instead of emptying them", &r.drop),
		OPT_STR(0, "seed", "DIR", "afterwards, create the tables and items in these files", &r.seed),
		HOME_SEED_OPTS('p', r.seed_opts),
		OPT_FLAG(0, "no-seed", "do not reload the seed that the cluster gives each access key", &r.no_seed),
		OPT_FLAG('j', "json", "print the table names and the number of deleted items as JSON", &r.json),
		CLIENT_OPTS_TIMEOUT(r.d.where, "time limit of the whole reset (default: 1h)"),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb reset",
		.operands = "[TABLE...]",
		.what = "Without a TABLE, it resets all tables.",
		.example = "ddb reset music",
		.opts = opts,
		.operands_max = -1,
	};
	int first, code;

	r.d.where.timeout_ms = TIMEOUT_MS;
	first = command_parse(&usage, argc, argv);
	home_seed_check_opts(&usage, r.seed, &r.seed_opts);
	if (r.no_seed && r.seed != NULL)
		opt_fail(&usage,
		         "--no-seed cannot be combined with --seed, which already replaces the cluster's seed data");
	r.names = argv + first;
	r.n = (size_t)(argc - first);
	for (size_t i = 0; i < r.n; i++)
		if (!table_name_ok(bytes_str(r.names[i])))
			opt_fail(&usage, "\"%s\": a table's name has 3 to 255 letters, digits and . - _", r.names[i]);
	code = data_open(&r.d, NULL);
	if (code == 0)
		code = r.seed != NULL ? reset_and_seed(&r) : send_reset(&r, false);
	return data_close(&r.d, code);
}
