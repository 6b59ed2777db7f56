#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "folder/commit.h"
#include "folder/upload.h"
#include "format/object.h"
#include "format/prefetch.h"
#include "legacy/legacy_objects.h"
#include "repo/encrypt.h"
#include "verify/verify.h"

#define BATCH_MAX 1000

struct checking {
	struct archive *a;
	struct verify *v;
	char *name[BATCH_MAX]; /* listed, and not yet checked */
	uint64_t bytes[BATCH_MAX];
	size_t n;
	int code;
};

static bool is_commit(const struct archive *a, const char *name)
{
	return commit_parse(name + strlen(a->id) + 1, &(uint64_t){ 0 });
}

static bool is_intact(struct bytes stored)
{
	enum encrypt_result r = encrypt_check(stored);

	return r == ENCRYPT_OK || (r == ENCRYPT_NONE && object_is_whole(stored));
}

static int check_one(struct checking *k, struct prefetch *ahead, size_t i)
{
	struct faults_search *s = &k->v->search;
	const char *name = k->name[i];
	struct buf raw = { 0 };
	enum repo_result r;
	int code = 0;

	if (s->objects > 0 && cron_must_stop(s->cron)) {
		s->at = mem_str(name);
		return DDB_EXIT_INCOMPLETE;
	}
	r = prefetch_get(ahead, i, name, &raw);
	s->objects++;
	s->bytes += raw.n;
	cron_progress(s->cron, "%" PRIu64 " objects, %" PRIu64 " MB", s->objects, s->bytes >> 20);
	if (r == REPO_OK && !is_intact(is_commit(k->a, name) ? commit_object(buf_view(&raw)) : buf_view(&raw))) {
		k->v->findings++;
		log_err("verify: %s is damaged", name);
	} else if (r != REPO_OK && r != REPO_ABSENT) { /* absent: it was deleted meanwhile */
		code = archive_failed(k->a, name, r);
	}
	buf_fini(&raw);
	return code;
}

static char *name_ahead(void *arg, size_t i, uint64_t *bytes)
{
	const struct checking *k = arg;

	*bytes = k->bytes[i];
	return mem_str(k->name[i]);
}

static void check_batch(struct checking *k)
{
	struct prefetch ahead = { .a = k->a, .n = k->n, .name = name_ahead, .arg = k, .stored = true };

	for (size_t i = 0; i < k->n && k->code == 0; i++)
		k->code = check_one(k, &ahead, i);
	prefetch_fini(&ahead);
	while (k->n > 0)
		free(k->name[--k->n]);
}

/* Without the key the manifest cannot be read, so only its name tells an object of ddb from a foreign file. */
static bool add_to_batch(void *arg, const char *name, uint64_t bytes)
{
	struct checking *k = arg;
	const char *within = name + strlen(k->a->id) + 1;

	if ((k->v->search.from != NULL && strcmp(name, k->v->search.from) < 0) ||
	    (!is_commit(k->a, name) && !upload_parse(within, &(uint64_t){ 0 }) &&
	     legacy_objects_kind(within) == LEGACY_FOREIGN))
		return true;
	k->name[k->n] = mem_str(name);
	k->bytes[k->n++] = bytes;
	if (k->n == BATCH_MAX)
		check_batch(k);
	return k->code == 0;
}

int verify_checksums(struct archive *a, struct verify *v)
{
	struct checking k = { a, .v = v };
	int code = archive_list(a, add_to_batch, &k, "%s/", a->id);

	if (k.code == 0)
		k.code = code;
	check_batch(&k);
	return k.code == DDB_EXIT_INCOMPLETE ? 0 : k.code;
}
