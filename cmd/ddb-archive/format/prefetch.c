#include "format/prefetch.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/mem.h"
#include "format/workers.h"

#define BATCH_MIN 64
#define BATCH_MAX 512
#define BATCH_BYTES_MAX (8u << 20) /* a larger object is read on demand */
#define AT_ONCE 64

static enum repo_result get(const struct prefetch *p, struct repo *repo, size_t i, struct buf *raw)
{
	const char *object = p->row(p->arg, i).object;
	char *name = object != NULL ? mem_fmt("%s/%s", p->a->id, object) : NULL;
	enum repo_result r = name == NULL ? REPO_OK
	                     : p->stored  ? repo_get_stored(repo, name, raw)
	                                  : repo_get(repo, name, raw);

	free(name);
	return r;
}

/* A failure is not logged: the caller may never want the object, and else repeats the request itself. */
static int fetch_one(struct archive *own, size_t k, void *arg)
{
	const struct prefetch *p = arg;
	enum repo_result r = get(p, own->repo, p->begin + k, &p->batch[k]);

	return r == REPO_UNAVAILABLE || r == REPO_REFUSED || r == REPO_COLD ? DDB_EXIT_UNAVAILABLE : 0;
}

void prefetch_fini(struct prefetch *p)
{
	for (; p->end > p->begin; p->end--)
		buf_fini(&p->batch[p->end - p->begin - 1]);
	free(p->batch);
	p->batch = NULL;
}

static void fetch_batch(struct prefetch *p, size_t from)
{
	size_t most = MIN(p->end > p->begin ? BATCH_MAX : BATCH_MIN, p->n - from), n = 0, objects = 0;

	for (uint64_t bytes = 0; n < most && (bytes += p->row(p->arg, from + n).bytes) <= BATCH_BYTES_MAX; n++)
		objects += p->row(p->arg, from + n).object != NULL;
	prefetch_fini(p);
	p->batch = mem_new(n * sizeof *p->batch);
	p->begin = from;
	p->end = from + n;
	if (objects > 1)
		workers_run(p->a, n, MIN(objects, AT_ONCE), fetch_one, p);
}

enum repo_result prefetch_get(struct prefetch *p, size_t i, struct buf *raw)
{
	buf_fini(raw);
	if (i >= p->end && p->a->archives_all)
		fetch_batch(p, i);
	if (i >= p->end || p->batch[i - p->begin].n == 0)
		return get(p, p->a->repo, i, raw);
	*raw = p->batch[i - p->begin];
	p->batch[i - p->begin] = (struct buf){ 0 };
	return REPO_OK;
}
