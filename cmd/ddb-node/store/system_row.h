/*
 * system_row: the keys of the rows that a group writes for its own use, among the rows of its items.
 * Source: cmd/ddb-node/service/index/DESIGN, Indexes.  What is in the rows: ddb-stream(5).
 *
 *   00 'i'              the indexes that the group maintains
 *   00 'g'              in a global table: the horizon, and how far tombstones are swept
 *   00 'o' be64 time    outbox: what the entry with that timestamp changed for global indexes
 *   00 'f' be32 index   progress of the backfill of a global index
 *   00 'c' be64 group   in an index group: up to what time it has all changes of that group
 *   00 'p' be64 group   a parent: that group had some of our keys before a split
 *   00 's' be64 slot    the child that the split in that slot made, as a `partition` message
 *   00 't' be64 session the latest transaction that a router's session has sent in one phase
 *
 * Keys of items are longer (key.h), so no group has these keys in its range.
 */
#ifndef NODE_STORE_SYSTEM_ROW_H
#define NODE_STORE_SYSTEM_ROW_H

#include "data/key.h"

enum system_row_kind {
	SYSTEM_ROW_NONE = 0,
	SYSTEM_ROW_INDEXES = 'i',
	SYSTEM_ROW_HORIZON = 'g',
	SYSTEM_ROW_OUTBOX = 'o',
	SYSTEM_ROW_BACKFILL = 'f',
	SYSTEM_ROW_SOURCE = 'c',
	SYSTEM_ROW_PARENT = 'p',
	SYSTEM_ROW_SPLIT = 's',
	SYSTEM_ROW_SESSION = 't',
};

struct system_key {
	uint8_t p[13]; /* the longest key, and room for a 0 that makes it the next possible one */
	uint8_t n;
};

static inline struct system_key system_row_indexes(void)
{
	return (struct system_key){ { 0, SYSTEM_ROW_INDEXES }, 2 };
}

static inline struct system_key system_row_horizon(void)
{
	return (struct system_key){ { 0, SYSTEM_ROW_HORIZON }, 2 };
}

static inline struct system_key system_row_numbered(enum system_row_kind kind, uint64_t number)
{
	struct system_key k = { { 0, (uint8_t)kind }, 10 };

	store_be64(k.p + 2, number);
	return k;
}

static inline struct system_key system_row_outbox(uint64_t timestamp)
{
	return system_row_numbered(SYSTEM_ROW_OUTBOX, timestamp);
}

static inline struct system_key system_row_source(uint64_t group)
{
	return system_row_numbered(SYSTEM_ROW_SOURCE, group);
}

static inline struct system_key system_row_split(uint64_t slot)
{
	return system_row_numbered(SYSTEM_ROW_SPLIT, slot);
}

static inline struct system_key system_row_parent(uint64_t group)
{
	return system_row_numbered(SYSTEM_ROW_PARENT, group);
}

static inline struct system_key system_row_session(uint64_t session)
{
	return system_row_numbered(SYSTEM_ROW_SESSION, session);
}

/*
 * The value of a PARENT row: the time of the split; 0: the global indexes have all of the parent's changes.  A row of
 * one byte also means 0.
 */
static inline uint64_t system_row_parent_time(struct bytes image)
{
	return image.n == 8 ? load_u64(image.p) : 0;
}

static inline struct system_key system_row_backfill(uint32_t index)
{
	struct system_key k = { { 0, SYSTEM_ROW_BACKFILL }, 6 };

	for (int i = 0; i < 4; i++)
		k.p[2 + i] = (uint8_t)(index >> (24 - 8 * i));
	return k;
}

/* Where a cursor over the rows of a kind should end.  Without an end it would pass the deleted items behind them. */
static inline struct system_key system_row_end(enum system_row_kind kind)
{
	return (struct system_key){ { 0, (uint8_t)(kind + 1) }, 2 };
}

static inline struct bytes system_row_view(const struct system_key *k)
{
	return (struct bytes){ k->p, k->n };
}

/* The kind of a system row's key, SYSTEM_ROW_NONE for other keys; *of: the number in the key. */
static inline enum system_row_kind system_row_kind(struct bytes key, uint64_t *of)
{
	*of = 0;
	if (key.n < 2 || key.n > 10 || key.p[0] != 0)
		return SYSTEM_ROW_NONE;
	for (size_t i = 2; i < key.n; i++)
		*of = *of << 8 | key.p[i];
	switch (key.p[1]) {
	case SYSTEM_ROW_INDEXES:
	case SYSTEM_ROW_HORIZON:
		return key.n == 2 ? (enum system_row_kind)key.p[1] : SYSTEM_ROW_NONE;
	case SYSTEM_ROW_BACKFILL:
		return key.n == 6 ? SYSTEM_ROW_BACKFILL : SYSTEM_ROW_NONE;
	case SYSTEM_ROW_OUTBOX:
	case SYSTEM_ROW_SOURCE:
	case SYSTEM_ROW_PARENT:
	case SYSTEM_ROW_SPLIT:
	case SYSTEM_ROW_SESSION:
		return key.n == 10 ? (enum system_row_kind)key.p[1] : SYSTEM_ROW_NONE;
	}
	return SYSTEM_ROW_NONE;
}

static inline bool system_row_is(struct bytes key)
{
	return key_is_system(key) && key.n >= 2 && key.p[0] == 0;
}

#endif
