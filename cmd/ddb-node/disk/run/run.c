#include "disk/run/run.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fault.h"
#include "base/log.h"
#include "base/mem.h"
#include "disk/run/run_format.h"
#include "disk/run/run_sums.h"
#include "disk/sqlite/sql_run.h"
#include "disk/sqlite/sql_sigbus.h"
#include "disk/sst/sst.h"
#include "disk/sst/sst_part.h"
#include "store/block.h"

#define OWN_CACHE_BYTES (1u << 20) /* of an SST that is opened by itself */

static_assert(RUN_MISSED == SST_MISSED, "a miss is passed on as it is");

struct run { /* it has either sst or sql */
	struct sst *sst;
	struct sql_run *sql;
	unsigned walks;
	char *path;
	bool blanked;             /* a mapped page of sql could not be read */
	struct sst_context *own;  /* NULL: the context is the caller's */
	bool searched;            /* for damage, by run_seek_past_damage */
	struct bytes *resumption; /* owned: the key after each damaged range, in order */
	size_t resumptions;
};

struct run_walk {
	struct run *run;
	struct sst_walk *sst;
	struct sql_run_walk *sql;
};

void run_key(struct buf *out, uint32_t space, struct bytes key)
{
	uint8_t be[RUN_SPACE_BYTES] = { (uint8_t)(space >> 24), (uint8_t)(space >> 16), (uint8_t)(space >> 8),
		                        (uint8_t)space };

	buf_clear(out);
	buf_put(out, be, sizeof be);
	buf_bytes(out, key);
}

uint32_t run_space(struct bytes key)
{
	return key.n < RUN_SPACE_BYTES
	               ? 0
	               : (uint32_t)key.p[0] << 24 | (uint32_t)key.p[1] << 16 | (uint32_t)key.p[2] << 8 | key.p[3];
}

/* --- errors ------------------------------------------------------------------------------------------------------- */

int run_say_damaged(const char *path, const char *what)
{
	log_err("%s: %s is damaged, or this file is not part of a store", path, what);
	return -1;
}

/* Logs a trouble of the SST, other than a miss. */
static int result_of(const struct run *r, int rc)
{
	if (rc == SST_DAMAGED)
		return run_say_damaged(r->path, sst_damage(r->sst));
	if (rc == SST_FAILED)
		log_err("%s: read: %m", r->path);
	return rc == SST_REFUSED ? -1 : rc;
}

static int result_of_sql(struct run *r, int rc)
{
	r->blanked |= sql_sigbus_has_blanked();
	return r->blanked ? run_say_damaged(r->path, "a page") : rc;
}

static bool is_struck(const char *fault)
{
	return fault_armed && (errno = fault_hit(fault)) != 0;
}

/* --- opening ------------------------------------------------------------------------------------------------------ */

static bool has_magic(int fd, uint64_t at)
{
	char magic[SST_MAGIC_BYTES];

	return pread(fd, magic, sizeof magic, (off_t)at) == sizeof magic &&
	       (memcmp(magic, SST_MAGIC, sizeof magic) == 0 || memcmp(magic, SST_MAGIC_ENCRYPTED, sizeof magic) == 0);
}

bool run_is_sst(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	struct stat st;
	bool is;

	if (fd < 0)
		return false;
	is = has_magic(fd, 0) ||
	     (fstat(fd, &st) == 0 && has_magic(fd, run_sums_covered((uint64_t)st.st_size) - SST_MAGIC_BYTES));
	close(fd);
	return is;
}

static struct run *of_sql(const char *path, struct sql_run *sql)
{
	struct run r = { .sql = sql, .blanked = sql_sigbus_has_blanked() };

	if (sql == NULL)
		return NULL;
	r.path = mem_str(path);
	return mem_copy(&r, sizeof r);
}

struct run *run_open_sql(const char *path, uint64_t number, bool read_only)
{
	return of_sql(path, sql_run_open(path, number, read_only));
}

struct run *run_open_old(const char *path, uint32_t space)
{
	return of_sql(path, sql_run_open_old(path, space));
}

struct run *run_open_sst(const char *path, uint64_t number, struct sst_context *context)
{
	struct run *r;

	if (is_struck("store.open")) {
		log_err("%s: open: %m", path);
		return NULL;
	}
	r = mem_new(sizeof *r);
	if (context == NULL) {
		context = r->own = mem_new(sizeof *r->own);
		context->fetcher = fetch_new(1, NULL, NULL);
		context->cache = cache_new(OWN_CACHE_BYTES);
	}
	r->sst = sst_open(context, path, number);
	r->path = mem_str(path);
	return r;
}

struct run *run_open(const char *path, uint64_t number, bool read_only)
{
	return run_is_sst(path) ? run_open_sst(path, number, NULL) : run_open_sql(path, number, read_only);
}

void run_close(struct run *r)
{
	if (r == NULL)
		return;
	assert(r->walks == 0);
	sql_run_close(r->sql);
	sst_close(r->sst);
	if (r->own != NULL) {
		sst_context_fini(r->own);
		cache_free(r->own->cache);
		fetch_free(r->own->fetcher);
	}
	for (size_t i = 0; i < r->resumptions; i++)
		free((void *)r->resumption[i].p);
	free(r->resumption);
	free(r->own);
	free(r->path);
	free(r);
}

bool run_is_busy(const struct run *r)
{
	return r->walks > 0;
}

/* --- getting ------------------------------------------------------------------------------------------------------ */

uint64_t run_hash(struct bytes key)
{
	return run_filter_hash(key);
}

void run_prefetch(const struct run *r, uint64_t hash)
{
	if (r->sql != NULL)
		sql_run_prefetch(r->sql, hash);
	else
		sst_prefetch(r->sst, hash);
}

int run_may_have_key(struct run *r, uint64_t hash)
{
	return r->sql != NULL ? sql_run_may_have_key(r->sql, hash) : result_of(r, sst_may_have(r->sst, hash));
}

int run_get(struct run *r, struct bytes key, uint64_t hash, struct buf *row)
{
	if (r->sql != NULL)
		return result_of_sql(r, sql_run_get(r->sql, key, hash, row));
	return result_of(r, is_struck("store.read") ? SST_FAILED : sst_get(r->sst, key, row));
}

int run_worth(struct run *r, struct bytes key, uint64_t hash, struct store_worth *out)
{
	uint32_t size = 0;
	int found;

	if (r->sql != NULL)
		return result_of_sql(r, sql_run_worth(r->sql, key, hash, out));
	found = result_of(r, sst_size(r->sst, hash, &size));
	if (found > 0) {
		out->rows = size > 0;
		out->bytes = size > 0 ? size - 1 : 0;
	}
	return found;
}

bool run_collection_of(struct bytes from, struct bytes until, struct run_collection *out)
{
	struct bytes low = bytes_cmp(from, until) <= 0 ? from : until;
	size_t n = low.n > RUN_COLLECTION_BYTES ? key_partition_n(run_short_key(low)) : 0;

	if (n == 0 || from.n < RUN_COLLECTION_BYTES || until.n < RUN_COLLECTION_BYTES ||
	    memcmp(from.p, until.p, RUN_COLLECTION_BYTES) != 0)
		return false;
	out->hash = run_filter_hash((struct bytes){ low.p, RUN_COLLECTION_BYTES });
	out->item = run_filter_hash((struct bytes){ low.p, RUN_SPACE_BYTES + n });
	return true;
}

int run_may_have(struct run *r, const struct run_collection *c)
{
	int collection, item;

	if (r->sql != NULL)
		return sql_run_may_have(r->sql, c);
	collection = run_may_have_key(r, c->hash);
	if (collection != 0 && collection != RUN_MISSED)
		return collection;
	item = run_may_have_key(r, c->item);
	return item != 0 ? item : collection;
}

int run_locked(struct run *r, void (*each)(void *arg, struct bytes key), void *arg)
{
	struct bytes keys;
	int rc;

	if (r->sql != NULL)
		return sql_run_locked(r->sql, each, arg);
	rc = result_of(r, sst_locked(r->sst, &keys));
	for (struct cur c = cur_of(keys); !c.bad && !cur_done(&c);)
		each(arg, cur_lenbytes(&c));
	return rc;
}

/* --- walking ------------------------------------------------------------------------------------------------------ */

struct run_walk *run_seek_range(struct run *r, struct bytes from, struct bytes until, bool reverse, bool narrow)
{
	struct run_walk w = { .run = r };

	if (r->sst != NULL)
		w.sst = sst_walk_new(r->sst, from, until, reverse, narrow);
	else
		w.sql = sql_run_seek(r->sql, from, reverse);
	r->blanked |= sql_sigbus_has_blanked();
	if (w.sst == NULL && w.sql == NULL)
		return NULL;
	r->walks++;
	return mem_copy(&w, sizeof w);
}

struct run_walk *run_seek(struct run *r, struct bytes from, bool reverse)
{
	return run_seek_range(r, from, BYTES_NONE, reverse, false);
}

int run_next(struct run_walk *w, struct bytes *key, struct bytes *row)
{
	if (w->sql != NULL)
		return result_of_sql(w->run, sql_run_next(w->sql, key, row));
	return result_of(w->run, is_struck("store.read") ? SST_FAILED : sst_walk_next(w->sst, key, row));
}

void run_ahead(struct run_walk *w)
{
	if (w->sst != NULL)
		sst_walk_ahead(w->sst);
}

void run_sample(struct run_walk *w, uint32_t one_in)
{
	if (w->sst != NULL)
		sst_walk_sample(w->sst, one_in);
}

struct bytes run_rest(const struct run_walk *w)
{
	return w->sst != NULL ? sst_walk_rest(w->sst) : BYTES_NONE;
}

void run_end(struct run_walk *w)
{
	if (w == NULL)
		return;
	w->run->walks--;
	sql_run_end(w->sql);
	sst_walk_free(w->sst);
	free(w);
}

/* --- checking ----------------------------------------------------------------------------------------------------- */

struct search {
	const struct run_remains *to;
	struct buf after; /* the least key above the last sound row */
	bool lost;
};

static void note_loss(void *arg)
{
	((struct search *)arg)->lost = true;
}

static int pass_rows_on(void *arg, struct bytes rows)
{
	struct search *s = arg;
	struct bytes key, row;
	int rc = 0;

	while (rc == 0 && block_next(&rows, &key, &row)) {
		if (s->lost)
			s->to->lost(s->to->arg, buf_view(&s->after), key);
		s->lost = false;
		buf_set(&s->after, key);
		buf_u8(&s->after, 0);
		rc = s->to->row != NULL ? s->to->row(s->to->arg, key, row) : 0;
	}
	return rc;
}

int run_find_remains(struct run *r, const struct run_remains *to)
{
	struct search s = { .to = to };
	int rc = sst_salvage(r->sst, &(struct sst_salvage){ pass_rows_on, note_loss, &s, to->strict, to->outline });

	if (rc == SST_FAILED && errno != 0)
		log_err("%s: read: %m", r->path);
	if (rc == 0 && s.lost)
		to->lost(to->arg, buf_view(&s.after), BYTES_NONE);
	buf_fini(&s.after);
	return rc == SST_REFUSED ? -1 : rc;
}

int run_check(struct run *r, void (*each)(void *arg, struct bytes from, struct bytes until), void *arg)
{
	return r->sql != NULL ? sql_run_check(r->sql, each, arg)
	                      : run_find_remains(r, &(struct run_remains){ .lost = each, .arg = arg });
}

static void add_resumption(void *arg, struct bytes from, struct bytes until)
{
	struct run *r = arg;

	(void)from;
	if (until.n > 0)
		MEM_PUSH(r->resumption, r->resumptions, bytes_copy(until));
}

struct run_walk *run_seek_past_damage(struct run *r, struct buf *at)
{
	size_t low = 0;

	if (!r->searched)
		run_check(r, add_resumption, r);
	r->searched = true;
	for (size_t high = r->resumptions; low < high;) {
		size_t middle = low + (high - low) / 2;

		if (bytes_cmp(r->resumption[middle], buf_view(at)) <= 0)
			low = middle + 1;
		else
			high = middle;
	}
	buf_set(at, low < r->resumptions ? r->resumption[low] : BYTES_NONE);
	return at->n > 0 ? run_seek(r, buf_view(at), false) : NULL;
}
