#include "format/latest.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "format/predecessor.h"

#define NAME "%s/%s/%016" PRIx64
#define TRIES_MAX 16 /* other writers may choose the same name, or replace the object that is to be read */

static bool collect_time(void *arg, const char *name, uint64_t bytes)
{
	struct latest_names *all = arg;
	uint64_t time;

	(void)bytes;
	if (archive_number(name, &time))
		MEM_PUSH(all->v, all->n, time);
	return true;
}

int latest_list(struct archive *a, const char *kind, struct latest_names *out)
{
	*out = (struct latest_names){ .n = 0 };
	return archive_list(a, collect_time, out, "%s/%s/", a->id, kind);
}

/* The name of a clock that was far ahead is not outbid.  It hides the new object only until it is deleted below. */
int latest_replace(struct archive *a, const char *kind, const struct latest_names *old, uint64_t *time,
                   struct bytes raw)
{
	enum repo_result r = REPO_EXISTS;
	char *name = NULL;
	int code;

	for (size_t i = 0; i < old->n; i++)
		if (old->v[i] > *time && !timestamp_is_ahead(old->v[i], *time))
			*time = old->v[i];
	for (unsigned i = 0; i < TRIES_MAX && r == REPO_EXISTS; i++) {
		free(name);
		name = mem_fmt(NAME, a->id, kind, ++*time);
		r = repo_put(a->repo, name, raw);
	}
	code = r == REPO_OK ? 0 : archive_failed(a, name, r);
	for (size_t i = 0; i < old->n && code == 0; i++) {
		free(name);
		name = mem_fmt(NAME, a->id, kind, old->v[i]);
		code = archive_delete(a, name);
	}
	free(name);
	return code;
}

int latest_put(struct archive *a, const char *kind, uint64_t time, struct bytes raw)
{
	struct latest_names old;
	int code = latest_list(a, kind, &old);

	if (code == 0)
		code = latest_replace(a, kind, &old, &time, raw);
	free(old.v);
	return code;
}

int latest_get(struct archive *a, const char *kind, struct buf *raw)
{
	char *prefix = mem_fmt("%s/%s/", a->id, kind), *last = NULL;
	enum repo_result r = REPO_ABSENT;
	int code;

	for (unsigned i = 0; i < TRIES_MAX && r == REPO_ABSENT; i++) {
		free(last);
		r = repo_last(a->repo, prefix, &last);
		if (r == REPO_OK && last != NULL)
			r = repo_get(a->repo, last, raw);
	}
	if (predecessor_has_foreign_key(a, r)) {
		log_warn("%s; the latest times of that folder may be left out", repo_why(a->repo));
		r = REPO_OK;
	}
	code = r == REPO_OK ? 0 : archive_failed(a, last != NULL ? last : prefix, r);
	free(last);
	free(prefix);
	return code;
}
