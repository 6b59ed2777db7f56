#include "audit/audit_writer.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "audit/audit_file.h"
#include "audit/audit_mark.h"
#include "base/clock.h"
#include "base/condvar.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/signals.h"

struct lines {
	struct buf text;
	uint64_t n;
};

struct batch {
	struct lines all, changes;
};

struct audit_writer {
	char *home;
	struct audit_mark mark;
	_Atomic uint64_t lost, lost_told; /* the second: of which the file tells */

	/* of the loop */
	pthread_t thread;
	bool started;

	/* of the thread */
	bool failing, mark_synced;

	pthread_mutex_t lock; /* of what follows; never held during I/O */
	pthread_cond_t changed;
	struct batch waiting;
	bool idle, retry, closing, ended;
};

static void add(struct lines *lines, struct bytes line)
{
	buf_bytes(&lines->text, line);
	lines->n++;
}

static void batch_fini(struct batch *b)
{
	buf_fini(&b->all.text);
	buf_fini(&b->changes.text);
}

/*
 * Descriptors come free again, so the lines wait for one.  Meanwhile the queue takes new lines, up to its limit.
 * False: the writer was being closed before this wait.
 */
static bool await_descriptor(struct audit_writer *w)
{
	bool closing;

	pthread_mutex_lock(&w->lock);
	closing = w->closing;
	if (!closing)
		condvar_wait_us(&w->changed, &w->lock, AUDIT_WRITER_PAUSE_MS * 1000);
	pthread_mutex_unlock(&w->lock);
	return !closing;
}

static bool append_patiently(struct audit_writer *w, const char *name, struct bytes text)
{
	for (bool said = false, last = false; audit_file_append(w->home, name, text) != 0; said = true) {
		if (last || (errno != EMFILE && errno != ENFILE))
			return false;
		if (!said)
			log_warn("%s/log/%s: %m; audit logging is paused until a file descriptor is free; raise "
			         "`ulimit -n`",
			         w->home, name);
		last = !await_descriptor(w);
	}
	return true;
}

static bool append(struct audit_writer *w, const char *name, const struct lines *lines)
{
	if (lines->text.n == 0 || append_patiently(w, name, buf_view(&lines->text)))
		return true;
	if (!w->failing)
		log_err("%s/log/%s: %m; audit records are lost until this file can be written again", w->home, name);
	w->failing = true;
	return false;
}

static void write_batch(struct audit_writer *w, struct batch *b)
{
	uint64_t lost = w->lost;
	struct audit_line gap = { .kind = AUDIT_GAP, .outcome = BYTES_LIT("lost"), .count = lost - w->lost_told };
	bool changes_ok = append(w, AUDIT_FILE_CHANGES, &b->changes);

	if (gap.count > 0)
		audit_line_put(&b->all.text, &gap, clock_wall_us());
	if (!append(w, AUDIT_FILE_ALL, &b->all)) {
		w->lost += b->all.n;
		return;
	}
	w->lost_told = lost;
	if (!changes_ok)
		w->lost += b->changes.n;
	else if (w->failing)
		log_info("writing to the audit log works again");
	w->failing = !changes_ok;
}

static void *run(void *arg)
{
	struct audit_writer *w = arg;

	pthread_mutex_lock(&w->lock);
	while (w->waiting.all.n > 0 || !w->closing) {
		struct batch b = w->waiting;

		w->idle = b.all.n == 0 && !w->retry;
		w->retry = false;
		if (w->idle) {
			pthread_cond_wait(&w->changed, &w->lock);
			continue;
		}
		w->waiting = (struct batch){ 0 };
		pthread_mutex_unlock(&w->lock);
		write_batch(w, &b);
		batch_fini(&b);
		if (!w->mark_synced)
			audit_mark_sync(&w->mark);
		w->mark_synced = true;
		pthread_mutex_lock(&w->lock);
		if (!w->closing && w->waiting.changes.n == 0)
			condvar_wait_us(&w->changed, &w->lock, AUDIT_WRITER_PAUSE_MS * 1000);
	}
	w->ended = true;
	pthread_cond_broadcast(&w->changed);
	pthread_mutex_unlock(&w->lock);
	return NULL;
}

/* Signals are for the loop. */
static bool start(struct audit_writer *w)
{
	w->started = signals_start_thread(&w->thread, NULL, 0, run, w);
	if (!w->started && w->lost == 0)
		log_err("cannot start the thread that writes the audit log: %m; audit records are lost until it "
		        "starts");
	return w->started;
}

void audit_writer_put(struct audit_writer *w, enum audit_kind kind, struct bytes line)
{
	size_t bytes_max = kind == AUDIT_CHANGE ? 2 * AUDIT_WRITER_BYTES_MAX : AUDIT_WRITER_BYTES_MAX;

	pthread_mutex_lock(&w->lock);
	if (w->waiting.all.text.n + line.n > bytes_max || (!w->started && !start(w))) {
		w->lost++;
	} else {
		add(&w->waiting.all, line);
		if (kind == AUDIT_CHANGE)
			add(&w->waiting.changes, line);
		if (w->idle || kind == AUDIT_CHANGE)
			pthread_cond_signal(&w->changed);
	}
	pthread_mutex_unlock(&w->lock);
}

uint64_t audit_writer_lost(const struct audit_writer *w)
{
	return w->lost;
}

bool audit_writer_is_failing(const struct audit_writer *w)
{
	return w->lost != w->lost_told;
}

bool audit_writer_follows_crash(const struct audit_writer *w)
{
	return w->mark.found_crash;
}

void audit_writer_retry(struct audit_writer *w)
{
	pthread_mutex_lock(&w->lock);
	w->retry = true;
	pthread_cond_signal(&w->changed);
	pthread_mutex_unlock(&w->lock);
}

struct audit_writer *audit_writer_open(const char *home)
{
	struct audit_writer *w = mem_new(sizeof *w);

	w->home = mem_str(home);
	audit_mark_open(&w->mark, home);
	pthread_mutex_init(&w->lock, NULL);
	condvar_init(&w->changed);
	return w;
}

static bool stop(struct audit_writer *w)
{
	uint64_t until_us = clock_us() + AUDIT_WRITER_CLOSE_MS * 1000;
	bool ended;

	pthread_mutex_lock(&w->lock);
	w->closing = true;
	pthread_cond_broadcast(&w->changed);
	for (uint64_t now_us = clock_us(); !w->ended && now_us < until_us; now_us = clock_us())
		condvar_wait_us(&w->changed, &w->lock, until_us - now_us);
	ended = w->ended;
	pthread_mutex_unlock(&w->lock);
	return ended && pthread_join(w->thread, NULL) == 0;
}

void audit_writer_close(struct audit_writer *w)
{
	if (w->started && !stop(w)) {
		log_warn("%s/log: the disk is not responding; the last lines of the audit log may be lost", w->home);
		pthread_detach(w->thread);
		return;
	}
	audit_mark_close(&w->mark, !audit_writer_is_failing(w));
	batch_fini(&w->waiting);
	pthread_cond_destroy(&w->changed);
	pthread_mutex_destroy(&w->lock);
	free(w->home);
	free(w);
}
