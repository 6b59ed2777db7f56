/*
 * segment: names, lists and reads the segments of a partition's log.  Source: cmd/ddb-archive/prune/DESIGN, Merging.
 *
 * A writer stores GROUP/log/FIRST.  prune replaces many of those by one merged segment, GROUP/merged/LAST-FIRST.
 * A merged segment supersedes every plain one that begins within it, and every merged one that lies within it.
 */
#ifndef ARCHIVE_FORMAT_SEGMENT_H
#define ARCHIVE_FORMAT_SEGMENT_H

#include "format/prefetch.h"

struct segment {
	uint64_t first;
	uint64_t last; /* of a merged segment; 0: it is plain, and only its head has the last slot */
	uint64_t bytes;
};

struct segment_log { /* the log of one partition in one archive */
	struct archive *a;
	uint64_t table, group;
};

static inline bool segment_is_merged(const struct segment *s)
{
	return s->last > 0;
}

/* The last slot of which the name says that the segment has it. */
static inline uint64_t segment_known_last(const struct segment *s)
{
	return segment_is_merged(s) ? s->last : s->first;
}

static inline bool segment_is_within(const struct segment *s, const struct segment *merged)
{
	return merged->first <= s->first && segment_known_last(s) <= merged->last;
}

char *segment_name(const struct segment_log *l, const struct segment *s);  /* the caller frees it */
bool segment_parse(const char *name, uint64_t bytes, struct segment *out); /* name: what follows "GROUP/" */
/* Does this head belong under the name of s? */
bool segment_has_head(const struct segment_log *l, const struct segment *s, struct bytes head);
/* The checksum that the next segment has as Before.  head: of the intact object raw. */
struct bytes segment_sum(struct bytes raw, struct bytes head);

/* Sort by slot, but move the superseded segments behind all others.  Returns the number of those others. */
size_t segment_sort(struct segment *v, size_t n);

struct segment_list {
	struct segment *v; /* ascending; the caller frees it, also after a failure */
	size_t n;
	uint64_t more; /* the slot at which the list continues; 0: it is complete */
};

/*
 * List at most `most` plain segments that begin at `from` or later.  segment_list_merged then adds the merged ones that
 * have such slots, and removes what they supersede.  In this order a concurrent merge hides nothing.
 * Both return 0, or an exit code after logging why.
 */
int segment_list_plain(const struct segment_log *l, uint64_t from, size_t most, struct segment_list *out);
int segment_list_merged(const struct segment_log *l, uint64_t from, struct segment_list *list);

/* Replace *s by a merged segment that supersedes it.  REPO_ABSENT: there is none. */
enum repo_result segment_find_merged(const struct segment_log *l, struct segment *s);

/*
 * Reads listed segments in order, and ahead.  In place of those that were merged since the listing it gives the merged
 * one, once.  So segments may overlap.
 */
struct segment_reader {
	/* After segment_reader_next: */
	struct segment segment;
	char *name;
	enum repo_result result;
	struct buf raw; /* empty unless result is REPO_OK */

	/* private */
	struct segment_log log;
	const struct segment *v;
	size_t next;
	struct prefetch ahead;
};

/* Read v[begin] to v[end - 1].  r must not be moved. */
void segment_reader_init(struct segment_reader *r, struct segment_log log, const struct segment *v, size_t begin,
                         size_t end);
bool segment_reader_next(struct segment_reader *r); /* false: the list has ended */
/* Open the current segment, and replace *entries.  Returns 0, or an exit code after logging why. */
int segment_reader_open(const struct segment_reader *r, struct bytes *head, struct buf *entries);
void segment_reader_fini(struct segment_reader *r);

#endif
