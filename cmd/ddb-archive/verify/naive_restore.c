#include "verify/naive_restore.h"

#include <inttypes.h>
#include <sqlite3.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/log.h"
#include "data/key.h"
#include "data/tx_lock.h"
#include "folder/upload.h"
#include "format/object.h"
#include "pitr/restore_plan.h"
#include "proto/entry.h"

#define LOCKED_US 5000000u /* a snapshot shows no locks, and few locks are held for longer */
#define BLOBS_MAX 4        /* parameters of a statement */

static void tally_digest(struct naive_restore_tally *t, const uint8_t digest[HASH_SHA256_BYTES])
{
	t->items++;
	for (size_t i = 0; i < ARRAY_LEN(t->sum); i++)
		t->sum[i] += load_u64(digest + 8 * i); /* XOR would miss duplicates */
}

void naive_restore_tally_item(struct naive_restore_tally *t, const struct hash_hmac *secret, struct bytes item)
{
	uint8_t digest[HASH_SHA256_BYTES];

	hash_hmac(secret, item, digest);
	tally_digest(t, digest);
}

/* --- the tables of SQLite ----------------------------------------------------------------------------------------- */

/*
 * The table `item` has a row for each key that has an item or a lock; missing values are NULL.
 *   txid   the transaction that holds the lock
 *   after  the item if that transaction commits
 *   waits  the number of the partition, from 1, while the lock has not been released; else 0
 * The table `committed` has the transactions that installed some item, or have a commit timestamp, by the restore time.
 * SQLite spills to a temporary file.  So each blob is only the keyed hash of a key, an item or a transaction's id.
 */
static const char schema[] =
	"PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF;"
	"CREATE TABLE item (key BLOB PRIMARY KEY, item BLOB, txid BLOB, after BLOB, waits INT) WITHOUT ROWID;"
	"CREATE INDEX waiting ON item (waits) WHERE waits;"
	"CREATE TABLE committed (txid BLOB PRIMARY KEY) WITHOUT ROWID; BEGIN";

enum { COMMIT, PUT, COMMIT_LATER, END, WAITS, STATEMENTS };

static const char *const statements[STATEMENTS] = {
	[COMMIT] = ("INSERT OR IGNORE INTO committed SELECT txid FROM item "
	            "WHERE key = ?1 AND txid NOTNULL AND after IS ?2 AND item IS NOT ?2"),
	[PUT] = "REPLACE INTO item VALUES (?1, ?2, ?3, ?4, (?3 NOTNULL) * ?5)",
	[COMMIT_LATER] = "INSERT OR IGNORE INTO committed SELECT txid FROM item WHERE key = ?1 AND waits",
	[END] = "UPDATE item SET waits = 0 WHERE key = ?1",
	[WAITS] = "SELECT 1 FROM item WHERE waits AND waits = ?1 LIMIT 1",
};

static const char final_items[] =
	"SELECT now FROM (SELECT CASE WHEN txid IN (SELECT txid FROM committed) THEN after ELSE "
	"item END AS now FROM item)"
	" WHERE now NOTNULL";

struct naive_replay {
	struct archive *a;
	const struct inventory *i;
	const struct pitr *p;
	const struct hash_hmac *secret;
	int partition;          /* from 1 */
	struct bytes low, high; /* of the partition; its parent's log has other keys too */
	uint64_t time;
	sqlite3 *db;
	sqlite3_stmt *s[STATEMENTS];
	struct key_hasher *hasher;
};

static int sqlite_failed(const struct naive_replay *r)
{
	log_err("sqlite: %s", sqlite3_errmsg(r->db));
	return DDB_EXIT_IO;
}

static int open_tables(struct naive_replay *r)
{
	if (sqlite3_open("", &r->db) != SQLITE_OK || sqlite3_exec(r->db, schema, NULL, NULL, NULL) != SQLITE_OK)
		return sqlite_failed(r);
	for (size_t k = 0; k < STATEMENTS; k++)
		if (sqlite3_prepare_v2(r->db, statements[k], -1, &r->s[k], NULL) != SQLITE_OK)
			return sqlite_failed(r);
	return 0;
}

static int execute(struct naive_replay *r, size_t which, const struct bytes *v, int n)
{
	sqlite3_stmt *s = r->s[which];
	uint8_t digest[BLOBS_MAX][HASH_SHA256_BYTES];
	int rc;

	for (int k = 0; k < n; k++) {
		if (v[k].n > 0)
			hash_hmac(r->secret, v[k], digest[k]);
		sqlite3_bind_blob(s, k + 1, v[k].n > 0 ? digest[k] : NULL, sizeof digest[k], SQLITE_STATIC);
	}
	if (which == PUT)
		sqlite3_bind_int(s, BLOBS_MAX + 1, r->partition);
	rc = sqlite3_step(s);
	sqlite3_reset(s);
	return rc == SQLITE_DONE ? 0 : sqlite_failed(r);
}

/* Is an item of this partition locked? */
static bool has_locks(struct naive_replay *r)
{
	sqlite3_stmt *s = r->s[WAITS];
	bool any;

	sqlite3_bind_int(s, 1, r->partition);
	any = sqlite3_step(s) == SQLITE_ROW;
	sqlite3_reset(s);
	return any;
}

static int tally_result(struct naive_replay *r, struct naive_restore_tally *out)
{
	sqlite3_stmt *s = NULL;
	int rc = sqlite3_prepare_v2(r->db, final_items, -1, &s, NULL);

	if (rc == SQLITE_OK)
		while ((rc = sqlite3_step(s)) == SQLITE_ROW)
			tally_digest(out, sqlite3_column_blob(s, 0));
	sqlite3_finalize(s);
	return rc == SQLITE_DONE ? 0 : sqlite_failed(r);
}

/* --- objects ------------------------------------------------------------------------------------------------------ */

static bool is_ours(const struct naive_replay *r, struct bytes key)
{
	return bytes_cmp(key, r->low) >= 0 && (r->high.n == 0 || bytes_cmp(key, r->high) < 0);
}

static int apply_items(struct naive_replay *r, struct bytes data)
{
	struct buf key = { 0 };
	int code = 0;

	for (struct cur c = cur_of(data); !cur_done(&c) && code == 0;) {
		struct bytes item = cur_lenbytes(&c);
		size_t part;

		buf_clear(&key);
		if (c.bad || key_of_item(&key, r->hasher, &r->p->table.key, item, &part) != KEY_OK) {
			log_err("table %s: a snapshot has an item without a primary key", r->i->name);
			code = DDB_EXIT_NEGATIVE;
		} else if (is_ours(r, buf_view(&key))) {
			code = execute(r, PUT, (struct bytes[]){ buf_view(&key), item, BYTES_NONE, BYTES_NONE }, 4);
		}
	}
	buf_fini(&key);
	return code;
}

static struct bytes item_or_none(struct bytes image)
{
	return image.n > 0 && item_count(image) > 0 ? image : BYTES_NONE;
}

static int apply_row(struct naive_replay *r, const struct entry_row *row)
{
	struct bytes v[] = { row->key, item_or_none(row->image), BYTES_NONE, BYTES_NONE };
	struct tx_lock l;
	int code = row->lock.n == 0 ? execute(r, COMMIT, v, 2) : 0;

	if (row->lock.n > 0 && tx_lock_get(row->lock, &l) && l.kind != TX_LOCK_CHECK) {
		v[2] = l.txid;
		v[3] = item_or_none(l.image);
	}
	return code == 0 ? execute(r, PUT, v, 4) : code;
}

/* A row after the restore time matters only if it releases a lock that was held then. */
static int apply_later_row(struct naive_replay *r, const struct entry *e, const struct entry_row *row)
{
	int code = e->commit > 0 && e->commit <= r->time ? execute(r, COMMIT_LATER, &row->key, 1) : 0;

	return code == 0 && row->lock.n == 0 ? execute(r, END, &row->key, 1) : code;
}

static int apply_entry(struct naive_replay *r, const struct entry *e)
{
	struct entry_row row;
	int code = 0;

	for (struct bytes rows = e->rows; code == 0 && entry_row_next(&rows, &row);)
		if (row.key.n > KEY_HASH_N && key_local(row.key) == 0 && is_ours(r, row.key))
			code = e->timestamp > r->time ? apply_later_row(r, e, &row) : apply_row(r, &row);
	return code;
}

/* --- a partition -------------------------------------------------------------------------------------------------- */

static int apply_part(struct naive_replay *r, const struct manifest_row *row)
{
	struct buf raw = { 0 }, items = { 0 };
	enum repo_result got = upload_get(r->a, row, &raw);
	struct bytes head;
	int code = got == REPO_OK ? 0 : archive_failed(r->a, row->object, got);

	if (code == 0 && !object_open(buf_view(&raw), &head, &items))
		code = archive_error(r->a, DDB_EXIT_NEGATIVE, "%s is damaged", row->object);
	if (code == 0)
		code = apply_items(r, buf_view(&items));
	buf_fini(&raw);
	buf_fini(&items);
	return code;
}

static int apply_log(struct naive_replay *r, const struct restore_plan_step *step)
{
	struct segment_reader log;
	uint64_t next = step->slot;
	bool is_over = false;
	int code = 0;

	segment_reader_init(&log, inventory_log(r->a, r->i, step->g), step->g->segment, step->begin, step->g->segments);
	while (code == 0 && !is_over && segment_reader_next(&log) && (code = segment_reader_check(&log)) == 0) {
		while (code == 0 && !is_over && segment_reader_entry(&log, &next)) {
			is_over = log.entry.timestamp > step->split_time ||
			          (log.entry.timestamp > r->time && !has_locks(r));
			code = is_over ? 0 : apply_entry(r, &log.entry);
		}
	}
	segment_reader_fini(&log);
	return code;
}

static bool meets_damage(const struct naive_replay *r, uint64_t from)
{
	const struct coverage *c = &r->i->coverage;

	for (size_t k = 0; k < c->ranges; k++)
		if (c->range[k].kind == COVERAGE_DAMAGE && c->range[k].to > from && c->range[k].from < r->time)
			return true;
	return false;
}

/* Prefer a snapshot before the newest one, and old enough that the log has the locks of the restore time. */
static int apply_partition(struct naive_replay *r, uint64_t group)
{
	struct restore_plan plan = { .group = group, .time = r->time, .is_thorough = true }, earlier = plan;
	int code = restore_plan_make(r->a, r->i, &plan);

	if (code == 0 && !plan.snapshot->begins) {
		const uint64_t times[] = { plan.snapshot->time - 1, MIN(plan.snapshot->time - 1, r->time - LOCKED_US) };

		for (size_t k = 0; k < ARRAY_LEN(times); k++) {
			earlier.snapshot_time = times[k];
			if (restore_plan_make(r->a, r->i, &earlier) == 0 && !meets_damage(r, earlier.snapshot->time))
				plan = earlier;
		}
	}
	if (code == DDB_EXIT_WINDOW)
		return archive_error(r->a, DDB_EXIT_NEGATIVE,
		                     "table %s, partition %" PRIu64 ": a snapshot or a segment is missing", r->i->name,
		                     group);
	for (size_t k = 0; code == 0 && k < plan.snapshot->parts; k++)
		code = apply_part(r, &plan.snapshot->part[k].row);
	for (size_t k = 0; code == 0 && k < plan.steps; k++)
		code = apply_log(r, &plan.step[k]);
	return code;
}

int naive_restore_tally(struct archive *a, const struct inventory *i, const struct pitr *p, uint64_t time,
                        const struct hash_hmac *secret, struct naive_restore_tally *out)
{
	struct naive_replay r = {
		.a = a,
		.i = i,
		.p = p,
		.secret = secret,
		.time = time,
		.hasher = key_hasher_new(),
	};
	int code = open_tables(&r);

	*out = (struct naive_restore_tally){ .items = 0 };
	for (size_t g = 0; g < p->groups && code == 0; g++) {
		r.partition = (int)g + 1;
		r.low = p->low[g];
		r.high = p->high[g];
		code = apply_partition(&r, p->group[g]);
	}
	if (code == 0)
		code = tally_result(&r, out);
	for (size_t k = 0; k < STATEMENTS; k++)
		sqlite3_finalize(r.s[k]);
	sqlite3_close(r.db);
	key_hasher_free(r.hasher);
	return code;
}
