/*
 * What the files of map share.  All that ddb-memds tells others is in one tree (perkle.h), so that two of them find
 * where they differ.  Its entries, as key: value
 *   name 00            u64 version, definition: a table
 *   name 01 low        one of its partitions:
 *                          varint group
 *                          varint 0: it ends where the next one begins; else 1 + the length of `high`, then `high`
 *                          news: varint config_slot, varint ballot, varint leader, and for each member varint replica,
 *                          u8 role
 *   00 "gone" version name   nothing: a table that was deleted.  The version is of 8 bytes, the highest first
 *   00 "nodes"         u64 version, list of node
 * Names have no bytes below 20 (hex).  Whoever changes what is in the entries changes MAP_FORMAT.
 */
#ifndef MEMDS_MAP_IMPL_H
#define MEMDS_MAP_IMPL_H

#include <sys/queue.h>
#include <uthash.h>

#include "map.h"
#include "perkle.h"

#define MAP_FORMAT 1
#define MAP_GONE_MAX 10000 /* tables of which we remember that they were deleted */
#define MAP_GONE BYTES_LIT("\0gone")
#define MAP_NODES BYTES_LIT("\0nodes")
#define MAP_BY_AUTOADMIN BYTES_NONE /* who has mentioned a table */
#define MAP_BY_PEER BYTES_LIT("peer")

/* the byte after the name; nothing has a key with the last one */
enum map_kind { MAP_TABLE = 0, MAP_PART = 1, MAP_BEHIND = 2 };

struct map_orphan {
	UT_hash_handle hh; /* by group */
	uint64_t group;
	struct bytes news;            /* owned */
	TAILQ_ENTRY(map_orphan) link; /* oldest first */
};

struct map {
	struct perkle *tree;
	uint32_t *place;                     /* of each group's partition, in a hash table; 0: free */
	size_t places, groups, tables, gone; /* places: a power of two, or 0 */
	struct map_orphan *orphans;
	TAILQ_HEAD(, map_orphan) oldest;
	uint64_t version, layout; /* layout: changes, but for news of groups */
	uint64_t nodes_version;
	uint64_t epoch, source;   /* of the autoadmin that is in charge */
	struct perkle *mentioned; /* names of tables, in this round: MAP_BY_... */
	size_t told;              /* of these, by autoadmin */
	uint64_t now;             /* the version of the catalogue in this round; 0: not known */
	bool complete;
	/* What we know of tables that are not here, in versions of the catalogue. */
	uint64_t whole;              /* the epoch of the last autoadmin that has told us everything; */
	uint64_t since;              /* then it had this version: an older table that is not here was deleted */
	uint64_t forgotten;          /* an older table that is not here may have been deleted */
	struct buf key, value, list; /* scratch */
};

/* A group is in a table from now on: replaces what is in news by what nodes have said of it before.  False: nothing. */
bool map_orphan_end(struct map *m, uint64_t group, struct buf *news);

/* --- map_store: entries */

struct map_stored { /* views into the tree */
	struct bytes name, definition;
	uint64_t version;
};

/* replaces what is in key */
void map_store_key(struct buf *key, struct bytes name, enum map_kind kind, struct bytes low);
struct bytes map_store_name(struct bytes key); /* of the table to which an entry belongs; empty: to none */
bool map_store_table(struct map *m, struct bytes name, struct map_stored *t);
/* The first table behind name.  key is scratch. */
bool map_store_next(const struct map *m, struct bytes name, struct buf *key, struct map_stored *t);
void map_store_define(struct map *m, struct bytes name, uint64_t version, struct bytes definition);
void map_store_mention(struct map *m, struct bytes name, struct bytes by);
void map_store_drop(struct map *m, struct bytes name); /* with its partitions */

void map_store_part(struct map *m, struct bytes key, struct bytes value);
void map_store_drop_part(struct map *m, struct perkle_entry e);
void map_store_drop_parts(struct map *m, struct bytes after, struct bytes before); /* after < key < before */
bool map_store_group(const struct map *m, uint64_t group, struct perkle_entry *e); /* its partition */

/* Appends the value of a partition.  next: the partition behind it, or NULL. */
void map_store_value(struct buf *value, const struct msg_partition *p, const struct msg_partition *next,
                     struct bytes news);
void map_store_news(struct buf *news, const struct msg_partition *p, unsigned version);
uint64_t map_store_group_of(struct bytes value); /* 0: malformed */
struct bytes map_store_news_of(struct bytes value);
/* Of two pieces of news about one group the higher config_slot, ballot, leader and members count, in this order. */
bool map_store_newer(struct bytes news, struct bytes than);
bool map_store_learn(struct map *m, struct perkle_entry e, struct bytes news); /* true: it was newer */
/* Appends a partition to a list of messages.  next: the entry behind it, if that is of the same table; else NULL. */
void map_store_list(struct buf *list, const struct perkle_entry *e, const struct perkle_entry *next, unsigned version);

void map_store_nodes(struct map *m, uint64_t version, struct bytes nodes);
void map_store_gone(struct map *m, uint64_t version, struct bytes name);
bool map_store_is_gone(struct map *m, struct bytes name, uint64_t since); /* deleted behind that version */
void map_store_forget(struct map *m, uint64_t upto); /* which tables were deleted up to that version */

#endif
