/*
 * sst: whatever the parts of a run have, reads stay within bounds and end.
 * The input is a list of contents, each with its length.  They become parts with sound checksums, so that the readers
 * get past those: a block, a page each of the filter, the sizes and the index, and the summary.  The rest of the input
 * is searched for parts as it is.  An input of odd length makes an encrypted run.
 */
#include "cmd/ddb-node/disk/sst/sst.h"

#include <assert.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"
#include "cmd/ddb-node/disk/run/run_sums.h"
#include "cmd/ddb-node/disk/sst/sst_part.h"

#define RUN 9
#define ROWS_MAX 1000

static void put_stamp(struct buf *file, const struct keyring_stamp *stamp)
{
	uint8_t raw[KEYRING_STAMP_BYTES];

	keyring_stamp_put(raw, stamp);
	sst_part_put(file, NULL, (struct sst_part_place){ RUN, file->n, NULL }, SST_PART_STAMP,
	             (struct bytes){ raw, sizeof raw });
}

static void make_file(struct cur *c, bool encrypted, struct buf *file)
{
	struct keyring_stamp stamp = { .key = keyring_add((const uint8_t[CIPHER_KEY_BYTES]){ 0 }) };
	struct cipher *cipher = encrypted ? keyring_cipher(&stamp, SST_KEY_PURPOSE) : NULL;
	const char *magic = encrypted ? SST_MAGIC_ENCRYPTED : SST_MAGIC;
	struct run_sums_writer sums = { 0 };
	size_t last = 0;

	buf_str(file, magic);
	if (encrypted)
		put_stamp(file, &stamp);
	for (int kind = SST_PART_LAST_BLOCK; kind <= SST_PART_SUMMARY; kind++) {
		last = file->n;
		sst_part_put(file, NULL, (struct sst_part_place){ RUN, file->n, cipher }, (enum sst_part_kind)kind,
		             cur_lenbytes(c));
	}
	last = file->n - last;
	if (encrypted)
		put_stamp(file, &stamp);
	buf_u32(file, (uint32_t)last);
	buf_str(file, magic);
	cipher_free(cipher);
	run_sums_add(&sums, buf_view(file));
	buf_bytes(file, run_sums_end(&sums, RUN));
	buf_fini(&sums.out);
}

static void walk(struct sst *t, struct bytes from, bool reverse)
{
	struct sst_walk *w = sst_walk_new(t, from, BYTES_NONE, reverse, reverse);
	struct buf found = { 0 };
	struct bytes key, row;
	uint32_t size;

	for (unsigned n = 0; n < ROWS_MAX && sst_walk_next(w, &key, &row) > 0; n++) {
		uint64_t hash = bytes_fnv(bytes_fnv(BYTES_FNV, key), row);

		sst_prefetch(t, hash);
		assert(sst_may_have(t, hash) != SST_MISSED && sst_size(t, hash, &size) != SST_MISSED);
		buf_clear(&found);
		assert(sst_get(t, key, &found) != SST_MISSED);
		sst_walk_ahead(w);
	}
	sst_walk_free(w);
	buf_fini(&found);
}

static int take_block(void *arg, struct bytes rows)
{
	*(uint64_t *)arg = bytes_fnv(BYTES_FNV, rows);
	return 0;
}

static void ignore(void *arg)
{
	(void)arg;
}

static void read_all(struct bytes file)
{
	struct sst_context context = { .fetcher = fetch_new(1, NULL, NULL), .cache = cache_new(1000) };
	int fd = memfd_create("run", MFD_CLOEXEC);
	struct buf outline = { 0 };
	struct bytes locked;
	char path[32];
	struct sst *t;

	assert(fd >= 0 && file_write_all(fd, file) == 0);
	snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
	t = sst_open(&context, path, RUN);
	walk(t, BYTES_NONE, false);
	walk(t, BYTES_LIT("k"), false);
	walk(t, BYTES_LIT("k"), true);
	assert(sst_locked(t, &locked) == 0 || locked.n == 0);
	assert(sst_salvage(t, &(struct sst_salvage){ take_block, ignore, &(uint64_t){ 0 }, true, &outline }) != SST_MISSED);
	buf_fini(&outline);
	sst_close(t);
	sst_context_fini(&context);
	cache_free(context.cache);
	fetch_free(context.fetcher);
	close(fd);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct cur c = cur_of((struct bytes){ data, n });
	struct buf file = { 0 };

	make_file(&c, n % 2 == 1, &file);
	read_all(buf_view(&file));
	if (cur_rest(&c).n > 0)
		read_all(cur_rest(&c));
	buf_fini(&file);
	return 0;
}
