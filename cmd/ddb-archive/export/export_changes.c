/*
 * The map `changed` begins with the time of the last write of each key.  Three passes follow.
 *  1. The items as of the earlier time.  One whose key is in the map goes to the file, together with that time, and its
 *     entry in the map becomes its offset.
 *  2. The items as of the later time.  One whose key is in the map is new, or is compared with the item at the offset.
 *     Its entry becomes REPORTED.
 *  3. The file.  An item whose entry is not REPORTED has been deleted.
 */
#include "export/export_changes.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/mem.h"
#include "crypto/cipher.h"

#define IN_FILE (UINT64_C(1) << 63) /* this bit tells an offset from a time */
#define REPORTED UINT64_MAX
#define HEAD_BYTES 12 /* of a record in the file: the time, and the length of the sealed item that follows */

struct changes {
	const struct archive *a;
	const struct pitr *p;
	int (*each)(void *arg, const struct export_change *change);
	void *arg;
	struct key_hasher *hasher;
	struct last_version *changed;
	struct buf key, record;
	int file;
	uint64_t file_bytes;
	struct cipher *cipher;
};

static int file_error(const struct changes *c)
{
	return archive_error(c->a, DDB_EXIT_IO, "a temporary file in %s: %m", c->a->home);
}

/* The file lies in the home, and is unlinked. */
static int create_file(struct changes *c)
{
	char *name = mem_fmt("%s/changes.XXXXXX", c->a->home);
	int code;

	c->file = mkostemp(name, O_CLOEXEC);
	code = c->file >= 0 && unlink(name) == 0 ? 0 : file_error(c);
	free(name);
	return code;
}

/* Sets c->key, and *entry to what the map has for it. */
static int look_up(struct changes *c, struct bytes item, uint64_t *entry)
{
	size_t wrong;

	*entry = 0;
	buf_clear(&c->key);
	if (key_of_item(&c->key, c->hasher, &c->p->table.key, item, &wrong) != KEY_OK)
		return archive_error(c->a, DDB_EXIT_NEGATIVE,
		                     "an archived item is missing a key attribute of its table");
	*entry = last_version_of(c->changed, buf_view(&c->key));
	return 0;
}

static int store_old(void *arg, struct bytes item)
{
	struct changes *c = arg;
	size_t n = HEAD_BYTES + item.n + CIPHER_TAG_BYTES;
	uint8_t *record = buf_room(&c->record, n);
	uint64_t time;
	int code = look_up(c, item, &time);

	if (time == 0)
		return code;
	store_u64(record, time);
	store_u32(record + 8, (uint32_t)(n - HEAD_BYTES));
	cipher_seal(c->cipher, cipher_nonce_at(c->file_bytes), (struct bytes){ record, HEAD_BYTES }, item,
	            record + HEAD_BYTES);
	last_version_set(c->changed, buf_view(&c->key), IN_FILE | c->file_bytes);
	c->file_bytes += n;
	return file_write_all(c->file, (struct bytes){ record, n }) == 0 ? 0 : file_error(c);
}

/* Sets the time and the old item, which is valid until the next call. */
static int load_old(struct changes *c, uint64_t at, struct export_change *change)
{
	uint8_t head[HEAD_BYTES] = { 0 }, *room;
	ssize_t got = pread(c->file, head, sizeof head, (off_t)at);
	size_t n = load_u32(head + 8);

	room = buf_room(&c->record, n);
	if (got < 0 || (room != NULL && pread(c->file, room, n, (off_t)(at + HEAD_BYTES)) < 0))
		return file_error(c);
	if (room == NULL || n < CIPHER_TAG_BYTES ||
	    !cipher_open(c->cipher, cipher_nonce_at(at), (struct bytes){ head, sizeof head }, (struct bytes){ room, n },
	                 room))
		return archive_error(c->a, DDB_EXIT_IO,
		                     "a temporary file was corrupt when it was read back; check the disk of the home");
	change->time = load_u64(head);
	change->old = (struct bytes){ room, n - CIPHER_TAG_BYTES };
	return 0;
}

static int report_new(void *arg, struct bytes item)
{
	struct changes *c = arg;
	struct export_change change = { .new = item };
	int code = look_up(c, item, &change.time);

	if (change.time == 0)
		return code;
	if ((change.time & IN_FILE) != 0)
		code = load_old(c, change.time & ~IN_FILE, &change);
	last_version_set(c->changed, buf_view(&c->key), REPORTED);
	return code != 0 || bytes_eq(change.old, item) ? code : c->each(c->arg, &change);
}

static int report_deleted(struct changes *c)
{
	struct export_change change = { .time = 0 };
	uint64_t entry;
	int code = 0;

	for (uint64_t at = 0; at < c->file_bytes && code == 0; at += HEAD_BYTES + change.old.n + CIPHER_TAG_BYTES) {
		code = load_old(c, at, &change);
		if (code == 0 && (code = look_up(c, change.old, &entry)) == 0 && entry != REPORTED)
			code = c->each(c->arg, &change);
	}
	return code;
}

int export_changes_read(struct archive *a, const struct pitr *p, size_t group, uint64_t from, uint64_t until,
                        int (*each)(void *arg, const struct export_change *change), void *arg)
{
	struct changes c = { a, p, each, arg, key_hasher_new(), last_version_new(), .cipher = cipher_new_random() };
	int code = create_file(&c);

	if (code == 0)
		code = pitr_changed(a, p, group, from, until, c.changed);
	if (code == 0)
		code = pitr_items(a, p, group, from, store_old, &c);
	if (code == 0)
		code = pitr_items(a, p, group, until, report_new, &c);
	if (code == 0)
		code = report_deleted(&c);
	if (c.file >= 0)
		close(c.file);
	cipher_free(c.cipher);
	last_version_free(c.changed);
	key_hasher_free(c.hasher);
	buf_fini(&c.key);
	buf_fini(&c.record);
	return code;
}
