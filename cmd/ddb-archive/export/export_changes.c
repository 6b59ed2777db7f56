#include "export/export_changes.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/mem.h"
#include "crypto/cipher.h"

#define PARTS 256                      /* with 24 GB of changes a part has 100 MB */
#define PART_BYTES ((size_t)128 << 10) /* a part spills to its file at this size */
#define PART_BYTES_MAX ((size_t)4 << 30)

struct part {
	struct buf rest;       /* not yet spilled */
	int fd;                /* -1: there is none yet */
	struct cipher *cipher; /* of the file */
	size_t *spill, spills; /* the size of each sealed text in the file */
	size_t bytes;          /* their sum */
};

struct changes {
	const struct archive *a;
	const struct pitr *p;
	struct key_hasher *hasher;
	struct last_version *changed; /* time of each key's last write */
	struct buf key;
	bool later; /* we are reading the items as of the later time */
	struct part part[PARTS];
};

struct version {
	struct bytes key, item;
	uint64_t time;
	bool later;
};

/* The hash inside a key would not do: all items with the same partition key share it. */
static struct part *part_of(struct changes *c, struct bytes key)
{
	uint64_t h = bytes_fnv(BYTES_FNV, key);

	return &c->part[(h ^ h >> 32) % PARTS];
}

/* The file lies in the home, and is unlinked. */
static int create_file(const struct archive *a, struct part *p)
{
	char *name = mem_fmt("%s/changes.XXXXXX", a->home);
	int code = 0;

	p->fd = mkostemp(name, O_CLOEXEC);
	if (p->fd < 0) {
		code = archive_error(a, DDB_EXIT_IO, "%s: %m", name);
	} else {
		unlink(name);
		p->cipher = cipher_new_random();
	}
	free(name);
	return code;
}

static int spill(struct changes *c, struct part *p)
{
	int code = p->fd < 0 ? create_file(c->a, p) : 0;

	if (code != 0)
		return code;
	buf_room(&p->rest, CIPHER_TAG_BYTES);
	cipher_seal(p->cipher, cipher_nonce_at(p->bytes), BYTES_NONE, buf_view(&p->rest), p->rest.p);
	p->rest.n += CIPHER_TAG_BYTES;
	if (file_write_all(p->fd, buf_view(&p->rest)) != 0)
		code = archive_error(c->a, DDB_EXIT_IO, "a temporary file: %m");
	MEM_PUSH(p->spill, p->spills, p->rest.n);
	p->bytes += p->rest.n;
	buf_clear(&p->rest);
	return code;
}

static int add_item(void *arg, struct bytes item)
{
	struct changes *c = arg;
	struct part *p;
	uint64_t time;
	size_t wrong;

	buf_clear(&c->key);
	if (key_of_item(&c->key, c->hasher, &c->p->table.key, item, &wrong) != KEY_OK)
		return archive_error(c->a, DDB_EXIT_NEGATIVE, "an archived item lacks the key of its table");
	time = last_version_of(c->changed, buf_view(&c->key));
	if (time == 0)
		return 0;
	p = part_of(c, buf_view(&c->key));
	buf_u8(&p->rest, c->later);
	buf_u64(&p->rest, time);
	buf_lenbytes(&p->rest, buf_view(&c->key));
	buf_lenbytes(&p->rest, item);
	return p->rest.n >= PART_BYTES ? spill(c, p) : 0;
}

/* Append what the n bytes at this offset have sealed.  all has room for n bytes. */
static int load_spill(const struct archive *a, const struct part *p, size_t at, size_t n, struct buf *all)
{
	uint8_t *room = all->p + all->n;

	for (size_t done = 0; done < n;) {
		ssize_t got = pread(p->fd, room + done, n - done, (off_t)(at + done));

		if (got <= 0)
			return archive_error(a, DDB_EXIT_IO, "a temporary file: %m");
		done += (size_t)got;
	}
	if (!cipher_open(p->cipher, cipher_nonce_at(at), BYTES_NONE, (struct bytes){ room, n }, room))
		return archive_error(
			a, DDB_EXIT_IO,
			"a temporary file does not have what was written to it; check the disk of the home");
	all->n += n - CIPHER_TAG_BYTES;
	return 0;
}

/* Read the part's file, and append what is still in memory. */
static int load(const struct archive *a, const struct part *p, struct buf *all)
{
	int code = 0;

	buf_init(all, PART_BYTES_MAX);
	if (buf_room(all, p->bytes + p->rest.n) == NULL)
		return archive_error(a, DDB_EXIT_NEGATIVE, "too many changes: export a shorter period");
	for (size_t i = 0, at = 0; i < p->spills && code == 0; at += p->spill[i++])
		code = load_spill(a, p, at, p->spill[i], all);
	buf_bytes(all, buf_view(&p->rest));
	return code;
}

static int version_cmp(const void *a, const void *b)
{
	const struct version *x = a, *y = b;
	int order = bytes_cmp(x->key, y->key);

	return order != 0 ? order : x->later - y->later;
}

static size_t read_versions(struct bytes all, struct version **out)
{
	struct cur c = cur_of(all);
	size_t n = 0, cap = 0;

	for (*out = NULL; !c.bad && !cur_done(&c); n++) {
		MEM_GROW(*out, n, cap, 256);
		(*out)[n].later = cur_u8(&c) != 0;
		(*out)[n].time = cur_u64(&c);
		(*out)[n].key = cur_lenbytes(&c);
		(*out)[n].item = cur_lenbytes(&c);
	}
	if (n > 0)
		qsort(*out, n, sizeof **out, version_cmp);
	return n;
}

/* v is sorted, and has one or two versions of each key. */
static int compare(const struct version *v, size_t n, int (*each)(void *arg, const struct export_change *change),
                   void *arg)
{
	int code = 0;

	for (size_t i = 0; i < n && code == 0; i++) {
		struct export_change change = { .time = v[i].time };

		if (!v[i].later)
			change.old = v[i].item;
		if (!v[i].later && i + 1 < n && bytes_eq(v[i].key, v[i + 1].key))
			i++;
		if (v[i].later)
			change.new = v[i].item;
		if (!bytes_eq(change.old, change.new))
			code = each(arg, &change);
	}
	return code;
}

static int compare_all(struct changes *c, int (*each)(void *arg, const struct export_change *change), void *arg)
{
	int code = 0;

	for (size_t i = 0; i < PARTS && code == 0; i++) {
		struct buf all = { 0 };
		struct version *v = NULL;
		size_t n = 0;

		code = load(c->a, &c->part[i], &all);
		if (code == 0)
			n = read_versions(buf_view(&all), &v);
		if (code == 0)
			code = compare(v, n, each, arg);
		free(v);
		buf_fini(&all);
	}
	return code;
}

int export_changes_read(struct archive *a, const struct pitr *p, size_t group, uint64_t from, uint64_t until,
                        int (*each)(void *arg, const struct export_change *change), void *arg)
{
	struct changes *c = mem_new(sizeof *c);
	int code;

	*c = (struct changes){ .a = a, .p = p, .hasher = key_hasher_new(), .changed = last_version_new() };
	for (size_t i = 0; i < PARTS; i++)
		c->part[i].fd = -1;
	code = pitr_changed(a, p, group, from, until, c->changed);
	if (code == 0)
		code = pitr_items(a, p, group, from, add_item, c);
	c->later = true;
	if (code == 0)
		code = pitr_items(a, p, group, until, add_item, c);
	if (code == 0)
		code = compare_all(c, each, arg);
	for (size_t i = 0; i < PARTS; i++) {
		buf_fini(&c->part[i].rest);
		cipher_free(c->part[i].cipher);
		free(c->part[i].spill);
		if (c->part[i].fd >= 0)
			close(c->part[i].fd);
	}
	last_version_free(c->changed);
	key_hasher_free(c->hasher);
	buf_fini(&c->key);
	free(c);
	return code;
}
