#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "folder/commit.h"
#include "folder/folder_listing.h"
#include "format/object.h"
#include "format/prefetch.h"
#include "repo/encrypt.h"
#include "verify/verify.h"

static bool is_intact(struct bytes stored)
{
	enum encrypt_result r = encrypt_check(stored);

	return r == ENCRYPT_OK || (r == ENCRYPT_NONE && object_is_whole(stored));
}

static struct manifest_row listed_at(void *objects, size_t i)
{
	return row_list_at(objects, i);
}

static int check_one(struct archive *a, struct verify *v, struct prefetch *ahead, size_t i, const char *name)
{
	bool is_commit = commit_parse(name + strlen(a->id) + 1, &(uint64_t){ 0 });
	struct faults_search *s = &v->search;
	struct buf raw = { 0 };
	enum repo_result r;
	int code = 0;

	if (s->objects > 0 && cron_must_stop(s->cron)) {
		s->at = mem_str(name);
		return DDB_EXIT_INCOMPLETE;
	}
	r = prefetch_get(ahead, i, &raw);
	s->objects++;
	s->bytes += raw.n;
	cron_progress(s->cron, "%" PRIu64 " objects, %" PRIu64 " MB", s->objects, s->bytes >> 20);
	if (r == REPO_OK && !is_intact(is_commit ? commit_object(buf_view(&raw)) : buf_view(&raw))) {
		v->findings++;
		log_err("verify: %s is damaged", name);
	} else if (r != REPO_OK && r != REPO_ABSENT) { /* absent: it was deleted meanwhile */
		code = archive_failed(a, name, r);
	}
	buf_fini(&raw);
	return code;
}

/* Without the key the manifest cannot be read, so the listing says what to check. */
int verify_checksums(struct archive *a, struct verify *v)
{
	struct folder_listing all = { .bytes = 0 };
	int code = folder_listing_read(a, "", &all);
	struct prefetch ahead = { a, all.objects.n, listed_at, &all.objects, .stored = true };

	for (size_t i = 0; i < all.objects.n && code == 0; i++) {
		char *name = mem_fmt("%s/%s", a->id, row_list_at(&all.objects, i).key);

		if (v->search.from == NULL || strcmp(name, v->search.from) >= 0)
			code = check_one(a, v, &ahead, i, name);
		free(name);
	}
	prefetch_fini(&ahead);
	folder_listing_fini(&all);
	return code == DDB_EXIT_INCOMPLETE ? 0 : code;
}
