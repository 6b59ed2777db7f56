#include "push/repair.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/fault.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "format/backup.h"
#include "format/inventory.h"
#include "format/lost_range.h"
#include "format/progress.h"
#include "pitr/pitr.h"
#include "push/push_gap.h"

#define SNAPSHOT_AGE_US 5000000u /* for so long after a snapshot, a restore prefers the previous one (pitr.c) */
#define RETRY_MS 300
#define DAMAGE_READS 2 /* the second read does not need an object that prune has just deleted */

void repair_pause(struct archive *a, unsigned failures)
{
	rpc_rest(a->link, failures * RETRY_MS);
}

/* --- reading as a restore does ------------------------------------------------------------------------------------ */

static int discard_item(void *arg, struct bytes item)
{
	uint64_t until_ms = *(uint64_t *)arg;

	(void)item;
	return until_ms > 0 && clock_ms() > until_ms ? DDB_EXIT_INCOMPLETE : 0;
}

/* An I/O error, a timeout or a refusal does not show that an object is lost. */
static bool is_damage(int code)
{
	return code == DDB_EXIT_NEGATIVE || code == DDB_EXIT_WINDOW;
}

struct repair_reading {
	struct pitr pitr;
	uint64_t time;
	uint64_t until_ms;    /* the deadline, or 0 */
	struct damage *found; /* for each partition, by inspect_part */
};

/* Read a partition, and repeat after a failure.  DDB_EXIT_IO: it is unreadable but not known to be damaged. */
static int read_part(struct archive *a, size_t i, void *arg)
{
	struct repair_reading *r = arg;

	for (unsigned damaged = 0, failed = 0;;) {
		int code = pitr_items(a, &r->pitr, i, r->time, discard_item, &r->until_ms);

		if (code == DDB_EXIT_INCOMPLETE && damaged + failed > 0)
			return DDB_EXIT_IO;
		if (is_damage(code) ? ++damaged == DAMAGE_READS : code != DDB_EXIT_IO || ++failed == REPAIR_TRIES)
			return code;
		repair_pause(a, failed);
	}
}

int repair_read_table(struct archive *a, uint64_t table, uint64_t time)
{
	struct repair_reading r = { .time = time };
	int code = pitr_table(a, table, &r.pitr);

	for (unsigned i = 1; i < REPAIR_TRIES && (is_damage(code) || code == DDB_EXIT_IO); i++) {
		pitr_fini(&r.pitr);
		repair_pause(a, i);
		code = pitr_table(a, table, &r.pitr);
	}
	if (code == DDB_EXIT_NEGATIVE)
		archive_error(a, code, "table %" PRIu64 ": its definition in the archive is damaged or missing", table);
	if (code == 0)
		code = pitr_each_partition(a, &r.pitr, read_part, &r);
	pitr_fini(&r.pitr);
	return code;
}

/* --- where the damage begins -------------------------------------------------------------------------------------- */

struct damage {
	uint64_t group;
	char *why;     /* owned */
	uint64_t from; /* the partition cannot be restored to later times; 0: unknown */
	bool lost;     /* an object is damaged or missing, not merely unreadable */
	bool renewed;  /* the push takes a new snapshot anyway */
};

struct repair {
	struct archive *a;
	struct push *p;
	uint64_t time; /* as of which the table must be restorable */
	struct damage *damage;
	size_t damages;
};

/* Takes ownership of name.  *head points into raw, and is empty if the object is damaged or missing. */
static int read_head(struct archive *a, char *name, struct buf *raw, struct bytes *head)
{
	enum repo_result r;
	int code;

	buf_clear(raw);
	r = repo_get(a->repo, name, raw);
	code = r == REPO_OK || r == REPO_ABSENT || r == REPO_DAMAGED ? 0 : archive_failed(a, name, r);
	if (r != REPO_OK || !object_open(buf_view(raw), head, NULL))
		*head = BYTES_NONE;
	progress_add(raw->n, 0);
	free(name);
	return code;
}

/* Are the newest snapshot's end and all its parts intact? */
static int read_snapshot(struct archive *a, const struct chain *c, bool *sound)
{
	struct buf raw = { 0 };
	struct bytes head;
	int code = read_head(a, inventory_end_name(a, c->table, c->group, c->snapshot), &raw, &head);
	uint64_t parts = head.n > 0 ? attr_number(head, "Parts") : 0;

	for (uint64_t k = 0; k < parts && head.n > 0; k++)
		code = read_head(a, inventory_part_name(a, c->table, c->group, c->snapshot, k), &raw, &head);
	*sound = head.n > 0;
	buf_fini(&raw);
	return code;
}

/*
 * Find the last time that the newest snapshot and the segments after it cover without a break.  *time is unchanged if
 * there is no break.
 */
static int find_break(struct archive *a, const struct chain *c, uint64_t *time)
{
	uint64_t next = c->snapshot, sound = c->snapshot_time;
	const struct segment_log log = { a, c->table, c->group };
	struct segment_reader r;
	struct segment_list list;
	int code = segment_list_plain(&log, c->snapshot, SIZE_MAX, &list);

	if (code == 0)
		code = segment_list_merged(&log, c->snapshot, &list);
	segment_reader_init(&r, log, list.v, 0, list.n);
	while (code == 0 && segment_reader_next(&r) && r.segment.first <= next) {
		struct bytes head;

		if (r.result != REPO_OK && r.result != REPO_ABSENT && r.result != REPO_DAMAGED)
			code = archive_failed(a, r.name, r.result);
		if (!object_open(buf_view(&r.raw), &head, NULL) || chain_is_gap(head))
			break;
		if (attr_number(head, "Last") >= next)
			next = attr_number(head, "Last") + 1;
		if (attr_number(head, "LastTime") > sound)
			sound = attr_number(head, "LastTime");
	}
	if (next < c->next)
		*time = sound;
	segment_reader_fini(&r);
	free(list.v);
	return code;
}

/* Make the next push take a snapshot of the partition, and find where the damage begins. */
static int schedule_snapshot(struct repair *m, struct damage *d)
{
	struct chain *c = m->p->chain;
	bool sound;
	int code;

	while (c->group != d->group)
		if (++c == m->p->chain + m->p->location.parts)
			return 0;
	c->due = true;
	c->broken = d->lost;
	if (!d->lost) {
		log_warn("partition %" PRIu64
		         ": its archive cannot be read; a new snapshot follows, and the earlier times are kept",
		         d->group);
		return 0;
	}
	code = read_snapshot(m->a, c, &sound);
	if (code == 0 && sound)
		code = find_break(m->a, c, &d->from);
	else if (code == 0)
		d->from = c->snapshot_time;
	return code == DDB_EXIT_IO ? 0 : code; /* the snapshot is needed even if we cannot tell */
}

/* --- a table ------------------------------------------------------------------------------------------------------ */

static void add_damage(struct repair *m, struct damage d)
{
	MEM_PUSH(m->damage, m->damages, d);
}

static int inspect_part(struct archive *a, size_t i, void *arg)
{
	struct repair_reading *r = arg;
	int code = read_part(a, i, r);

	if (!is_damage(code) && code != DDB_EXIT_IO)
		return code;
	r->found[i] = (struct damage){ r->pitr.group[i], mem_str(archive_why(a, code)), .lost = is_damage(code) };
	return 0;
}

static int find_damage(struct repair *m, uint64_t read_ms)
{
	struct repair_reading r = { .time = m->time, .until_ms = read_ms > 0 ? clock_ms() + read_ms : 0 };
	int code = pitr_table(m->a, m->p->location.table.id, &r.pitr);

	r.found = mem_new(r.pitr.groups * sizeof *r.found);
	if (code == 0)
		code = pitr_each_partition(m->a, &r.pitr, inspect_part, &r);
	for (size_t i = 0; i < r.pitr.groups; i++)
		if (r.found[i].why != NULL)
			add_damage(m, r.found[i]);
	free(r.found);
	pitr_fini(&r.pitr);
	return code == DDB_EXIT_INCOMPLETE ? 0 : code;
}

/*
 * Take the snapshots, and choose a time late enough that a restore starts from them.  We wait for that time, so that
 * the logs' timestamps do not run ahead of the clocks.
 */
static int take_new_snapshots(struct repair *m)
{
	uint64_t least;
	int code;

	fault_hit("mend.snapshot");
	m->p->wanted = push_newest(m->p) + 1; /* one more entry, so that no new snapshot reuses an old name */
	m->p->final = true;
	code = push_run(m->a, m->p);
	if (code != 0)
		return code;
	least = push_newest(m->p) + SNAPSHOT_AGE_US + 1;
	rpc_rest(m->a->link, SNAPSHOT_AGE_US / 1000);
	m->time = 0;
	code = push_finalize(m->a, m->p, &m->time);
	if (code != 0 || m->time >= least)
		return code;
	m->time = least;
	return push_finalize(m->a, m->p, &m->time);
}

/* Record the lost ranges and raise the floor.  floor: the table's floor before the repair. */
static int record_losses(struct repair *m, uint64_t floor)
{
	const struct table *t = &m->p->location.table;
	int code = 0;

	for (const struct damage *d = m->damage; d < m->damage + m->damages && code == 0; d++) {
		if (!d->lost)
			continue;
		code = push_gap_by_damage(m->a, t, d->from, m->time);
		if (code == 0)
			code = lost_range_record(m->a, t->name,
			                         &(struct lost_range){ t->id, d->group, d->from > 0 ? d->from : floor,
			                                               m->time, bytes_str(d->why) });
	}
	return code;
}

/* The table is repaired even if this fails. */
static void mark_lost_backups(struct archive *a, uint64_t table)
{
	struct records all;
	size_t lost;

	if (backup_list(a, &all) == 0)
		repair_backups(a, &all, table, false, &lost);
	records_fini(&all);
}

bool repair_has_lost_snapshot(const struct push *p, size_t part)
{
	return p->floor > 0 && p->chain[part].snapshot == 0 && p->chain[part].first == 0;
}

int repair_table(struct archive *a, struct push *p, uint64_t *time, uint64_t read_ms)
{
	struct repair m = { .a = a, .p = p };
	uint64_t floor = p->floor;
	bool lost = false;
	int code;

	/* A chain without a snapshot has lost its end object.  The push takes a new snapshot anyway. */
	for (size_t i = 0; i < p->location.parts; i++)
		if (repair_has_lost_snapshot(p, i))
			add_damage(&m, (struct damage){ .group = p->chain[i].group,
			                                .why = mem_str("the end of its snapshot is damaged or missing"),
			                                .lost = true,
			                                .renewed = true });
	code = time != NULL ? push_finalize(a, p, &m.time) : push_present(a, p, &m.time);
	if (code == 0)
		code = find_damage(&m, read_ms);
	for (size_t k = 0; k < m.damages && code == 0; k++) {
		if (!m.damage[k].renewed)
			code = schedule_snapshot(&m, &m.damage[k]);
		lost |= m.damage[k].lost;
	}
	if (code == 0 && m.damages > 0)
		code = take_new_snapshots(&m);
	if (code == 0 && m.damages > 0)
		code = repair_read_table(a, p->location.table.id, m.time);
	if (code == 0 && lost)
		code = record_losses(&m, floor);
	if (code == 0 && lost)
		mark_lost_backups(a, p->location.table.id);
	for (size_t k = 0; k < m.damages; k++)
		free(m.damage[k].why);
	free(m.damage);
	if (time != NULL)
		*time = m.time;
	return code;
}

int repair_by_name(struct archive *a, const char *name)
{
	struct push p = { .restorable_time = 0 };
	int lock = push_lock(a, name), code = push_begin(a, name, &p);

	if (code == 0)
		code = repair_table(a, &p, NULL, 0);
	push_end(&p);
	push_unlock(lock);
	return code;
}

/* --- its backups -------------------------------------------------------------------------------------------------- */

struct backups {
	struct archive *a;
	uint64_t table;
	bool unreadable;
	struct item_build one;
	size_t lost;
	int code;
};

static bool check_backup(void *arg, const char *id)
{
	struct backups *b = arg;
	struct bytes is;
	int code = backup_get(b->a, id, false, &b->one);

	if (code != 0) {
		b->code = code == DDB_EXIT_NEGATIVE ? b->code : code;
		return true;
	}
	is = item_build_view(&b->one);
	if (attr_number(is, "Table") != b->table || attr_number(is, "Time") == 0)
		return true;
	code = repair_read_table(b->a, b->table, attr_number(is, "Time"));
	if (is_damage(code) || (code == DDB_EXIT_IO && b->unreadable)) {
		b->lost++;
		code = backup_mark_lost(b->a, id, archive_why(b->a, code));
	} else if (code == 0 && backup_why_lost(is).n > 0) {
		code = backup_unmark_lost(b->a, id);
	}
	b->code = code != 0 ? code : b->code;
	return code == 0 || code == DDB_EXIT_IO;
}

int repair_backups(struct archive *a, const struct records *all, uint64_t table, bool unreadable, size_t *lost)
{
	struct backups b = { .a = a, .table = table, .unreadable = unreadable };
	bool more = true;

	item_build_init(&b.one);
	for (size_t i = 0; i < all->n && more; i++)
		if (all->v[i].code != 0 || attr_number(all->v[i].item, "Table") == table)
			more = check_backup(&b, all->v[i].id);
	item_build_fini(&b.one);
	*lost = b.lost;
	return b.code;
}

int repair_backup(struct archive *a, uint64_t table, const char *id)
{
	struct backups b = { .a = a, .table = table };

	item_build_init(&b.one);
	check_backup(&b, id);
	item_build_fini(&b.one);
	return b.code;
}
