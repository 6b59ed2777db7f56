/*
 * block: rows in key order, packed together under one checksum.  The runs of a store consist of blocks.  Format:
 * ddb-store(5).
 *
 *	block_begin(&b);
 *	block_add(&b, key, row);                 -- keys ascend; row.n = 0: the key is deleted
 *	block_seal(&b, run, number, until);      -- until: the first key of the next block, nothing in the last one
 *
 *	if (block_open(raw, run, number, &block))
 *	        while (block_next(&block.rows, &key, &row)) ...
 */
#ifndef NODE_STORE_BLOCK_H
#define NODE_STORE_BLOCK_H

#include "base/bytes.h"

/* A block is sealed when it has so many bytes; a large row may exceed it. */
#define BLOCK_BYTES 4096u
/*
 * For rows that are read in order: a large block halves the cost per row.  Two such blocks and SQLite's overhead fill a
 * page of a run.
 */
#define BLOCK_BYTES_IN_ORDER (32768u - 128)

struct block {
	struct bytes rows;
	struct bytes until; /* a key from here on is in a later block; n = 0: there is none */
};

void block_begin(struct buf *b); /* clears b */
void block_add(struct buf *b, struct bytes key, struct bytes row);
/* The checksum also covers run and number, so a block in the wrong position counts as damaged. */
void block_seal(struct buf *b, uint64_t run, uint64_t number, struct bytes until);

bool block_open(struct bytes raw, uint64_t run, uint64_t number, struct block *out); /* false: it is damaged */
bool block_next(struct bytes *rows, struct bytes *key, struct bytes *row);           /* false: there is no more */

/* Gives out the rows of a block in either direction, beginning at the key `from`.  An empty `from` means all rows. */
struct block_walk {
	struct bytes rest; /* forward: the rows that are left */
	struct {
		struct bytes key, row;
	} *back; /* reverse: the same, the next one last.  The owner frees it after the last block */
	size_t nback, cap;
};

void block_walk_begin(struct block_walk *w, struct bytes rows, struct bytes from, bool reverse);
/* As block_next.  The first row clears `from`, because later ones need no comparison. */
bool block_walk_next(struct block_walk *w, struct buf *from, struct bytes *key, struct bytes *row);

#endif
