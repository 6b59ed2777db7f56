/*
 * seed: holds the requests of a namespace until the supervisor's seeder has filled it (cmd/ddb-up/up/DESIGN, Seeds).
 * Does not: read files of a seed, or remember what is seeded.  The home has that, for all routers.
 */
#ifndef ROUTER_SEED_SEED_H
#define ROUTER_SEED_SEED_H

#include "api/api_req.h"

/* For router.seed.  home is borrowed.  waiting_max: requests beyond so many are refused. */
struct seed *seed_new(uv_loop_t *loop, const char *home, unsigned waiting_max);
void seed_stop(struct seed *s); /* refuses the requests that wait, and all that would.  NULL is harmless */
void seed_free(struct seed *s); /* after seed_stop.  Likewise */

/* If q comes from the seeder, give it the namespace that its path names. */
void seed_redirect(struct api_req *q);
bool seed_is_seeders(const struct api_req *q); /* then it waits for no seed, and meets no fault */

/*
 * Each calls `then`, now or later, or else fails the request.  Without router.seed they call it at once.
 *   seed_await  the namespace has had its seed
 *   seed_again  after a reset; tables as in struct home_seed_request
 */
void seed_await(struct api_req *q, void (*then)(struct api_req *q));
void seed_again(struct api_req *q, struct bytes tables, void (*then)(struct api_req *q));

#endif
