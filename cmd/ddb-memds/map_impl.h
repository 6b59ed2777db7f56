/*
 * map_impl: what the files of map share.  The whole map is in one tree (perkle.h), so that two ddb-memds can find where
 * they differ.  The keys and values of its entries are:
 *   name 00                  a table: u64 version, definition
 *   name 01 low              a partition of that table:
 *                              varint group
 *                              varint 0 if it ends where the next one begins; else 1 + the length of `high`, then
 *                              `high` the group's news, which is its leader and members: varint config_slot, varint
 *                              ballot, varint leader, and for each member varint replica, u8 role
 *   00 "gone" version name   a tombstone of a deleted table, without a value.  The version is 8 bytes, big-endian
 *   00 "nodes"               u64 version, list of node
 * Names have no bytes below 0x20.  Any change to these entries needs a new MAP_FORMAT.
 */
#ifndef MEMDS_MAP_IMPL_H
#define MEMDS_MAP_IMPL_H

#include <sys/queue.h>
#include <uthash.h>

#include "map.h"
#include "perkle.h"

#define MAP_FORMAT 1
#define MAP_GONE_MAX 10000 /* tombstones that are kept */
#define MAP_GONE BYTES_LIT("\0gone")
#define MAP_NODES BYTES_LIT("\0nodes")
#define MAP_BY_AUTOADMIN BYTES_NONE /* the values in map.mentioned */
#define MAP_BY_PEER BYTES_LIT("peer")

/* the byte after the name; MAP_BEHIND is only a bound for searches */
enum map_kind { MAP_TABLE = 0, MAP_PART = 1, MAP_BEHIND = 2 };

struct map_orphan {
	UT_hash_handle hh; /* by group */
	uint64_t group;
	struct bytes news;            /* owned */
	TAILQ_ENTRY(map_orphan) link; /* oldest first */
};

struct map {
	struct perkle *tree;
	uint32_t *handle; /* a hash table of the handles (perkle_put) of all partitions, by group; 0: free */
	size_t handles, groups, tables, gone; /* handles: the size of that hash table, a power of two or 0 */
	struct map_orphan *orphans;
	TAILQ_HEAD(, map_orphan) oldest;
	uint64_t version, layout; /* both count changes; layout leaves out the news of groups */
	uint64_t nodes_version;
	uint64_t epoch, source;   /* of the active autoadmin */
	struct perkle *mentioned; /* the names of the tables that this round has mentioned, and MAP_BY_... */
	size_t told;              /* how many of these autoadmin has mentioned */
	uint64_t now;             /* the version of the catalogue in this round; 0: not known */
	bool complete;
	bool cut_off; /* from the other ddb-memds */
	/* What is known about tables that are not in the map.  Versions are those of the catalogue. */
	uint64_t whole; /* the epoch of the last autoadmin that completed a round */
	uint64_t since; /* the version of that round: an older table that is missing was deleted */
	/* tombstones up to this version are gone: an older table that is missing may have been deleted */
	uint64_t forgotten;
	struct buf key, value, list; /* scratch */
};

/*
 * A group stops being an orphan.  Replace *news by what nodes have reported on it.  False: they have reported nothing.
 */
bool map_orphan_end(struct map *m, uint64_t group, struct buf *news);

/* --- map_store: entries */

struct map_stored { /* views into the tree */
	struct bytes name, definition;
	uint64_t version;
};

/* replaces what is in key */
void map_store_key(struct buf *key, struct bytes name, enum map_kind kind, struct bytes low);
struct bytes map_store_name(struct bytes key); /* the table to which an entry belongs; empty: none */
bool map_store_table(struct map *m, struct bytes name, struct map_stored *t);
/* The first table after name.  key is scratch. */
bool map_store_next(const struct map *m, struct bytes name, struct buf *key, struct map_stored *t);
void map_store_define(struct map *m, struct bytes name, uint64_t version, struct bytes definition);
void map_store_mention(struct map *m, struct bytes name, struct bytes by);
void map_store_drop(struct map *m, struct bytes name); /* with its partitions */

void map_store_part(struct map *m, struct bytes key, struct bytes value);
void map_store_drop_part(struct map *m, struct perkle_entry e);
void map_store_drop_parts(struct map *m, struct bytes after, struct bytes before); /* after < key < before */
bool map_store_group(const struct map *m, uint64_t group, struct perkle_entry *e); /* its partition */

/* Append the value of a partition.  next: the following partition, or NULL. */
void map_store_value(struct buf *value, const struct msg_partition *p, const struct msg_partition *next,
                     struct bytes news);
void map_store_news(struct buf *news, const struct msg_partition *p);
uint64_t map_store_group_of(struct bytes value); /* 0: malformed */
struct bytes map_store_news_of(struct bytes value);
/* Is news newer?  The higher config_slot wins, then the higher ballot, leader and members. */
bool map_store_newer(struct bytes news, struct bytes than);
/* Store news in a partition's entry if it is newer.  Returns whether it was. */
bool map_store_learn(struct map *m, struct perkle_entry e, struct bytes news);
/* Append a partition to a list of messages.  next: the following entry if that is of the same table, else NULL. */
void map_store_list(struct buf *list, const struct perkle_entry *e, const struct perkle_entry *next);

void map_store_nodes(struct map *m, uint64_t version, struct bytes nodes);
void map_store_gone(struct map *m, uint64_t version, struct bytes name);
/* Was the table deleted after that version? */
bool map_store_is_gone(struct map *m, struct bytes name, uint64_t since);
void map_store_forget(struct map *m, uint64_t upto); /* drop the tombstones up to that version */

#endif
