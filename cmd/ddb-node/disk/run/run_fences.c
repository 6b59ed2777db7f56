#include "disk/run/run_fences.h"

#include <endian.h>
#include <stdlib.h>

#include "base/mem.h"
#include "disk/run/run_format.h"

struct run_fences {
	sqlite3 *db;
	sqlite3_blob *block; /* that was read last; NULL: none */
	uint64_t *fence;     /* big-endian; fence[0] is that of block 1 */
	size_t n;
};

struct run_fences *run_fences_open(sqlite3 *db, uint64_t blocks)
{
	struct run_fences *f = mem_new(sizeof *f);
	size_t bytes = (size_t)blocks * RUN_FENCE_BYTES;
	sqlite3_blob *keys = NULL;

	f->db = db;
	if (blocks <= RUN_FENCES_MAX && sqlite3_blob_open(db, "main", "fence", "keys", 1, 0, &keys) == SQLITE_OK) {
		f->fence = mem_resize(NULL, bytes);
		if (sqlite3_blob_read(keys, f->fence, (int)bytes, 0) == SQLITE_OK)
			f->n = (size_t)blocks;
	}
	sqlite3_blob_close(keys);
	return f;
}

void run_fences_close(struct run_fences *f)
{
	if (f == NULL)
		return;
	sqlite3_blob_close(f->block);
	free(f->fence);
	free(f);
}

/*
 * The last block whose fence is not above key.  0: there is none, or several blocks begin like key, as those of a large
 * item collection do.
 */
static uint64_t find_block(const struct run_fences *f, struct bytes key)
{
	uint64_t head = bytes_head(key);
	size_t low = 0, high = f->n;

	while (low < high) {
		size_t mid = low + (high - low) / 2;

		if (be64toh(f->fence[mid]) <= head)
			low = mid + 1;
		else
			high = mid;
	}
	return low > 1 && be64toh(f->fence[low - 2]) == head ? 0 : low;
}

static bool move_to(struct run_fences *f, uint64_t number)
{
	if (f->block == NULL)
		return sqlite3_blob_open(f->db, "main", "block", "data", (int64_t)number, 0, &f->block) == SQLITE_OK;
	return sqlite3_blob_reopen(f->block, (int64_t)number) == SQLITE_OK;
}

struct bytes run_fences_read(struct run_fences *f, struct bytes key, uint8_t room[RUN_FENCES_BLOCK_BYTES_MAX],
                             uint64_t *number)
{
	int n;

	*number = find_block(f, key);
	if (*number == 0 || !move_to(f, *number))
		return BYTES_NONE;
	n = sqlite3_blob_bytes(f->block);
	if (n > RUN_FENCES_BLOCK_BYTES_MAX || sqlite3_blob_read(f->block, room, n, 0) != SQLITE_OK)
		return BYTES_NONE;
	return (struct bytes){ room, (size_t)n };
}
