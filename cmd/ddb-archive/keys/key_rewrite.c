#include "keys/key_rewrite.h"

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "crypto/host_keys.h"
#include "folder/folder.h"
#include "format/predecessor.h"
#include "home/home.h"
#include "keys/key_reseal.h"
#include "keys/key_retire.h"
#include "legacy/legacy_objects.h"
#include "legacy/legacy_rewrite.h"
#include "prune/sweep.h"
#include "run/control_plane.h"
#include "timeline/review.h"
#include "timeline/succession.h"

/* Old objects are deleted at this interval, so that the archive does not double. */
#define SWEEP_BYTES ((uint64_t)4 << 30)

struct rewrite {
	struct erase erase;
	uint64_t bytes, total, swept_bytes;
	bool has_plain; /* any object of the archive is not encrypted */
};

/* --- a folder with a manifest ------------------------------------------------------------------------------------- */

static int sweep_now(struct rewrite *w, struct archive *a)
{
	int code = sweep_folder(a, &w->erase, SWEEP_NOW, clock_wall_us());

	row_list_fini(&w->erase.done);
	w->swept_bytes = w->bytes;
	return code;
}

static int end_batch(struct archive *a, void *arg, uint64_t bytes)
{
	struct rewrite *w = arg;

	w->bytes += bytes;
	cron_meter(w->erase.cron, NULL, w->bytes < w->total ? w->bytes : w->total, w->total);
	if (cron_must_stop(w->erase.cron))
		return DDB_EXIT_INCOMPLETE;
	return w->bytes - w->swept_bytes >= SWEEP_BYTES ? sweep_now(w, a) : 0;
}

/* An upload from before the rewrite may have an old key.  The sweep may now delete it, and no commit can enter it. */
static int renew_manifest(struct archive *a, void *first_serial)
{
	folder_set_swept(a, *(const uint64_t *)first_serial);
	folder_renew(a, FOLDER_NEW_KEY);
	return 0;
}

static int rewrite_manifest(struct rewrite *w, struct archive *a, uint64_t first_serial)
{
	int code = key_reseal_run(a, "", repo_key(a->repo), end_batch, w);

	if (code == 0)
		code = folder_commit(a, renew_manifest, &first_serial);
	if (code == 0)
		code = key_retire_commits(a);
	return code == 0 ? sweep_now(w, a) : code;
}

/* --- all folders -------------------------------------------------------------------------------------------------- */

static int rewrite_legacy(struct rewrite *w, struct archive *a)
{
	struct row_list all = { .n = 0 };
	enum repo_result r;
	bool purges;
	int code;

	if (w->has_plain && !home_has(a->home, HOST_KEYS_FILE) && !control_plane_allows_encryption(a)) {
		log_err("nothing is rewritten: encrypting plain objects requires a running cluster at format level %u, "
		        "because an earlier version would find their snapshots damaged; run `ddb up` and `ddb upgrade "
		        "finish`",
		        FORMAT_LEVEL_ENCRYPTION);
		return DDB_EXIT_USAGE;
	}
	purges = repo_probe_versions(a->repo);
	r = legacy_objects_list(a, "", "", &all);
	code = r == REPO_OK ? 0 : archive_failed(a, a->id, r);
	for (size_t i = 0; i < all.n && code == 0; i++) {
		code = cron_must_stop(w->erase.cron) ? DDB_EXIT_INCOMPLETE
		                                     : legacy_rewrite_object(a, row_list_at(&all, i).key, purges);
		cron_meter(w->erase.cron, "objects", i + 1, all.n);
	}
	row_list_fini(&all);
	return code;
}

/* The first commit converts a folder of format 1, if the cluster's level allows that. */
static int rewrite_folder(struct rewrite *w, struct archive *a)
{
	struct folder_info info;
	int code = folder_commit(a, NULL, NULL);

	if (code == 0)
		code = folder_info(a, &info);
	if (code == 0)
		code = legacy_rewrite_marks(a);
	if (code == 0 && info.is_legacy)
		return rewrite_legacy(w, a);
	return code == 0 && w->total > 0 ? rewrite_manifest(w, a, info.head.serial) : code;
}

static int rewrite_predecessors(struct rewrite *w, struct archive *a)
{
	struct predecessor_walk walk = predecessor_walk_begin(a);

	while (predecessor_walk_next(&walk)) {
		enum succession_state state;

		walk.code = succession_state(a, walk.view.id, &state);
		if (walk.code == 0 && state == SUCCESSION_INHERITED)
			log_warn("the objects of cluster %s keep their old archive keys until you run "
			         "`ddb-archive take-over --cluster %s`",
			         walk.view.id, walk.view.id);
		else if (walk.code == 0 && state == SUCCESSION_TAKEN)
			walk.code = rewrite_folder(w, &walk.view);
	}
	return predecessor_walk_end(&walk);
}

static int report_undeleted(const struct rewrite *w, const struct archive *a)
{
	const char *why;

	if (w->erase.rejection[0] != '\0')
		log_err("the old objects cannot be deleted (%s); run this again with credentials that are allowed to "
		        "delete",
		        w->erase.rejection);
	else if (repo_kept(a->repo, &why) > 0)
		log_err("the bucket rejected the deletion of old versions, which stay unencrypted or keep their old "
		        "keys; let a lifecycle rule expire them: %s",
		        why);
	else
		return 0;
	return DDB_EXIT_INCOMPLETE;
}

int key_rewrite_run(struct archive *a, struct cron *cron, struct key_usage *after)
{
	struct rewrite w = { .erase = { cron, .left = UINT64_MAX } };
	int code = key_usage_count(a, cron, after);

	w.has_plain = key_tally_has(&after->tally, KEYRING_NONE);
	for (size_t i = 0; i < after->tally.n; i++)
		w.total += after->tally.v[i].key != after->key ? after->tally.v[i].bytes : 0;
	if (code == 0) /* a rival lacks the new key */
		code = review_await_erasure(a, cron);
	if (code == 0)
		code = rewrite_folder(&w, a);
	if (code == 0)
		code = rewrite_predecessors(&w, a);
	if (code == 0) {
		key_usage_fini(after);
		code = key_usage_count(a, cron, after);
	}
	return code == 0 ? report_undeleted(&w, a) : code;
}
