#include "verify/faults.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/mem.h"
#include "data/attr.h"
#include "folder/commit.h"
#include "folder/folder.h"
#include "folder/folder_listing.h"
#include "folder/rows.h"
#include "folder/upload.h"
#include "format/chain.h"
#include "format/object.h"
#include "format/prefetch.h"
#include "format/segment.h"
#include "repo/encrypt.h"

#define RETRY_MS 300
#define SMALL_OBJECTS 256       /* an archive whose tables have no more is small, */
#define SMALL_BYTES (64u << 20) /* unless it is larger than this */
#define LEARNED_MAX 20000       /* rows in one commit */
#define CONFIRMED_MAX 64        /* after so many objects are missing or cold, the listing is believed */

struct comparison {
	struct archive *a;
	struct faults_search *s;
	struct faults *f;
	struct folder_listing listed;
	struct row_list suspects, share; /* the rows whose objects are to be read */
	uint64_t unavailable;            /* objects that the listing lacks, or shows as cold */
};

void faults_fini(struct faults *f)
{
	row_list_fini(&f->suspects);
	row_list_fini(&f->found);
	row_list_fini(&f->learned);
	row_list_fini(&f->counted);
}

struct bytes faults_why(const struct faults *f, const char *object)
{
	struct manifest_row fault;

	return object != NULL && row_list_find(&f->found, object, &fault) ? object_bytes(fault.head, "Why")
	                                                                  : BYTES_NONE;
}

void faults_pause(struct archive *a, unsigned failures)
{
	if (a->link != NULL)
		rpc_rest(a->link, failures * RETRY_MS);
}

static void add_fault(struct comparison *c, const struct manifest_row *row, enum repo_result r)
{
	char *text = mem_fmt("%s/%s %s%s", c->a->id, row->object,
	                     r == REPO_ABSENT    ? "is missing"
	                     : r == REPO_DAMAGED ? "is damaged"
	                     : r == REPO_COLD    ? "is in a storage class from which it must be restored first"
	                                         : "cannot be read: ",
	                     r == REPO_FAILED ? repo_why(c->a->repo) : "");
	struct item_build b;

	item_build_init(&b);
	item_build_item(&b);
	item_build_name(&b, BYTES_LIT("Why")), item_build_b(&b, bytes_str(text));
	attr_put_bool(&b, "Hidden", folder_listing_check(&c->listed, row) == REPO_OK);
	item_build_close(&b);
	row_list_put(&c->f->found, &(struct manifest_row){ row->object, item_build_view(&b), .object = row->key });
	item_build_fini(&b);
	free(text);
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

struct read_result {
	struct buf stored, raw;
	struct manifest_row row; /* as the object describes it; its head points into raw */
	uint64_t items;          /* of a part of a snapshot */
};

static bool count_items(struct bytes data, uint64_t *items)
{
	struct cur c = cur_of(data);

	for (*items = 0; !c.bad && !cur_done(&c); ++*items)
		c.bad = !item_check(cur_lenbytes(&c)) || c.bad;
	return !c.bad;
}

bool faults_is_data(const char *key)
{
	uint64_t n[ARCHIVE_MATCH_MAX];

	return archive_match(key, SEGMENT_PATTERN, n) || archive_match(key, CHAIN_PART_PATTERN, n);
}

/* A row of format 1 has no checksum, so only the head shows whether the object was stored under a wrong name. */
static bool has_right_contents(struct read_result *r, struct bytes data)
{
	const char *key = r->row.key;
	struct bytes head = r->row.head;
	uint64_t n[ARCHIVE_MATCH_MAX] = { 0 };
	bool is_segment = archive_match(key, SEGMENT_PATTERN, n), is_part = archive_match(key, CHAIN_PART_PATTERN, n);
	struct bytes definition = object_bytes(head, "Definition");
	struct segment segment;

	if (archive_match(key, "t/#/def/#", n))
		return attr_number(head, "Table") == n[0] && item_check(definition) &&
		       attr_number(definition, "Version") == n[1];
	if (!is_segment && !is_part && !archive_match(key, CHAIN_END_PATTERN, n))
		return true;
	if (attr_number(head, "Table") != n[0] || attr_number(head, "Group") != n[1] ||
	    attr_number(head, is_segment ? "First" : "Slot") != n[2])
		return false;
	if (is_segment)
		return segment_of_row(&r->row, &segment) && segment.has_head && segment_has_entries(&segment, data);
	return !is_part || (attr_number(head, "Number") == n[3] + 1 && count_items(data, &r->items));
}

/* An encrypted object has a checksum over its ciphertext. */
static bool has_right_checksum(const char *name, struct bytes stored)
{
	struct bytes object = commit_parse(name, &(uint64_t){ 0 }) ? commit_object(stored) : stored;
	enum encrypt_result r = encrypt_check(object);

	return r == ENCRYPT_OK || (r == ENCRYPT_NONE && object_is_whole(object));
}

/* out->stored has the object of this row. */
static enum repo_result open_object(const struct comparison *c, const char *name, const struct manifest_row *row,
                                    struct read_result *out)
{
	struct bytes stored = buf_view(&out->stored), raw;
	struct buf data = { 0 };
	enum repo_result r;

	out->row = (struct manifest_row){ row->key, .object = row->object, stored.n, encrypt_id_of(stored) };
	if (c->s->only_checksums)
		return has_right_checksum(row->object, stored) ? REPO_OK : REPO_DAMAGED;
	buf_clear(&out->raw);
	r = repo_decrypt(c->a->repo, name, stored, &out->raw);
	raw = buf_view(&out->raw);
	if (r == REPO_OK && (!upload_matches(row, raw) || !object_open(raw, &out->row.head, &data) ||
	                     !has_right_contents(out, buf_view(&data))))
		r = REPO_DAMAGED;
	if (r == REPO_OK)
		out->row.sum = load_u64(object_sum(raw).p);
	buf_fini(&data);
	return r;
}

static int note_result(struct comparison *c, const struct manifest_row *row, enum repo_result r,
                       const struct read_result *read)
{
	if (r == REPO_OK && row->sum == 0 && faults_is_data(row->key))
		row_list_put(&c->f->learned, &read->row);
	if (r == REPO_OK && read->items > 0)
		row_list_put(&c->f->counted,
		             &(struct manifest_row){ row->key, .object = row->object, .sum = read->items });
	if (r == REPO_OK || (r == REPO_ABSENT && c->s->only_checksums)) /* prune has deleted it since the listing */
		return 0;
	if (r == REPO_NO_KEY)
		c->s->missing_key = read->row.key_id;
	else if (r == REPO_ABSENT || r == REPO_DAMAGED || r == REPO_COLD || r == REPO_FAILED)
		add_fault(c, row, r);
	else
		return archive_failed(c->a, row->object, r);
	return 0;
}

static int read_object(struct comparison *c, struct prefetch *ahead, size_t i)
{
	struct manifest_row row = ahead->row(ahead->arg, i);
	char *name = mem_fmt("%s/%s", c->a->id, row.object);
	struct read_result read = { .items = 0 };
	enum repo_result r = prefetch_get(ahead, i, &read.stored);
	int code;

	for (unsigned tries = 1;; tries++) {
		if (r == REPO_OK)
			r = open_object(c, name, &row, &read);
		if (tries == FAULTS_TRIES || (r != REPO_FAILED && r != REPO_DAMAGED))
			break;
		faults_pause(c->a, r == REPO_FAILED ? tries : 0);
		buf_clear(&read.stored);
		r = repo_get_stored(c->a->repo, name, &read.stored);
	}
	c->s->objects++;
	c->s->bytes += read.stored.n;
	code = note_result(c, &row, r, &read);
	buf_fini(&read.stored);
	buf_fini(&read.raw);
	free(name);
	return code;
}

static struct manifest_row row_to_read(void *rows, size_t i)
{
	return row_list_at(rows, i);
}

/* Only the share is subject to the time limit.  Its first object is read in any case, so that repeated runs end. */
static int read_objects(struct comparison *c, struct row_list *rows)
{
	struct prefetch ahead = { c->a, rows->n, row_to_read, rows, .stored = true };
	struct faults_search *s = c->s;
	int code = 0;

	for (size_t i = 0; i < rows->n && code == 0; i++) {
		if (rows == &c->share && i > 0 && s->cron != NULL && cron_must_stop(s->cron)) {
			s->at = mem_fmt("%s/%s", c->a->id, row_list_at(rows, i).key);
			break;
		}
		code = read_object(c, &ahead, i);
		if (s->cron != NULL)
			cron_progress(s->cron, "%" PRIu64 " objects, %" PRIu64 " MB", s->objects, s->bytes >> 20);
	}
	prefetch_fini(&ahead);
	return code;
}

/* --- choosing ----------------------------------------------------------------------------------------------------- */

/* Commits and pages sort before the objects of the tables. */
static bool is_small(const struct folder_listing *l)
{
	return l->objects.n - row_list_seek(&l->objects, "t/") <= SMALL_OBJECTS && l->bytes <= SMALL_BYTES;
}

static bool is_in_share(struct comparison *c, const struct manifest_row *row)
{
	struct faults_search *s = c->s;
	char *name = mem_fmt("%s/%s", c->a->id, row->key);
	uint64_t place = bytes_fnv(BYTES_FNV, bytes_str(name)) >> 20;
	bool is = s->reads_small && is_small(&c->listed);

	is |= s->share.some > 0 && (place + s->share.of - s->share.first % s->share.of) % s->share.of < s->share.some;
	is &= s->at == NULL && (s->from == NULL || strcmp(name, s->from) >= 0);
	free(name);
	s->has_skipped |= !is;
	return is;
}

/*
 * A wrong size is always checked by reading, because an earlier version may have encrypted the object in its place.  A
 * small object of format 1 that has left its row without a head is read to learn why.
 */
static void compare_row(struct comparison *c, const struct manifest_row *row)
{
	enum repo_result r = folder_listing_check(&c->listed, row);
	bool lacks_head = row->head.n == 0 && !faults_is_data(row->key) && !c->s->only_checksums;

	if ((r == REPO_ABSENT || r == REPO_COLD) && ++c->unavailable > CONFIRMED_MAX)
		add_fault(c, row, r);
	else if (row->key_id != KEYRING_UNKNOWN && !repo_has_key(c->a->repo, row->key_id) && r == REPO_OK)
		c->s->missing_key = row->key_id;
	else if (r != REPO_OK || lacks_head || row_list_find(&c->f->suspects, row->object, NULL))
		row_list_put(&c->suspects, row);
	else if (is_in_share(c, row))
		row_list_put(&c->share, row);
}

/* The first step of the loop loads the manifest, which must precede the listing. */
static int compare_rows(struct comparison *c, const char *prefix)
{
	struct rows r = rows_begin(c->a, "%s", prefix);
	bool more = rows_next(&r);

	if (more)
		r.code = folder_listing_read(c->a, prefix, &c->listed);
	repo_reload_keys(c->a->repo);
	for (; more && r.code == 0; more = rows_next(&r))
		if (r.row.object != NULL)
			compare_row(c, &r.row);
	return rows_end(&r);
}

/* Without a key the manifest cannot be read, so the listing takes the place of its rows. */
int faults_find(struct archive *a, const char *prefix, struct faults_search *s, struct faults *f)
{
	struct comparison c = { .a = a, .s = s, .f = f };
	int code = s->only_checksums ? folder_listing_read(a, prefix, &c.listed) : compare_rows(&c, prefix);

	for (size_t i = 0; s->only_checksums && i < c.listed.objects.n; i++) {
		struct manifest_row object = row_list_at(&c.listed.objects, i);

		compare_row(&c, &object);
	}
	if (code == 0)
		code = read_objects(&c, &c.suspects);
	if (code == 0)
		code = read_objects(&c, &c.share);
	row_list_fini(&c.suspects);
	row_list_fini(&c.share);
	folder_listing_fini(&c.listed);
	return code;
}

/* --- afterwards --------------------------------------------------------------------------------------------------- */

/* Does the row with this key still refer to this object? */
static int has_object(struct archive *a, const char *key, const char *object, bool *has)
{
	struct rows r = rows_begin(a, "%s", key);

	*has = rows_next(&r) && r.row.object != NULL && strcmp(r.row.object, object) == 0;
	return rows_end(&r);
}

int faults_confirm(struct archive *a, struct faults *f)
{
	int code = folder_refresh(a);

	for (size_t i = f->found.n; i > 0 && code == 0; i--) {
		struct manifest_row fault = row_list_at(&f->found, i - 1);
		bool has;

		if ((code = has_object(a, fault.object, fault.key, &has)) == 0 && !has)
			row_list_remove(&f->found, fault.key);
	}
	return code;
}

int faults_store_learned(struct archive *a, void *faults)
{
	const struct row_list *learned = &((const struct faults *)faults)->learned;
	struct folder_info info;
	int code = folder_info(a, &info);

	for (size_t i = 0; i < MIN(learned->n, LEARNED_MAX) && code == 0 && !info.is_legacy; i++) {
		struct manifest_row row = row_list_at(learned, i);
		bool has;

		if ((code = has_object(a, row.key, row.object, &has)) == 0 && has)
			code = rows_put(a, &row);
	}
	return code;
}
