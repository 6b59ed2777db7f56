#include "show_log.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "crypto/host_keys.h"
#include "disk/wal/wal_disk.h"
#include "log/wal_recover.h"
#include "proto/msg.h"
#include "store/system_row.h"

/* --- records ------------------------------------------------------------------------------------------------------ */

struct reading {
	const char *dir;
	int (*each)(void *arg, const struct wal_record *r);
	void *arg;
	int code;
};

static bool load_log_key(void *arg, uint64_t key)
{
	struct reading *l = arg;
	struct buf why = { 0 };
	bool ok = host_keys_need(l->dir, key, &why);

	if (!ok)
		l->code = DDB_EXIT_USAGE;
	return log_unless(ok, &why);
}

static void give_record(void *arg, const struct wal_record *r)
{
	struct reading *l = arg;

	if (l->code == 0 && r->kind != WAL_GAP && !r->damaged)
		l->code = l->each(l->arg, r);
}

static int is_segment(const struct dirent *e)
{
	const char *dot = strrchr(e->d_name, '.');

	return dot != NULL && strcmp(dot, ".seg") == 0;
}

bool show_log_is(const char *dir)
{
	DIR *d = opendir(dir);
	const struct dirent *e;
	bool is = false;

	while (d != NULL && !is && (e = readdir(d)) != NULL)
		is = is_segment(e);
	if (d != NULL)
		closedir(d);
	return is;
}

int show_log_each(const char *dir, int (*each)(void *arg, const struct wal_record *r), void *arg, uint64_t *losses)
{
	struct reading l = { .dir = dir, .each = each, .arg = arg };
	struct wal_disk *disk = wal_disk_open_read_only(dir);
	struct wal_found found = { .verdict = WAL_FAILED };

	if (disk != NULL) {
		const struct wal_io io = wal_disk_io(disk);

		wal_recover_salvage(&io, load_log_key, give_record, &l, &found);
		wal_disk_close(disk);
	}
	if (l.code != 0)
		return l.code;
	if (found.verdict == WAL_CLEAN && found.n == 0 && !found.next_there)
		found.verdict = WAL_FAILED; /* no file is named like a segment */
	if (found.verdict == WAL_FAILED)
		log_err("%s cannot be read to its end, so the newest writes are not in the output", dir);
	else if (found.verdict != WAL_CLEAN)
		log_err("%s is damaged at the positions reported above; the output omits the damaged records", dir);
	else if (found.torn)
		log_warn("%s ends in an incomplete record, as after a power cut; that record is ignored", dir);
	*losses += found.verdict != WAL_CLEAN;
	return 0;
}

/* --- the entries that the store lacks ----------------------------------------------------------------------------- */

struct record {
	uint64_t slot;
	uint64_t number;   /* in the order of the log */
	struct bytes body; /* owned */
};

struct group {
	UT_hash_handle hh;
	uint64_t id, applied, chosen;
	bool described; /* false: these are old records of a dropped group */
	bool log_only;  /* its last description is that of a log replica */
	struct record *record;
	size_t records;
};

struct groups {
	const struct store *store;
	struct group *all;
};

static struct group *find_or_add(struct groups *s, uint64_t id)
{
	struct store_meta meta;
	struct group *g;

	HASH_FIND(hh, s->all, &id, sizeof id, g);
	if (g != NULL)
		return g;
	g = mem_new(sizeof *g);
	g->id = id;
	g->applied = s->store->ops->meta(s->store->ctx, id, &meta) > 0 ? meta.applied : 0;
	HASH_ADD(hh, s->all, id, sizeof g->id, g);
	return g;
}

static void forget(struct groups *s, struct group *g)
{
	HASH_DEL(s->all, g);
	for (size_t i = 0; i < g->records; i++)
		free((void *)g->record[i].body.p);
	free(g->record);
	free(g);
}

static int collect(void *arg, const struct wal_record *r)
{
	struct group *g = r->group != 0 ? find_or_add(arg, r->group) : NULL;
	uint64_t chosen = r->kind == WAL_SEGMENT_CHOSEN ? r->slot : 0;
	struct msg_group_desc d;

	if (g == NULL)
		return 0;
	if (r->kind == WAL_SEGMENT_GROUP || r->kind == WAL_SEGMENT_STATE || r->kind == WAL_SEGMENT_INSTALLED) {
		g->described = true;
		if (msg_get_group_desc(r->body, &d, 1) || msg_get_group_desc(r->body, &d, 2)) {
			chosen = d.committed;
			g->log_only = d.log_only != 0;
		}
	}
	if (chosen > g->chosen)
		g->chosen = chosen;
	if (r->kind == WAL_SEGMENT_ENTRY && r->slot > g->applied) {
		struct record copy = { r->slot, g->records, bytes_copy(r->body) };

		MEM_PUSH(g->record, g->records, copy);
	}
	if (r->kind == WAL_SEGMENT_DROPPED)
		forget(arg, g);
	return 0;
}

static int by_slot(const void *pa, const void *pb)
{
	const struct record *a = pa, *b = pb;

	return a->slot != b->slot ? mem_order_u64(&a->slot, &b->slot) : mem_order_u64(&a->number, &b->number);
}

static void add_rows(struct show_log *l, const struct group *g, uint64_t slot, const struct entry *e)
{
	struct buf stored = { 0 };
	struct entry_row row;

	for (struct bytes rest = e->rows; entry_row_next(&rest, &row);) {
		buf_clear(&stored);
		if (row.flags & (ENTRY_ROW_PUT | ENTRY_ROW_VERSIONED))
			store_row_put(&stored, slot, e, &row);
		MEM_PUSH(l->row, l->rows,
		         (struct show_log_row){ g->id, bytes_copy(row.key), bytes_copy(buf_view(&stored)), slot,
		                                slot > g->chosen });
	}
	buf_fini(&stored);
}

/*
 * The last record of a slot counts.  An entry of an older origin than the one before it was never chosen (entry.h).
 * Returns false if entries are missing between the first and the last, or cannot be read.
 */
static bool add_entries(struct show_log *l, struct group *g)
{
	uint64_t origin = 0;
	bool whole = true;
	struct entry e;

	qsort(g->record, g->records, sizeof *g->record, by_slot);
	for (const struct record *r = g->record, *end = r + g->records; r < end; r++) {
		if (r + 1 < end && r[1].slot == r->slot)
			continue;
		whole &= r + 1 == end || r[1].slot == r->slot + 1;
		if (!entry_get(r->body, &e)) {
			whole = false;
			continue;
		}
		if (r->slot > g->chosen && e.origin < origin)
			break;
		origin = e.origin;
		if (e.type == ENTRY_WRITE)
			add_rows(l, g, r->slot, &e);
		if (e.type == ENTRY_SPLIT)
			MEM_PUSH(l->split, l->splits,
			         (struct show_log_split){ g->id, e.child, r->slot, bytes_copy(e.low),
			                                  bytes_copy(e.high) });
	}
	return whole;
}

static const struct show_log_split *birth_of(const struct show_log *l, uint64_t group)
{
	for (size_t i = 0; i < l->splits; i++)
		if (l->split[i].child == group)
			return &l->split[i];
	return NULL;
}

static bool follows_store(const struct show_log *l, const struct group *g)
{
	const struct show_log_split *birth = birth_of(l, g->id);

	return g->record[0].slot == (birth != NULL && g->applied == 0 ? birth->slot : g->applied) + 1;
}

static bool is_log_replica(const struct group *g)
{
	return g->log_only && g->applied == 0;
}

static int by_split_slot(const void *a, const void *b)
{
	return mem_order_u64(&((const struct show_log_split *)a)->slot, &((const struct show_log_split *)b)->slot);
}

static int by_key(const void *pa, const void *pb)
{
	const struct show_log_row *a = pa, *b = pb;
	int c = a->holder != b->holder ? mem_order_u64(&a->holder, &b->holder) : bytes_cmp(a->key, b->key);

	return c != 0 ? c : mem_order_u64(&a->slot, &b->slot);
}

static void free_row(struct show_log_row *r)
{
	free((void *)r->key.p);
	free((void *)r->row.p);
}

/* A child's log continues its parent's slots, so the highest slot wins across splits, too. */
static void keep_last_versions(struct show_log *l)
{
	size_t kept = 0;

	if (l->splits > 0)
		qsort(l->split, l->splits, sizeof *l->split, by_split_slot);
	for (struct show_log_row *r = l->row; r != l->row + l->rows; r++)
		for (size_t i = l->splits; i > 0 && !system_row_is(r->key); i--)
			if (l->split[i - 1].child == r->holder)
				r->holder = l->split[i - 1].parent;
	if (l->rows > 0)
		qsort(l->row, l->rows, sizeof *l->row, by_key);
	for (size_t i = 0; i < l->rows; i++) {
		struct show_log_row *r = &l->row[i];

		if (i + 1 < l->rows && r[1].holder == r->holder && bytes_eq(r[1].key, r->key))
			free_row(r);
		else
			l->row[kept++] = *r;
	}
	l->rows = kept;
}

int show_log_read(const char *dir, const struct store *store, struct show_log *out, uint64_t *losses)
{
	struct groups s = { .store = store };
	uint64_t before = *losses;
	int code = show_log_each(dir, collect, &s, losses);
	struct group *g, *next;

	*out = (struct show_log){ .rows = 0 };
	HASH_ITER(hh, s.all, g, next) /* damage may have taken a description */
		if (code != 0 || g->records == 0 || (!g->described && *losses == before))
			forget(&s, g);
	for (g = s.all; g != NULL; g = g->hh.next)
		if (!add_entries(out, g) && !is_log_replica(g)) {
			log_err("group %" PRIu64
			        ": entries are missing from the log, so some rows are missing or outdated",
			        g->id);
			++*losses;
		}
	HASH_ITER(hh, s.all, g, next) {
		if (is_log_replica(g)) {
			log_warn("group %" PRIu64 ": this node is a log replica, and has only the newest writes",
			         g->id);
			out->log_replicas++;
		} else if (!follows_store(out, g)) {
			log_err("group %" PRIu64 ": the store ends at slot %" PRIu64 ", and the log begins at %" PRIu64
			        "; the writes in between are not on this node",
			        g->id, g->applied, g->record[0].slot);
			++*losses;
		}
		forget(&s, g);
	}
	keep_last_versions(out);
	return code;
}

void show_log_fini(struct show_log *l)
{
	for (size_t i = 0; i < l->rows; i++)
		free_row(&l->row[i]);
	for (size_t i = 0; i < l->splits; i++) {
		free((void *)l->split[i].low.p);
		free((void *)l->split[i].high.p);
	}
	free(l->row);
	free(l->split);
}

uint64_t show_log_group(const struct show_log *l, uint64_t holder, struct bytes key)
{
	for (size_t i = 0; i < l->splits && !system_row_is(key); i++) {
		const struct show_log_split *s = &l->split[i];

		if (s->parent == holder && bytes_within(key, s->low, s->high))
			holder = s->child;
	}
	return holder;
}
