#include "home/home_seed.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/namespace.h"

void home_seed_check_opts(const struct opt_usage *usage, const char *path, const struct home_seed_opts *opts)
{
	if (path == NULL && (opts->parameters.n > 0 || opts->stage != NULL))
		opt_fail(usage, "--parameter and --stage need --seed: they apply to the seed data's templates");
}

void home_seed_put(struct buf *out, const struct home_seed_request *q)
{
	struct buf body = { 0 };

	buf_u8(&body, q->again);
	buf_lenbytes(&body, q->ns);
	buf_lenbytes(&body, q->region);
	buf_lenbytes(&body, q->tables);
	buf_u32(out, (uint32_t)body.n);
	buf_bytes(out, buf_view(&body));
	buf_fini(&body);
}

bool home_seed_parse(struct bytes data, struct home_seed_request *q)
{
	struct cur c = cur_of(data);
	uint32_t n = cur_u32(&c);
	uint8_t again = cur_u8(&c);

	q->again = again == 1;
	q->ns = cur_lenbytes(&c);
	q->region = cur_lenbytes(&c);
	q->tables = cur_lenbytes(&c);
	return cur_done(&c) && n == data.n - sizeof n && again <= 1 && q->ns.n > 0 && namespace_of(q->ns).n == q->ns.n;
}

/* A namespace has no slash, and ends with a colon.  So it is the name of a file, and not that of a temporary one. */
static char *path_of_seed(const char *home, struct bytes ns)
{
	return mem_fmt("%s/" HOME_SEED_DONE "/%.*s", home, BYTES_ARG(ns));
}

bool home_seed_is_done(const char *home, struct bytes ns)
{
	char *path = path_of_seed(home, ns);
	bool done = access(path, F_OK) == 0;

	free(path);
	return done;
}

int home_seed_set_done(const char *home, struct bytes ns, bool done)
{
	char *path = path_of_seed(home, ns);
	int rc = done ? file_replace(path, BYTES_LIT(""), 0) : 0;

	if (!done && unlink(path) != 0 && errno != ENOENT) {
		log_err("%s: %m", path);
		rc = -1;
	}
	free(path);
	return rc;
}
