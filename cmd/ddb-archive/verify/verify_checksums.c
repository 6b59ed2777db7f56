#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "format/object.h"
#include "repo/encrypt.h"
#include "verify/verify.h"

struct checking {
	struct verify *c;
	int code;
};

static bool is_sound(struct bytes raw)
{
	enum encrypt_result r = encrypt_check(raw);

	return r == ENCRYPT_OK || (r == ENCRYPT_NONE && object_is_whole(raw));
}

static bool check_one(void *arg, const char *name, uint64_t bytes)
{
	struct checking *k = arg;
	struct verify *c = k->c;
	struct buf raw = { 0 };
	enum repo_result r;

	(void)bytes;
	if (c->from != NULL && strcmp(name, c->from) < 0)
		return true;
	if (c->checked > 0 && cron_must_stop(c->cron)) {
		c->at = mem_str(name);
		k->code = DDB_EXIT_INCOMPLETE;
		return false;
	}
	r = repo_get_stored(c->a->repo, name, &raw);
	c->checked++;
	c->objects++;
	c->bytes += raw.n;
	cron_progress(c->cron, "%" PRIu64 " objects, %" PRIu64 " MB", c->objects, c->bytes >> 20);
	if (r == REPO_OK && !is_sound(buf_view(&raw))) {
		c->findings++;
		log_err("verify: %s is damaged", name);
	} else if (r != REPO_OK && r != REPO_ABSENT) { /* absent: it was deleted meanwhile */
		k->code = archive_failed(c->a, name, r);
	}
	buf_fini(&raw);
	return k->code == 0;
}

int verify_checksums(struct verify *c)
{
	struct checking k = { .c = c };
	char *prefix = mem_fmt("%s/", c->a->id);
	enum repo_result r = repo_list(c->a->repo, prefix, NULL, check_one, &k);

	if (r != REPO_OK && k.code == 0)
		k.code = archive_failed(c->a, prefix, r);
	free(prefix);
	return k.code;
}
