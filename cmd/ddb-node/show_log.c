#include "show_log.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "crypto/host_keys.h"
#include "proto/msg.h"
#include "store/system_row.h"

/* --- records ------------------------------------------------------------------------------------------------------ */

struct reading {
	const char *dir;
	int (*each)(void *arg, const struct wal_segment_record *r, struct bytes body);
	void *arg;
	uint64_t *losses;
	uint64_t end;    /* the position after the last segment's records; 0: there was none yet */
	uint64_t broken; /* of a bad record that may be the torn end of the log; 0: none */
	/* of the segment that is read */
	const char *path;
	struct buf image;
	struct cipher *cipher; /* NULL: it is plain */
};

static void report_damage(struct reading *l, uint64_t position)
{
	log_err("%s is damaged at position %" PRIu64 "; the records there are left out", l->dir, position);
	++*l->losses;
	l->broken = 0;
}

/* body lies in l->image, and is decrypted there. */
static int give_record(struct reading *l, const struct wal_segment_record *r, struct bytes body)
{
	if (l->cipher == NULL || r->kind == WAL_SEGMENT_PAD)
		return l->each(l->arg, r, body);
	if (wal_segment_unseal(l->cipher, r, l->image.p + (body.p - l->image.p)))
		return l->each(l->arg, r, (struct bytes){ body.p, body.n - CIPHER_TAG_BYTES });
	log_err("%s: position %" PRIu64 ": " WAL_SEGMENT_ALTERED, l->path, r->position);
	return DDB_EXIT_IO;
}

/* A bad record is damage if a later one proves that it was synced. */
static int read_records(struct reading *l, const struct wal_segment_header *h)
{
	uint64_t sound_until = l->broken != 0 ? l->broken : l->end;
	struct wal_segment_record r;
	struct wal_segment_walk w;
	struct bytes body;
	int code = 0;

	if (l->end != 0 && h->first_position > sound_until)
		report_damage(l, sound_until);
	l->broken = 0; /* a restart has cut off what follows */
	wal_segment_walk_init(&w, buf_view(&l->image), h);
	while (code == 0) {
		enum wal_segment_verdict v;

		l->end = wal_segment_walk_position(&w);
		v = wal_segment_walk_next(&w, &r, &body);
		if (v == WAL_SEGMENT_SHORT || (v == WAL_SEGMENT_BAD_HEADER && !wal_segment_walk_skip(&w)))
			break;
		if (v != WAL_SEGMENT_OK && l->broken == 0)
			l->broken = l->end;
		if (v == WAL_SEGMENT_OK && l->broken != 0 && r.durable > l->broken)
			report_damage(l, l->broken);
		if (v == WAL_SEGMENT_OK)
			code = give_record(l, &r, body);
	}
	return code;
}

static int read_encrypted(struct reading *l, const struct wal_segment_header *h)
{
	int code;

	l->cipher = host_keys_cipher(l->path, &h->stamp, WAL_SEGMENT_PURPOSE);
	code = l->cipher != NULL ? read_records(l, h) : DDB_EXIT_USAGE;
	cipher_free(l->cipher);
	l->cipher = NULL;
	return code;
}

/* A segment without a header and without records was never used. */
static int read_segment(struct reading *l, const char *path)
{
	struct wal_segment_header h;
	int code = 0;

	l->path = path;
	if (file_read(path, &l->image) != 0) {
		log_err("%s: %m; its records are left out", path);
		++*l->losses;
	} else if (wal_segment_header_get(buf_view(&l->image), &h) == WAL_SEGMENT_OK) {
		code = h.stamp.key != KEYRING_NONE ? read_encrypted(l, &h) : read_records(l, &h);
	} else if (wal_segment_any(buf_view(&l->image), l->end != 0 ? &l->end : NULL)) {
		log_err("%s: its header is damaged, or of a later version; its records are left out", path);
		++*l->losses;
	}
	buf_fini(&l->image);
	return code;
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

int show_log_each(const char *dir, int (*each)(void *arg, const struct wal_segment_record *r, struct bytes body),
                  void *arg, uint64_t *losses)
{
	struct reading l = { .dir = dir, .each = each, .arg = arg, .losses = losses };
	struct dirent **names = NULL;
	int n = scandir(dir, &names, is_segment, alphasort), code = 0;

	if (n <= 0) {
		log_err("%s: the log is missing or unreadable, so the newest writes are left out", dir);
		++*losses;
	}
	for (int i = 0; i < n; i++) {
		char *path = mem_fmt("%s/%s", dir, names[i]->d_name);

		if (code == 0)
			code = read_segment(&l, path);
		free(path);
		free(names[i]);
	}
	if (code == 0 && l.broken != 0)
		log_warn("%s ends in an incomplete record, as after a power cut; it is left out", dir);
	free(names);
	return code;
}

/* --- the entries that the store lacks ----------------------------------------------------------------------------- */

struct record {
	uint64_t slot;
	size_t number;     /* in the order of the log */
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

static int collect(void *arg, const struct wal_segment_record *r, struct bytes body)
{
	struct group *g = r->group != 0 ? find_or_add(arg, r->group) : NULL;
	uint64_t chosen = r->kind == WAL_SEGMENT_CHOSEN ? r->slot : 0;
	struct msg_group_desc d;

	if (g == NULL)
		return 0;
	if (r->kind == WAL_SEGMENT_GROUP || r->kind == WAL_SEGMENT_STATE || r->kind == WAL_SEGMENT_INSTALLED) {
		g->described = true;
		if (msg_get_group_desc(body, &d, 1) || msg_get_group_desc(body, &d, 2)) {
			chosen = d.committed;
			g->log_only = d.log_only != 0;
		}
	}
	if (chosen > g->chosen)
		g->chosen = chosen;
	if (r->kind == WAL_SEGMENT_ENTRY && r->slot > g->applied) {
		struct record copy = { r->slot, g->records, bytes_copy(body) };

		MEM_PUSH(g->record, g->records, copy);
	}
	if (r->kind == WAL_SEGMENT_DROPPED)
		forget(arg, g);
	return 0;
}

static int order(uint64_t a, uint64_t b)
{
	return (a > b) - (a < b);
}

static int by_slot(const void *pa, const void *pb)
{
	const struct record *a = pa, *b = pb;

	return a->slot != b->slot ? order(a->slot, b->slot) : order(a->number, b->number);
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
	return order(((const struct show_log_split *)a)->slot, ((const struct show_log_split *)b)->slot);
}

static int by_key(const void *pa, const void *pb)
{
	const struct show_log_row *a = pa, *b = pb;
	int c = a->holder != b->holder ? order(a->holder, b->holder) : bytes_cmp(a->key, b->key);

	return c != 0 ? c : order(a->slot, b->slot);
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
			log_err("group %" PRIu64 ": the log lacks entries, so some rows are missing or outdated",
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
