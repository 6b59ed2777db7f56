#include "disk/sqlite/sql_map.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"

#define FILE_HEAD_BYTES 100
#define PAGE_SIZE_AT 16 /* in the head of the file */
#define ROOT_PAGE 2     /* of the table `block`, which is created first */
#define DEPTH_MAX 8     /* ends a cycle of damaged pages */
#define PAGE_INTERIOR 5
#define PAGE_LEAF 13
#define LEAF_SPARE_BYTES 35 /* a record overflows unless the page is so much larger */

#define CACHE_LINE_BYTES 64
#define PREFETCH_BYTES_MAX 4096

struct sql_map {
	struct bytes file;
	size_t page_bytes;
	uint64_t blocks;
	uint32_t cell[]; /* where the cell of each block is in the file; 0: not known yet */
};

struct page {
	size_t at; /* in the file */
	uint8_t kind;
	size_t cells;
	uint64_t right;  /* interior: the child after those of the cells */
	size_t pointers; /* where the array of cell pointers is in the file */
};

/* --- SQLite's numbers --------------------------------------------------------------------------------------------- */

static struct cur cur_at(const struct sql_map *m, size_t at)
{
	return cur_of(at < m->file.n ? (struct bytes){ m->file.p + at, m->file.n - at } : BYTES_NONE);
}

static uint64_t big_endian(struct cur *c, int bytes)
{
	uint64_t v = 0;

	while (bytes-- > 0)
		v = v << 8 | cur_u8(c);
	return v;
}

/* The numbers of a run are too small for the form with nine bytes. */
static uint64_t varint(struct cur *c)
{
	uint64_t v = 0;
	uint8_t byte = 0x80;

	for (int i = 0; i < 8 && byte >= 0x80; i++) {
		byte = cur_u8(c);
		v = v << 7 | (byte & 0x7f);
	}
	return v;
}

/* --- opening ------------------------------------------------------------------------------------------------------ */

static struct bytes map_file(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	void *p = MAP_FAILED;
	struct stat st;

	if (fd < 0)
		return BYTES_NONE;
	if (fstat(fd, &st) == 0 && st.st_size >= FILE_HEAD_BYTES && (uint64_t)st.st_size <= UINT32_MAX)
		p = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_SHARED, fd, 0);
	close(fd);
	return p != MAP_FAILED ? (struct bytes){ p, (size_t)st.st_size } : BYTES_NONE;
}

struct sql_map *sql_map_open(const char *path, uint64_t blocks)
{
	struct bytes file = map_file(path);
	struct sql_map *m;
	struct cur c;

	if (file.n == 0)
		return NULL;
	if (blocks > file.n / sizeof *m->cell)
		blocks = 0; /* the file cannot have so many */
	m = mem_new(sizeof *m + (size_t)blocks * sizeof *m->cell);
	m->file = file;
	m->blocks = blocks;
	c = cur_at(m, PAGE_SIZE_AT);
	m->page_bytes = (size_t)big_endian(&c, 2);
	if (m->page_bytes == 1)
		m->page_bytes = 65536;
	return m;
}

void sql_map_close(struct sql_map *m)
{
	if (m == NULL)
		return;
	munmap((void *)m->file.p, m->file.n);
	free(m);
}

/* --- the B-tree --------------------------------------------------------------------------------------------------- */

/* A page beyond the file has kind 0. */
static struct page read_page(const struct sql_map *m, uint64_t number)
{
	uint64_t at = (number - 1) * m->page_bytes;
	struct page p = { .at = at < m->file.n ? (size_t)at : m->file.n };
	struct cur c = cur_at(m, p.at);

	p.kind = cur_u8(&c);
	big_endian(&c, 2); /* the first free block */
	p.cells = (size_t)big_endian(&c, 2);
	big_endian(&c, 3); /* the content area, and its free bytes */
	if (p.kind == PAGE_INTERIOR)
		p.right = big_endian(&c, 4);
	p.pointers = m->file.n - cur_rest(&c).n;
	return p;
}

static size_t cell_at(const struct sql_map *m, const struct page *p, size_t i)
{
	struct cur c = cur_at(m, p->pointers + 2 * i);

	return p->at + (size_t)big_endian(&c, 2);
}

/* A cell of an interior page has a child, and the highest row id under that child. */
static uint64_t child_of(const struct sql_map *m, const struct page *p, uint64_t row)
{
	uint64_t found = p->right;
	size_t low = 0, high = p->cells;

	while (low < high) {
		size_t mid = low + (high - low) / 2;
		struct cur c = cur_at(m, cell_at(m, p, mid));
		uint64_t child = big_endian(&c, 4);

		if (varint(&c) < row) {
			low = mid + 1;
		} else {
			high = mid;
			found = child;
		}
	}
	return found;
}

/* Notes all cells of the leaf that has a block.  Blocks are numbered without gaps, so only the first cell is read. */
static void learn_leaf(struct sql_map *m, uint64_t number)
{
	struct page p = read_page(m, ROOT_PAGE);
	uint64_t first;
	struct cur c;

	for (int depth = 0; depth < DEPTH_MAX && p.kind == PAGE_INTERIOR; depth++)
		p = read_page(m, child_of(m, &p, number));
	if (p.kind != PAGE_LEAF)
		return;
	c = cur_at(m, cell_at(m, &p, 0));
	varint(&c); /* the size of the record */
	first = varint(&c);
	for (size_t i = 0; i < p.cells && first - 1 + i < m->blocks; i++)
		m->cell[first - 1 + i] = (uint32_t)cell_at(m, &p, i);
}

/* --- blocks ------------------------------------------------------------------------------------------------------- */

/* The checksum reads all of the block next.  Its cache misses overlap if they are asked for at once. */
static void prefetch(struct bytes block)
{
	for (size_t at = 0; at < block.n && at < PREFETCH_BYTES_MAX; at += CACHE_LINE_BYTES)
		__builtin_prefetch(block.p + at);
}

/* A cell of a leaf has the size of its record, its row id, and the record: a header, and then only the blob. */
static struct bytes block_in_cell(const struct sql_map *m, size_t at)
{
	struct cur c = cur_at(m, at);
	uint64_t size = varint(&c);
	struct bytes record;

	varint(&c);
	record = cur_rest(&c);
	if (size == 0 || size > record.n || size + LEAF_SPARE_BYTES > m->page_bytes || record.p[0] > size)
		return BYTES_NONE;
	return (struct bytes){ record.p + record.p[0], (size_t)size - record.p[0] };
}

struct bytes sql_map_block(struct sql_map *m, uint64_t number)
{
	struct bytes block;

	if (m == NULL || number == 0 || number > m->blocks)
		return BYTES_NONE;
	if (m->cell[number - 1] == 0)
		learn_leaf(m, number);
	block = m->cell[number - 1] != 0 ? block_in_cell(m, m->cell[number - 1]) : BYTES_NONE;
	prefetch(block);
	return block;
}
