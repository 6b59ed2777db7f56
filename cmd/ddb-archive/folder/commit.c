#include "folder/commit.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "crypto/keyring.h"
#include "format/object.h"

#define TRAILER_BYTES (HEARTBEAT_BYTES + 8)
/*
 * So many consecutive commits show that the storage lists in order.  If a storage lists by a hash, nine names begin
 * like that, and without the newest, in one of 362,880 archives.  With four it would be one of 120, and no writer of
 * that archive would ever find the newest commit.
 */
#define IN_A_ROW 8

char *commit_name(const struct archive *a, uint64_t serial)
{
	return mem_fmt("%s/" COMMIT_DIR "%016" PRIx64, a->id, ~serial);
}

bool commit_parse(const char *name, uint64_t *serial)
{
	uint64_t number;

	if (!archive_match(name, COMMIT_DIR "#", &number))
		return false;
	*serial = ~number;
	return *serial > 0 && *serial < HEARTBEAT_TAKE_OVER;
}

/* --- listing ------------------------------------------------------------------------------------------------------ */

struct commit_walk {
	struct commit_listing *out;
	size_t skip; /* FOLDER/ */
	bool needs_all;
};

/*
 * Serial numbers are consecutive.  So if the first few names are, too, they are in order, and the first is the newest.
 * Otherwise the storage has another order, or this is an incomplete copy, and only the whole listing can tell.
 */
static bool add_commit(void *arg, const char *name, uint64_t bytes)
{
	struct commit_walk *w = arg;
	struct commit_listing *l = w->out;
	uint64_t serial;

	if (!commit_parse(name + w->skip, &serial))
		return true;
	w->needs_all |= l->n > 0 && serial + 1 != l->v[l->n - 1].serial;
	MEM_PUSH(l->v, l->n, (struct commit_listed){ serial, bytes });
	return w->needs_all || l->n < IN_A_ROW;
}

static int newest_first(const void *x, const void *y)
{
	return mem_order_u64(&((const struct commit_listed *)y)->serial, &((const struct commit_listed *)x)->serial);
}

enum repo_result commit_list(const struct archive *a, bool all, struct commit_listing *out)
{
	char *prefix = mem_fmt("%s/" COMMIT_DIR, a->id);
	struct commit_walk w = { out, strlen(a->id) + 1, all };
	enum repo_result r;

	*out = (struct commit_listing){ .n = 0 };
	r = all ? repo_list(a->repo, prefix, NULL, add_commit, &w)
	        : repo_list_first(a->repo, prefix, 2 * IN_A_ROW, add_commit, &w);
	if (out->n > 1)
		qsort(out->v, out->n, sizeof *out->v, newest_first);
	free(prefix);
	return r;
}

/* A manifest never becomes plain again, so this is a binary search.  As a rule the oldest commit is encrypted. */
enum repo_result commit_last_plain(const struct archive *a, uint64_t *serial)
{
	struct commit_listing l;
	enum repo_result r = commit_list(a, true, &l);

	*serial = 0;
	for (size_t low = 0, high = l.n; r == REPO_OK && low < high;) {
		size_t i = high == l.n ? high - 1 : low + (high - low) / 2;
		char *name = commit_name(a, l.v[i].serial);
		uint64_t key_id = KEYRING_NONE;

		r = l.v[i].bytes > 0 ? repo_key_of(a->repo, name, l.v[i].bytes, &key_id) : REPO_OK;
		if (r == REPO_OK && key_id == KEYRING_NONE) {
			*serial = l.v[i].serial;
			high = i;
		} else {
			low = i + 1;
		}
		free(name);
	}
	free(l.v);
	return r;
}

/* --- contents ----------------------------------------------------------------------------------------------------- */

/* The heartbeat is repeated in plain at the end, because a cluster must see that it has lost even without the key. */
enum repo_result commit_make(const struct archive *a, const struct manifest *m, uint64_t key_id, struct buf *stored)
{
	char *name = commit_name(a, m->head.serial);
	struct buf data = { 0 }, raw = { 0 };
	enum repo_result r;

	manifest_encode(m, &data);
	if (data.over || data.n > OBJECT_DATA_BYTES_MAX) {
		r = repo_fail(a->repo, REPO_FAILED,
		              "the manifest is too large, because a page of it cannot be read; "
		              "run `ddb-archive mend`");
	} else {
		object_wrap(OBJECT_ZSTD, ITEM_EMPTY, buf_view(&data), &raw);
		r = repo_encrypt(a->repo, name, key_id, buf_view(&raw), stored);
	}
	buf_clear(&data);
	heartbeat_encode(&m->head.heartbeat, &data);
	buf_bytes(stored, buf_view(&data));
	buf_u64(stored, bytes_fnv(BYTES_FNV, buf_view(&data)));
	buf_fini(&data);
	buf_fini(&raw);
	free(name);
	return r;
}

enum repo_result commit_get(const struct archive *a, uint64_t serial, struct buf *stored)
{
	char *name = commit_name(a, serial);
	enum repo_result r;

	buf_clear(stored);
	r = repo_get_stored(a->repo, name, stored);
	free(name);
	return r;
}

struct bytes commit_object(struct bytes stored)
{
	return (struct bytes){ stored.p, stored.n > TRAILER_BYTES ? stored.n - TRAILER_BYTES : 0 };
}

enum repo_result commit_open(const struct archive *a, uint64_t serial, struct bytes stored, struct manifest *out)
{
	char *name = commit_name(a, serial);
	struct buf raw = { 0 }, data = { 0 };
	enum repo_result r = repo_decrypt(a->repo, name, commit_object(stored), &raw);
	struct bytes head;

	*out = (struct manifest){ .pages = 0 };
	if (r == REPO_OK && (!object_open(buf_view(&raw), &head, &data) || !manifest_decode(buf_view(&data), out) ||
	                     out->head.serial != serial)) {
		manifest_fini(out);
		r = repo_fail(a->repo, REPO_DAMAGED, "%s is damaged, or was written by a later version", name);
	}
	buf_fini(&raw);
	buf_fini(&data);
	free(name);
	return r;
}

struct heartbeat commit_heartbeat(struct bytes stored)
{
	struct bytes trailer = bytes_from(stored, commit_object(stored).n);
	struct cur c = cur_of(trailer);
	struct heartbeat h = heartbeat_decode(&c);
	uint64_t sum = cur_u64(&c);

	if (cur_done(&c) && sum == bytes_fnv(BYTES_FNV, (struct bytes){ trailer.p, HEARTBEAT_BYTES }))
		return h;
	return (struct heartbeat){ .serial = HEARTBEAT_TAKE_OVER - 1 };
}
