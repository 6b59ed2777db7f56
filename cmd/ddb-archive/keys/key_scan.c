#include "keys/key_scan.h"

#include <libdeflate.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/log.h"
#include "base/mem.h"
#include "format/predecessor.h"
#include "timeline/succession.h"

/* The cache is a sorted array of entries, and their CRC-32.  An entry is a hash of name and tag, and a key's id. */
enum { HASH_BYTES = 8, ENTRY_BYTES = HASH_BYTES + 8, SUM_BYTES = 4 };

#define ENTRIES_BYTES_MAX ((size_t)256 << 20) /* further objects are read at each scan */

struct scan {
	struct archive *a;
	struct cron *cron; /* or NULL */
	unsigned flags;
	int (*each)(void *arg, const struct key_scan_object *o);
	void *arg;
	struct buf known, seen; /* entries */
	int code;
};

/* --- the cache ---------------------------------------------------------------------------------------------------- */

static int by_hash(const void *a, const void *b)
{
	return memcmp(a, b, HASH_BYTES);
}

static void load_cache(const char *path, struct buf *entries)
{
	bool ok = file_read(path, entries) == 0 && entries->n % ENTRY_BYTES == SUM_BYTES;
	size_t n = ok ? entries->n - SUM_BYTES : 0;

	entries->n = ok && load_u32(entries->p + n) == libdeflate_crc32(0, entries->p, n) ? n : 0;
}

/* A failure is logged, and only costs the next scan time. */
static void save_cache(const char *path, struct buf *entries)
{
	qsort(entries->p, entries->n / ENTRY_BYTES, ENTRY_BYTES, by_hash);
	buf_u32(entries, libdeflate_crc32(0, entries->p, entries->n));
	file_replace(path, buf_view(entries), 0);
}

static void hash_object(const char *name, const struct repo_tag *tag, uint8_t out[HASH_SHA256_BYTES])
{
	struct hash_sha256 h;

	hash_sha256_init(&h);
	hash_sha256_add(&h, (struct bytes){ (const uint8_t *)name, strlen(name) + 1 });
	hash_sha256_add(&h, bytes_str(tag->text));
	hash_sha256_end(&h, out);
}

/* For the object that is being listed. */
static enum repo_result find_key(struct scan *s, struct key_scan_object *o)
{
	struct repo_tag tag = repo_last_tag(s->a->repo);
	uint8_t hash[HASH_SHA256_BYTES];
	const uint8_t *entry = NULL;
	enum repo_result r = REPO_OK;

	hash_object(o->name, &tag, hash);
	if (s->known.n > 0)
		entry = bsearch(hash, s->known.p, s->known.n / ENTRY_BYTES, ENTRY_BYTES, by_hash);
	if (entry != NULL)
		o->key = load_u64(entry + HASH_BYTES);
	else
		r = repo_key_of(s->a->repo, o->name, o->bytes, &o->key);
	if (r == REPO_OK && tag.text[0] != '\0' && s->seen.n < ENTRIES_BYTES_MAX) {
		buf_put(&s->seen, hash, HASH_BYTES);
		buf_u64(&s->seen, o->key);
	}
	return r;
}

/* --- scanning ----------------------------------------------------------------------------------------------------- */

static bool on_object(void *arg, const char *name, uint64_t bytes)
{
	struct scan *s = arg;
	struct key_scan_object o = { .name = name, .bytes = bytes };
	bool wanted = bytes > 0 && !((s->flags & KEY_SCAN_SMALL) != 0 && strstr(name, "/g/") != NULL);
	enum repo_result r = wanted ? find_key(s, &o) : REPO_ABSENT;

	if (r == REPO_OK)
		s->code = s->each(s->arg, &o);
	else if (r != REPO_ABSENT) /* absent: it was deleted meanwhile */
		s->code = archive_failed(s->a, name, r);
	if (s->code == 0 && s->cron != NULL && cron_must_stop(s->cron))
		s->code = DDB_EXIT_INCOMPLETE;
	return s->code == 0;
}

static int scan_folder(struct scan *s, const char *folder)
{
	int code = archive_list(s->a, on_object, s, "%s/", folder);

	return code != 0 ? code : s->code;
}

static int scan_predecessors(struct scan *s, bool ours_only)
{
	struct predecessor_walk w = predecessor_walk_begin(s->a);

	while (predecessor_walk_next(&w)) {
		enum succession_state state = SUCCESSION_TAKEN;

		if (ours_only)
			w.code = succession_state(s->a, w.view.id, &state);
		if (state == SUCCESSION_INHERITED)
			log_warn("the objects of cluster %s keep their keys until `ddb-archive take-over --cluster %s`",
			         w.view.id, w.view.id);
		else if (w.code == 0)
			w.code = scan_folder(s, w.view.id);
	}
	return predecessor_walk_end(&w);
}

/* folder NULL: the cluster's, and those of its predecessors. */
static int scan_with_cache(struct scan *s, const char *folder)
{
	char *path = archive_state_path(s->a, "key-cache");
	int code;

	s->known.max = s->seen.max = ENTRIES_BYTES_MAX + ENTRY_BYTES;
	load_cache(path, &s->known);
	code = scan_folder(s, folder != NULL ? folder : s->a->id);
	if (code == 0 && folder == NULL)
		code = scan_predecessors(s, (s->flags & KEY_SCAN_OURS_ONLY) != 0);
	/* An interrupted scan keeps its progress, unless the cache knows more. */
	if ((s->flags & KEY_SCAN_REMEMBER) != 0 && s->seen.n > (code == 0 ? 0 : s->known.n))
		save_cache(path, &s->seen);
	buf_fini(&s->known);
	buf_fini(&s->seen);
	free(path);
	return code;
}

int key_scan_run(struct archive *a, struct cron *cron, unsigned flags,
                 int (*each)(void *arg, const struct key_scan_object *o), void *arg)
{
	return scan_with_cache(&(struct scan){ .a = a, .cron = cron, .flags = flags, .each = each, .arg = arg }, NULL);
}

int key_scan_tables(struct archive *a, uint64_t table, int (*each)(void *arg, const struct key_scan_object *o),
                    void *arg)
{
	char *folder = table > 0 ? archive_table(a, table) : mem_fmt("%s/t", a->id);
	int code = scan_with_cache(&(struct scan){ .a = a, .each = each, .arg = arg }, folder);

	free(folder);
	return code;
}
