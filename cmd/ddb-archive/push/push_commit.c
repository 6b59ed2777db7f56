#include "push/push_commit.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "data/attr.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "folder/tables.h"
#include "push/replicas.h"

#define STAGED_BYTES_MAX (4u << 20) /* with so much a partition does not wait for the commit of its table */
#define STAGED_ROWS_MAX 8
#define DEFINITION_KEY "t/%016" PRIx64 "/def/%016" PRIx64

static bool is_legacy(struct archive *a)
{
	struct folder_info folder;

	return folder_info(a, &folder) == 0 && folder.is_legacy;
}

/* --- the rows of a table ------------------------------------------------------------------------------------------ */

static void put_partitions(const struct location *p, struct item_build *b)
{
	attr_put_open(b, "Partitions", ITEM_L);
	for (size_t i = 0; i < p->parts; i++) {
		item_build_open(b, ITEM_M);
		attr_put_u64(b, "Group", p->part[i].group);
		item_build_name(b, BYTES_LIT("Low")), item_build_b(b, p->part[i].low);
		item_build_name(b, BYTES_LIT("High")), item_build_b(b, p->part[i].high);
		item_build_close(b);
	}
	item_build_close(b);
}

/* One that is damaged, which happens only in format 1, is written again. */
static int enter_definition(struct archive *a, const struct location *l)
{
	const struct table *t = &l->table;
	struct item_build head;
	struct buf old = { 0 };
	int code = rows_get(a, &old, DEFINITION_KEY, t->id, t->version);

	buf_fini(&old);
	if (code != DDB_EXIT_NEGATIVE && code != DDB_EXIT_IO)
		return code;
	item_build_init(&head);
	item_build_item(&head);
	attr_put_s(&head, "TableName", t->name);
	item_build_name(&head, BYTES_LIT("Definition")), item_build_b(&head, t->definition);
	attr_put_u64(&head, "Table", t->id);
	put_partitions(l, &head);
	item_build_close(&head);
	code = rows_put_head(a, item_build_view(&head), DEFINITION_KEY, t->id, t->version);
	item_build_fini(&head);
	return code;
}

static int enter_chain(struct archive *a, const struct chain *c, struct coverage *row)
{
	struct coverage_intent intent = chain_new_intent(c);

	if (intent.last > 0)
		MEM_PUSH(row->intent, row->intents, intent);
	return chain_enter(a, c);
}

bool push_commit_begins_period(const struct coverage *row)
{
	return row->floor == 0 || coverage_range_at(row, COVERAGE_GAP, COVERAGE_OPEN - 1) != NULL;
}

static void settle_chain(const struct push_part *o)
{
	chain_settle(o->c);
	if (o->c->stored.next > 0)
		replicas_keep(o, o->c->stored.next, true);
}

uint64_t push_commit_losses(const struct coverage *row)
{
	uint64_t hash = row->floor;

	for (const struct coverage_range *r = row->range; r < row->range + row->ranges; r++)
		if ((r->kind & COVERAGE_LOST) != 0)
			hash = ((hash * BYTES_FNV) ^ r->from) * BYTES_FNV ^ r->to;
	return hash;
}

/*
 * The time goes back only if it was promised by clocks that have been set back since.  A process that has stood still
 * knows an old clock, so it judges only the time that it had read before it asked the leaders.
 */
uint64_t push_commit_time(const struct push *p, uint64_t time)
{
	bool has_lapsed = time <= p->loaded_time && timestamp_is_ahead(time, p->ahead.wall) && time > push_newest(p);

	return has_lapsed ? p->confirmed : MAX(time, p->confirmed);
}

/* In format 1 a gap is recorded before its segment, so a process may see the first alone. */
static void enter_time(struct archive *a, const struct push *p, struct coverage *row)
{
	const struct coverage_range *gap = coverage_range_at(row, COVERAGE_GAP, COVERAGE_OPEN - 1);
	uint64_t earliest = push_earliest(p);

	if (gap != NULL && earliest <= gap->from && is_legacy(a))
		return;
	if (row->floor == 0 && row->dropped > 0) /* it has expired, and only the rows for its backups are left */
		return;
	row->time = push_commit_time(p, row->time);
	if (row->time == p->confirmed)
		row->slots = push_slots(p);
	if (row->floor == 0)
		coverage_raise_floor(row, earliest);
	coverage_close(row, COVERAGE_GAP, earliest);
	row->followed |= push_is_in_round(p) && row->dropped == 0;
}

/*
 * Was the table's recovery turned on again, with a gap in between?  Its old time must not hold back the common time of
 * the other tables.  The date alone is no proof, because it is a router's.
 */
static bool begins_again(const struct push *p, const struct coverage *row)
{
	return push_recovery_since(&p->location.table) > row->time && push_earliest(p) == UINT64_MAX;
}

/* --- whole tables ------------------------------------------------------------------------------------------------- */

struct push_commit {
	struct push *const *v;
	size_t n;
	const struct resolve *proof;
	int (*edit)(struct archive *a, void *arg);
	void *arg;
	struct coverage *row; /* for each table, as the last attempt has left it */
};

/* CHAIN_OUTDATED: the manifest has a partition that was split off after p was located. */
static int check_partitions(struct archive *a, const struct push *p)
{
	struct rows r = rows_begin(a, "t/%016" PRIx64 "/def/", p->location.table.id);

	if (rows_previous(&r) && r.row.head.n > 0 &&
	    item_count(attr_body(r.row.head, "Partitions", ITEM_L)) > p->location.parts)
		r.code = CHAIN_OUTDATED;
	return rows_end(&r);
}

/*
 * Only a push that knows all partitions can tell where a period begins, and it needs a snapshot of each.  An idle table
 * whose row is unchanged costs no look at its chains, which may be in many pages.
 */
static int check_table(struct archive *a, struct push *p, const struct coverage *row)
{
	bool begins = p->confirmed > 0 && push_commit_begins_period(row);
	int code = begins ? check_partitions(a, p) : 0;

	if (!begins && !push_has_staged(p) && row->slots == push_slots(p) && push_commit_losses(row) == p->losses)
		return 0;
	for (struct chain *c = p->chain; c < p->chain + p->location.parts && code == 0; c++)
		code = begins && c->snapshot == 0 ? CHAIN_OUTDATED : chain_check(a, c, begins);
	return code;
}

/* Has the last run staged the logs of all partitions? */
static bool is_done(const struct push *p)
{
	return p->confirmed > 0 || p->due;
}

static bool enters_definition(const struct push *p, bool has_all_logs)
{
	return p->version != p->location.table.version && (!p->is_last || has_all_logs);
}

/* prune may have removed the table since this process entered its definition. */
static bool may_lack_definition(const struct push *p, const struct coverage *row)
{
	return row->floor == 0 || row->floor < p->floor;
}

static int enter_table(struct archive *a, const struct push *p, struct coverage *row)
{
	bool needs_definition = enters_definition(p, is_done(p)) || may_lack_definition(p, row);
	int code = needs_definition ? enter_definition(a, &p->location) : 0;

	for (size_t i = 0; i < p->location.parts && code == 0; i++)
		code = enter_chain(a, &p->chain[i], row);
	push_ahead_enter(p, row);
	if (p->confirmed > 0)
		enter_time(a, p, row);
	if (!a->archives_all && (!p->location.table.recovery || begins_again(p, row)))
		row->followed = false;
	return code == 0 ? tables_put(a, row) : code;
}

static int edit_tables(struct archive *a, void *arg)
{
	const struct push_commit *c = arg;
	bool has_all = true;
	int code = 0;

	for (size_t i = 0; i < c->n && code == 0; i++) {
		struct push *p = c->v[i];

		coverage_fini(&c->row[i]);
		p->outcome = tables_get(a, p->location.table.id, &c->row[i]);
		if (p->outcome == 0)
			p->outcome = check_table(a, p, &c->row[i]);
		if (p->outcome == 0)
			code = enter_table(a, p, &c->row[i]);
		has_all &= p->outcome == 0;
	}
	if (code == 0 && c->proof != NULL)
		code = resolve_enter(a, c->proof);
	return code == 0 && c->edit != NULL && (has_all || c->proof->across) ? c->edit(a, c->arg) : code;
}

static void settle_table(struct archive *a, struct push *p, const struct coverage *row)
{
	if (enters_definition(p, is_done(p)))
		p->version = p->location.table.version;
	p->floor = row->floor;
	p->restorable_time = row->time;
	p->losses = push_commit_losses(row);
	for (size_t i = 0; i < p->location.parts; i++)
		settle_chain(&(struct push_part){ a, p, &p->location.part[i], &p->chain[i], .lock = NULL });
	push_ahead_settle(a, p);
}

int push_commit_all(struct archive *a, struct push *const *v, size_t n, const struct resolve *proof,
                    int (*edit)(struct archive *a, void *arg), void *arg)
{
	struct push_commit c = { v, n, proof, edit, arg, mem_new((n + 1) * sizeof *c.row) };
	int code = folder_commit(a, edit_tables, &c);

	for (size_t i = 0; i < n; i++) {
		v[i]->outcome = code != 0 ? code : v[i]->outcome;
		if (v[i]->outcome == 0)
			settle_table(a, v[i], &c.row[i]);
		else
			v[i]->confirmed = 0;
	}
	tables_free(c.row, n);
	return code;
}

int push_commit(struct archive *a, struct push *p, int (*edit)(struct archive *a, void *arg), void *arg)
{
	struct resolve proof = { &(struct resolve_table){ .id = p->location.table.id, .p = p }, 1, .across = false };
	int code = is_done(p) ? resolve_prove(a, &proof) : 0;

	if (code == 0)
		code = push_commit_all(a, &p, 1, &proof, edit, arg);
	resolve_fini(&proof);
	return code != 0 ? code : p->outcome;
}

int push_commit_first(struct archive *a, struct push *p)
{
	int code;

	if (!(enters_definition(p, false) || p->ahead.longer.to > 0 || p->leap.wrong.to > 0) || !is_legacy(a))
		return 0;
	code = push_commit_all(a, &p, 1, NULL, NULL, NULL);
	return code != 0 ? code : p->outcome;
}

/* --- one partition ------------------------------------------------------------------------------------------------ */

struct part_commit {
	const struct push_part *o;
	bool has_gap;
	uint64_t limit, news;
};

/* Gaps between the backups of a table without recovery are normal.  Those of several partitions are one. */
static uint64_t open_gap(const struct table *t, struct coverage *row, uint64_t limit)
{
	struct coverage_range gap = { COVERAGE_GAP, MAX(row->floor, MIN(row->time, limit)), .to = COVERAGE_OPEN };

	gap.acknowledged = gap.from < push_recovery_since(t);
	if (row->floor > 0 && coverage_range_at(row, COVERAGE_GAP, COVERAGE_OPEN - 1) == NULL)
		coverage_exclude(row, &gap);
	return row->floor == 0 || gap.acknowledged ? 0 : gap.from;
}

static int edit_part(struct archive *a, void *arg)
{
	struct part_commit *c = arg;
	const struct push *p = c->o->p;
	struct coverage row;
	int code = tables_get(a, p->location.table.id, &row);

	/*
	 * Another process has archived the table first.  If this is a child, its chain may have to begin at the split.
	 */
	if (code == 0 && c->o->c->stored.next == 0 && p->floor == 0 && row.floor > 0)
		code = CHAIN_OUTDATED;
	if (code == 0)
		code = chain_check(a, c->o->c, c->has_gap);
	if (code == 0 && (enters_definition(p, false) || may_lack_definition(p, &row)))
		code = enter_definition(a, &p->location);
	if (code == 0)
		code = enter_chain(a, c->o->c, &row);
	if (code == 0 && c->has_gap)
		c->news = open_gap(&p->location.table, &row, c->limit);
	if (code == 0)
		code = tables_put(a, &row);
	coverage_fini(&row);
	return code;
}

static int commit_part(struct part_commit *c)
{
	int code = folder_commit(c->o->a, edit_part, c);

	if (code == 0)
		settle_chain(c->o);
	return code;
}

int push_commit_part(const struct push_part *o)
{
	return commit_part(&(struct part_commit){ o, .has_gap = false });
}

int push_commit_if_much(const struct push_part *o)
{
	return o->c->staged_bytes >= STAGED_BYTES_MAX || o->c->staged.n >= STAGED_ROWS_MAX ? push_commit_part(o) : 0;
}

int push_commit_gap(const struct push_part *o, uint64_t limit, uint64_t *news)
{
	struct part_commit c = { o, .has_gap = true, .limit = limit };
	int code = commit_part(&c);

	*news = c.news;
	return code;
}

int push_commit_part_first(const struct push_part *o)
{
	return is_legacy(o->a) ? push_commit_part(o) : 0;
}
