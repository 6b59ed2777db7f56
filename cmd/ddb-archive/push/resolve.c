#include "push/resolve.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/mem.h"
#include "folder/tables.h"
#include "format/workers.h"
#include "push/replicas.h"

#define READS_MAX 512
#define TRIES 4
#define PAUSE_MS 3

/* NULL: the table is not followed. */
static const struct resolve_table *find_table(const struct resolve *r, uint64_t id)
{
	for (size_t i = 0; i < r->tables; i++)
		if (r->table[i].id == id)
			return &r->table[i];
	return NULL;
}

/* The rows that the proof concerns.  Call tables_free in either case. */
static int read_rows(struct archive *a, const struct resolve *r, struct coverage **v, size_t *n)
{
	if (r->across)
		return tables_list(a, v, n);
	*v = mem_new(sizeof **v);
	*n = 1;
	return tables_get(a, r->table->id, *v);
}

/* --- the proof ---------------------------------------------------------------------------------------------------- */

/* An intent counts only if this proof could shorten it. */
static void add_intent(struct resolve *r, uint64_t table, const struct coverage_intent *i)
{
	if (r->across ? i->common == i->own && find_table(r, table) == NULL : i->own == i->last)
		return;
	MEM_PUSH(r->nonce, r->nonces, i->nonce);
	r->wanted = MAX(r->wanted, i->last);
}

/*
 * Read the chosen entries from *from on, and lower *limit to before their commits.  Returns the time up to which the
 * leader's log is complete with them, or 0.
 */
static uint64_t read_unarchived(const struct push_part *o, uint64_t *from, uint64_t *limit)
{
	struct buf answer = { 0 };
	struct msg_log_part m;
	uint64_t upto = UINT64_MAX, time = 0;

	for (unsigned i = 0; *from <= upto; i++) {
		struct chain_entries e;

		if (i == READS_MAX || replicas_read(o, *from, REPLICAS_READ_BYTES, &answer, &m) != RESULT_OK ||
		    m.first != *from || replicas_have_split(o, &m)) {
			*limit = 0;
			break;
		}
		if (i == 0) {
			upto = m.chosen;
			time = m.time;
		}
		e = chain_scan(m.entries);
		*limit = MIN(*limit, e.first_commit - 1);
		*from += e.count;
	}
	buf_fini(&answer);
	return time;
}

/*
 * Of the transactions that have committed by now, the archive has this partition's part up to the returned commit
 * timestamp, which is at most `wanted`.  0: that is unknown.
 *
 * The locks of a committed transaction are chosen.  So this partition still holds them, which keeps the leader's time
 * before the commit timestamp, or its log has their release.  A write in flight also holds that time back for a moment.
 */
static uint64_t prove_part(const struct push_part *o, uint64_t wanted)
{
	uint64_t from = o->c->next, complete = 0;

	for (unsigned i = 0; from > 0 && i < TRIES && complete < wanted; i++) {
		uint64_t time;

		if (i > 0)
			rpc_rest(o->a->link, i * PAUSE_MS);
		time = read_unarchived(o, &from, &wanted);
		complete = MAX(complete, time);
	}
	return MIN(complete, wanted);
}

static int prove_table(struct archive *a, size_t k, void *arg)
{
	const struct resolve *r = arg;
	struct push *p = r->table[k].p;
	uint64_t time = p != NULL ? r->wanted : 0;

	for (size_t i = 0; time > 0 && i < p->location.parts; i++)
		time = prove_part(&(struct push_part){ a, p, &p->location.part[i], &p->chain[i], .lock = NULL }, time);
	r->table[k].own = time;
	return 0;
}

int resolve_prove(struct archive *a, struct resolve *r)
{
	struct coverage *row;
	size_t n;
	int code = read_rows(a, r, &row, &n);

	for (size_t i = 0; i < n; i++)
		for (size_t k = 0; k < row[i].intents; k++)
			add_intent(r, row[i].table, &row[i].intent[k]);
	tables_free(row, n);
	for (const struct resolve_table *t = r->table; t < r->table + r->tables; t++)
		for (size_t i = 0; t->p != NULL && i < t->p->location.parts; i++)
			if (t->p->chain[i].intent.last > 0)
				add_intent(r, t->id, &t->p->chain[i].intent);
	return code == 0 && r->wanted > 0 ? workers_run(a, r->tables, PUSH_AT_ONCE, prove_table, r) : code;
}

void resolve_fini(struct resolve *r)
{
	free(r->nonce);
}

/* --- the edit ----------------------------------------------------------------------------------------------------- */

/* The proof of a table is void if its segments were not entered. */
static uint64_t own_time(const struct resolve_table *t)
{
	return t != NULL && t->p != NULL && t->p->outcome == 0 ? t->own : 0;
}

/* A table that still waits for its first snapshots is in no recovery. */
static uint64_t common_time(const struct archive *a, const struct resolve *r, const struct coverage *row, size_t n)
{
	uint64_t time = UINT64_MAX;

	if (!r->across)
		return a->archives_all || r->table->p->location.table.recovery ? 0 : time;
	for (size_t i = 0; i < n; i++)
		if (row[i].floor > 0 && find_table(r, row[i].table) != NULL)
			time = MIN(time, own_time(find_table(r, row[i].table)));
	return time;
}

/* Remove the intents that the proof concerns, and return them as one.  It has their nonce only if there is one. */
static struct coverage_intent take_intents(const struct resolve *r, struct coverage *row)
{
	struct coverage taken = { .intent = NULL };
	struct coverage_intent all;
	uint64_t nonce = 0;
	size_t kept = 0;

	for (size_t i = 0; i < row->intents; i++) {
		size_t k = 0;

		while (k < r->nonces && r->nonce[k] != row->intent[i].nonce)
			k++;
		if (k < r->nonces) {
			MEM_PUSH(taken.intent, taken.intents, row->intent[i]);
			nonce += r->nonce[k];
		} else {
			row->intent[kept++] = row->intent[i];
		}
	}
	row->intents = kept;
	all = coverage_merge_intents(&taken);
	all.nonce = nonce;
	coverage_fini(&taken);
	return all;
}

/* The time at which a gap begins is a promise too, and what the gap has swallowed can never be proved. */
static void exclude_before_gaps(struct coverage *row, enum coverage_kind kind, uint64_t whole,
                                const struct coverage *with_gaps)
{
	struct coverage_range lost = { kind, whole, .acknowledged = true };

	for (const struct coverage_range *r = with_gaps->range; r < with_gaps->range + with_gaps->ranges; r++)
		if (r->kind == COVERAGE_GAP && whole < r->from)
			lost.to = r->from + 1;
	if (lost.to > 0 && coverage_range_at(row, kind, lost.to - 1) == NULL)
		coverage_exclude(row, &lost);
}

int resolve_enter(struct archive *a, const struct resolve *r)
{
	struct coverage *all = NULL;
	size_t n = 0;
	int code = r->nonces > 0 ? read_rows(a, r, &all, &n) : 0;
	uint64_t common = code == 0 ? common_time(a, r, all, n) : 0;

	for (struct coverage *row = all; row < all + n && code == 0; row++) {
		const struct resolve_table *t = find_table(r, row->table);
		struct coverage_intent was = take_intents(r, row), is = was;

		if (was.last == 0)
			continue;
		exclude_before_gaps(row, COVERAGE_CLOCK, was.own, row);
		for (size_t i = 0; i < n && t != NULL; i++)
			if (&all[i] != row && find_table(r, all[i].table) != NULL)
				exclude_before_gaps(row, COVERAGE_TORN, was.common, &all[i]);
		is.own = MIN(MAX(was.own, own_time(t)), was.last);
		is.common = MIN(MAX(was.common, common), is.own);
		if (is.common < is.last)
			MEM_PUSH(row->intent, row->intents, is);
		code = tables_put(a, row);
	}
	tables_free(all, n);
	return code;
}
