#include "keys/key_rewrite.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/fault.h"
#include "base/file.h"
#include "base/log.h"
#include "crypto/host_keys.h"
#include "format/object.h"
#include "home/home.h"
#include "keys/key_scan.h"
#include "run/control_plane.h"

struct rewrite {
	struct archive *a;
	struct cron *cron;
	char *note; /* a file that names the object whose old version is to be deleted; NULL: there are no versions */
	uint64_t objects, bytes, total;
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
	r = repo_replace(w->a->repo, name, &tag, object);
	if (r != REPO_OK && r != REPO_ABSENT && r != REPO_EXISTS) /* those two: another process was faster */
		return archive_failed(w->a, name, r);
	fault_hit("rewrite.replaced");
	return w->note != NULL ? purge(w, name) : 0;
}

/* A new checksum must not hide damage, so a damaged object stays as it is. */
static int rewrite_object(void *arg, const struct key_scan_object *o)
{
	struct rewrite *w = arg;
	struct buf object = { 0 };
	enum repo_result r;
	int code = 0;

	if (o->key == repo_key(w->a->repo) || !repo_has_key(w->a->repo, o->key))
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
	cron_progress(w->cron, "key: %" PRIu64 " objects, %" PRIu64 " of %" PRIu64 " MB", w->objects, w->bytes >> 20,
	              w->total >> 20);
	buf_fini(&object);
	return code;
}

static int prepare(struct rewrite *w)
{
	bool versioned;
	enum repo_result r = repo_probe_replace(w->a->repo, &versioned);

	if (r == REPO_FAILED || r == REPO_EXISTS || r == REPO_ABSENT) {
		log_err("nothing is rewritten, because this repository cannot replace an object safely: %s; "
		        "ddb-archive(8), ENCRYPTION, says what to do instead",
		        repo_why(w->a->repo));
		return DDB_EXIT_USAGE;
	}
	if (r != REPO_OK)
		return archive_failed(w->a, "probe", r);
	w->note = versioned ? cron_repo_path(w->a, "key-rewrite") : NULL;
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
