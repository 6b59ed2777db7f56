#include "disk/cache/fetch.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/fault.h"
#include "base/mem.h"
#include "disk/cache/readers.h"
#include "disk/sector.h"
#include "os/compat.h"

#define THREADS_DIVISOR 4 /* this fraction of the descriptors is for threads, each of which may open a file */
#define LOOKS_MAX 4       /* into the page cache, before a thread waits for the bytes */

struct span {                   /* bytes of a file that waits hold.  One without bytes fetches the file's size */
	struct readers_job job; /* the thread's until `done` */
	struct fetch_file *file;
	LIST_ENTRY(span) link;
	bool done, borrowed; /* borrowed: the job uses the file's descriptor */
	unsigned looks;
	STAILQ_ENTRY(span) in_begun;
	struct store_wait **wait;
	size_t waits;
	uint8_t data[];
};

STAILQ_HEAD(spans, span);

struct store_wait {
	struct fetcher *fetcher;
	struct span **span;
	size_t spans, pending;
	void (*ready)(void *arg); /* NULL: nobody awaits it */
	void *arg;
	bool is_over;    /* it is in fetcher.over */
	bool is_blocked; /* it is in fetcher.blocked, which counts as pending */
	TAILQ_ENTRY(store_wait) link;
};

struct fetch_file {
	struct fetcher *fetcher;
	char *path;
	struct readers_file open;
	bool sized;    /* open.size is known */
	bool opening;  /* a thread will bring its descriptor */
	bool closed;   /* it stays only for its spans */
	bool no_probe; /* its file system cannot read without waiting */
	unsigned borrowers;
	LIST_HEAD(, span) spans;
	TAILQ_ENTRY(fetch_file) link; /* while it has a descriptor */
};

struct fetcher {
	struct readers *readers; /* NULL: it has no threads */
	void (*notify)(void *arg);
	void *arg;
	struct store_attempt *attempt;
	bool probing, cold; /* cold: the page cache counts as empty */
	int files, files_max;
	TAILQ_HEAD(, fetch_file) open; /* the least recently used first */
	TAILQ_HEAD(, store_wait) blocked;
	TAILQ_HEAD(, store_wait) over; /* ready is yet to be called */
	struct spans begun;            /* the kernel reads them, and no thread has them yet */
	size_t under_way;
	struct fetch_totals totals;
};

static struct fetch_range range_of(const struct span *s)
{
	return (struct fetch_range){ s->job.at, s->job.n };
}

/* --- descriptors -------------------------------------------------------------------------------------------------- */

static void close_descriptor(struct fetch_file *file)
{
	if (file->open.fd < 0)
		return;
	close(file->open.fd);
	file->open.fd = -1;
	TAILQ_REMOVE(&file->fetcher->open, file, link);
	file->fetcher->files--;
}

/* False: reads under way use all descriptors. */
static bool free_a_descriptor(struct fetcher *f)
{
	for (struct fetch_file *file = TAILQ_FIRST(&f->open), *next; file != NULL && f->files >= f->files_max;
	     file = next) {
		next = TAILQ_NEXT(file, link);
		if (file->borrowers == 0)
			close_descriptor(file);
	}
	return f->files < f->files_max;
}

static void mark_used(struct fetch_file *file)
{
	TAILQ_REMOVE(&file->fetcher->open, file, link);
	TAILQ_INSERT_TAIL(&file->fetcher->open, file, link);
}

/* Gives the job the file's descriptor, or has it open one: for the file to keep, if that is possible. */
static void begin_job(struct fetch_file *file, struct readers_job *job)
{
	job->path = file->path;
	job->file = file->open;
	job->keep_open = file->open.fd < 0 && !file->opening && free_a_descriptor(file->fetcher);
	file->opening |= job->keep_open;
	file->fetcher->files += job->keep_open;
	if (file->open.fd >= 0)
		mark_used(file);
}

static void end_job(struct fetch_file *file, const struct readers_job *job)
{
	if (job->error == 0) {
		file->sized = true;
		file->open.size = job->file.size;
	}
	if (!job->keep_open)
		return;
	file->opening = false;
	if (job->file.fd < 0) {
		file->fetcher->files--;
		return;
	}
	file->open = job->file;
	TAILQ_INSERT_TAIL(&file->fetcher->open, file, link);
}

void fetch_lend_files(struct fetcher *f, int n)
{
	f->files_max -= n;
	if (n > 0)
		free_a_descriptor(f);
}

/* --- files -------------------------------------------------------------------------------------------------------- */

struct fetch_file *fetch_open(struct fetcher *f, const char *path)
{
	struct fetch_file *file = mem_new(sizeof *file);

	file->fetcher = f;
	file->path = mem_str(path);
	file->open.fd = -1;
	return file;
}

const char *fetch_path(const struct fetch_file *file)
{
	return file->path;
}

static void free_if_unused(struct fetch_file *file)
{
	if (!file->closed || file->borrowers > 0)
		return;
	close_descriptor(file);
	if (!LIST_EMPTY(&file->spans))
		return;
	free(file->path);
	free(file);
}

void fetch_close(struct fetch_file *file)
{
	if (file == NULL)
		return;
	file->closed = true;
	free_if_unused(file);
}

/* --- spans and waits ---------------------------------------------------------------------------------------------- */

static struct span *find_span(const struct fetch_file *file, struct fetch_range r)
{
	struct span *s, *found = NULL;

	LIST_FOREACH(s, &file->spans, link)
		if (fetch_covers(range_of(s), r) && (found == NULL || s->done))
			found = s;
	return found;
}

static struct span *begin_span(struct fetch_file *file, struct fetch_range r)
{
	struct fetcher *f = file->fetcher;
	struct span *s = mem_resize(NULL, sizeof *s + r.n);

	*s = (struct span){
		.job = { .at = r.at, .n = r.n, .table = f->attempt->table, .background = f->attempt->background },
		.file = file,
		.borrowed = file->open.fd >= 0,
	};
	s->job.to = s->data;
	begin_job(file, &s->job);
	file->borrowers += s->borrowed;
	LIST_INSERT_HEAD(&file->spans, s, link);
	f->under_way++;
	f->totals.reads++;
	f->totals.bytes += r.n;
	f->totals.held_bytes += r.n;
	return s;
}

static void look_again_soon(struct fetcher *f, struct span *s)
{
	if (STAILQ_EMPTY(&f->begun))
		f->notify(f->arg);
	STAILQ_INSERT_TAIL(&f->begun, s, in_begun);
}

static void free_span_if_unused(struct span *s)
{
	struct fetch_file *file = s->file;

	if (!s->done || s->waits > 0)
		return;
	file->fetcher->totals.held_bytes -= s->job.n;
	LIST_REMOVE(s, link);
	free(s->wait);
	free(s);
	free_if_unused(file);
}

static void leave_over(struct store_wait *w)
{
	if (w->is_over)
		TAILQ_REMOVE(&w->fetcher->over, w, link);
	w->is_over = false;
}

static void join_over_if_due(struct store_wait *w)
{
	if (w->is_over || w->pending > 0 || w->ready == NULL)
		return;
	w->is_over = true;
	TAILQ_INSERT_TAIL(&w->fetcher->over, w, link);
}

static struct store_wait *wait_of_attempt(struct fetcher *f)
{
	if (f->attempt->wait == NULL) {
		f->attempt->wait = mem_new(sizeof *f->attempt->wait);
		f->attempt->wait->fetcher = f;
	}
	return f->attempt->wait;
}

void fetch_block(struct fetcher *f, uint64_t group)
{
	struct store_wait *w;

	if (f->attempt == NULL)
		return;
	f->attempt->missed = true;
	f->attempt->damaged = group;
	w = wait_of_attempt(f);
	if (w->is_blocked)
		return;
	leave_over(w);
	w->is_blocked = true;
	w->pending++;
	TAILQ_INSERT_TAIL(&f->blocked, w, link);
}

void fetch_unblock(struct fetcher *f)
{
	if (!TAILQ_EMPTY(&f->blocked))
		f->notify(f->arg);
	for (struct store_wait *w; (w = TAILQ_FIRST(&f->blocked)) != NULL;) {
		TAILQ_REMOVE(&f->blocked, w, link);
		w->is_blocked = false;
		w->pending--;
		join_over_if_due(w);
	}
}

/* Makes the attempt's wait hold the span. */
static void hold(struct fetcher *f, struct span *s)
{
	struct store_wait *w = wait_of_attempt(f);

	for (size_t i = 0; i < s->waits; i++)
		if (s->wait[i] == w)
			return;
	MEM_PUSH(s->wait, s->waits, w);
	MEM_PUSH(w->span, w->spans, s);
	w->pending += !s->done;
	if (w->pending > 0)
		leave_over(w);
}

static void end_span(struct span *s)
{
	struct fetch_file *file = s->file;

	s->done = true;
	file->fetcher->under_way--;
	file->borrowers -= s->borrowed;
	end_job(file, &s->job);
	if (file->closed && file->borrowers == 0)
		close_descriptor(file);
	for (size_t i = 0; i < s->waits; i++) {
		s->wait[i]->pending--;
		join_over_if_due(s->wait[i]);
	}
	free_span_if_unused(s);
}

static void end_spans(struct readers_job *job)
{
	for (struct readers_job *next; job != NULL; job = next) {
		next = job->next;
		end_span((struct span *)job);
	}
}

/*
 * A thread costs two switches of context, and a busy loop's turn takes as long as a read from a fast disk.  So the loop
 * looks again itself, and goes on with that as long as it finds some.
 */
static void look_again(struct fetcher *f)
{
	struct spans left = STAILQ_HEAD_INITIALIZER(left);
	bool found = false;
	struct span *s;

	while ((s = STAILQ_FIRST(&f->begun)) != NULL) {
		STAILQ_REMOVE_HEAD(&f->begun, in_begun);
		if (compat_pread_cached(s->job.file.fd, s->data, s->job.n, s->job.at) == (ssize_t)s->job.n) {
			s->job.got = s->job.n;
			found = true;
			end_span(s);
		} else {
			STAILQ_INSERT_TAIL(&left, s, in_begun);
		}
	}
	while ((s = STAILQ_FIRST(&left)) != NULL) {
		STAILQ_REMOVE_HEAD(&left, in_begun);
		if (found && ++s->looks < LOOKS_MAX)
			look_again_soon(f, s);
		else
			readers_submit(f->readers, &s->job);
	}
}

void fetch_await(struct store_wait *w, void (*ready)(void *arg), void *arg)
{
	w->ready = ready;
	w->arg = arg;
	join_over_if_due(w);
	if (w->is_over)
		w->fetcher->notify(w->fetcher->arg);
}

void fetch_release(struct store_wait *w)
{
	if (w == NULL)
		return;
	leave_over(w);
	if (w->is_blocked)
		TAILQ_REMOVE(&w->fetcher->blocked, w, link);
	for (size_t i = 0; i < w->spans; i++) {
		struct span *s = w->span[i];
		size_t at = 0;

		while (s->wait[at] != w)
			at++;
		s->wait[at] = s->wait[--s->waits];
		free_span_if_unused(s);
	}
	free(w->span);
	free(w);
}

void fetch_poll(struct fetcher *f)
{
	look_again(f);
	if (f->under_way > 0)
		end_spans(readers_done(f->readers));
	for (struct store_wait *w; (w = TAILQ_FIRST(&f->over)) != NULL;) {
		void (*ready)(void *arg) = w->ready;

		leave_over(w);
		w->ready = NULL;
		ready(w->arg);
	}
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

static enum fetch_result result_of(const struct readers_job *job, struct fetch_range need)
{
	errno = job->error;
	if (job->error != 0)
		return FETCH_FAILED;
	return job->at + job->got >= fetch_end(need) ? FETCH_OK : FETCH_SHORT;
}

static enum fetch_result read_and_wait(struct fetch_file *file, struct fetch_range need, struct fetch_range want,
                                       uint8_t *to, struct fetch_range *got)
{
	struct readers_job job = { .at = want.at, .n = want.n, .to = to };

	begin_job(file, &job);
	readers_do(&job);
	end_job(file, &job);
	*got = (struct fetch_range){ want.at, job.got };
	return result_of(&job, need);
}

static enum fetch_result read_span(const struct span *s, struct fetch_range need, struct fetch_range want, uint8_t *to,
                                   struct fetch_range *got)
{
	enum fetch_result r = result_of(&s->job, need);

	if (r != FETCH_OK)
		return r;
	got->at = MAX(want.at, s->job.at);
	got->n = (size_t)(MIN(fetch_end(want), s->job.at + s->job.got) - got->at);
	if (got->n > 0)
		memcpy(to + (got->at - want.at), s->data + (got->at - s->job.at), got->n);
	return FETCH_OK;
}

static bool can_probe(const struct fetch_file *file)
{
	return file->open.fd >= 0 && !file->no_probe && !file->fetcher->cold;
}

/* Any failure is left to a thread, which meets it again if it is real. */
static bool read_page_cache(struct fetch_file *file, struct fetch_range need, struct fetch_range want, uint8_t *to,
                            struct fetch_range *got)
{
	ssize_t n;

	if (!can_probe(file))
		return false;
	mark_used(file);
	n = file->open.in_memory ? pread(file->open.fd, to, want.n, (off_t)want.at)
	                         : compat_pread_cached(file->open.fd, to, want.n, want.at);
	file->no_probe = n < 0 && errno == EOPNOTSUPP;
	*got = (struct fetch_range){ want.at, n > 0 ? (size_t)n : 0 };
	return fetch_covers(*got, need);
}

static void advise(const struct fetch_file *file, struct fetch_range r)
{
	if (file->open.fd >= 0 && r.n > 0)
		posix_fadvise(file->open.fd, (off_t)r.at, (off_t)r.n, POSIX_FADV_WILLNEED);
}

/* A probe of the loop leaves the file alone: even advice may wait for the disk. */
static enum fetch_result miss(struct fetch_file *file, struct span *under_way, struct fetch_range need,
                              struct fetch_range want)
{
	struct fetcher *f = file->fetcher;

	if (f->probing && f->readers == NULL)
		advise(file, want);
	if (f->probing)
		return FETCH_MISSED;
	if (under_way == NULL) {
		under_way = begin_span(file, f->totals.held_bytes < FETCH_AHEAD_BYTES_MAX ? want : need);
		if (can_probe(file))
			look_again_soon(f, under_way);
		else
			readers_submit(f->readers, &under_way->job);
	}
	hold(f, under_way);
	f->attempt->missed = true;
	return FETCH_MISSED;
}

bool fetch_waits(const struct fetcher *f)
{
	return f->attempt == NULL && !f->probing;
}

enum fetch_result fetch_read(struct fetch_file *file, struct fetch_range need, struct fetch_range want, uint8_t *to,
                             struct fetch_range *got)
{
	struct fetcher *f = file->fetcher;
	struct span *s;

	assert(fetch_covers(want, need));
	/* A thread that may wait opens a file at once, also for a probe. */
	if (fetch_waits(f) || (f->readers == NULL && file->open.fd < 0))
		return read_and_wait(file, need, want, to, got);
	s = find_span(file, need);
	if (s != NULL && s->done)
		return read_span(s, need, want, to, got);
	if (s == NULL && need.n > 0 && read_page_cache(file, need, want, to, got))
		return FETCH_OK;
	return miss(file, s, need, want);
}

enum fetch_result fetch_salvage(struct fetch_file *file, struct fetch_range r, uint8_t *to)
{
	struct fetch_range got;
	enum fetch_result result = fetch_read(file, r, r, to, &got);

	if (result != FETCH_FAILED)
		return result;
	if (errno == ENOENT || (sector_is_media_error(errno) && sector_judge(file->path, r.at, r.n) == SECTOR_BAD))
		return FETCH_SHORT;
	return fetch_read(file, r, r, to, &got);
}

enum fetch_result fetch_size(struct fetch_file *file, uint64_t *size)
{
	struct fetch_range none = { 0 }, got;
	enum fetch_result r = file->sized ? FETCH_OK : fetch_read(file, none, none, NULL, &got);

	*size = file->open.size;
	return r;
}

void fetch_ahead(struct fetch_file *file, struct fetch_range r)
{
	struct fetcher *f = file->fetcher;
	struct span *s;

	if (fetch_waits(f))
		advise(file, r);
	if (f->attempt == NULL || f->probing || !f->attempt->missed || r.n == 0)
		return;
	s = find_span(file, r);
	if (s == NULL && f->totals.held_bytes < FETCH_AHEAD_BYTES_MAX) {
		s = begin_span(file, r);
		readers_submit(f->readers, &s->job);
	}
	if (s != NULL)
		hold(f, s);
}

uint64_t fetch_held_until(const struct fetch_file *file, uint64_t at)
{
	for (const struct span *s; (s = find_span(file, (struct fetch_range){ at, 1 })) != NULL;)
		at = fetch_end(range_of(s));
	return at;
}

/* --- the fetcher -------------------------------------------------------------------------------------------------- */

struct fetcher *fetch_new(unsigned files_max, void (*notify)(void *arg), void *arg)
{
	struct fetcher *f = mem_new(sizeof *f);
	unsigned threads = notify != NULL ? MIN(MAX(files_max / THREADS_DIVISOR, 1), READERS_MAX) : 0;

	f->readers = threads > 0 ? readers_new(threads, notify, arg) : NULL;
	f->notify = notify;
	f->arg = arg;
	f->cold = threads > 0 && fault_is_armed("store.fetch");
	f->files_max = (int)files_max - (int)threads;
	TAILQ_INIT(&f->open);
	TAILQ_INIT(&f->over);
	TAILQ_INIT(&f->blocked);
	STAILQ_INIT(&f->begun);
	return f;
}

void fetch_free(struct fetcher *f)
{
	if (f == NULL)
		return;
	while (!STAILQ_EMPTY(&f->begun))
		look_again(f);
	if (f->readers != NULL)
		end_spans(readers_free(f->readers));
	assert(f->files == 0 && f->totals.held_bytes == 0);
	free(f);
}

void fetch_attempt(struct fetcher *f, struct store_attempt *a)
{
	assert(f->readers != NULL);
	f->attempt = a;
}

void fetch_probe(struct fetcher *f, bool yes)
{
	f->probing = yes;
}

bool fetch_is_background(const struct fetcher *f)
{
	return f->readers == NULL || (f->attempt != NULL && f->attempt->background);
}

bool fetch_has_missed(const struct fetcher *f)
{
	return f->attempt != NULL && f->attempt->missed;
}

struct fetch_totals fetch_totals(const struct fetcher *f)
{
	return f->totals;
}

uint64_t fetch_stalled_us(struct fetcher *f, uint64_t now_us)
{
	return f->readers != NULL ? readers_stalled_us(f->readers, now_us) : 0;
}
