/*
 * fetch: reads immutable files without waiting for the disk.  Source: cmd/ddb-node/disk/cache/DESIGN, Reads that miss.
 *
 * Within an attempt (store/store.h), a read takes its bytes from what was fetched for some wait, or else from the
 * kernel's page cache.  If neither has them it misses, and a reader thread fetches them.  Outside an attempt it waits.
 * Files are opened when they are read, and the least recently used ones are closed.
 * Does not: log, check or unpack bytes.  A fetcher and its files belong to one thread.
 * Fault point: store.fetch; while it is armed, the page cache counts as empty.
 */
#ifndef NODE_DISK_CACHE_FETCH_H
#define NODE_DISK_CACHE_FETCH_H

#include "store/store.h"

/* While waits hold more than this, nothing is read ahead for them. */
#define FETCH_AHEAD_BYTES_MAX (32u << 20)

enum fetch_result {
	FETCH_OK,
	FETCH_MISSED,
	FETCH_SHORT,  /* the file ends earlier */
	FETCH_FAILED, /* see errno */
};

struct fetch_range {
	uint64_t at;
	size_t n;
};

static inline uint64_t fetch_end(struct fetch_range r)
{
	return r.at + r.n;
}

static inline bool fetch_covers(struct fetch_range outer, struct fetch_range inner)
{
	return outer.at <= inner.at && fetch_end(inner) <= fetch_end(outer);
}

struct fetch_totals {
	uint64_t reads, bytes; /* fetched for waits */
	uint64_t held_bytes;   /* for waits, now */
};

/* --- the fetcher -------------------------------------------------------------------------------------------------- */

struct fetcher;

/*
 * files_max: its descriptors, those of its threads included.  notify: called by any thread; the caller is to call
 * fetch_poll soon.  notify = NULL: there are no threads, and no attempts.
 */
struct fetcher *fetch_new(unsigned files_max, void (*notify)(void *arg), void *arg);
void fetch_free(struct fetcher *f);              /* its files must be closed, and its waits released */
void fetch_poll(struct fetcher *f);              /* ends the waits that have all their bytes; cheap if there are none */
void fetch_lend_files(struct fetcher *f, int n); /* others use n more of its descriptors; n < 0: fewer */
struct fetch_totals fetch_totals(const struct fetcher *f);
uint64_t fetch_stalled_us(struct fetcher *f, uint64_t now_us); /* of its threads, as stall_look (disk/stall.h) */

/* These three are as in store_ops. */
void fetch_attempt(struct fetcher *f, struct store_attempt *a);
void fetch_await(struct store_wait *w, void (*ready)(void *arg), void *arg);
void fetch_release(struct store_wait *w);
/* A read of that group has met damage.  The attempt, if there is one, misses, and waits for fetch_unblock. */
void fetch_block(struct fetcher *f, uint64_t group);
void fetch_unblock(struct fetcher *f);

/*
 * While yes, reads only probe: one that would wait misses, and asks the kernel to read in the background.  That leaves
 * the attempt untouched.
 */
void fetch_probe(struct fetcher *f, bool yes);
bool fetch_is_background(const struct fetcher *f); /* the attempt is, or the fetcher has no threads */
bool fetch_has_missed(const struct fetcher *f);    /* the attempt has */
bool fetch_waits(const struct fetcher *f);         /* reads wait for the disk now */

/* --- its files ---------------------------------------------------------------------------------------------------- */

struct fetch_file;

struct fetch_file *fetch_open(struct fetcher *f, const char *path); /* does no I/O */
void fetch_close(struct fetch_file *file);                          /* accepts NULL; fetches may be under way */
const char *fetch_path(const struct fetch_file *file);

enum fetch_result fetch_size(struct fetch_file *file, uint64_t *size);
/*
 * Reads `need`, and as much of `want` around it as is convenient.
 *   to   has room for want.n bytes, and stands for the offset want.at
 *   got  out: what was read
 */
enum fetch_result fetch_read(struct fetch_file *file, struct fetch_range need, struct fetch_range want, uint8_t *to,
                             struct fetch_range *got);
/* Outside an attempt: as fetch_read, but a missing file and a bad sector (disk/sector.h) are FETCH_SHORT, too. */
enum fetch_result fetch_salvage(struct fetch_file *file, struct fetch_range r, uint8_t *to);
/* These bytes will be read soon.  After a miss they join the attempt's wait; outside an attempt the kernel is told. */
void fetch_ahead(struct fetch_file *file, struct fetch_range r);
/* The offset up to which the bytes from `at` on were fetched for waits, or are being fetched. */
uint64_t fetch_held_until(const struct fetch_file *file, uint64_t at);

#endif
