#include "agent/record_index.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "agent/index_task.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "export/export.h"
#include "format/backup.h"
#include "import/import.h"

#define JOURNAL_MS 1000   /* for autoadmin's answer */
#define GLANCE_MS 300     /* a reader waits so long for a scan, if the last one took under half of that */
#define SCAN_WAIT_MS 5000 /* the same for RECORD_INDEX_SCAN, whatever the last one took */
#define WAIT_MS_MAX 8000  /* then a reader fails, before its client gives up */
#define SCAN_EVERY_MS 3600000
#define REST_FACTOR 20 /* a slow scan, or storing the index, is followed by a pause of so many times its duration */
#define RETRY_MS 2000  /* after the first failure */
#define RETRY_MS_MAX 30000
#define TICK_MS 20 /* while a reader waits */
#define NEVER UINT64_MAX

static const char *const kinds[] = { BACKUP_KIND, EXPORT_KIND, IMPORT_KIND, JOB_STATE_BULK };

struct reader {
	struct reader *next;
	struct kind *kind;
	enum record_index_need need;
	uint64_t scans;    /* it is served when so many scans have ended, */
	uint64_t serial;   /* or when the index has this change, */
	uint64_t from_ms;  /* but then not before this time */
	uint64_t until_ms; /* then it fails */
	void (*ready)(void *arg, int code, const char *why);
	void *arg;
};

struct kind {
	struct record_index *x;
	const char *name;
	struct records records;
	bool complete; /* records has all changes up to serial; else it is only a cache for the next scan */
	uint64_t serial;
	bool loaded, dirty;
	bool scanning, rereading, storing;
	uint64_t scans;        /* that have ended */
	uint64_t scans_wanted; /* the same, once all doubts are resolved */
	uint64_t scanned_ms, scan_took_ms, retry_ms, store_ms;
	unsigned failures;
	struct reader *readers;
};

struct record_index {
	struct record_index_options o;
	uv_timer_t timer;
	bool stopped;
	uint64_t epoch, serial; /* of the journal as last read; epoch 0: it was not */
	struct buf names;
	struct kind kind[ARRAY_LEN(kinds)];
};

static void advance(struct record_index *x);

/* A scan that is under way may have passed the change already. */
static uint64_t next_scan(const struct kind *k)
{
	return k->scans + 1 + k->scanning;
}

/* --- readers ------------------------------------------------------------------------------------------------------ */

static bool has_change(const struct kind *k, uint64_t serial)
{
	return k->complete && serial <= k->serial && k->serial <= k->x->serial;
}

static void release_reader(struct reader **at, int code, const char *why)
{
	struct reader *r = *at;

	*at = r->next;
	r->ready(r->arg, code, why);
	free(r);
}

/* While the repository is only away, the index still serves those whose changes it has. */
static void fail_readers(struct kind *k, int code, const char *why)
{
	while (k->readers != NULL)
		release_reader(&k->readers,
		               code == DDB_EXIT_UNAVAILABLE && has_change(k, k->readers->serial) ? 0 : code, why);
}

static void serve_readers(struct kind *k, uint64_t now)
{
	for (struct reader **at = &k->readers; *at != NULL;) {
		if (k->scans >= (*at)->scans || (has_change(k, (*at)->serial) && now >= (*at)->from_ms))
			release_reader(at, 0, "");
		else if (now >= (*at)->until_ms)
			release_reader(at, DDB_EXIT_UNAVAILABLE, "its index is still being read from the repository");
		else
			at = &(*at)->next;
	}
}

/* --- tasks -------------------------------------------------------------------------------------------------------- */

static void submit(struct kind *k, struct pool_task task, const struct records *in, uint64_t serial)
{
	struct index_task *t = mem_new(sizeof *t);

	*t = (struct index_task){
		.task = task, .owner = k, .kind = k->name, .serial = serial, .scans = k->scans, .began_ms = clock_ms()
	};
	records_add_all(&t->in, in);
	pool_submit(k->x->o.pool, &t->task);
}

static void end_task(struct index_task *t)
{
	struct kind *k = t->owner;

	index_task_free(t);
	advance(k->x);
}

static void take_records(struct kind *k, struct index_task *t)
{
	records_fini(&k->records);
	k->records = t->out;
	k->serial = t->serial;
	k->complete = t->code == 0;
	t->out = (struct records){ 0 };
}

static bool has_worked(struct kind *k, const struct index_task *t)
{
	if (t->code == 0) {
		k->failures = 0;
		k->retry_ms = 0;
		return true;
	}
	k->retry_ms = clock_ms() + wait_backoff(RETRY_MS, RETRY_MS_MAX, k->failures++);
	fail_readers(k, t->code, t->why);
	return false;
}

static bool are_same(const struct records *a, const struct records *b)
{
	for (size_t i = 0; i < a->n && i < b->n; i++)
		if (a->v[i].fingerprint != b->v[i].fingerprint || !bytes_eq(a->v[i].item, b->v[i].item))
			return false;
	return a->n == b->n;
}

static void on_loaded(struct pool_task *task)
{
	struct index_task *t = (struct index_task *)task;
	struct kind *k = t->owner;

	take_records(k, t);
	k->loaded = true;
	end_task(t);
}

/* The serial number goes back to that of the scan's beginning, so the changes since then are read again. */
static void on_scanned(struct pool_task *task)
{
	struct index_task *t = (struct index_task *)task;
	struct kind *k = t->owner;

	k->scanning = false;
	k->scanned_ms = clock_ms();
	k->scan_took_ms = k->scanned_ms - t->began_ms;
	if (has_worked(k, t)) {
		k->dirty |= !k->complete || k->serial != t->serial || !are_same(&k->records, &t->out);
		take_records(k, t);
		if (k->scans++ == 0 && !k->x->stopped)
			k->x->o.scanned(k->x->o.arg, k->name, &k->records);
	}
	end_task(t);
}

static void on_reread(struct pool_task *task)
{
	struct index_task *t = (struct index_task *)task;
	struct kind *k = t->owner;

	k->rereading = false;
	if (t->scans == k->scans && has_worked(k, t)) { /* else a scan has replaced what this was to amend */
		for (size_t i = 0; i < t->in.n; i++)
			records_remove(&k->records, NULL, t->in.v[i].id);
		records_add_all(&k->records, &t->out);
		k->serial = t->serial;
		k->dirty = true;
	}
	end_task(t);
}

static void on_stored(struct pool_task *task)
{
	struct index_task *t = (struct index_task *)task;
	struct kind *k = t->owner;

	k->storing = false;
	k->store_ms = clock_ms() + REST_FACTOR * (clock_ms() - t->began_ms);
	end_task(t);
}

/* --- the next step ------------------------------------------------------------------------------------------------ */

static void add_if_of_kind(const struct kind *k, struct bytes name, struct records *ids)
{
	size_t skip = strlen(k->name) + 1;
	struct record r = { 0 };

	if (name.n <= skip || name.n - skip >= sizeof r.id || !bytes_starts(name, bytes_str(k->name)))
		return;
	memcpy(r.id, name.p + skip, name.n - skip);
	if (job_state_is_id(r.id) && records_find(ids, NULL, r.id) == NULL) {
		records_add(ids, &r);
		records_sort(ids);
	}
}

/* The ids of the records that have changed since k->serial.  False: the journal does not tell. */
static bool find_changed(const struct kind *k, struct records *ids)
{
	struct cur names = cur_of(buf_view(&k->x->names));
	uint64_t serial = k->x->serial;

	for (struct cur c = names; cur_rest(&c).n > 0; cur_lenbytes(&c))
		serial--;
	if (k->serial < serial || k->serial > k->x->serial)
		return false;
	while (cur_rest(&names).n > 0) {
		struct bytes name = cur_lenbytes(&names);

		if (++serial <= k->serial)
			continue;
		if (name.n == 0)
			return false;
		add_if_of_kind(k, name, ids);
	}
	return true;
}

static void follow_journal(struct kind *k)
{
	struct records ids = { 0 };

	if (!find_changed(k, &ids) || ids.n > 0) {
		k->complete = false;
	} else if (ids.n == 0) {
		k->serial = k->x->serial;
		k->dirty = true;
	} else {
		k->rereading = true;
		submit(k, (struct pool_task){ .work = index_task_reread, .done = on_reread }, &ids, k->x->serial);
	}
	records_fini(&ids);
}

static void advance_kind(struct kind *k, uint64_t now)
{
	const struct record_index *x = k->x;
	bool may_read = k->loaded && !x->stopped && (now >= k->retry_ms || k->readers != NULL);

	if (may_read && k->complete && !k->rereading && x->epoch != 0 && k->serial != x->serial)
		follow_journal(k);
	if (may_read && !k->scanning &&
	    (!k->complete || k->scans < k->scans_wanted || now >= k->scanned_ms + SCAN_EVERY_MS)) {
		k->scanning = true;
		submit(k, (struct pool_task){ .work = index_task_scan, .done = on_scanned }, &k->records,
		       x->epoch != 0 ? x->serial : k->serial);
	}
	if (k->dirty && k->complete && !k->storing && (now >= k->store_ms || x->stopped)) {
		k->dirty = false;
		k->storing = true;
		submit(k, (struct pool_task){ .work = index_task_store, .done = on_stored }, &k->records, k->serial);
	}
	serve_readers(k, now);
}

static void on_index_tick(uv_timer_t *t)
{
	advance(t->data);
}

static void advance(struct record_index *x)
{
	for (struct kind *k = x->kind; k < x->kind + ARRAY_LEN(kinds); k++) {
		advance_kind(k, clock_ms());
		if (k->readers != NULL && !x->stopped)
			uv_timer_start(&x->timer, on_index_tick, TICK_MS, 0);
	}
}

/* --- the journal -------------------------------------------------------------------------------------------------- */

/* While no autoadmin was active, changes may have gone unannounced. */
static bool take_journal(struct record_index *x, enum result result, const struct msg_admin_done *m)
{
	struct msg_journal told;

	if (result != RESULT_OK || !admin_journal_answer(m->body, &told))
		return false;
	for (size_t i = 0; i < ARRAY_LEN(kinds) && x->epoch != 0 && x->epoch != told.epoch; i++)
		x->kind[i].scans_wanted = next_scan(&x->kind[i]);
	x->epoch = told.epoch;
	x->serial = told.serial;
	buf_set(&x->names, told.names);
	return true;
}

static void ask_journal(struct record_index *x, uint64_t retry_ms,
                        void (*done)(void *arg, enum result result, const struct msg_admin_done *m), void *arg)
{
	rpc_admin_send(&(struct rpc_admin_async){ .peer = x->o.autoadmin,
	                                          .request = admin_journal(),
	                                          .deadline_ms = clock_ms() + JOURNAL_MS,
	                                          .retry_until_ms = clock_ms() + retry_ms,
	                                          .loop = x->o.loop },
	               done, arg);
}

static void on_polled(void *arg, enum result result, const struct msg_admin_done *m)
{
	struct record_index *x = arg;

	if (x->stopped)
		return;
	take_journal(x, result, m);
	advance(x);
}

void record_index_poll(struct record_index *x)
{
	if (!x->stopped)
		ask_journal(x, 0, on_polled, x);
}

static void admit_reader(void *arg, enum result result, const struct msg_admin_done *m)
{
	struct reader *r = arg;
	struct kind *k = r->kind;
	uint64_t now = clock_ms();

	if (k->x->stopped) {
		release_reader(&r, DDB_EXIT_UNAVAILABLE, "the agent is stopping");
		return;
	}
	take_journal(k->x, result, m);
	r->serial = NEVER;
	r->scans = next_scan(k);
	r->until_ms = now + WAIT_MS_MAX;
	if (r->need == RECORD_INDEX_SCAN)
		r->from_ms = now + SCAN_WAIT_MS;
	else if (r->need == RECORD_INDEX_GLANCE && k->scan_took_ms < GLANCE_MS / 2)
		r->from_ms = now + GLANCE_MS;
	if (r->serial == NEVER || r->from_ms > 0 ||
	    (r->need == RECORD_INDEX_GLANCE && !k->scanning && now >= k->scanned_ms + REST_FACTOR * k->scan_took_ms))
		k->scans_wanted = r->scans;
	r->next = k->readers;
	k->readers = r;
	advance(k->x);
}

/* --- the interface ------------------------------------------------------------------------------------------------ */

static struct kind *find_kind(struct record_index *x, const char *name)
{
	size_t i = 0;

	while (i < ARRAY_LEN(kinds) && strcmp(kinds[i], name) != 0)
		i++;
	assert(i < ARRAY_LEN(kinds));
	return &x->kind[i];
}

void record_index_await(struct record_index *x, const char *kind, enum record_index_need need,
                        void (*ready)(void *arg, int code, const char *why), void *arg)
{
	const struct reader r = { .kind = find_kind(x, kind), .need = need, .ready = ready, .arg = arg };

	ask_journal(x, JOURNAL_MS / 2, admit_reader, mem_copy(&r, sizeof r));
}

bool record_index_is_starting(struct record_index *x, const char *kind)
{
	return find_kind(x, kind)->scanned_ms == 0;
}

const struct records *record_index_of(struct record_index *x, const char *kind)
{
	return &find_kind(x, kind)->records;
}

void record_index_invalidate(struct record_index *x)
{
	for (struct kind *k = x->kind; k < x->kind + ARRAY_LEN(kinds); k++) {
		k->complete = false;
		k->scans_wanted = next_scan(k);
	}
	advance(x);
}

struct record_index *record_index_open(const struct record_index_options *o)
{
	struct record_index *x = mem_new(sizeof *x);

	x->o = *o;
	uv_timer_init(o->loop, &x->timer);
	x->timer.data = x;
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
		struct kind *k = &x->kind[i];

		*k = (struct kind){ .x = x, .name = kinds[i], .scans_wanted = 1 };
		submit(k, (struct pool_task){ .work = index_task_load, .done = on_loaded }, &k->records, 0);
	}
	return x;
}

void record_index_stop(struct record_index *x)
{
	x->stopped = true;
	uv_close((uv_handle_t *)&x->timer, NULL);
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		fail_readers(&x->kind[i], DDB_EXIT_UNAVAILABLE, "the agent is stopping");
	advance(x);
}

void record_index_free(struct record_index *x)
{
	if (x == NULL)
		return;
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		records_fini(&x->kind[i].records);
	buf_fini(&x->names);
	free(x);
}
