#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "format/object.h"
#include "repo/encrypt.h"
#include "verify/verify.h"

#define BATCH_MAX 1000

struct checking {
	struct verify *c;
	char *name[BATCH_MAX]; /* listed, and not yet checked */
	uint64_t bytes[BATCH_MAX];
	size_t n;
	int code;
};

static bool is_sound(struct bytes raw)
{
	enum encrypt_result r = encrypt_check(raw);

	return r == ENCRYPT_OK || (r == ENCRYPT_NONE && object_is_whole(raw));
}

static int check_one(struct verify *c, struct prefetch *ahead, size_t i, const char *name)
{
	struct buf raw = { 0 };
	enum repo_result r;
	int code = 0;

	if (c->checked > 0 && cron_must_stop(c->cron)) {
		c->at = mem_str(name);
		return DDB_EXIT_INCOMPLETE;
	}
	r = prefetch_get(ahead, i, name, &raw);
	c->checked++;
	c->objects++;
	c->bytes += raw.n;
	cron_progress(c->cron, "%" PRIu64 " objects, %" PRIu64 " MB", c->objects, c->bytes >> 20);
	if (r == REPO_OK && !is_sound(buf_view(&raw))) {
		c->findings++;
		log_err("verify: %s is damaged", name);
	} else if (r != REPO_OK && r != REPO_ABSENT) { /* absent: it was deleted meanwhile */
		code = archive_failed(c->a, name, r);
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
	struct prefetch ahead = { .a = k->c->a, .n = k->n, .name = name_ahead, .arg = k, .stored = true };

	for (size_t i = 0; i < k->n && k->code == 0; i++)
		k->code = check_one(k->c, &ahead, i, k->name[i]);
	prefetch_fini(&ahead);
	while (k->n > 0)
		free(k->name[--k->n]);
}

static bool add_listed(void *arg, const char *name, uint64_t bytes)
{
	struct checking *k = arg;

	if (k->c->from != NULL && strcmp(name, k->c->from) < 0)
		return true;
	k->name[k->n] = mem_str(name);
	k->bytes[k->n++] = bytes;
	if (k->n == BATCH_MAX)
		check_batch(k);
	return k->code == 0;
}

int verify_checksums(struct verify *c)
{
	struct checking k = { .c = c };
	int code = archive_list(c->a, add_listed, &k, "%s/", c->a->id);

	if (k.code == 0)
		k.code = code;
	check_batch(&k);
	return k.code;
}
