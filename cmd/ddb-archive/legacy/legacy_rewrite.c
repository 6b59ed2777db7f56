#include "legacy/legacy_rewrite.h"

#include <stdlib.h>

#include "base/fault.h"
#include "base/log.h"
#include "base/mem.h"
#include "format/object.h"
#include "legacy/legacy_heartbeat.h"
#include "repo/encrypt.h"

static enum repo_result overwrite_object(struct repo *repo, const char *name)
{
	struct buf stored = { 0 }, raw = { 0 };
	enum repo_result r = repo_get_stored(repo, name, &stored);

	if (r == REPO_OK && encrypt_id_of(buf_view(&stored)) != repo_key(repo)) {
		r = repo_decrypt(repo, name, buf_view(&stored), &raw);
		buf_clear(&stored);
		if (r == REPO_OK)
			r = object_is_whole(buf_view(&raw))
			            ? repo_encrypt(repo, name, KEYRING_NONE, buf_view(&raw), &stored)
			            : REPO_DAMAGED;
		if (r == REPO_OK)
			r = repo_put_stored(repo, name, buf_view(&stored), REPO_OVERWRITE);
		fault_hit("rewrite.overwritten");
	}
	buf_fini(&stored);
	buf_fini(&raw);
	return r;
}

int legacy_rewrite_object(struct archive *a, const char *name, bool purges)
{
	char *whole = mem_fmt("%s/%s", a->id, name);
	enum repo_result r = overwrite_object(a->repo, whole);
	int code = 0;

	if (r == REPO_OK && purges)
		r = repo_purge(a->repo, whole);
	if (r == REPO_DAMAGED)
		log_warn("%s is damaged, and stays as it is; see `ddb-archive verify`", whole);
	else if (r != REPO_OK && r != REPO_ABSENT && r != REPO_NO_KEY)
		code = archive_failed(a, whole, r);
	free(whole);
	return code;
}

int legacy_rewrite_marks(struct archive *a)
{
	int code = legacy_rewrite_object(a, ARCHIVE_FENCE, false);

	return code == 0 ? legacy_rewrite_object(a, LEGACY_HEARTBEAT_MARK, false) : code;
}
