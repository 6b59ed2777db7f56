#include "disk/lsm/lsm_tombstones.h"

#include "disk/lsm/lsm_impl.h"

#define STREAK 32u        /* tombstones in a row that cost about as much as a seek */
#define SAMPLE 32u        /* one of so many is looked up in the memtables */
#define SLOW 500u         /* a read is slow if it passes so many tombstones, and more of them than rows */
#define FLUSH_DIVISOR 256 /* slow reads pay for a flush by passing one tombstone for so many bytes of a unit */

static struct bytes without_space(struct bytes key)
{
	return (struct bytes){ key.p + RUN_SPACE_BYTES, key.n - RUN_SPACE_BYTES };
}

/* A frozen memtable counts as the run that it is about to be. */
static void sample(const struct lsm *s, struct lsm_passed *p, struct bytes key)
{
	struct bytes row;

	if (memtable_get(s->active->rows, run_space(key), without_space(key), &row)) {
		p->in_memtable += SAMPLE;
	} else {
		if (p->in_runs == 0 || bytes_cmp(key, buf_view(&p->low)) < 0)
			buf_set(&p->low, key);
		if (bytes_cmp(key, buf_view(&p->high)) > 0)
			buf_set(&p->high, key);
		p->in_runs += SAMPLE;
	}
}

/* Remembers the cursor's streak, which has reached key.  True: the keys beyond it are known to have no rows either. */
static bool find_end(struct lsm *s, const struct lsm_passed *p, struct bytes key, bool reverse, struct buf *to)
{
	struct bytes first = without_space(buf_view(&p->first)), last = without_space(key);
	const struct empty_range *r = empty_ranges_add(&s->tombstones.empty, run_space(key), reverse ? last : first,
	                                               reverse ? first : last);
	struct bytes end = buf_view(reverse ? &r->low : &r->high);

	if (reverse ? bytes_eq(end, last) : end.n == last.n + 1 && bytes_starts(end, last) && end.p[last.n] == 0)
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
			buf_set(&p->first, key);
			p->streak = 0;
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

void lsm_tombstones_close(struct lsm *s, struct lsm_passed *p)
{
	if (p->tombstones >= SLOW && p->tombstones > p->rows && !s->o.look)
		after_slow_read(s, p);
	buf_fini(&p->first);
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
