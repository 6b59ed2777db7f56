#include "folder/page.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "folder/upload.h"
#include "format/object.h"
#include "format/workers.h"

#define CACHED_PAGES 128
#define ENCODED_BYTES (16u << 20) /* no further page is encoded */
#define PAGES_AT_ONCE 16

/* --- the cache ---------------------------------------------------------------------------------------------------- */

struct page {
	_Atomic size_t users;
	char *name;
	pthread_mutex_t loading; /* held by the thread that has added the page, until it has set what follows */
	struct row_list rows;
	_Atomic enum repo_result result;
	char *why; /* of a failure */
};

struct page_cache {
	pthread_mutex_t lock;
	struct page *v[CACHED_PAGES]; /* a ring; NULL where it is not filled yet */
	size_t next;
};

static void release_page(struct page *p)
{
	if (p == NULL || --p->users > 0)
		return;
	row_list_fini(&p->rows);
	free(p->name);
	free(p->why);
	free(p);
}

struct page_cache *page_cache_new(void)
{
	struct page_cache *c = mem_new(sizeof *c);

	pthread_mutex_init(&c->lock, NULL);
	return c;
}

void page_cache_free(struct page_cache *c)
{
	for (size_t i = 0; i < CACHED_PAGES; i++)
		release_page(c->v[i]);
	pthread_mutex_destroy(&c->lock);
	free(c);
}

/*
 * Returns a page that the caller has to release.  With *is_new the caller must fill it, and unlock `loading`.  Other
 * threads wait for that, so that a loop over many tables does not fetch their common page once for each.
 */
static struct page *find_or_add(struct page_cache *c, const char *name, bool *is_new)
{
	struct page *p = NULL;

	pthread_mutex_lock(&c->lock);
	for (size_t i = 0; i < CACHED_PAGES && c->v[i] != NULL && p == NULL; i++)
		if (c->v[i]->result == REPO_OK && strcmp(c->v[i]->name, name) == 0)
			p = c->v[i];
	*is_new = p == NULL;
	if (*is_new) {
		p = mem_new(sizeof *p);
		*p = (struct page){ 1, mem_str(name), PTHREAD_MUTEX_INITIALIZER, .result = REPO_OK };
		(void)pthread_mutex_trylock(&p->loading); /* nobody else knows the page yet */
		release_page(c->v[c->next]);
		c->v[c->next] = p;
		c->next = (c->next + 1) % CACHED_PAGES;
	}
	p->users++;
	pthread_mutex_unlock(&c->lock);
	return p;
}

/* Takes the rows, and leaves *rows empty. */
static void add_cached(struct page_cache *c, const char *name, struct row_list *rows)
{
	bool is_new;
	struct page *p = find_or_add(c, name, &is_new);

	if (is_new) {
		p->rows = *rows;
		*rows = (struct row_list){ .n = 0 };
		pthread_mutex_unlock(&p->loading);
	}
	row_list_fini(rows);
	release_page(p);
}

/* A page that is still being read is left out, because the bucket may hang. */
void page_cache_encode(struct page_cache *c, const struct manifest *m, struct buf *out)
{
	struct buf rows = { 0 };

	pthread_mutex_lock(&c->lock);
	for (size_t i = 0; i < CACHED_PAGES && c->v[i] != NULL && out->n < ENCODED_BYTES; i++) {
		struct page *p = c->v[i];
		bool is_named = false;

		for (size_t k = 0; k < m->pages; k++)
			is_named |= strcmp(m->page[k].name, p->name) == 0;
		if (!is_named || pthread_mutex_trylock(&p->loading) != 0)
			continue;
		pthread_mutex_unlock(&p->loading);
		if (p->result != REPO_OK)
			continue;
		buf_clear(&rows);
		row_list_encode(&p->rows, &rows);
		buf_lenbytes(out, bytes_str(p->name));
		buf_lenbytes(out, buf_view(&rows));
	}
	pthread_mutex_unlock(&c->lock);
	buf_fini(&rows);
}

void page_cache_decode(struct page_cache *c, struct bytes raw)
{
	for (struct cur in = cur_of(raw); !in.bad && !cur_done(&in);) {
		struct bytes name = cur_lenbytes(&in);
		char *text = mem_copy(name.p, name.n);
		struct row_list rows;

		if (row_list_decode(cur_lenbytes(&in), &rows) && !in.bad)
			add_cached(c, text, &rows);
		free(text);
	}
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

char *page_name(const struct manifest_page *page, unsigned copy)
{
	return mem_fmt("%s-%c", page->name, 'a' + copy);
}

static char *whole_page_name(const struct archive *a, const struct manifest_page *page, unsigned copy)
{
	char *within = page_name(page, copy), *name = mem_fmt("%s/%s", a->id, within);

	free(within);
	return name;
}

static bool is_this_page(const struct row_list *rows, const struct manifest_page *page)
{
	for (size_t i = 0; i < rows->n; i++)
		if (row_list_at(rows, i).is_deleted)
			return false;
	return rows->n > 0 && rows->bytes == page->bytes && strcmp(row_list_at(rows, 0).key, page->first) == 0;
}

enum repo_result page_get(const struct archive *a, const struct manifest_page *page, unsigned copy,
                          struct row_list *out)
{
	char *name = whole_page_name(a, page, copy);
	struct buf raw = { 0 }, data = { 0 };
	enum repo_result r = repo_get(a->repo, name, &raw);
	struct bytes head;

	*out = (struct row_list){ .n = 0 };
	if (r == REPO_OK && (!object_open(buf_view(&raw), &head, &data) || !row_list_decode(buf_view(&data), out) ||
	                     !is_this_page(out, page))) {
		row_list_fini(out);
		r = repo_fail(a->repo, REPO_DAMAGED, "%s is damaged", name);
	}
	buf_fini(&raw);
	buf_fini(&data);
	free(name);
	return r;
}

/* If the copies fail in different ways, the result is the failure that may pass. */
static enum repo_result get_any_copy(const struct archive *a, const struct manifest_page *page, struct row_list *out)
{
	enum repo_result result = REPO_ABSENT;

	for (unsigned copy = 0; copy < PAGE_COPIES && result != REPO_OK && result != REPO_UNAVAILABLE; copy++) {
		enum repo_result r = page_get(a, page, copy, out);

		if (r == REPO_OK || result == REPO_ABSENT || result == REPO_DAMAGED)
			result = r;
	}
	return result;
}

/* Threads that have waited for a page share its failure, or they would time out one after the other. */
static struct page *load_page(const struct page_reader *r, const struct manifest_page *page)
{
	bool is_new;
	struct page *p = find_or_add(r->cache, page->name, &is_new);

	if (is_new) {
		p->result = get_any_copy(r->a, page, &p->rows);
		p->why = p->result != REPO_OK ? mem_str(repo_why(r->a->repo)) : NULL;
	} else {
		pthread_mutex_lock(&p->loading);
	}
	pthread_mutex_unlock(&p->loading);
	return p;
}

int page_read(void *reader, const struct manifest_page *page, const struct row_list **rows)
{
	struct page_reader *r = reader;
	enum repo_result result;

	if (r->held == NULL || r->held->result != REPO_OK || strcmp(r->held->name, page->name) != 0) {
		release_page(r->held);
		r->held = load_page(r, page);
	}
	*rows = &r->held->rows;
	result = r->held->result;
	if (result == REPO_OK || (r->skips_lost && (result == REPO_ABSENT || result == REPO_DAMAGED)))
		return REPO_OK;
	return repo_fail(r->a->repo, result, "%s", r->held->why);
}

void page_reader_fini(struct page_reader *r)
{
	release_page(r->held);
	r->held = NULL;
}

struct page_gets {
	struct page_cache *cache;
	const struct manifest_page *first;
};

static int prefetch_page(struct archive *own, size_t i, void *arg)
{
	const struct page_gets *all = arg;
	struct page_reader r = { .a = own, .cache = all->cache };
	const struct row_list *rows;

	page_read(&r, &all->first[i], &rows);
	page_reader_fini(&r);
	return 0;
}

void page_prefetch(struct archive *a, struct page_cache *cache, const struct manifest *m, const char *prefix,
                   const char *from)
{
	size_t first, end;

	ARRAY_BISECT(first, m->pages, strcmp(m->page[first].first, from) <= 0);
	ARRAY_BISECT(end, m->pages, strncmp(m->page[end].first, prefix, strlen(prefix)) <= 0);
	first -= first > 0;
	if (end > first + 1)
		workers_run(a, MIN(end - first, PAGE_PREFETCH_MAX), PAGES_AT_ONCE, prefetch_page,
		            &(struct page_gets){ cache, &m->page[first] });
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

struct page_puts {
	struct manifest *m;
	uint64_t key_id;
	_Atomic enum repo_result failure;
};

static int put_copy(struct archive *a, size_t i, void *arg)
{
	struct page_puts *all = arg;
	const struct manifest_page *page = &all->m->page[i / PAGE_COPIES];
	struct buf data = { 0 }, raw = { 0 };
	enum repo_result r;
	char *name;

	if (page->rows.n == 0)
		return 0;
	name = whole_page_name(a, page, i % PAGE_COPIES);
	row_list_encode(&page->rows, &data);
	object_wrap(OBJECT_ZSTD, ITEM_EMPTY, buf_view(&data), &raw);
	buf_clear(&data);
	r = repo_encrypt(a->repo, name, all->key_id, buf_view(&raw), &data);
	if (r == REPO_OK)
		r = repo_put_stored(a->repo, name, buf_view(&data), REPO_UNIQUE);
	if (r != REPO_OK) {
		all->failure = r;
		archive_pass_why(a, repo_why(a->repo));
	}
	buf_fini(&data);
	buf_fini(&raw);
	free(name);
	return r == REPO_OK ? 0 : DDB_EXIT_UNAVAILABLE;
}

enum repo_result page_store_new(struct archive *a, struct page_cache *cache, struct manifest *m, uint64_t key_id)
{
	struct page_puts all = { m, key_id, REPO_OK };

	for (size_t i = 0; i < m->pages; i++)
		if (m->page[i].name == NULL)
			m->page[i].name = upload_name(PAGE_DIR "rows", m->head.serial);
	if (workers_run(a, m->pages * PAGE_COPIES, a->dir == NULL ? PAGES_AT_ONCE : 1, put_copy, &all) != 0)
		return repo_fail(a->repo, all.failure, "%s", a->why);
	for (size_t i = 0; i < m->pages; i++)
		if (m->page[i].rows.n > 0)
			add_cached(cache, m->page[i].name, &m->page[i].rows);
	return REPO_OK;
}
