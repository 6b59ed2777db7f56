/*
 * A split moves no rows: parent and child each own a key range of the same space.  Their system rows would have the
 * same keys, so those of the child get a space of their own.
 */
#include <stdlib.h>

#include "base/mem.h"
#include "disk/lsm/lsm_impl.h"
#include "store/system_row.h"

static void push_row(struct store_batch *b, struct bytes key, struct bytes row)
{
	MEM_PUSH(b->rows, b->n, (struct store_row){ .key = key, .row = row });
}

/* All rows reach a memtable this way. */
static void add_rows(struct lsm *s, struct lsm_memtable *to, uint32_t space, struct store_batch *b)
{
	lsm_tombstones_add(s, space, b);
	memtable_add(to->rows, space, b);
}

static void add_to_memtable(struct lsm *s, uint32_t space, struct store_batch *b)
{
	store_batch_point(b);
	if (b->n > 0)
		add_rows(s, s->active, space, b);
	free(b->rows);
	buf_fini(&b->memory);
}

void lsm_add(struct lsm *s, const struct lsm_group *k, struct store_batch *b)
{
	struct store_batch system = { .group = b->group };
	size_t n = 0, kept = 0;

	if (k->share == NULL || k->share->system_space == k->space) {
		add_rows(s, *lsm_active(s, k->group), k->space, b);
		return;
	}
	for (; n < b->n; n++) {
		struct store_row r = b->rows[n];

		if (system_row_is(r.key)) {
			buf_bytes(&system.memory, r.key);
			buf_bytes(&system.memory, r.row);
			push_row(&system, r.key, r.row);
		} else {
			b->rows[kept++] = r;
		}
	}
	b->n = kept;
	add_to_memtable(s, k->share->system_space, &system);
	add_rows(s, s->active, k->space, b);
}

/*
 * Numbers in the keys of system rows are small.  So the rows of a kind follow one another, and no item comes between
 * them.  If damage hides some, their range is added to `lost`.
 */
static void copy_kind(struct lsm *s, const struct lsm_group *k, struct system_key first, struct store_batch *to,
                      struct holes **lost)
{
	struct system_key end = system_row_end((enum system_row_kind)first.p[1]);
	struct store_cursor *c = lsm_seek(s, k->group, system_row_view(&first), system_row_view(&end), false);
	struct bytes key, row;
	uint64_t of;

	while (lsm_next(c, &key, &row) && system_row_kind(key, &of) == (enum system_row_kind)first.p[1]) {
		buf_bytes(&to->memory, key);
		buf_bytes(&to->memory, row);
		push_row(to, key, row);
	}
	if (lsm_damaged(c))
		holes_add(lost, (struct hole){ system_row_view(&first), system_row_view(&end) });
	lsm_cursor_close(c);
}

/*
 * Copies the system rows that the child needs from the start: its indexes, its horizon, its parents and, in a global
 * index, how far it has applied the changes of each partition of the table.
 */
static void inherit(struct lsm *s, const struct lsm_group *k, uint32_t system_space, struct holes **lost)
{
	struct store_batch b = { .group = k->group };

	copy_kind(s, k, system_row_source(0), &b, lost);
	copy_kind(s, k, system_row_horizon(), &b, lost);
	copy_kind(s, k, system_row_indexes(), &b, lost);
	copy_kind(s, k, system_row_parent(0), &b, lost);
	lsm_unshare_memtable(s, k->group);
	add_to_memtable(s, system_space, &b);
}

/* Until the rows are counted, each group is taken to have half of them. */
static void halve(struct store_meta *a, struct store_meta *b)
{
	a->estimated = true;
	store_counted(b, a);
	b->rows = a->rows / 2;
	b->bytes = a->bytes / 2;
	a->rows -= b->rows;
	a->bytes -= b->bytes;
	for (size_t i = 0; i < STORE_LOCALS_MAX; i++) {
		b->local[i].rows = a->local[i].rows / 2;
		b->local[i].bytes = a->local[i].bytes / 2;
		a->local[i].rows -= b->local[i].rows;
		a->local[i].bytes -= b->local[i].bytes;
	}
}

void lsm_split(struct lsm *s, struct lsm_group *k, const struct store_batch *b, struct bytes at)
{
	struct share *old = k->share, left = { .space = k->space, .system_space = k->space }, right;
	struct lsm_group *child;

	if (old != NULL)
		left = *old;
	left.counted = false;
	right = left;
	right.system_space = s->next_space;
	right.low = left.high = at;
	if (b->child != 0) {
		s->next_space++;
		child = lsm_group_get(s, b->child);
		child->holes = holes_hold(k->holes);
		holes_remove(&child->holes, (struct hole){ .until = at });
		inherit(s, k, right.system_space, &child->holes);
		s->damage.changed |= child->holes != NULL;
		child->space = k->space;
		child->share = share_new(&right);
		child->meta = b->child_meta;
		halve(&k->meta, &child->meta);
		lsm_set_dirty(s, child, true);
		s->uncounted++;
	}
	lsm_damage_close_holes(s, k, (struct hole){ .from = at });
	k->share = share_new(&left);
	share_drop(old);
	free(k->baseline);
	k->baseline = NULL;
	s->uncounted++;
}

void lsm_empty(void *ctx, uint64_t group)
{
	const struct system_key kinds[] = {
		system_row_source(0), system_row_backfill(0), system_row_indexes(),
		system_row_outbox(0), system_row_parent(0),   system_row_split(0),
	};
	struct lsm *s = ctx;
	struct lsm_group *k = lsm_group_find(s, group);
	struct store_batch b = { .group = group };
	struct holes *lost = NULL;

	if (k == NULL || k->space == 0)
		return;
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		copy_kind(s, k, kinds[i], &b, &lost);
	lsm_unshare_memtable(s, group);
	lsm_abandon_space(s, k);
	k->space = s->next_space++;
	k->holes = lost;
	s->damage.changed |= lost != NULL;
	add_to_memtable(s, k->space, &b);
	store_counted(&k->meta, &(struct store_meta){ 0 });
	lsm_set_dirty(s, k, true);
	s->emptied = true;
}

/* --- counting ----------------------------------------------------------------------------------------------------- */

/*
 * After a split, the worker counts each group's rows in the runs.  The baseline is what meta said when the newest run
 * was frozen, so count minus baseline is the error of the estimate.  Later changes are counted exactly, so the error
 * stays the same and can be corrected at any time.
 */
static bool is_uncounted(const struct lsm_group *k)
{
	return k->share != NULL && !k->share->counted;
}

void lsm_count_again(struct lsm *s, struct lsm_group *k)
{
	struct share *old = k->share, share = { .space = k->space, .system_space = k->space };

	if (old != NULL)
		share = *old;
	share.counted = false;
	k->share = share_new(&share);
	share_drop(old);
	free(k->baseline);
	k->baseline = NULL;
	k->meta.estimated = true;
	s->uncounted++;
	lsm_set_dirty(s, k, true);
	lsm_flush_soon(s);
}

void lsm_count_baseline(struct lsm *s)
{
	s->uncounted = 0;
	for (struct lsm_group *k = s->groups; k != NULL; k = k->hh.next) {
		if (!is_uncounted(k))
			continue;
		free(k->baseline);
		k->baseline = mem_copy(&k->meta, sizeof k->meta);
		s->uncounted++;
	}
}

bool lsm_count(struct lsm *s)
{
	const struct lsm_view *v = s->view;
	struct lsm_group *k = s->groups;
	struct buf from = { 0 }, until = { 0 };
	struct lsm_job *job;

	while (k != NULL && (!is_uncounted(k) || k->baseline == NULL || k->holes != NULL))
		k = k->hh.next;
	if (k == NULL || v->nfrozen > 0 || s->damage.suspects.n > 0)
		return false;
	job = lsm_job_new(LSM_JOB_COUNT);
	job->group = k->group;
	job->share = mem_new(sizeof *job->share);
	job->share[0] = share_hold(k->share);
	job->nshares = 1;
	job->baseline = *k->baseline;
	run_key(&from, k->space, k->share->low);
	run_key(&until, k->space + (k->share->high.n == 0), k->share->high);
	job->from = bytes_copy(buf_view(&from));
	job->until = bytes_copy(buf_view(&until));
	buf_fini(&from);
	buf_fini(&until);
	lsm_job_add_layers(job, lsm_view_layers(v, false), job->from, job->until);
	job->view = s->view;
	job->view->refs++;
	s->compacting = true;
	lsm_submit(s, job);
	return true;
}

static void add_counts(struct store_meta *m, const struct store_meta *come, const struct store_meta *gone)
{
	store_count(m, &(struct store_worth){ .rows = come->rows, .bytes = come->bytes },
	            &(struct store_worth){ .rows = gone->rows, .bytes = gone->bytes });
	for (size_t i = 0; i < STORE_LOCALS_MAX; i++) {
		const struct store_local *a = &come->local[i], *b = &gone->local[i];

		if (a->index != 0)
			store_count(m, &(struct store_worth){ a->rows, a->bytes, a->index, false },
			            &(struct store_worth){ .local = a->index });
		if (b->index != 0)
			store_count(m, &(struct store_worth){ .local = b->index },
			            &(struct store_worth){ b->rows, b->bytes, b->index, false });
	}
}

void lsm_counted(struct lsm *s, struct lsm_job *job)
{
	struct lsm_group *k = lsm_group_find(s, job->group);
	struct share share;

	s->compacting = false;
	if (k == NULL || k->share != job->share[0] || k->baseline == NULL)
		return; /* the group was split, dropped or replaced meanwhile */
	add_counts(&k->meta, &job->meta, &job->baseline);
	k->meta.estimated = false;
	share = *k->share;
	share.counted = true;
	k->share = share_new(&share);
	share_drop(job->share[0]); /* the reference that k had */
	free(k->baseline);
	k->baseline = NULL;
	lsm_set_dirty(s, k, true);
}
