#include "push/round.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/mem.h"
#include "folder/folder.h"
#include "folder/tables.h"
#include "format/workers.h"
#include "push/push_commit.h"
#include "run/control_plane.h"

/* --- the tables --------------------------------------------------------------------------------------------------- */

void round_init(struct round *r, struct archive *a)
{
	*r = (struct round){ .a = a };
	sem_init(&r->large, 0, PUSH_LARGE_AT_ONCE);
}

static void remove_table(struct round *r, struct round_table *t)
{
	push_end(&t->p);
	HASH_DEL(r->tables, t);
	free(t->name);
	free(t);
}

void round_fini(struct round *r)
{
	struct round_table *t, *next;

	HASH_ITER(hh, r->tables, t, next)
		remove_table(r, t);
	sem_destroy(&r->large);
	push_access_fini(&r->access);
	free(r->census.v);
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

static int list_tables(struct round *r)
{
	struct round_table *t, *next;
	int code;

	for (t = r->tables; t != NULL; t = t->hh.next) {
		t->listed = false;
		t->p.confirmed = 0;
	}
	code = control_plane_each(r->a, r->progress_ms != NULL ? CONTROL_PLANE_FOLLOW : CONTROL_PLANE_FOLLOWED,
	                          list_table, r);
	HASH_ITER(hh, r->tables, t, next)
		if (code == 0 && !t->listed)
			remove_table(r, t);
	return code;
}

/* The census comes before the logs, so the times of the other tables are later than a drop that it finds. */
int round_begin(struct round *r)
{
	int code = folder_refresh(r->a);

	free(r->census.v);
	r->census = (struct census){ .n = 0 };
	if (code == 0)
		code = list_tables(r);
	if (code == 0)
		code = census_take(r->a, &r->census);
	if (code == 0)
		r->access_code = push_access_stage(r->a, &r->access);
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
	int code;

	t->p.log_only = true;
	t->p.large = &r->large;
	t->p.progress_ms = r->progress_ms;
	code = push_begin(own, t->name, &t->p);
	if (code == 0 && t->p.location.table.id != t->id)
		code = archive_error(own, DDB_EXIT_NEGATIVE, "table %s was deleted and created again", t->name);
	if (code != 0)
		push_end(&t->p);
	return code;
}

void round_push(struct round *r, struct archive *own, struct round_table *t, uint64_t wanted)
{
	int code;

	if (t->failures == 0)
		t->failing_ms = clock_ms();
	code = t->p.chain != NULL ? 0 : begin_table(r, own, t);
	t->p.wanted = wanted;
	round_note(t, code == 0 ? push_stage(own, &t->p) : code);
}

void round_note(struct round_table *t, int code)
{
	t->code = code;
	t->failures += code != 0;
	if (code != 0)
		t->p.confirmed = 0;
}

uint64_t round_newest(const struct round *r)
{
	uint64_t time = 0;

	for (const struct round_table *t = r->tables; t != NULL; t = t->hh.next)
		if (t->p.chain != NULL)
			time = MAX(time, push_newest(&t->p));
	return time;
}

/* --- committing --------------------------------------------------------------------------------------------------- */

static int enter_the_rest(struct archive *a, void *arg)
{
	struct round *r = arg;
	int code = census_enter(a, &r->census);

	return code == 0 ? push_access_enter(a, &r->access) : code;
}

static void note_outcome(struct round_table *t)
{
	if (t->code == 0 && t->p.chain != NULL)
		round_note(t, t->p.outcome == CHAIN_OUTDATED ? 0 : t->p.outcome);
	if (t->code != 0)
		push_end(&t->p); /* the table may be gone, or have other partitions */
	else if (t->p.outcome == 0)
		t->failures = 0;
	if (t->p.confirmed > 0)
		t->confirmed_ms = clock_ms();
}

/* Of a table that has failed, the partitions that were reached are committed all the same. */
int round_commit(struct round *r)
{
	struct resolve proof = { .across = true };
	struct push **v = NULL;
	size_t n = 0;
	int code;

	for (struct round_table *t = r->tables; t != NULL; t = t->hh.next) {
		struct push *p = t->p.chain != NULL && t->p.outcome == 0 ? &t->p : NULL;

		if (p != NULL && (p->confirmed > 0 || p->due || push_has_staged(p)))
			MEM_PUSH(v, n, p);
		if (t->listed)
			MEM_PUSH(proof.table, proof.tables,
			         (struct resolve_table){ t->id, .p = t->code == 0 ? p : NULL });
	}
	code = resolve_prove(r->a, &proof);
	if (code == 0 && n + r->census.n + r->access.staged.n + proof.nonces > 0)
		code = push_commit_all(r->a, v, n, &proof, enter_the_rest, r);
	for (struct round_table *t = r->tables; t != NULL; t = t->hh.next)
		note_outcome(t);
	if (code == 0) {
		r->census.n = 0;
		row_list_fini(&r->access.staged);
	}
	resolve_fini(&proof);
	free(proof.table);
	free(v);
	return code;
}

static void only_begin(struct archive *own, struct round_table *t, void *round)
{
	begin_table(round, own, t);
}

int round_resolve_once(struct archive *a)
{
	struct coverage *row;
	size_t n, intents = 0;
	struct round r;
	int code = tables_list(a, &row, &n);

	for (size_t i = 0; i < n; i++)
		intents += row[i].intents;
	tables_free(row, n);
	round_init(&r, a);
	if (code == 0 && intents > 0 && control_plane_is_up(a) && list_tables(&r) == 0) {
		round_each(&r, PUSH_AT_ONCE, only_begin, &r);
		code = round_commit(&r);
	}
	round_fini(&r);
	return code;
}
