/* fuzz: any damage to a segment and to its parity file.  What counts as mended has the records that were written. */
#include "cmd/ddb-node/log/wal_parity.h"

#include <assert.h>
#include <string.h>

#define BYTES (13 * WAL_SEGMENT_BLOCK)
#define RECORD_BYTES (3 * WAL_SEGMENT_BLOCK / 2)

static void make_segment(uint8_t image[BYTES])
{
	uint32_t chain = 0;

	wal_segment_header_put(image, &(struct wal_segment_header){ .version = 1, .reader_version = 1, .sequence = 1 });
	for (size_t at = WAL_SEGMENT_HEADER_BYTES; at < BYTES; at += RECORD_BYTES) {
		struct bytes body = { image + at + WAL_SEGMENT_RECORD_BYTES, RECORD_BYTES - WAL_SEGMENT_RECORD_BYTES };
		struct wal_segment_record r = { .kind = WAL_SEGMENT_ENTRY, .body_bytes = (uint32_t)body.n,
			.position = at - WAL_SEGMENT_HEADER_BYTES };

		memset(image + at, (int)(at >> 8), RECORD_BYTES);
		r.body_crc = wal_segment_body_crc(body);
		wal_segment_record_put(image + at, &r, chain);
		chain = r.chain;
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	static uint8_t written[BYTES], image[BYTES];
	struct wal_parity p = { .covered = 0 };
	struct buf file = { 0 };
	size_t changes = 0;

	make_segment(written);
	memcpy(image, written, BYTES);
	wal_parity_add(&p, (struct bytes){ written, BYTES });
	wal_parity_put(&file, &p);
	for (size_t i = 1; i + 3 <= n && changes <= data[0] % 8u; i += 3, changes++) {
		size_t at = load_u16(data + i);

		*(at < BYTES ? &image[at] : &file.p[at - BYTES]) ^= data[i + 2];
	}
	assert(wal_parity_valid_end((struct bytes){ image, BYTES }, 1) <= BYTES);
	if (wal_parity_get(buf_view(&file), &p)) {
		if (wal_parity_mend(&p, image, 1))
			assert(memcmp(image + WAL_SEGMENT_BLOCK, written + WAL_SEGMENT_BLOCK, BYTES - WAL_SEGMENT_BLOCK) == 0);
		else
			assert(changes > 1);
	}
	wal_parity_get((struct bytes){ data, n }, &p);
	buf_fini(&file);
	return 0;
}
