#include "push/round.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/mem.h"
#include "format/gap.h"
#include "format/intent.h"
#include "format/workers.h"
#include "push/resolve.h"
#include "run/control_plane.h"

#define KEPT_US (36 * 86400000000ull) /* longer than any retention period */

/* --- the tables --------------------------------------------------------------------------------------------------- */

void round_init(struct round *r, struct archive *a)
{
	*r = (struct round){ .a = a };
	sem_init(&r->large, 0, PUSH_LARGE_AT_ONCE);
}

void round_forget(struct round_table *t)
{
	if (t->begun)
		push_end(&t->p);
	t->begun = false;
	buf_clear(&t->checkpoint);
}

static void remove_table(struct round *r, struct round_table *t)
{
	round_forget(t);
	HASH_DEL(r->tables, t);
	buf_fini(&t->checkpoint);
	free(t->name);
	free(t);
}

void round_fini(struct round *r)
{
	struct round_table *t, *next;

	HASH_ITER(hh, r->tables, t, next)
		remove_table(r, t);
	sem_destroy(&r->large);
	buf_fini(&r->checkpoint);
	free(r->time);
}

struct round_table *round_find(const struct round *r, uint64_t id)
{
	struct round_table *t;

	HASH_FIND(hh, r->tables, &id, sizeof id, t);
	return t;
}

static int list_table(void *arg, const char *name, uint64_t id)
{
	struct round *r = arg;
	struct round_table *t = round_find(r, id);

	if (t == NULL) {
		t = mem_new(sizeof *t);
		*t = (struct round_table){ .id = id, .name = mem_str(name), .confirmed_ms = clock_ms() };
		HASH_ADD(hh, r->tables, id, sizeof t->id, t);
	}
	t->listed = true;
	return 0;
}

int round_list(struct round *r)
{
	struct round_table *t, *next;
	int code;

	for (t = r->tables; t != NULL; t = t->hh.next)
		t->listed = t->confirmed = false;
	code = r->progress != NULL ? control_plane_follow(r->a, list_table, r)
	                           : control_plane_followed_tables(r->a, list_table, r);
	HASH_ITER(hh, r->tables, t, next)
		if (code == 0 && !t->listed)
			remove_table(r, t);
	return code;
}

/* --- what the archive has ----------------------------------------------------------------------------------------- */

/* A directory is cheap to read, and one in the home has no heartbeat that would show a reset of the cluster. */
static bool has_checkpoint(const struct round *r)
{
	return r->a->dir == NULL;
}

static struct restorable_time shared_time(const struct round *r, uint64_t table)
{
	for (size_t i = 0; i < r->times; i++)
		if (r->time[i].table == table)
			return r->time[i];
	return (struct restorable_time){ .table = table };
}

static int load_times(struct round *r)
{
	struct restorable_time *v;
	size_t n;
	int code = restorable_time_get(r->a, &v, &n);

	if (code != 0)
		return code;
	free(r->time);
	r->time = v;
	r->times = n;
	r->last = 0;
	return 0;
}

/* An earlier version may have continued the archive, and left the checkpoint as it was. */
static void take_checkpoint(struct round *r, struct bytes raw)
{
	struct checkpoint k;
	struct round_table *t = checkpoint_decode(raw, &k) ? round_find(r, k.table) : NULL;
	uint64_t slots = 0;

	for (size_t i = 0; i < k.chains; i++)
		slots += k.chain[i].next;
	if (t != NULL && t->checkpoint.n == 0 && slots >= shared_time(r, t->id).slots)
		buf_bytes(&t->checkpoint, raw);
	free(k.chain);
}

int round_load(struct round *r)
{
	int code = load_times(r);

	for (struct round_table *t = r->tables; t != NULL; t = t->hh.next) {
		round_forget(t);
		t->confirmed = false;
	}
	buf_clear(&r->checkpoint);
	if (code == 0 && has_checkpoint(r))
		code = checkpoint_get(r->a, &r->checkpoint);
	for (struct cur c = cur_of(buf_view(&r->checkpoint)); !c.bad && !cur_done(&c);)
		take_checkpoint(r, cur_lenbytes(&c));
	return code;
}

/* --- steps -------------------------------------------------------------------------------------------------------- */

struct steps {
	struct round_table **table;
	void (*step)(struct archive *own, struct round_table *t, void *arg);
	void *arg;
};

static int take_step(struct archive *own, size_t i, void *arg)
{
	const struct steps *s = arg;

	s->step(own, s->table[i], s->arg);
	return 0;
}

void round_each(struct round *r, size_t at_once, void (*step)(struct archive *own, struct round_table *t, void *arg),
                void *arg)
{
	struct steps s = { NULL, step, arg };
	size_t n = 0;

	for (struct round_table *t = r->tables; t != NULL; t = t->hh.next)
		if (t->listed)
			MEM_PUSH(s.table, n, t);
	workers_run(r->a, n, at_once, take_step, &s);
	free(s.table);
}

static int begin_table(struct round *r, struct archive *own, struct round_table *t)
{
	struct checkpoint k;
	int code;

	t->begun = t->p.log_only = true;
	t->p.large = &r->large;
	t->p.progress = r->progress;
	t->p.leaves_no_ops = r->leaves_no_ops;
	code = checkpoint_decode(buf_view(&t->checkpoint), &k) ? push_resume(own, t->name, &k, &t->p)
	                                                       : push_begin(own, t->name, &t->p);
	free(k.chain);
	if (code != 0 || t->p.location.table.id == t->id)
		return code;
	return archive_error(own, DDB_EXIT_NEGATIVE, "table %s was deleted and created again", t->name);
}

void round_push(struct round *r, struct archive *own, struct round_table *t, uint64_t wanted)
{
	uint64_t shared = shared_time(r, t->id).time;
	int code;

	if (t->failures == 0)
		t->failing_ms = clock_ms();
	code = t->begun ? 0 : begin_table(r, own, t);
	t->p.announced = MAX(t->p.announced, MAX(t->p.published, shared));
	t->p.wanted = wanted;
	round_note(t, code == 0 ? push_run(own, &t->p) : code);
}

void round_note(struct round_table *t, int code)
{
	const struct push *p = &t->p;

	t->code = code;
	t->failures = code != 0 ? t->failures + 1 : 0;
	t->confirmed = code == 0 && p->confirmed > 0;
	buf_clear(&t->checkpoint);
	if (code != 0)
		round_forget(t); /* the table may be gone, or have other partitions */
	else
		t->since = gap_matters_since(&p->location.table);
	if (!t->confirmed)
		return;
	t->confirmed_ms = clock_ms();
	t->restorable_time = p->restorable_time;
	t->slots = push_slots(p);
	checkpoint_encode(&t->checkpoint, &(struct checkpoint){ t->id, p->version, p->published, p->floor, p->chain,
	                                                        p->location.parts });
}

uint64_t round_newest(const struct round *r)
{
	uint64_t time = 0;

	for (const struct round_table *t = r->tables; t != NULL; t = t->hh.next)
		if (t->begun)
			time = MAX(time, push_newest(&t->p));
	return time;
}

/* --- intents ------------------------------------------------------------------------------------------------------ */

int round_resolve(struct round *r, bool *found)
{
	struct resolve_table *v = NULL;
	size_t n = 0;
	int code;

	for (struct round_table *t = r->tables; t != NULL; t = t->hh.next)
		if (t->listed)
			MEM_PUSH(v, n, (struct resolve_table){ t->id, t->begun ? &t->p : NULL });
	code = resolve_across(r->a, v, n, found);
	free(v);
	return code;
}

static void only_begin(struct archive *own, struct round_table *t, void *arg)
{
	if (begin_table(arg, own, t) != 0)
		round_forget(t);
}

/* The checkpoint lacks what this process has just archived, so it would prove too little. */
int round_resolve_once(struct archive *a)
{
	struct intent *intent;
	struct round r;
	size_t intents;
	int code = intent_list(a, &intent, &intents);

	free(intent);
	round_init(&r, a);
	if (code == 0 && intents > 0 && control_plane_is_up(a) && round_list(&r) == 0) {
		round_each(&r, PUSH_AT_ONCE, only_begin, &r);
		code = round_resolve(&r, NULL);
	}
	round_fini(&r);
	return code;
}

/* --- publishing --------------------------------------------------------------------------------------------------- */

/* Returns true if the archive has this checkpoint already. */
static bool make_checkpoint(const struct round *r, struct buf *all)
{
	for (const struct round_table *t = r->tables; t != NULL && all->n < OBJECT_DATA_BYTES; t = t->hh.next)
		if (t->checkpoint.n > 0)
			buf_lenbytes(all, buf_view(&t->checkpoint));
	return bytes_eq(buf_view(all), buf_view(&r->checkpoint));
}

bool round_is_idle(const struct round *r)
{
	struct buf all = { 0 };
	bool idle = has_checkpoint(r) && make_checkpoint(r, &all);

	for (const struct round_table *t = r->tables; t != NULL; t = t->hh.next)
		idle &= t->confirmed && !t->p.retracted;
	buf_fini(&all);
	return idle;
}

static int publish_checkpoint(struct round *r)
{
	struct buf all = { 0 };
	int code = make_checkpoint(r, &all) ? 0 : checkpoint_put(r->a, buf_view(&all));

	if (code == 0)
		buf_set(&r->checkpoint, buf_view(&all));
	buf_fini(&all);
	return code;
}

/* Another process may have advanced or retracted a time, so its object is read before it is replaced. */
static int find_published(struct round *r, bool alone, struct latest_names *old)
{
	int code;

	if (alone && r->last > 0) {
		MEM_PUSH(old->v, old->n, r->last);
		return 0;
	}
	code = latest_list(r->a, RESTORABLE_TIME_KIND, old);
	return code == 0 && old->n > 0 && old->v[old->n - 1] != r->last ? load_times(r) : code;
}

/*
 * Was the table's recovery turned on again after that time, with a gap in between?  That this process has not confirmed
 * the table yet is no proof: a split or an old lock also causes that.  Nor is the date alone, which is a router's.
 */
static bool begins_again(const struct round *r, const struct round_table *t, uint64_t time)
{
	return t->begun && !r->a->archives_all && t->since > time && push_awaits_snapshots(&t->p);
}

/*
 * A table that was dropped, has lost its recovery, or awaits the snapshots with which that begins again, must not hold
 * the common time of the others back.  An old time moves to its table's own object, because the clock may be wrong.
 */
static void release_times(struct round *r)
{
	uint64_t now = clock_wall_us();
	size_t n = 0;

	for (size_t i = 0; i < r->times; i++) {
		struct restorable_time w = r->time[i];
		const struct round_table *t = round_find(r, w.table);

		w.followed &= t != NULL && t->listed && !begins_again(r, t, w.time);
		if (t != NULL || w.time + KEPT_US > now || push_retire(r->a, w.table, w.time) != 0)
			r->time[n++] = w;
	}
	r->times = n;
}

static void set_time(struct restorable_time *w, struct round_table *t)
{
	if (t->restorable_time >= w->time || t->p.retracted) {
		w->time = t->restorable_time;
		w->slots = t->slots;
	}
	w->followed = true;
	t->p.retracted = false;
}

/* The name is chosen first.  So if the process stalls, it does not supersede what others publish meanwhile. */
static int publish_times(struct round *r, bool alone)
{
	uint64_t name = clock_wall_us();
	struct latest_names old = { .n = 0 };
	int code = find_published(r, alone, &old);

	if (code == 0) {
		release_times(r);
		for (struct round_table *t = r->tables; t != NULL; t = t->hh.next)
			if (t->confirmed)
				set_time(restorable_time_entry(&r->time, &r->times, t->id), t);
	}
	if (code == 0 && r->times > 0) {
		code = restorable_time_replace(r->a, r->time, r->times, &old, &name);
		r->last = code == 0 ? name : 0;
	}
	free(old.v);
	return code;
}

int round_publish(struct round *r, bool alone)
{
	int code = has_checkpoint(r) ? publish_checkpoint(r) : 0;
	uint64_t slots = 0;

	if (code == 0 && (r->tables != NULL || r->times > 0))
		code = publish_times(r, alone);
	for (const struct round_table *t = r->tables; t != NULL; t = t->hh.next)
		slots += t->slots;
	if (code == 0 && slots != r->slots) {
		r->slots = slots;
	}
	return code;
}
