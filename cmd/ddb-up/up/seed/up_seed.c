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
#include "grammar/command.h"
#include "home/home.h"
#include "up/up.h"

#define PORT_FILE "run/seed.port"

bool up_seed_is_for_each_key(const struct up *u)
{
	return u->seed != NULL && u->cluster.isolated && !u->shared_db;
}

/* Without a seed people may use the unfinished tables, so no later seed may empty them. */
static int forget_unfinished(const struct up *u)
{
	char *dir = mem_fmt("%s/" HOME_SEED_UNFINISHED_KEYS, u->home);
	bool of_keys = rmdir(dir) != 0 && errno != ENOENT;
	int code = 0;

	if (of_keys || home_has(u->home, HOME_SEED_UNFINISHED))
		log_warn("loading the seed data of %s did not finish, so items may be missing; `ddb reset --seed` "
		         "recreates the tables",
		         u->home);
	if (of_keys && home_remove(dir) != 0)
		code = file_failed(dir);
	free(dir);
	return code == 0 && home_write_line(u->home, HOME_SEED_UNFINISHED, NULL) != 0 ? DDB_EXIT_IO : code;
}

/* No key has had its seed in this run. */
static int prepare_for_keys(const struct up *u)
{
	char *done = mem_fmt("%s/" HOME_SEED_DONE, u->home), *notes = mem_fmt("%s/" HOME_SEED_UNFINISHED_KEYS, u->home);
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

void up_seed_exec(const struct up *u, const char *url, const char *whose)
{
	int most = log_wants(LOG_LEVEL_INFO)   ? LOG_LEVEL_INFO
	           : log_wants(LOG_LEVEL_WARN) ? LOG_LEVEL_WARN
	                                       : LOG_LEVEL_ERR;
	const char *words[] = { "ddb",   "seed--helper", "--home", u->home, "--endpoint",  url,
		                "--for", whose,          "--seed", u->seed, "--log-limit", mem_fmt("%d", most) };
	const char *args[ARRAY_LEN(words) + OPT_LIST_MAX + 2] = { NULL };
	size_t n = ARRAY_LEN(words);

	memcpy(args, words, sizeof words);
	for (size_t i = 0; i < u->seed_opts.parameters.n; i++)
		args[n++] = mem_fmt("--parameter=%s", u->seed_opts.parameters.v[i]);
	if (u->seed_opts.stage != NULL)
		args[n] = mem_fmt("--stage=%s", u->seed_opts.stage);
	command_exec("ddb", args);
}
