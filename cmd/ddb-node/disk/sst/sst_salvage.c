/*
 * Finds the sound blocks of a damaged SST.  Blocks follow one another from the magic on, and each says how long it is.
 * After damage the search tries every offset.  A checksum covers its offset, so nothing else passes for a block.
 */
#include <errno.h>
#include <sys/param.h>

#include "disk/run/run_sums.h"
#include "disk/sector.h"
#include "disk/sst/sst_impl.h"

#define WINDOW_BYTES (256u << 10)

struct search {
	struct sst *sst;
	uint64_t size;
	struct buf window;
	struct fetch_range valid;
	uint64_t failed_until; /* the end of the last window that could not be read */
	bool strict;
	int error; /* with `strict`: of a read that has failed without damage */
};

/* A disk may take seconds to give up on a sector, so a window that has failed is not tried again. */
static bool read_window(struct search *s, struct fetch_range need)
{
	struct fetch_range want = { need.at, MAX(WINDOW_BYTES, need.n) };

	if (need.at < s->failed_until)
		return false;
	if (fetch_read(s->sst->file, need, want, buf_room(&s->window, want.n), &s->valid) == FETCH_OK)
		return true;
	s->failed_until = fetch_end(want);
	return false;
}

static bool read_exactly(struct search *s, struct fetch_range r)
{
	enum fetch_result result = fetch_salvage(s->sst->file, r, buf_room(&s->window, r.n));

	if (result == FETCH_FAILED && s->strict)
		s->error = errno;
	s->valid = result == FETCH_OK ? r : (struct fetch_range){ 0 };
	return result == FETCH_OK;
}

/* NULL: the disk cannot read them.  A bad sector further on must not hide these bytes. */
static const uint8_t *bytes_at(struct search *s, struct fetch_range r)
{
	if (!fetch_covers(s->valid, r) && !read_window(s, r) && !read_exactly(s, r))
		return NULL;
	return s->window.p + (r.at - s->valid.at);
}

/* The sound part at this offset, or NULL.  *n: how far to go on. */
static struct cache_item *part_at(struct search *s, uint64_t at, size_t *n, enum sst_part_kind *kind)
{
	const uint8_t *p = bytes_at(s, (struct fetch_range){ at, SST_PART_HEAD_BYTES });
	size_t length = p != NULL ? sst_part_length(p) : 0;
	struct cache_item *item;

	*n = p != NULL ? 1 : SECTOR_BYTES - (size_t)(at % SECTOR_BYTES);
	if (length == 0 || length > s->size - at)
		return NULL;
	p = bytes_at(s, (struct fetch_range){ at, length });
	item = p != NULL ? sst_unpack(s->sst, (struct bytes){ p, length }, at, kind) : NULL;
	if (item != NULL)
		*n = length;
	return item;
}

static int take_stamp_at(struct search *s, uint64_t at)
{
	const uint8_t *p = bytes_at(s, (struct fetch_range){ at, SST_PART_STAMP_BYTES });

	return p != NULL ? sst_take_stamp(s->sst, p, at) : SST_DAMAGED;
}

/* Either stamp will do.  If neither is sound, the SST is not encrypted, or else all its blocks are lost. */
static int find_stamp(struct search *s)
{
	const uint64_t behind = SST_PART_STAMP_BYTES + SST_TRAILER_BYTES, end = run_sums_covered(s->size);
	int rc = take_stamp_at(s, SST_MAGIC_BYTES);

	if (rc == SST_DAMAGED && end >= behind)
		rc = take_stamp_at(s, end - behind);
	return rc == SST_DAMAGED ? 0 : rc;
}

/* Without it only more keys count as lost, so no error matters here. */
static void find_outline(struct search *s, uint64_t at, struct buf *out)
{
	enum sst_part_kind kind;
	size_t n;

	s->strict = false;
	for (; out->n == 0 && at + SST_PART_HEAD_BYTES <= s->size; at += n) {
		struct cache_item *part = part_at(s, at, &n, &kind);

		if (part != NULL && kind == SST_PART_OUTLINE)
			buf_bytes(out, cache_item_bytes(part));
		cache_item_release(part);
	}
}

int sst_salvage(struct sst *t, const struct sst_salvage *to)
{
	struct search s = { .sst = t, .window.max = SST_PART_BYTES_MAX, .strict = to->strict };
	enum sst_part_kind kind = SST_PART_BLOCK;
	bool lost = false;
	uint64_t at;
	size_t n = 0;
	int rc;

	if (fetch_size(t->file, &s.size) != FETCH_OK &&
	    (!read_exactly(&s, (struct fetch_range){ 0, 1 }) || fetch_size(t->file, &s.size) != FETCH_OK))
		s.size = 0;
	rc = find_stamp(&s);
	at = SST_MAGIC_BYTES + (t->cipher != NULL ? SST_PART_STAMP_BYTES : 0);
	for (; rc == 0 && s.error == 0 && kind == SST_PART_BLOCK && at + SST_PART_HEAD_BYTES <= s.size; at += n) {
		struct cache_item *part = part_at(&s, at, &n, &kind);

		if (t->altered) {
			rc = sst_damaged(t, "a block");
		} else if (part == NULL) {
			kind = SST_PART_BLOCK;
			lost = true;
		} else if (kind <= SST_PART_LAST_BLOCK) {
			if (lost)
				to->lost(to->arg);
			lost = false;
			rc = to->block(to->arg, cache_item_bytes(part));
		}
		cache_item_release(part);
	}
	if (rc == 0 && kind != SST_PART_LAST_BLOCK)
		to->lost(to->arg);
	if (rc == 0 && s.error == 0 && to->outline != NULL)
		find_outline(&s, at - n, to->outline);
	buf_fini(&s.window);
	errno = s.error;
	return s.error != 0 ? SST_FAILED : rc;
}
