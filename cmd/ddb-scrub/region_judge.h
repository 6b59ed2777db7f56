/*
 * region_judge: decides whether the regions of a global table really differ, or only have writes under way.
 * Source: cmd/ddb-scrub/DESIGN, Comparing regions.
 * Does not: send or read anything.
 */
#ifndef SCRUB_REGION_JUDGE_H
#define SCRUB_REGION_JUDGE_H

#include "data/global.h"
#include "data/item_version.h"
#include "judge.h"
#include "proto/msg.h"

#define REGION_JUDGE_BUCKETS 32 /* of global_sums */

/* What one region has under one key.  Zeroed: neither an item nor a tombstone. */
struct region_mark {
	struct item_version version;
	uint64_t hash;
};

struct region_mark region_judge_mark(const struct msg_global_mark *m);
bool region_judge_is_item(struct region_mark m);
/* Do clients see the same in all n regions?  A tombstone counts as a missing item, whatever its version. */
bool region_judge_agree(const struct region_mark *mark, size_t n);
size_t region_judge_newest(const struct region_mark *mark, size_t n); /* the first one with the highest version */

/* Adds the sums of a global_summed to those of a range.  False: they are malformed. */
bool region_judge_add(uint64_t sum[REGION_JUDGE_BUCKETS], struct bytes sums);
/* A bit for each bucket in which the two differ. */
uint32_t region_judge_buckets(const uint64_t a[REGION_JUDGE_BUCKETS], const uint64_t b[REGION_JUDGE_BUCKETS]);

/* The earlier one of two ends of ranges.  An empty one is the end of the table. */
struct bytes region_judge_end(struct bytes a, struct bytes b);
/*
 * Takes marks from two ascending lists of global_mark, up to the next key on which they do not agree.  False: there is
 * no such key before `end`.
 */
bool region_judge_next(struct bytes *a, struct bytes *b, struct bytes end, struct bytes *key);

/* A region's link from its peer m, out of that region's relay_progress.  Zeroed if there is none. */
struct msg_relay_link region_judge_link(struct bytes progress, const struct global_member *m);
/* Takes a link's cursors up to the next one that is not beyond the time, and gives its first key.  False: none is. */
bool region_judge_next_behind(struct bytes *cursors, uint64_t time, struct bytes *low);
/* Is that progress for the members of g, and without a fill?  Only then do its watermarks cover all writes. */
bool region_judge_follows(struct bytes progress, const struct global *g);

enum region_judge_state {
	REGION_JUDGE_FINE,    /* the region has what it should have, or a newer write replaces the difference */
	REGION_JUDGE_UNSURE,  /* it is still behind, but has changed meanwhile: look again */
	REGION_JUDGE_DIFFERS, /* for good */
};

/*
 * Judge region `of` by two looks at one key in all n regions.  Between the looks, every region has applied all that was
 * written anywhere before the end of the first.  With DIFFERS, *verdict says how it differs from the newest of
 * `before`.
 */
enum region_judge_state region_judge(const struct region_mark *before, const struct region_mark *after, size_t n,
                                     size_t of, enum judge_verdict *verdict);

#endif
