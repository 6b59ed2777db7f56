#include "prune/sweep.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "folder/branch.h"
#include "folder/commit.h"
#include "folder/folder.h"
#include "folder/last_commit.h"
#include "folder/folder_listing.h"
#include "folder/rows.h"
#include "folder/upload.h"
#include "legacy/legacy_heartbeat.h"
#include "legacy/legacy_objects.h"
#include "repo/encrypt.h"

#define STATE_KEY "state/sweep"

#define HOUR_US UINT64_C(3600000000)
#define GRACE_US (HOUR_US * 11 / 12) /* less than an hour, so that the agent's next run is late enough */
#define MARK_US (HOUR_US * 25)       /* an upload may take so long until its commit */
#define NOTE_US (MARK_US * 3)        /* by then `swept` has passed an expired object, so its note is needless */

struct sweep {
	struct archive *a;
	struct erase *erase;
	enum sweep_mode mode;
	uint64_t now;
	struct folder_info info;
	uint64_t mark, mark_time; /* the serial number of the commit that was the newest at that time */
	bool is_futile;           /* deletions have freed nothing */

	/* The keys of these lists are names within the folder. */
	struct row_list kept;    /* what the manifest names, or has expired too recently */
	struct row_list expired; /* what it has expired */
	struct row_list garbage; /* what the listing has besides */
	bool has_plain;          /* a row has an object that may not be encrypted */
	bool has_young;          /* an unnamed upload that a commit may still enter */
	bool has_legacy;         /* any name of format 1 */
};

static void add_name(struct row_list *l, const char *name, uint64_t bytes)
{
	row_list_put(l, &(struct manifest_row){ .key = name, .object = name, .bytes = bytes });
}

/* A time that is far in the future stems from a wrong clock, and must not keep anything for ever. */
static bool is_older(const struct sweep *s, uint64_t time, uint64_t age)
{
	return time + age < s->now || time > s->now + age;
}

/* --- what the manifest says --------------------------------------------------------------------------------------- */

int sweep_expire(struct archive *a, const struct manifest_row *row, uint64_t now, bool is_merged)
{
	struct item_build head;
	int code = 0;

	item_build_init(&head);
	item_build_item(&head);
	attr_put_u64(&head, "Time", now);
	attr_put_u64(&head, "Bytes", row->bytes);
	if (row->key_id != KEYRING_UNKNOWN)
		attr_put_u64(&head, "Key", row->key_id);
	attr_put_bool(&head, "Merged", is_merged);
	item_build_close(&head);
	if (row->object != NULL)
		code = rows_put_head(a, item_build_view(&head), SWEEP_EXPIRED_DIR "%s", row->object);
	item_build_fini(&head);
	return code == 0 ? rows_delete(a, "%s", row->key) : code;
}

bool sweep_is_merged(const struct manifest_row *object)
{
	return object->head.n > 0 && attr_is(object->head, "Merged", ITEM_TRUE);
}

static int read_state(struct sweep *s)
{
	struct buf head = { 0 };
	int code = rows_get(s->a, &head, STATE_KEY);

	if (code == 0) {
		s->mark = attr_number(buf_view(&head), "Serial");
		s->mark_time = attr_number(buf_view(&head), "Time");
		s->is_futile = attr_is(buf_view(&head), "Futile", ITEM_TRUE);
	}
	buf_fini(&head);
	return code == DDB_EXIT_NEGATIVE ? 0 : code;
}

static int read_named(struct sweep *s)
{
	struct rows r = rows_begin(s->a, "%s", "");

	while (rows_next(&r))
		if (r.row.object != NULL) {
			add_name(&s->kept, r.row.object, 0);
			s->has_plain |= r.row.key_id == KEYRING_NONE || r.row.key_id == KEYRING_UNKNOWN;
		}
	return rows_end(&r);
}

static int read_expired(struct sweep *s)
{
	struct rows r = rows_begin(s->a, SWEEP_EXPIRED_DIR);

	while (rows_next(&r)) {
		struct manifest_row object = { rows_rest(&r), r.row.head, .object = rows_rest(&r),
			                       .bytes = attr_number(r.row.head, "Bytes") };

		if (s->mode == SWEEP_ROUTINE && !is_older(s, attr_number(r.row.head, "Time"), GRACE_US))
			add_name(&s->kept, object.key, 0);
		else if (!row_list_find(&s->kept, object.key, NULL))
			row_list_put(&s->expired, &object);
	}
	return rows_end(&r);
}

/* --- commits and pages -------------------------------------------------------------------------------------------- */

/* *out is empty if the commit cannot be read, for whatever reason, or does not have this key. */
static enum repo_result read_commit(const struct sweep *s, uint64_t serial, uint64_t key_id, struct manifest *out)
{
	struct buf stored = { 0 };
	enum repo_result r = commit_get(s->a, serial, &stored);

	*out = (struct manifest){ .pages = 0 };
	if (r == REPO_OK)
		r = encrypt_id_of(buf_view(&stored)) == key_id ? commit_open(s->a, serial, buf_view(&stored), out)
		                                               : REPO_NO_KEY;
	buf_fini(&stored);
	return r;
}

static enum repo_result keep_commit(struct sweep *s, uint64_t serial, uint64_t key_id)
{
	char *name = commit_name(s->a, serial);
	struct manifest m;
	enum repo_result r = read_commit(s, serial, key_id, &m);

	if (r == REPO_OK)
		add_name(&s->kept, name + strlen(s->a->id) + 1, 0);
	free(name);
	for (size_t i = 0; i < m.pages * PAGE_COPIES; i++) {
		name = page_name(&m.page[i / PAGE_COPIES], i % PAGE_COPIES);
		add_name(&s->kept, name, 0);
		free(name);
	}
	manifest_fini(&m);
	return r;
}

/* Without the archive's first key, only this commit leads to the objects that are still plain (commit_last_plain). */
static int keep_last_plain(struct sweep *s)
{
	uint64_t serial = 0;
	enum repo_result r = s->has_plain && s->info.key_id != KEYRING_NONE ? commit_last_plain(s->a, &serial)
	                                                                    : REPO_OK;

	if (r == REPO_OK && serial > 0)
		r = keep_commit(s, serial, KEYRING_NONE);
	return r == REPO_OK || r == REPO_ABSENT || r == REPO_COLD || r == REPO_DAMAGED
	               ? 0
	               : archive_failed(s->a, s->a->id, r);
}

static uint64_t serial_at(const struct row_list *objects, size_t i) /* the newest commit is first */
{
	uint64_t serial;

	commit_parse(row_list_at(objects, i).key, &serial);
	return serial;
}

/*
 * The serial number of the oldest commit that stays.  A listing has no times, so this is a binary search.  A commit
 * counts as old if it is unreadable, or has a key that the manifest has given up.
 */
static uint64_t find_oldest(const struct sweep *s, const struct row_list *objects)
{
	size_t first = row_list_seek(objects, COMMIT_DIR), low = first, high = row_list_seek_past(objects, COMMIT_DIR);

	while (low < high && (low < first + COMMIT_KEPT || serial_at(objects, low) + COMMIT_KEPT > s->info.head.serial))
		low++;
	while (low < high && s->mode != SWEEP_FULL) {
		size_t middle = low + (high - low) / 2;
		struct manifest m;

		read_commit(s, serial_at(objects, middle), s->info.key_id, &m);
		if (is_older(s, m.head.time, HOUR_US))
			high = middle;
		else
			low = middle + 1;
		manifest_fini(&m);
	}
	return low > first ? serial_at(objects, low - 1) : 0;
}

/* --- what the listing says ---------------------------------------------------------------------------------------- */

/*
 * A page is written for one commit, and a commit that has dropped it is followed by none that has it.  So the commits
 * that stay need only the pages of the oldest, and those written since.  The current one is read as well, because it
 * may have been made from an earlier commit than its predecessor, if that was damaged.
 *
 * A data object of format 1 counts as an upload before the first commit, because a writer that has missed the
 * conversion may still enter it.  Its small objects have become heads, so nothing will ever name them.
 *
 * If the manifest has lost rows, their objects look like garbage, and may be what an operator needs to repair it.
 */
static void find_garbage(struct sweep *s, const struct row_list *objects)
{
	uint64_t oldest = find_oldest(s, objects);
	bool knows_pages = row_list_seek(objects, PAGE_DIR) < row_list_seek_past(objects, PAGE_DIR) &&
	                   keep_commit(s, oldest, s->info.key_id) == REPO_OK &&
	                   keep_commit(s, s->info.head.serial, s->info.key_id) == REPO_OK;
	bool knows_rows = last_commit_lost_at(s->a) == 0 && s->info.head.serial == s->info.newest;

	for (size_t i = 0; i < objects->n; i++) {
		struct manifest_row object = row_list_at(objects, i);
		enum legacy_kind kind = legacy_objects_kind(object.key);
		uint64_t serial = 0;
		bool is_upload = upload_parse(object.key, &serial) || kind == LEGACY_DATA ||
		                 kind == LEGACY_MERGED_SEGMENT;
		bool is_garbage = knows_rows;

		s->has_legacy |= kind != LEGACY_FOREIGN;
		if (row_list_find(&s->kept, object.key, NULL) || row_list_find(&s->expired, object.key, NULL))
			continue;
		if (commit_parse(object.key, &serial)) {
			is_garbage = serial < oldest;
		} else if (bytes_starts(bytes_str(object.key), BYTES_LIT(PAGE_DIR))) {
			is_garbage = knows_pages && serial < oldest;
		} else if (is_upload && serial >= s->info.head.swept) {
			is_garbage = false;
			s->has_young = true;
		}
		if (is_garbage)
			add_name(&s->garbage, object.key, object.bytes);
	}
}

/* --- a sweep ------------------------------------------------------------------------------------------------------ */

static int forget_expired(struct archive *a, const struct sweep *s)
{
	struct rows r = rows_begin(a, SWEEP_EXPIRED_DIR);

	while (rows_next(&r))
		if (row_list_find(&s->erase->done, rows_rest(&r), NULL) ||
		    is_older(s, attr_number(r.row.head, "Time"), NOTE_US))
			r.code = rows_delete(a, "%s", r.row.key);
	return rows_end(&r);
}

/*
 * `swept` rises to a mark that was set more than a day ago, so it passes an upload one or two days after its beginning.
 */
static int record_sweep(struct archive *a, void *arg)
{
	const struct sweep *s = arg;
	bool is_due = (s->has_young || s->is_futile) && is_older(s, s->mark_time, MARK_US);
	struct item_build head;
	struct buf old = { 0 };
	int code = forget_expired(a, s);

	if (is_due && s->mark <= s->info.head.serial + 1)
		folder_set_swept(a, s->mark);
	item_build_init(&head);
	item_build_item(&head);
	attr_put_u64(&head, "Serial", is_due ? s->info.head.serial + 1 : s->mark);
	attr_put_u64(&head, "Time", is_due ? s->now : s->mark_time);
	attr_put_bool(&head, "Futile", s->is_futile);
	item_build_close(&head);
	if (code == 0 &&
	    (is_due || (rows_get(a, &old, STATE_KEY) == 0 && !bytes_eq(buf_view(&old), item_build_view(&head)))))
		code = rows_put_head(a, item_build_view(&head), STATE_KEY);
	item_build_fini(&head);
	buf_fini(&old);
	return code;
}

/* A writer that has converted the folder may have died before it left the mark. */
static int delete_unnamed(struct sweep *s)
{
	uint64_t kept = repo_kept(s->a->repo, NULL), put_back = 0;
	struct folder_listing l = { .bytes = 0 };
	enum repo_result r;
	int code = folder_listing_read(s->a, "", &l);

	add_name(&s->kept, LEGACY_HEARTBEAT_MARK, 0);
	if (code == 0)
		find_garbage(s, &l.objects);
	if (s->has_legacy && s->mode != SWEEP_FULL && !row_list_find(&l.objects, LEGACY_HEARTBEAT_MARK, NULL) &&
	    (r = legacy_heartbeat_mark_converted(s->a)) != REPO_OK)
		code = archive_failed(s->a, s->a->id, r);
	folder_listing_fini(&l);
	if (code != 0 || (code = branch_find_lost(s->a, &put_back)) != 0)
		return code;
	if (put_back > 0) {
		log_warn("no objects are deleted, because an archive that had vanished is back; run `ddb-archive mend` "
		         "to merge it into the current one");
		return 0;
	}
	code = erase_objects(s->a, s->erase, &s->expired);
	if (code == 0)
		code = erase_objects(s->a, s->erase, &s->garbage);
	if (s->expired.n + s->garbage.n > 0)
		s->is_futile = s->erase->rejection[0] != '\0' || repo_kept(s->a->repo, NULL) > kept;
	return code;
}

int sweep_folder(struct archive *a, struct erase *e, enum sweep_mode mode, uint64_t now)
{
	struct sweep s = { .a = a, .erase = e, .mode = mode, .now = now };
	int code = folder_info(a, &s.info);

	if (code != 0 || s.info.head.serial == 0)
		return code;
	code = read_state(&s);
	if (code != 0 || (mode == SWEEP_ROUTINE && s.is_futile && !is_older(&s, s.mark_time, MARK_US)))
		return code;
	if ((code = read_named(&s)) == 0 && (code = read_expired(&s)) == 0 && (code = keep_last_plain(&s)) == 0)
		code = delete_unnamed(&s);
	if (code == 0 && mode != SWEEP_FULL)
		code = folder_commit(a, record_sweep, &s);
	row_list_fini(&s.kept);
	row_list_fini(&s.expired);
	row_list_fini(&s.garbage);
	return code;
}
