#include "prune/erase.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/mem.h"
#include "format/workers.h"

#define BATCH_MAX 512 /* between two looks for SIGTERM */
#define AT_ONCE 64

struct batch {
	const struct row_list *objects;
	size_t first;
};

/* A key that may not delete is no failure of the repository, so it must not reach `ddb status` as one. */
static int delete_one(struct archive *own, size_t i, void *arg)
{
	const struct batch *b = arg;
	char *name = mem_fmt("%s/%s", own->id, row_list_at(b->objects, b->first + i).key);
	enum repo_result r = repo_delete(own->repo, name);
	int code = r == REPO_OK ? 0 : r == REPO_REFUSED ? DDB_EXIT_REFUSED : archive_failed(own, name, r);

	if (r == REPO_REFUSED)
		archive_pass_why(own, repo_why(own->repo));
	free(name);
	return code;
}

/* The first object of a run is deleted alone, so a rejection costs one request. */
static size_t batch_size(struct erase *e, size_t wanted)
{
	if (e->rejection[0] != '\0' || cron_must_stop(e->cron))
		return 0;
	return MIN(MIN(wanted, e->left), e->done.n > 0 ? BATCH_MAX : 1);
}

int erase_objects(struct archive *a, struct erase *e, const struct row_list *objects)
{
	struct batch b = { objects, 0 };
	int code = 0;

	for (size_t n; (n = batch_size(e, objects->n - b.first)) > 0; e->left -= n) {
		if ((code = workers_run(a, n, AT_ONCE, delete_one, &b)) != 0)
			break;
		for (size_t end = b.first + n; b.first < end; b.first++) {
			struct manifest_row object = row_list_at(objects, b.first);

			row_list_put(&e->done, &object);
		}
		cron_meter(e->cron, "objects", b.first, objects->n);
	}
	for (; b.first < objects->n; b.first++, e->stayed++)
		e->stayed_bytes += row_list_at(objects, b.first).bytes;
	if (code != DDB_EXIT_REFUSED)
		return code;
	snprintf(e->rejection, sizeof e->rejection, "%s", a->why);
	return 0;
}
