#include "keys/key_rewrite.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/fault.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "crypto/host_keys.h"
#include "format/object.h"
#include "home/home.h"
#include "keys/key_scan.h"
#include "run/control_plane.h"
#include "timeline/review.h"

#define BULK_MS (60 * 86400000ull) /* well before prune deletes the record of a bulk put */

struct rewrite {
	struct archive *a;
	struct cron *cron;
	char *note; /* a file that names the object whose old version is to be deleted; NULL: there are no versions */
	uint64_t objects, bytes, total;
	bool probed, overwrites; /* overwrites: the storage has no conditional replace */
};

/* --- versioned buckets -------------------------------------------------------------------------------------------- */

static int purge(struct rewrite *w, const char *name)
{
	enum repo_result r = repo_purge(w->a->repo, name);

	if (r != REPO_OK)
		return archive_failed(w->a, name, r);
	unlink(w->note);
	return 0;
}

/* A killed run may have replaced an object and left its old version.  No scan shows that. */
static int purge_noted(struct rewrite *w)
{
	struct buf name = { 0 };
	int code = 0;

	if (file_read(w->note, &name) == 0 && name.n > 0) {
		buf_u8(&name, 0);
		code = purge(w, (const char *)name.p);
	}
	buf_fini(&name);
	return code;
}

static int report_versions(const struct archive *a)
{
	const char *why;

	if (repo_kept(a->repo, &why) == 0)
		return 0;
	log_err("the bucket refuses to delete old versions, which stay plain or under their old keys; "
	        "let a lifecycle rule expire them: %s",
	        why);
	return DDB_EXIT_INCOMPLETE;
}

/* --- objects ------------------------------------------------------------------------------------------------------ */

static int replace(struct rewrite *w, const char *name, struct bytes object)
{
	struct repo_tag tag = repo_last_tag(w->a->repo);
	enum repo_result r;

	if (w->note != NULL && file_replace(w->note, bytes_str(name), FILE_DURABLE) != 0)
		return DDB_EXIT_IO;
	r = repo_replace(w->a->repo, name, w->overwrites ? NULL : &tag, object);
	if (r != REPO_OK && r != REPO_ABSENT && r != REPO_EXISTS) /* those two: another process was faster */
		return archive_failed(w->a, name, r);
	fault_hit("rewrite.replaced");
	return w->note != NULL ? purge(w, name) : 0;
}

static bool is_old(const struct rewrite *w, const struct key_scan_object *o)
{
	return o->key != repo_key(w->a->repo) && repo_has_key(w->a->repo, o->key);
}

/* A new checksum must not hide damage, so a damaged object stays as it is. */
static int rewrite_object(void *arg, const struct key_scan_object *o)
{
	struct rewrite *w = arg;
	struct buf object = { 0 };
	enum repo_result r;
	int code = 0;

	if (!is_old(w, o))
		return 0;
	r = repo_get(w->a->repo, o->name, &object);
	if (r == REPO_OK && object_is_whole(buf_view(&object)))
		code = replace(w, o->name, buf_view(&object));
	else if (r == REPO_OK || r == REPO_DAMAGED)
		log_err("%s is damaged, and stays as it is; see `ddb-archive verify`", o->name);
	else if (r != REPO_ABSENT)
		code = archive_failed(w->a, o->name, r);
	w->objects++;
	w->bytes += o->bytes;
	cron_meter(w->cron, NULL, w->bytes, w->total);
	buf_fini(&object);
	return code;
}

static bool is_unable(enum repo_result probed)
{
	return probed == REPO_FAILED || probed == REPO_EXISTS || probed == REPO_ABSENT;
}

static int prepare(struct rewrite *w)
{
	bool versioned;
	enum repo_result r = repo_probe_replace(w->a->repo, &versioned);

	if (is_unable(r)) {
		log_err("nothing is rewritten, because this repository cannot replace an object safely: %s; "
		        "ddb-archive(8), ENCRYPTION, says what to do instead",
		        repo_why(w->a->repo));
		return DDB_EXIT_USAGE;
	}
	if (r != REPO_OK)
		return archive_failed(w->a, "probe", r);
	w->note = versioned ? archive_state_path(w->a, "key-rewrite") : NULL;
	return versioned ? purge_noted(w) : 0;
}

static int rewrite_all(struct rewrite *w, const struct key_tally *before)
{
	int code;

	if (key_tally_has(before, KEYRING_NONE) && !home_has(w->a->home, HOST_KEYS_FILE) &&
	    !control_plane_allows_encryption(w->a)) {
		log_err("nothing is rewritten: plain objects need a running cluster at format level %u, because an "
		        "earlier version would find their snapshots damaged; run `ddb up` and `ddb upgrade finish`",
		        FORMAT_LEVEL_ENCRYPTION);
		return DDB_EXIT_USAGE;
	}
	for (size_t i = 0; i < before->n; i++)
		w->total += before->v[i].key != repo_key(w->a->repo) ? before->v[i].bytes : 0;
	code = prepare(w);
	if (code == 0) /* a rival lacks the new key */
		code = review_await_erasure(w->a, w->cron);
	return code == 0 ? key_scan_run(w->a, w->cron, KEY_SCAN_OURS_ONLY, rewrite_object, w) : code;
}

int key_rewrite_run(struct archive *a, struct cron *cron, struct key_usage *after)
{
	struct rewrite w = { .a = a, .cron = cron };
	int code = key_usage_count(a, cron, after);

	if (code == 0)
		code = rewrite_all(&w, &after->tally);
	if (code == 0) {
		key_usage_fini(after);
		code = key_usage_count(a, cron, after);
	}
	free(w.note);
	return code == 0 ? report_versions(a) : code;
}

/* --- small objects ------------------------------------------------------------------------------------------------ */

/*
 * Of these kinds either nothing is deleted, or only the newest object counts, or the next prune or round deletes an
 * object again.  But a record of a backup or a bulk put that came back would start its job anew.
 */
static bool may_come_back(const char *name)
{
	static const char *const kinds[] = { "access", "ahead",       "chains", "export", "fenced", "gap",
		                             "hidden", "import",      "intent", "loss",   "mark",   "origin",
		                             "owner",  "predecessor", "rival",  "reach",  "serial", "t" };
	const char *begin = strchr(name, '/') + 1;
	struct bytes kind = { (const uint8_t *)begin, strcspn(begin, "/") };

	if (bytes_among(kind, kinds, ARRAY_LEN(kinds)))
		return true;
	return bytes_is(kind, "bulk") && begin[kind.n] == '/' &&
	       strtoull(begin + kind.n + 1, NULL, 10) + BULK_MS > clock_wall_us() / 1000;
}

static int rewrite_small_object(void *arg, const struct key_scan_object *o)
{
	struct rewrite *w = arg;

	if (!is_old(w, o) || !may_come_back(o->name))
		return 0;
	if (!w->probed) {
		enum repo_result r = repo_probe_replace(w->a->repo, &(bool){ false });

		if (r != REPO_OK && !is_unable(r))
			return archive_failed(w->a, "probe", r);
		w->overwrites = is_unable(r);
		w->probed = true;
	}
	return rewrite_object(w, o);
}

/* A probe that fails does not tell whether a bucket has versions, so every bucket is taken to have them. */
int key_rewrite_small(struct archive *a, struct cron *cron)
{
	struct rewrite w = { .a = a, .cron = cron, .note = a->dir == NULL ? archive_state_path(a, "key-prune") : NULL };
	struct key_usage u;
	bool none = key_usage_load(a, &u) && key_usage_is_settled(&u) && !key_usage_has_old(&u);
	int code = w.note != NULL ? purge_noted(&w) : 0;

	if (code == 0 && !none && repo_key(a->repo) != KEYRING_NONE)
		code = key_scan_run(a, cron, KEY_SCAN_OURS_ONLY | KEY_SCAN_SMALL, rewrite_small_object, &w);
	key_usage_fini(&u);
	free(w.note);
	return code;
}
