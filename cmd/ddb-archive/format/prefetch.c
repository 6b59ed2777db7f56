#include "format/prefetch.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/mem.h"
#include "format/workers.h"

#define BATCH_MIN 16
#define BATCH_MAX 512
#define AT_ONCE 64

struct prefetch_object {
	size_t index;
	char *name;
	struct buf raw;
	bool fetched;
};

static enum repo_result get(const struct prefetch *p, struct repo *r, const char *name, struct buf *raw)
{
	return p->stored ? repo_get_stored(r, name, raw) : repo_get(r, name, raw);
}

/* A failure is not logged: the caller may never want the object, and else repeats the request itself. */
static int fetch_one(struct archive *own, size_t i, void *arg)
{
	const struct prefetch *p = arg;
	struct prefetch_object *o = &p->batch[i];
	enum repo_result r = get(p, own->repo, o->name, &o->raw);

	o->fetched = r == REPO_OK;
	return r == REPO_UNAVAILABLE || r == REPO_REFUSED || r == REPO_COLD ? DDB_EXIT_UNAVAILABLE : 0;
}

void prefetch_fini(struct prefetch *p)
{
	for (size_t i = 0; i < p->count; i++) {
		free(p->batch[i].name);
		buf_fini(&p->batch[i].raw);
	}
	free(p->batch);
	p->batch = NULL;
	p->count = p->taken = 0;
}

static void fetch_batch(struct prefetch *p, size_t from)
{
	size_t most = MIN(MAX(4 * p->count, BATCH_MIN), BATCH_MAX);
	uint64_t room = PREFETCH_BYTES_MAX;

	prefetch_fini(p);
	p->batch = mem_new(most * sizeof *p->batch);
	for (p->end = from; p->end < p->n && p->count < most; p->end++) {
		uint64_t bytes;
		char *name = p->name(p->arg, p->end, &bytes);

		if (name == NULL)
			continue;
		if (bytes > room) {
			free(name);
			break;
		}
		room -= bytes;
		p->batch[p->count++] = (struct prefetch_object){ .index = p->end, .name = name };
	}
	if (p->count > 1)
		workers_run(p->a, p->count, AT_ONCE, fetch_one, p);
}

enum repo_result prefetch_get(struct prefetch *p, size_t i, const char *name, struct buf *raw)
{
	buf_fini(raw);
	if (i >= p->end && p->a->archives_all)
		fetch_batch(p, i);
	while (p->taken < p->count && p->batch[p->taken].index <= i) {
		struct prefetch_object *o = &p->batch[p->taken++];

		if (o->index == i && o->fetched) {
			*raw = o->raw;
			o->raw = (struct buf){ 0 };
			return REPO_OK;
		}
	}
	return get(p, p->a->repo, name, raw);
}
