/*
 * home_seed: what the routers, the supervisor and the seeder share (cmd/ddb-up/up/DESIGN, Seeds).
 *
 * The router connects to HOME_SEED_SOCKET, and sends one request: its length as a u32, the byte `again`, and then ns,
 * region and tables, each with its length.  The answer is an exit code in one byte and a message, up to the end of the
 * connection.  The seeder signs as root, and names the namespace by the path of its requests: HOME_SEED_PATH, then ns.
 */
#ifndef COMMON_HOME_HOME_SEED_H
#define COMMON_HOME_HOME_SEED_H

#include "base/opt.h"

#define HOME_SEED_SOCKET "run/seeder.sock"
#define HOME_SEED_DONE "run/seeded"    /* a directory with a file for each namespace that was seeded in this run */
#define HOME_SEED_UNFINISHED "seeding" /* the tables that a seed has begun and not finished, one a line */
#define HOME_SEED_UNFINISHED_KEYS "seeding-keys" /* a directory with such a file for each namespace */
#define HOME_SEED_PATH "/_ddb/seeder/"
#define HOME_SEED_REQUEST_BYTES_MAX ((size_t)2 << 20) /* more than the names that a reset may have */

/* For all templates of the seed. */
struct home_seed_opts {
	struct opt_list parameters;
	const char *stage;
};

/* letter: of --parameter, or 0 */
#define HOME_SEED_OPTS(letter, o)                                                                          \
	OPT_LIST(letter, "parameter", "NAME=VALUE", "set a parameter or variable of the seed's templates", \
	         &(o).parameters),                                                                         \
		OPT_LAST(0, "stage", "NAME", "the stage of the seed's serverless.yml", &(o).stage)

/* Exits as opt_fail does if such options are given, and path is NULL. */
void home_seed_check_opts(const struct opt_usage *usage, const char *path, const struct home_seed_opts *opts);

struct home_seed_request {
	bool again;          /* a reset has emptied or dropped the tables; else only missing ones are seeded */
	struct bytes ns;     /* as in data/namespace.h */
	struct bytes region; /* to sign for */
	struct bytes tables; /* with `again`: their names, each followed by a newline; empty: all */
};

void home_seed_put(struct buf *out, const struct home_seed_request *q);
/* data: all that has come so far.  False: it is no request, or not yet a whole one.  *q borrows from data. */
bool home_seed_parse(struct bytes data, struct home_seed_request *q);

bool home_seed_is_done(const char *home, struct bytes ns);
int home_seed_set_done(const char *home, struct bytes ns, bool done); /* 0, or -1 after logging why */

#endif
