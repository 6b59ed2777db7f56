/*
 * page: the objects FOLDER/page/NAME-a and -b, which have the older rows of a manifest (manifest/manifest.h).
 * A lost page would make many intact objects useless, so each is stored twice.
 */
#ifndef ARCHIVE_FOLDER_PAGE_H
#define ARCHIVE_FOLDER_PAGE_H

#include "format/archive.h"
#include "manifest/manifest.h"

#define PAGE_DIR "page/"
#define PAGE_COPIES 2
#define PAGE_PREFETCH_MAX 64 /* half of the cache */

/* The pages that a process has read or written last.  Any thread may use it. */
struct page_cache *page_cache_new(void);
void page_cache_free(struct page_cache *c);
void page_cache_encode(struct page_cache *c, const struct manifest *m, struct buf *out); /* the pages that m names */
void page_cache_decode(struct page_cache *c, struct bytes raw); /* adds those that are well formed */

/* Reads pages for a struct manifest_source.  The caller sets the first fields, and zeroes the rest. */
struct page_reader {
	struct archive *a;
	struct page_cache *cache;
	bool skips_lost; /* a page of which both copies are missing or damaged counts as empty */
	struct page *held;
};

/* Returns an enum repo_result, and does not log. */
int page_read(void *reader, const struct manifest_page *page, const struct row_list **rows);
void page_reader_fini(struct page_reader *r);
/* Cache the next pages with this prefix from the key `from` on, all at once.  Whoever reads them finds any failure. */
void page_prefetch(struct archive *a, struct page_cache *cache, const struct manifest *m, const char *prefix,
                   const char *from);

char *page_name(const struct manifest_page *page, unsigned copy); /* within the folder; the caller frees it */
/* Read one copy from the repository, past the cache.  out is empty after a failure, which is not logged. */
enum repo_result page_get(const struct archive *a, const struct manifest_page *page, unsigned copy,
                          struct row_list *out);
/* Store and name the new pages of m.  key_id: as for repo_encrypt.  A failure is not logged. */
enum repo_result page_store_new(struct archive *a, struct page_cache *cache, struct manifest *m, uint64_t key_id);

#endif
