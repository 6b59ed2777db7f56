#include "disk/sqlite/sql_heads.h"

#include <endian.h>
#include <stdlib.h>

#include "base/mem.h"
#include "disk/run/run_format.h"

/*
 * The heads of a large store do not fit into the processor's cache.  So a search first finds a group of heads in a
 * small array, and then reads the few cache lines of that group at once.
 */
#define GROUP 16

struct sql_heads {
	sqlite3 *db;
	sqlite3_blob *block; /* that was read last; NULL: none */
	uint64_t *head;      /* head[0] is that of block 1 */
	uint64_t *first;     /* the first head of each group */
	size_t n, groups;
};

static void make_groups(struct sql_heads *f)
{
	for (size_t i = 0; i < f->n; i++)
		f->head[i] = be64toh(f->head[i]);
	f->groups = (f->n + GROUP - 1) / GROUP;
	f->first = mem_new(f->groups * sizeof *f->first);
	for (size_t i = 0; i < f->groups; i++)
		f->first[i] = f->head[i * GROUP];
}

struct sql_heads *sql_heads_open(sqlite3 *db, uint64_t blocks)
{
	struct sql_heads *f = mem_new(sizeof *f);
	size_t bytes = (size_t)blocks * RUN_HEAD_BYTES;
	sqlite3_blob *keys = NULL;

	f->db = db;
	if (blocks <= RUN_HEADS_MAX && sqlite3_blob_open(db, "main", "fence", "keys", 1, 0, &keys) == SQLITE_OK) {
		f->head = mem_resize(NULL, bytes);
		if (sqlite3_blob_read(keys, f->head, (int)bytes, 0) == SQLITE_OK)
			f->n = (size_t)blocks;
	}
	sqlite3_blob_close(keys);
	make_groups(f);
	return f;
}

void sql_heads_close(struct sql_heads *f)
{
	if (f == NULL)
		return;
	sqlite3_blob_close(f->block);
	free(f->head);
	free(f->first);
	free(f);
}

/*
 * The last block whose head is not above key.  0: there is none, or several blocks begin like key, as those of a large
 * item collection do.
 */
uint64_t sql_heads_find(const struct sql_heads *f, struct bytes key)
{
	uint64_t head = bytes_head(key);
	size_t group = 0, passed;

	for (size_t n = f->groups; n > 1; n -= n / 2)
		group += f->first[group + n / 2] <= head ? n / 2 : 0;
	passed = group * GROUP;
	for (size_t i = group * GROUP; i < (group + 1) * GROUP && i < f->n; i++)
		passed += f->head[i] <= head;
	return passed > 1 && f->head[passed - 2] == head ? 0 : passed;
}

static bool move_to(struct sql_heads *f, uint64_t number)
{
	if (f->block == NULL)
		return sqlite3_blob_open(f->db, "main", "block", "data", (int64_t)number, 0, &f->block) == SQLITE_OK;
	return sqlite3_blob_reopen(f->block, (int64_t)number) == SQLITE_OK;
}

struct bytes sql_heads_read(struct sql_heads *f, uint64_t number, uint8_t room[SQL_HEADS_BLOCK_BYTES_MAX])
{
	int n;

	if (!move_to(f, number))
		return BYTES_NONE;
	n = sqlite3_blob_bytes(f->block);
	if (n > SQL_HEADS_BLOCK_BYTES_MAX || sqlite3_blob_read(f->block, room, n, 0) != SQLITE_OK)
		return BYTES_NONE;
	return (struct bytes){ room, (size_t)n };
}
