#include "store_mem_impl.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/ddb-node/store/change_log_id.h"
#include "cmd/ddb-node/store/retained_id.h"
#include "base/mem.h"

enum job_kind { APPLY, CHECKPOINT, INSTALL_BEGIN, INSTALL_ROWS, INSTALL_END, INSTALL_ABORT, DROP, FAILED };

struct job {
	struct job *next;
	enum job_kind kind;
	struct group *g;
	uint32_t life;
	struct store_batch *batch;               /* APPLY, INSTALL_ROWS */
	struct store_meta meta;                  /* INSTALL_END; out: what is reported */
	struct holes *holes;                     /* INSTALL_END */
	uint64_t slot;                           /* out, CHECKPOINT */
	struct group *child;                     /* out, APPLY: it got rows by a split, */
	struct store_meta child_meta;            /* and this is what its store says */
	bool report;                             /* out: to be reported */
	size_t bytes;
};

static void push(struct job_list *l, struct job *job)
{
	job->next = NULL;
	*l->end = job;
	l->end = &job->next;
	l->n++;
}

static struct job *pop(struct job_list *l)
{
	struct job *job = l->first;

	if (job == NULL)
		return NULL;
	l->first = job->next;
	if (l->first == NULL)
		l->end = &l->first;
	l->n--;
	return job;
}

static void batch_free(struct store_batch *b)
{
	if (b == NULL)
		return;
	free(b->rows);
	buf_fini(&b->memory);
	free(b);
}

static void job_free(struct job *job)
{
	batch_free(job->batch);
	holes_drop(job->holes);
	free(job);
}

struct group *store_mem_find(const struct store_mem *m, uint64_t group)
{
	struct group *g;

	BY_ID_FIND(m->groups, group, g);
	return g;
}

/* Groups stay, empty, once they were named: cursors and jobs point to them. */
static struct group *find_or_add(struct store_mem *m, uint64_t group)
{
	struct group *g = store_mem_find(m, group);

	if (g == NULL) {
		g = mem_new(sizeof *g);
		g->group = group;
		BY_ID_ADD(m->groups, group, g);
	}
	return g;
}

/* --- states ------------------------------------------------------------------------------------------------------ */

static void state_clear(struct state *s)
{
	rowtree_release(s->root);
	rowtree_release(s->remains);
	holes_drop(s->holes);
	holes_drop(s->inherited);
	*s = (struct state){ 0 };
}

/* Keeps states[from .. from + n). */
static void keep_states(struct group *g, unsigned from, unsigned n)
{
	assert(from + n <= g->n);
	for (unsigned i = 0; i < g->n; i++)
		if (i < from || i >= from + n)
			state_clear(&g->states[i]);
	if (n > 0)
		memmove(g->states, g->states + from, n * sizeof *g->states);
	if (from + n < g->n || n == 0) { /* these rows may never have been written now */
		rowtree_release(g->former);
		g->former = NULL;
	}
	g->n = n;
	g->since = n > 0 ? n - 1 : 0;
	rowtree_release(g->deleted);
	g->deleted = NULL;
}

static void add_state(struct group *g, struct state s)
{
	if (g->n == g->cap) {
		g->cap = g->cap > 0 ? g->cap * 2 : 8;
		g->states = mem_resize(g->states, g->cap * sizeof *g->states);
	}
	g->states[g->n++] = s;
}

struct state store_mem_hold(const struct state *s)
{
	rowtree_hold(s->root);
	rowtree_hold(s->remains);
	holes_hold(s->holes);
	holes_hold(s->inherited);
	return *s;
}

void store_mem_push(struct store_mem *m, struct group *g)
{
	add_state(g, store_mem_hold(store_mem_last(g)));
	store_mem_last(g)->number = ++m->transactions;
}

static void make_durable(struct group *g)
{
	keep_states(g, g->n - 1, 1);
	if (g->parent != NULL && g->parent->n > 0)       /* one change of the manifest has both */
		keep_states(g->parent, g->parent->n - 1, 1);
	g->parent = NULL;
}

static bool has_job(const struct job_list *l, const struct group *g)
{
	for (const struct job *job = l->first; job != NULL; job = job->next)
		if (job->g == g)
			return true;
	return false;
}

bool store_mem_settle(struct store_mem *m, struct group *g)
{
	if (m->dead || has_job(&m->queue, g) || has_job(&m->done, g))
		return false;
	make_durable(g);
	return true;
}

static void catch_up(struct group *g)
{
	state_clear(&g->before);
	g->behind = false;
}

static void want(struct store_mem *m, struct group *g, bool wanted)
{
	if (g->wanted == wanted)
		return;
	g->wanted = wanted;
	if (wanted)
		TAILQ_INSERT_TAIL(&m->wanted, g, wants);
	else
		TAILQ_REMOVE(&m->wanted, g, wants);
}

static int by_id(const void *a, const void *b)
{
	const struct group *const *x = a, *const *y = b;

	return (*x)->group < (*y)->group ? -1 : (*x)->group > (*y)->group;
}

/* In the order of ids, so that it does not depend on the hash table. */
struct group **store_mem_sorted(const struct store_mem *m, size_t *n)
{
	struct group **all = mem_new(HASH_COUNT(m->groups) * sizeof *all), *g, *after;

	*n = 0;
	HASH_ITER(hh, m->groups, g, after)
		all[(*n)++] = g;
	if (*n > 0)
		qsort(all, *n, sizeof *all, by_id);
	return all;
}

/* --- submitting -------------------------------------------------------------------------------------------------- */

static struct job *submit(struct store_mem *m, enum job_kind kind, uint64_t group)
{
	struct job *job = mem_new(sizeof *job);

	job->kind = kind;
	job->g = find_or_add(m, group);
	job->life = job->g->life;
	push(&m->queue, job);
	return job;
}

static void submit_batch(struct store_mem *m, enum job_kind kind, struct store_batch *b)
{
	struct job *job = submit(m, kind, b->group);

	for (size_t i = 1; i < b->n; i++)
		assert(bytes_cmp(b->rows[i - 1].key, b->rows[i].key) < 0);
	job->batch = b;
	job->bytes = b->memory.n + b->n * sizeof *b->rows;
	m->queued += job->bytes;
}

static void apply(void *ctx, struct store_batch *b)
{
	submit_batch(ctx, APPLY, b);
}

static void checkpoint(void *ctx, uint64_t group)
{
	submit(ctx, CHECKPOINT, group);
}

static void install_begin(void *ctx, uint64_t group)
{
	submit(ctx, INSTALL_BEGIN, group);
}

static void install_rows(void *ctx, struct store_batch *b)
{
	((struct store_mem *)ctx)->install_bytes += b->memory.n;
	submit_batch(ctx, INSTALL_ROWS, b);
}

static uint64_t install_backlog(void *ctx)
{
	return ((struct store_mem *)ctx)->install_bytes;
}

static void install_holes(void *ctx, uint64_t group, const struct holes *holes)
{
	find_or_add(ctx, group)->install_holes = holes_hold(holes);
}

static void install_end(void *ctx, uint64_t group, const struct store_meta *to)
{
	struct job *job = submit(ctx, INSTALL_END, group);

	job->meta = *to;
	job->holes = job->g->install_holes;
	job->g->install_holes = NULL;
}

static void install_abort(void *ctx, uint64_t group)
{
	submit(ctx, INSTALL_ABORT, group);
}

static void drop(void *ctx, uint64_t group)
{
	struct group *g = find_or_add(ctx, group);

	g->there = false;
	g->reported = (struct store_meta){ 0 };
	catch_up(g);
	g->life++;
	submit(ctx, DROP, group);
}

static void empty(void *ctx, uint64_t group)
{
	struct group *g = find_or_add(ctx, group);
	struct bytes nowhere = BYTES_LIT("\xff");
	struct rowtree *all;

	if (g->n == 0)
		return;
	all = store_mem_last(g)->root;
	store_mem_last(g)->root = rowtree_cut(all, nowhere, nowhere, false);
	rowtree_release(all);
	rowtree_count(store_mem_last(g)->root, &store_mem_last(g)->meta);
	store_counted(&g->reported, &store_mem_last(g)->meta);
}

/* --- carrying out ------------------------------------------------------------------------------------------------ */

static void write_rows(struct state *s, const struct store_batch *b)
{
	for (size_t i = 0; i < b->n; i++) {
		const struct store_was *was = &b->rows[i].was;
		struct rowtree_change c;

		s->root = rowtree_put(s->root, b->rows[i].key, b->rows[i].row, &c);
		if (s->holes != NULL)
			s->remains = rowtree_put(s->remains, b->rows[i].key, b->rows[i].row, &(struct rowtree_change){ 0 });
		assert(!was->known || (was->item == (c.gone.rows > 0) && was->bytes == c.gone.bytes));
		store_count(&s->meta, &c.come, &c.gone);
	}
}

static void split(struct store_mem *m, struct job *job, struct state *s)
{
	const struct store_batch *b = job->batch;
	struct rowtree *all = s->root;

	if (b->child != 0) {
		struct group *child = find_or_add(m, b->child);
		struct state born = { .root = rowtree_cut(all, b->split, BYTES_NONE, true), .meta = b->child_meta, .number = s->number };

		rowtree_count(born.root, &born.meta);
		keep_states(child, 0, 0);
		add_state(child, born);
		child->parent = job->g;
		child->birth = b->meta.applied;
		job->child = child;
		job->child_meta = born.meta;
	}
	store_mem_holes_split(s, job->child != NULL ? store_mem_last(job->child) : NULL, b->split);
	s->root = rowtree_cut(all, BYTES_NONE, b->split, false);
	rowtree_release(all);
	rowtree_count(s->root, &s->meta);
}

static void note_deletes(struct group *g, const struct store_batch *b)
{
	struct rowtree_change unused;

	for (size_t i = 0; i < b->n; i++)
		if (b->rows[i].row.n == 0)
			g->deleted = rowtree_put(g->deleted, b->rows[i].key, BYTES_LIT("-"), &unused);
}

static void note_former(struct group *g, const struct store_batch *b)
{
	for (size_t i = 0; i < b->n; i++) {
		const struct rowtree *old = rowtree_find(store_mem_last(g)->root, b->rows[i].key);

		if (old != NULL)
			g->former = rowtree_put(g->former, b->rows[i].key, rowtree_row(old), &(struct rowtree_change){ 0 });
	}
}

static void do_apply(struct store_mem *m, struct job *job)
{
	struct group *g = job->g;
	struct state s = { .number = ++m->transactions };

	if (g->n == 0)
		add_state(g, s);                 /* the file is made first, durably */
	note_former(g, job->batch);
	s = store_mem_hold(store_mem_last(g));
	s.number = m->transactions;
	s.meta = job->batch->meta;
	store_counted(&s.meta, &store_mem_last(g)->meta);
	write_rows(&s, job->batch);
	note_deletes(g, job->batch);
	if (job->batch->split.n > 0)
		split(m, job, &s);
	add_state(g, s);
	g->since++;
	job->meta = s.meta;
	job->report = true;
}

static void report_checkpoint(struct store_mem *m, struct group *g, uint64_t slot)
{
	struct job *job = mem_new(sizeof *job);

	job->kind = CHECKPOINT;
	job->g = g;
	job->life = g->working_life;
	job->slot = slot;
	job->report = true;
	push(&m->done, job);
}

static void retain(struct store_mem *m, struct group *g)
{
	struct store store = store_mem_store(m);
	struct group *old = find_or_add(m, retained_id(g->group, store_retained(&store, g->group)));

	add_state(old, store_mem_hold(store_mem_last(g)));
	old->there = true;
	old->reported = store_mem_last(old)->meta;
}

static void drop_needless_retained(struct store_mem *m, const struct group *g)
{
	struct group *old;

	if (g->damaged || (g->n > 0 && g->states[0].holes != NULL) || change_log_id_group(g->group) > 0)
		return;
	for (uint32_t i = 0; (old = store_mem_find(m, retained_id(g->group, i))) != NULL; i++) {
		keep_states(old, 0, 0);
		old->there = false;
	}
}

static void do_checkpoint(struct store_mem *m, struct group *g)
{
	uint64_t slot = 0;

	if (g->snapshots > 0) {
		want(m, g, true);
		return;
	}
	want(m, g, false);
	if (g->n > 0) {
		slot = store_mem_last(g)->meta.applied;
		make_durable(g);
	}
	drop_needless_retained(m, g);
	report_checkpoint(m, g, slot);
}

static void abort_install(struct group *g)
{
	state_clear(&g->install);
	g->installing = false;
}

/* What the group's store had is durable before it goes. */
static void leave_children(struct store_mem *m, const struct group *g)
{
	for (struct group *c = m->groups; c != NULL; c = c->hh.next)
		if (c->parent == g)
			c->parent = NULL;
}

static void do_install_end(struct store_mem *m, struct job *job)
{
	struct group *g = job->g;
	struct state s = g->install;

	if (!g->installing)
		return;
	g->installing = false;
	g->install = (struct state){ 0 };
	store_counted(&job->meta, &s.meta);
	job->report = true;
	s.meta = job->meta;
	if (job->holes != NULL) {
		s.holes = holes_hold(job->holes);
		s.inherited = holes_hold(job->holes);
		s.remains = rowtree_hold(s.root);
	}
	if (g->n > 0 && holes_exceed(job->holes, store_mem_last(g)->holes))
		retain(m, g);
	g->damaged = false;
	g->parent = NULL;
	leave_children(m, g);
	if (g->there && !g->behind) {
		g->before = store_mem_hold(store_mem_last(g));
		g->behind = true;
	}
	keep_states(g, 0, 0);
	add_state(g, s);
	drop_needless_retained(m, g);
}

static void do_drop(struct store_mem *m, struct group *g)
{
	abort_install(g);
	want(m, g, false);
	g->damaged = false;
	g->parent = NULL;
	leave_children(m, g);
	keep_states(g, 0, 0);
	drop_needless_retained(m, g);
}

static void carry_out(struct store_mem *m, struct job *job)
{
	struct group *g = job->g;

	g->working_life = job->life;
	switch (job->kind) {
	case APPLY:
		do_apply(m, job);
		break;
	case CHECKPOINT:
		do_checkpoint(m, g);             /* reports by itself */
		break;
	case INSTALL_BEGIN:
		abort_install(g);
		g->installing = true;
		break;
	case INSTALL_ROWS:
		if (g->installing)
			write_rows(&g->install, job->batch);
		break;
	case INSTALL_END:
		do_install_end(m, job);
		break;
	case INSTALL_ABORT:
		abort_install(g);
		break;
	case DROP:
		do_drop(m, g);
		break;
	case FAILED:
		assert(!"a job that nobody submits");
	}
}

static bool step_wanted(struct store_mem *m)
{
	struct group *g;

	TAILQ_FOREACH(g, &m->wanted, wants) {
		if (g->snapshots > 0)
			continue;
		do_checkpoint(m, g);
		return true;
	}
	return false;
}

bool store_mem_step(struct store_mem *m)
{
	struct job *job;

	assert(m->cursors == m->snapshots);
	if (m->dead)
		return false;
	job = pop(&m->queue);
	if (job == NULL)
		return step_wanted(m);
	if (job->kind == INSTALL_ROWS)
		m->install_bytes -= job->batch->memory.n;
	if (m->fail_next) {
		m->fail_next = false;
		m->dead = true;
		job->kind = FAILED;
		job->report = true;
	} else {
		carry_out(m, job);
	}
	batch_free(job->batch);
	job->batch = NULL;
	m->queued -= job->bytes;
	push(&m->done, job);
	if (job->kind == APPLY && m->checkpoint_every > 0 && job->g->since >= m->checkpoint_every && job->g->snapshots == 0)
		do_checkpoint(m, job->g);
	return true;
}

/* --- reporting --------------------------------------------------------------------------------------------------- */

static void report(struct store_mem *m, const struct job *job)
{
	struct group *g = job->g;

	if (job->kind == FAILED) {
		m->failed(m->failed_arg);
		return;
	}
	if (!job->report || job->life != g->life)
		return;
	if (job->kind == CHECKPOINT) {
		m->events.checkpointed(m->events.arg, g->group, job->slot);
		return;
	}
	g->there = true;
	g->reported = job->meta;
	if (job->child != NULL) {
		job->child->there = true;
		job->child->reported = job->child_meta;
	}
	if (job->kind == INSTALL_END) {
		catch_up(g);
		m->events.installed(m->events.arg, g->group, &job->meta);
	} else {
		m->events.applied(m->events.arg, g->group, &job->meta);
	}
}

void store_mem_poll(struct store_mem *m)
{
	struct job *job;
	bool any = false;

	while ((job = pop(&m->done)) != NULL) {
		any = true;
		report(m, job);
		job_free(job);
	}
	if (any)
		store_mem_miss_unblock(m);
	if (any && !m->dead && m->events.progress != NULL)
		m->events.progress(m->events.arg, m->queued);
}

size_t store_mem_waiting(const struct store_mem *m)
{
	const struct group *g;
	size_t n = m->queue.n;

	TAILQ_FOREACH(g, &m->wanted, wants)
		n += g->snapshots == 0;          /* the checkpoint has waited for them */
	return n;
}

size_t store_mem_unreported(const struct store_mem *m)
{
	return m->done.n;
}

/* --- life and death ---------------------------------------------------------------------------------------------- */

struct store_mem *store_mem_new(void)
{
	struct store_mem *m = mem_new(sizeof *m);

	m->queue.end = &m->queue.first;
	m->done.end = &m->done.first;
	TAILQ_INIT(&m->wanted);
	TAILQ_INIT(&m->waits);
	return m;
}

void store_mem_events(struct store_mem *m, const struct store_events *e, void (*failed)(void *arg), void *arg)
{
	m->events = *e;
	m->failed = failed;
	m->failed_arg = arg;
}

void store_mem_checkpoint_every(struct store_mem *m, unsigned transactions)
{
	m->checkpoint_every = transactions;
}

void store_mem_fail_next(struct store_mem *m)
{
	m->fail_next = true;
}

/*
 * A group's history loses nothing that came before what the group itself has kept.  What came later is lost as a rule, and sometimes not: the
 * number of a transaction is as good as a dice.
 */
static unsigned history_kept(const struct store_mem *m, const struct group *g)
{
	struct group *of = store_mem_find(m, change_log_id_group(g->group));
	uint64_t last_kept = of != NULL && of->n > 0 ? store_mem_last(of)->number : 0;
	unsigned kept = 0;

	while (kept < g->n - 1 && (last_kept % 4 == 0 || g->states[kept + 1].number <= last_kept))
		kept++;
	return kept;
}

void store_mem_crash(struct store_mem *m, unsigned (*keep)(void *arg, uint64_t group, unsigned n), void *arg)
{
	size_t n;
	struct group **all = store_mem_sorted(m, &n);
	struct job *job;

	while ((job = pop(&m->queue)) != NULL || (job = pop(&m->done)) != NULL)
		job_free(job);
	for (size_t i = 0; i < n; i++) {
		struct group *g = all[i];

		abort_install(g);
		catch_up(g);
		want(m, g, false);
		if (keep != NULL && g->n > 1) {
			unsigned kept = change_log_id_group(g->group) > 0 ? history_kept(m, g) : keep(arg, g->group, g->n - 1);

			assert(kept <= g->n - 1);
			keep_states(g, 0, kept + 1);
		}
	}
	for (size_t i = 0; i < n; i++) {
		struct group *g = all[i];

		if (g->parent != NULL && (g->parent->n == 0 || store_mem_last(g->parent)->meta.applied < g->birth))
			keep_states(g, 0, 0);
		if (g->n == 0)
			g->parent = NULL;
		g->there = g->n > 0;
		g->reported = g->there ? store_mem_last(g)->meta : (struct store_meta){ 0 };
		g->life++;
	}
	free(all);
	store_mem_miss_crash(m);
	m->queued = m->install_bytes = 0;
	m->fail_next = m->dead = false;
	m->events = (struct store_events){ 0 };
}

struct store_mem *store_mem_copy(const struct store_mem *m)
{
	struct store_mem *copy = store_mem_new();

	copy->transactions = m->transactions;
	for (struct group *g = m->groups; g != NULL; g = g->hh.next)
		if (g->n > 0)
			add_state(find_or_add(copy, g->group), store_mem_hold(store_mem_last(g)));
	store_mem_crash(copy, NULL, NULL);
	return copy;
}

void store_mem_wipe(struct store_mem *m)
{
	struct group *g, *after;

	store_mem_crash(m, NULL, NULL);
	HASH_ITER(hh, m->groups, g, after) {
		keep_states(g, 0, 0);
		g->there = g->damaged = false;
		g->reported = (struct store_meta){ 0 };
	}
}

bool store_mem_damage(struct store_mem *m, uint64_t group)
{
	struct group *g = store_mem_find(m, group);

	if (g == NULL || !g->there)
		return false;
	g->parent = NULL;
	leave_children(m, g);
	keep_states(g, 0, 0);
	g->there = false;
	g->reported = (struct store_meta){ 0 };
	g->damaged = true;
	return true;
}

void store_mem_free(struct store_mem *m)
{
	struct group *g, *after;

	if (m == NULL)
		return;
	assert(m->cursors == 0);
	store_mem_wipe(m);
	HASH_ITER(hh, m->groups, g, after) {
		HASH_DELETE(hh, m->groups, g);
		free(g->states);
		free(g);
	}
	free(m);
}

bool store_mem_meta(const struct store_mem *m, uint64_t group, bool durable, struct store_meta *out)
{
	struct group *g = store_mem_find(m, group);

	if (g == NULL || g->n == 0)
		return false;
	*out = durable ? g->states[0].meta : store_mem_last(g)->meta;
	return true;
}

uint64_t store_mem_digest(const struct store_mem *m, uint64_t group)
{
	struct group *g = store_mem_find(m, group);

	return g != NULL && g->n > 0 ? rowtree_digest(store_mem_last(g)->root) : 0;
}

struct store store_mem_store(struct store_mem *m)
{
	static struct store_ops ops;

	ops = store_mem_readers;
	ops.apply = apply;
	ops.checkpoint = checkpoint;
	ops.install_begin = install_begin;
	ops.install_rows = install_rows;
	ops.install_backlog = install_backlog;
	ops.install_holes = install_holes;
	ops.install_end = install_end;
	ops.install_abort = install_abort;
	ops.drop = drop;
	ops.empty = empty;
	ops.mend = store_mem_holes_mend;
	return (struct store){ &ops, m };
}
