/*
 * segment: the rows t/TABLE/g/GROUP/log/FIRST, which have the log of a partition, and a reader of their entries.
 *
 * The entries of a segment are in its object.  If none of them changes an item, they may be in the row itself.  A gap
 * has no entries: it records slots that were never archived.  A segment may begin before the previous one ends, so
 * readers skip the entries that they have had.
 */
#ifndef ARCHIVE_FORMAT_SEGMENT_H
#define ARCHIVE_FORMAT_SEGMENT_H

#include <inttypes.h>

#include "format/prefetch.h"
#include "manifest/row_list.h"
#include "proto/entry.h"

#define SEGMENT_DIR "t/%016" PRIx64 "/g/%016" PRIx64 "/log/"
#define SEGMENT_PATTERN "t/#/g/#/log/#" /* for archive_match: table, group, first slot */
#define SEGMENT_OVERLAP_MAX 8           /* later segments that may begin within a segment */

struct segment {
	struct manifest_row row; /* borrowed */
	uint64_t first;

	/* A row from format 1 has no head, so the rest is unknown until segment_load_head. */
	bool has_head;
	bool is_gap; /* then both times are one after which the missing entries were written */
	uint64_t last, first_time, last_time;
};

struct segment_log { /* the log of one partition in one archive */
	struct archive *a;
	uint64_t table, group;
};

bool segment_of_row(const struct manifest_row *row, struct segment *out); /* false: the row is no segment */
/* Are the entries well formed, and of the slots and times that s has from its head? */
bool segment_has_entries(const struct segment *s, struct bytes entries);
/*
 * Read the head from the object, unless s has it.  If the object is missing or damaged, s stays without a head, and
 * that is no failure.  Returns 0, or an exit code after logging why.
 */
int segment_load_head(struct archive *a, struct segment *s);
enum repo_result segment_try_head(struct archive *a, struct segment *s); /* the same, without logging */

/*
 * Reads segments in order, and ahead:
 *
 *	segment_reader_init(&r, log, g->segment, begin, end);
 *	while (code == 0 && segment_reader_next(&r) && (code = segment_reader_check(&r)) == 0)
 *		while (segment_reader_entry(&r, &next))
 *			use(next - 1, &r.entry);
 *	segment_reader_fini(&r);
 *
 * prune may merge segments while they are read, and a key may be rotated.  So if an object is absent, the reader
 * refreshes the manifest, and gives the segment that has those slots now, once.  That one may begin earlier.
 */
struct segment_reader {
	/*
	 * May be set after segment_reader_init, by a caller that reads a log twice.  It gets the objects that are
	 * fetched, up to a limit.  Each is the head of a row whose key is its name.
	 */
	struct row_list *cache;

	/* After segment_reader_next: */
	struct segment segment;  /* has its head if result is REPO_OK */
	char *name;              /* of its object, or of its row if it has none */
	enum repo_result result; /* REPO_DAMAGED also if the object is not the row's, or the entries not the head's */
	struct bytes head;       /* these three are empty unless result is REPO_OK */
	struct bytes entries;    /* each with a length prefix */
	struct buf raw;          /* the object */

	/* After segment_reader_entry: */
	struct entry entry;
	struct bytes encoded; /* that entry */

	/* private */
	struct cur unread;
	uint64_t slot; /* of the first unread entry */
	struct segment_log log;
	const struct segment *v;
	size_t next;
	struct prefetch ahead;
	struct buf data;
	struct row_list successor;
};

/* Read v[begin] to v[end - 1], of which only `row` and `first` are used.  r must not be moved. */
void segment_reader_init(struct segment_reader *r, struct segment_log log, const struct segment *v, size_t begin,
                         size_t end);
bool segment_reader_next(struct segment_reader *r);       /* false: the list has ended.  A failure is not logged */
int segment_reader_check(const struct segment_reader *r); /* 0, or the exit code for r->result after logging why */
/* Move to the next entry of the current segment whose slot is not before *next, and set *next to the slot after it. */
bool segment_reader_entry(struct segment_reader *r, uint64_t *next);
void segment_reader_fini(struct segment_reader *r);

#endif
