/* sql_map: whatever a file has, a block that the map finds can be read to its end. */
#include "cmd/ddb-node/disk/sqlite/sql_map.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define PAGE_BYTES 512
#define PAGE_SIZE_AT 16
#define BLOCKS 64

/* The first page has only the head of the file, so the input begins with the root of the tree. */
static int file_of(const uint8_t *data, size_t n)
{
	const uint8_t head[PAGE_BYTES] = { [PAGE_SIZE_AT] = PAGE_BYTES >> 8 };
	int fd = memfd_create("run", MFD_CLOEXEC);

	assert(fd >= 0);
	assert(write(fd, head, sizeof head) == (ssize_t)sizeof head);
	assert(n == 0 || write(fd, data, n) == (ssize_t)n);
	return fd;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	int fd = file_of(data, n);
	struct sql_map *m;
	char path[32];

	snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
	m = sql_map_open(path, BLOCKS);
	assert(m != NULL);
	for (uint64_t number = 0; number <= BLOCKS + 1; number++) {
		struct bytes block = sql_map_block(m, number);

		assert(block.n < PAGE_BYTES);
		assert(block.n == 0 || memmem(data, n, block.p, block.n) != NULL);
	}
	sql_map_close(m);
	close(fd);
	return 0;
}
