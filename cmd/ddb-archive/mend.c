#include "mend.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "backup.h"
#include "clock.h"
#include "exit.h"
#include "inventory.h"
#include "lineage.h"
#include "log.h"
#include "loss.h"
#include "mem.h"
#include "past.h"
#include "replay.h"
#include "snapshot.h"

#define SETTLE_US 5000000u                       /* for so long after a snapshot, a restore prefers the one before (past.c) */

/* --- reading as a restore does ------------------------------------------------------------------------------------ */

static int pass_over(void *arg, struct bytes item)
{
	uint64_t until_ms = *(uint64_t *)arg;

	(void)item;
	return until_ms > 0 && clock_ms() > until_ms ? DDB_EXIT_INCOMPLETE : 0;
}

/* A repository that does not answer, or refuses, may have everything. */
static bool is_damage(int code)
{
	return code == DDB_EXIT_NEGATIVE || code == DDB_EXIT_WINDOW || code == DDB_EXIT_IO;
}

static int read_table(struct archive *a, uint64_t table, uint64_t time)
{
	uint64_t never = 0;
	struct past past;
	int code = past_table(a, table, &past);

	if (code == DDB_EXIT_NEGATIVE)
		log_err("table %" PRIu64 ": its definition in the archive is damaged or missing", table);
	for (size_t i = 0; i < past.groups && code == 0; i++)
		code = past_items(a, &past, i, time, pass_over, &never);
	past_fini(&past);
	return code;
}

/* --- where the damage begins -------------------------------------------------------------------------------------- */

struct damage {
	uint64_t group;
	char *why;                               /* owned */
	uint64_t from;                           /* the partition cannot be restored to later times; 0: unknown */
	bool lost;                               /* it has a new snapshot, in the place of what could not be written again */
};

struct mend {
	struct archive *a;
	struct push *p;
	uint64_t time;                           /* as of which the table is to be restored */
	struct damage *damage;
	size_t damages;
};

/* Takes ownership of name.  *head lies in raw, and is empty if the object is damaged or missing. */
static int read_head(struct archive *a, char *name, struct buf *raw, struct bytes *head)
{
	enum repo_result r;
	int code;

	buf_clear(raw);
	r = repo_get(a->repo, name, raw);
	code = r == REPO_OK || r == REPO_ABSENT || r == REPO_FAILED ? 0 : archive_failed(a, name, r);
	if (r != REPO_OK || !object_open(buf_view(raw), head, NULL))
		*head = BYTES_NONE;
	free(name);
	return code;
}

static char *part_name(const struct archive *a, const struct chain *c, uint64_t number)
{
	char last[20];

	snprintf(last, sizeof last, "%08" PRIx64, number);
	return inventory_snapshot_name(a, c->table, c->group, c->snapshot, last);
}

struct parts {                                   /* of the newest snapshot: those that are damaged or missing */
	uint64_t *number;
	size_t n;
	bool has_end;                            /* it is sound; without it nothing is known of the parts */
};

static int find_parts(struct archive *a, const struct chain *c, struct parts *bad)
{
	struct buf raw = { 0 };
	struct bytes head;
	int code = read_head(a, inventory_snapshot_name(a, c->table, c->group, c->snapshot, "end"), &raw, &head);
	uint64_t parts = head.n > 0 ? object_u64(head, "Parts") : 0;

	*bad = (struct parts){ .has_end = head.n > 0 };
	for (uint64_t k = 0; k < parts && code == 0; k++) {
		code = read_head(a, part_name(a, c, k), &raw, &head);
		if (code == 0 && head.n == 0) {
			bad->number = mem_resize(bad->number, (bad->n + 1) * sizeof *bad->number);
			bad->number[bad->n++] = k;
		}
	}
	buf_fini(&raw);
	return code;
}

/* The last time that the newest snapshot and the segments behind it give without a break.  *time stays if there is no break. */
static int find_break(struct archive *a, const struct chain *c, uint64_t *time)
{
	uint64_t next = c->snapshot, sound = c->snapshot_time;
	struct buf raw = { 0 };
	struct inventory i;
	int code = inventory_read(a, c->table, &i);
	const struct inventory_group *g = inventory_group(&i, c->group);

	for (size_t s = 0; g != NULL && s < g->segments && g->segment[s].first <= next && code == 0; s++) {
		struct bytes head;

		if (g->segment[s].first < c->snapshot)
			continue;
		code = read_head(a, inventory_segment_name(a, c->table, c->group, g->segment[s].first), &raw, &head);
		if (head.n == 0 || chain_is_gap(head))
			break;
		if (object_u64(head, "Last") >= next)
			next = object_u64(head, "Last") + 1;
		if (object_u64(head, "LastTime") > sound)
			sound = object_u64(head, "LastTime");
	}
	if (next < c->next)
		*time = sound;
	inventory_fini(&i);
	buf_fini(&raw);
	return code;
}

/* --- one partition ------------------------------------------------------------------------------------------------ */

/* Takes ownership of name. */
static int delete(struct archive *a, char *name)
{
	enum repo_result r = repo_discard(a->repo, name);
	int code = r == REPO_OK ? 0 : archive_failed(a, name, r);

	free(name);
	return code;
}

static int delete_parts(struct archive *a, const struct chain *c, const struct parts *bad)
{
	int code = 0;

	for (size_t k = 0; k < bad->n && code == 0; k++)
		code = delete(a, part_name(a, c, bad->number[k]));
	return code;
}

/* The index of a partition in p, which changes when p is pushed; p->place.parts: there is none. */
static size_t index_of(const struct push *p, uint64_t group)
{
	size_t i = 0;

	while (i < p->place.parts && p->place.part[i].group != group)
		i++;
	return i;
}

static int nothing_between(void *arg)
{
	(void)arg;
	return 0;
}

/* Does the newest snapshot have as many parts and bytes as its end says? */
static bool fits(struct archive *a, const struct chain *c)
{
	const struct inventory_snapshot *s = NULL;
	struct inventory i;
	bool fit;

	if (inventory_read(a, c->table, &i) == 0 && inventory_times(a, &i) == 0 && inventory_group(&i, c->group) != NULL)
		s = inventory_at(inventory_group(&i, c->group), c->snapshot_time);
	fit = s != NULL && s->slot == c->snapshot;
	inventory_fini(&i);
	return fit;
}

static int refuse_later(void *arg, const struct entry *e, const struct entry_row *row)
{
	(void)row;
	return e->timestamp > *(uint64_t *)arg ? DDB_EXIT_INCOMPLETE : 0;
}

/* Has the partition the same items as at the time of its newest snapshot, as far as a sound log shows? */
static bool is_unchanged(const struct mend *m, size_t i)
{
	const struct chain *c = &m->p->chain[i];
	uint64_t time = c->snapshot_time;
	struct item_iter it = lineage_begin(m->p->place.table.definition);
	struct lineage l;

	while (lineage_next(&it, &l))
		if (l.parent == c->group && l.slot >= c->snapshot)
			return false;
	return replay_run(&(struct replay){ .a = m->a, .table = c->table, .group = c->group, .time = push_newest(m->p), .row = refuse_later,
		.arg = &time }, c->snapshot) == 0;
}

/* The same items make the same objects.  If an item has changed meanwhile, the new parts are later than the snapshot says, and go again. */
static int write_again(struct mend *m, size_t i, const struct parts *bad, bool *written)
{
	struct chain was = m->p->chain[i], scratch = was;
	int code = delete_parts(m->a, &was, bad), deleted = 0;

	scratch.next = was.snapshot;
	if (code == 0)
		code = snapshot_take(m->a, &m->p->place, &m->p->place.part[i], &scratch, nothing_between, NULL);
	if (code == 0)
		code = push_run(m->a, m->p);
	i = index_of(m->p, was.group);
	*written = code == 0 && i < m->p->place.parts && m->p->chain[i].snapshot == was.snapshot && is_unchanged(m, i) &&
		fits(m->a, &was);
	if (!*written)
		deleted = delete_parts(m->a, &was, bad);
	return code == 0 || code == SNAPSHOT_TAKEN ? deleted : code;
}

/* A new snapshot needs the name of this one.  The end goes first: without it the parts mean nothing. */
static int delete_snapshot(struct archive *a, struct chain *c)
{
	struct inventory i;
	int code = inventory_read(a, c->table, &i);
	const struct inventory_group *g = inventory_group(&i, c->group);

	if (code == 0)
		code = delete(a, inventory_snapshot_name(a, c->table, c->group, c->snapshot, "end"));
	for (size_t s = 0; g != NULL && s < g->snapshots; s++)
		for (size_t k = 0; g->snapshot[s].slot == c->snapshot && k < g->snapshot[s].parts && code == 0; k++)
			code = delete(a, part_name(a, c, g->snapshot[s].part[k].number));
	inventory_fini(&i);
	c->snapshot = 0;
	return code;
}

/* Leaves the chain so that the next push takes a snapshot, if one is needed. */
static int mend_part(struct mend *m, struct damage *d)
{
	size_t i = index_of(m->p, d->group);
	struct parts bad = { .n = 0 };
	bool written = false, sound;
	struct chain *c;
	int code;

	if (i == m->p->place.parts)
		return 0;
	c = &m->p->chain[i];
	code = find_parts(m->a, c, &bad);
	sound = bad.has_end && bad.n == 0;
	if (code == 0 && sound)
		code = find_break(m->a, c, &d->from);
	else if (bad.has_end)
		d->from = c->snapshot_time;
	if (code == 0 && bad.n > 0 && is_unchanged(m, i))
		code = write_again(m, i, &bad, &written);
	free(bad.number);
	if (written)
		log_warn("partition %" PRIu64 ": its snapshot is written again, and no time is lost", d->group);
	i = index_of(m->p, d->group);
	d->lost = !written;
	if (code != 0 || written || i == m->p->place.parts)
		return code;
	c = &m->p->chain[i];
	if (c->next == c->snapshot && !sound)
		code = delete_snapshot(m->a, c);
	c->whole = c->next;
	return code;
}

/* --- a table ------------------------------------------------------------------------------------------------------ */

static void add_damage(struct mend *m, uint64_t group, const char *why, bool lost)
{
	m->damage = mem_resize(m->damage, (m->damages + 1) * sizeof *m->damage);
	m->damage[m->damages++] = (struct damage){ .group = group, .why = mem_str(why), .lost = lost };
}

static int find_damage(struct mend *m, uint64_t read_ms)
{
	uint64_t until_ms = read_ms > 0 ? clock_ms() + read_ms : 0;
	struct past past;
	int code = past_table(m->a, m->p->place.table.id, &past);

	for (size_t i = 0; i < past.groups && code == 0; i++) {
		code = past_items(m->a, &past, i, m->time, pass_over, &until_ms);
		if (!is_damage(code))
			continue;
		add_damage(m, past.group[i], log_last_error(), false);
		code = 0;
	}
	past_fini(&past);
	return code == DDB_EXIT_INCOMPLETE ? 0 : code;
}

/* Take the snapshots, and choose a time for which a restore begins with them.  Waiting for it keeps the logs' time from running ahead. */
static int settle(struct mend *m)
{
	int code = push_run(m->a, m->p);
	uint64_t least = push_newest(m->p) + SETTLE_US + 1;

	if (code != 0)
		return code;
	link_rest(m->a->link, SETTLE_US / 1000);
	m->time = 0;
	code = push_settle(m->a, m->p, &m->time);
	if (code != 0 || m->time >= least)
		return code;
	m->time = least;
	return push_settle(m->a, m->p, &m->time);
}

/* floor: the table's, before it was mended. */
static int write_off(struct mend *m, uint64_t floor)
{
	const struct table *t = &m->p->place.table;
	int code = 0;

	for (const struct damage *d = m->damage; d < m->damage + m->damages && code == 0; d++)
		if (d->lost)
			code = loss_note(m->a, t->name, &(struct loss){ t->id, d->group, d->from > 0 ? d->from : floor, m->time, bytes_str(d->why) });
	return code == 0 ? push_floor(m->a, m->p, m->time) : code;
}

int mend_table(struct archive *a, struct push *p, uint64_t *time, uint64_t read_ms)
{
	struct mend m = { .a = a, .p = p };
	uint64_t floor = p->floor;
	size_t backups_lost;
	bool lost = false;
	int code;

	/* The push takes these snapshots by itself. */
	for (size_t i = 0; i < p->place.parts && floor > 0; i++)
		if (p->chain[i].next == 0)
			add_damage(&m, p->chain[i].group, "the end of its snapshot is damaged or missing", true);
	code = push_settle(a, p, &m.time);
	if (code == 0)
		code = find_damage(&m, read_ms);
	for (size_t k = 0; k < m.damages && code == 0; k++) {
		if (!m.damage[k].lost)
			code = mend_part(&m, &m.damage[k]);
		lost |= m.damage[k].lost;
	}
	if (code == 0 && lost)
		code = settle(&m);
	if (code == 0 && m.damages > 0)
		code = read_table(a, p->place.table.id, m.time);
	if (code == 0 && lost)
		code = write_off(&m, floor);
	if (code == 0 && m.damages > 0)
		code = mend_backups(a, p->place.table.id, &backups_lost);
	for (size_t k = 0; k < m.damages; k++)
		free(m.damage[k].why);
	free(m.damage);
	*time = m.time;
	return code;
}

int mend_named(struct archive *a, const char *name)
{
	struct push p = { .reach = 0 };
	int lock = push_lock(a, name), code = push_begin(a, name, &p);
	uint64_t time;

	if (code == 0)
		code = mend_table(a, &p, &time, 0);
	push_end(&p);
	push_unlock(lock);
	return code;
}

/* --- its backups -------------------------------------------------------------------------------------------------- */

struct backups {
	struct archive *a;
	uint64_t table;
	struct item_build one;
	size_t lost;
	int code;
};

static bool try_backup(void *arg, const char *id)
{
	struct backups *b = arg;
	struct bytes is;
	int code;

	if (backup_get(b->a, id, false, &b->one) != 0)
		return true;
	is = item_build_view(&b->one);
	if (object_u64(is, "Table") != b->table || object_u64(is, "Time") == 0)
		return true;
	code = read_table(b->a, b->table, object_u64(is, "Time"));
	if (is_damage(code)) {
		b->lost++;
		b->code = backup_lose(b->a, id, log_last_error());
	} else {
		b->code = code == 0 && backup_why_lost(is).n > 0 ? backup_regain(b->a, id) : code;
	}
	return b->code == 0;
}

int mend_backups(struct archive *a, uint64_t table, size_t *lost)
{
	struct backups b = { .a = a, .table = table };
	int code;

	item_build_init(&b.one);
	code = record_list(a, BACKUP_KIND, try_backup, &b);
	item_build_fini(&b.one);
	*lost = b.lost;
	return code != 0 ? code : b.code;
}
