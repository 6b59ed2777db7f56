#include "disk/lsm/lsm_tombstones.h"

#include "disk/lsm/lsm_impl.h"

#define STREAK 32u                    /* tombstones in a row that cost about as much as a seek */
#define SAMPLE 32u                    /* one of so many is looked up in the memtables */
#define SLOW 500u                     /* a read is slow if it passes so many tombstones, and more of them than rows */
#define STREAKS_BYTES_MAX (64u << 10) /* that one cursor notes */
#define FLUSH_DIVISOR 256 /* slow reads pay for a flush by passing one tombstone for so many bytes of a unit */

/* A frozen memtable counts as the run that it is about to be. */
static void sample(const struct lsm *s, struct lsm_passed *p, struct bytes key)
{
	struct bytes row;

	if (memtable_get(s->active->rows, run_space(key), run_short_key(key), &row)) {
		p->in_memtable += SAMPLE;
	} else {
		if (p->in_runs == 0 || bytes_cmp(key, buf_view(&p->low)) < 0)
			buf_set(&p->low, key);
		if (bytes_cmp(key, buf_view(&p->high)) > 0)
			buf_set(&p->high, key);
		p->in_runs += SAMPLE;
	}
}

static void end_streak(struct lsm_passed *p)
{
	if (p->last.n > 0 && p->streaks.n < STREAKS_BYTES_MAX) {
		buf_lenbytes(&p->streaks, buf_view(&p->first));
		buf_lenbytes(&p->streaks, buf_view(&p->last));
	}
	buf_clear(&p->last);
	p->streak = 0;
}

/* Notes that the streak has reached key.  True: it is known to go on up to `to`. */
static bool find_end(const struct lsm *s, struct lsm_passed *p, struct bytes key, bool reverse, struct buf *to)
{
	struct bytes here = run_short_key(key), end;
	const struct empty_range *r = empty_ranges_find(&s->tombstones.empty, run_space(key), here);

	buf_set(&p->last, key);
	if (r == NULL)
		return false;
	end = buf_view(reverse ? &r->low : &r->high);
	if (reverse ? bytes_eq(end, here) : end.n == here.n + 1 && bytes_starts(end, here) && end.p[here.n] == 0)
		return false;
	run_key(to, r->space, end);
	return true;
}

enum lsm_tombstone_action lsm_tombstones_meet(struct lsm *s, struct lsm_passed *p, struct bytes key, bool reverse,
                                              struct buf *to)
{
	struct lsm_tombstones *t = &s->tombstones;

	t->totals.passed++;
	p->unreported++;
	if (p->state == t->state) {
		if (++p->tombstones % SAMPLE == 0)
			sample(s, p, key);
		if (p->streak == 0 || run_space(key) != run_space(buf_view(&p->first))) {
			end_streak(p);
			buf_set(&p->first, key);
		}
		if (++p->streak % STREAK == 0 && find_end(s, p, key, reverse, to)) {
			t->totals.seeks++;
			return LSM_TOMBSTONE_SEEK;
		}
	}
	if (p->unreported < STORE_STEP_TOMBSTONES)
		return LSM_TOMBSTONE_PASS;
	p->unreported -= STORE_STEP_TOMBSTONES;
	return LSM_TOMBSTONE_REPORT;
}

/* The flush has the delay of a checkpoint, so reads cause at most one in that time. */
static void after_slow_read(struct lsm *s, struct lsm_passed *p)
{
	struct lsm_tombstones *t = &s->tombstones;

	t->in_memtable += p->in_memtable;
	if (t->in_memtable >= s->o.flush_bytes / FLUSH_DIVISOR) {
		t->in_memtable = 0;
		t->totals.flushes += !s->checkpoint_wanted;
		lsm_flush_soon(s);
	}
	if (p->in_runs >= SLOW) {
		buf_u8(&p->high, 0); /* the smallest key after it */
		lsm_compact_range(s, buf_view(&p->low), buf_view(&p->high));
	}
}

static void add_ranges(struct lsm *s, struct lsm_passed *p)
{
	struct cur list;

	end_streak(p);
	for (list = cur_of(buf_view(&p->streaks)); cur_rest(&list).n > 0;) {
		struct bytes first = cur_lenbytes(&list), last = cur_lenbytes(&list);
		bool reverse = bytes_cmp(first, last) > 0;

		empty_ranges_add(&s->tombstones.empty, run_space(first), run_short_key(reverse ? last : first),
		                 run_short_key(reverse ? first : last));
	}
}

/*
 * A read that is repeated must pass the same tombstones again.  If it skipped them, its caller would never count enough
 * of them to pause, and its wait would hold ever more blocks in memory.
 */
void lsm_tombstones_close(struct lsm *s, struct lsm_passed *p, bool missed)
{
	if (p->tombstones == 0)
		return;
	if (!missed && p->state == s->tombstones.state)
		add_ranges(s, p);
	if (!missed && p->tombstones >= SLOW && p->tombstones > p->rows && !s->o.look)
		after_slow_read(s, p);
	buf_fini(&p->first);
	buf_fini(&p->last);
	buf_fini(&p->streaks);
	buf_fini(&p->low);
	buf_fini(&p->high);
}

void lsm_tombstones_add(struct lsm *s, uint32_t space, const struct store_batch *b)
{
	s->tombstones.state++;
	empty_ranges_fill(&s->tombstones.empty, space, b->rows, b->n);
}

struct lsm_tombstone_totals lsm_tombstones_totals(const struct lsm *s)
{
	return s->tombstones.totals;
}
