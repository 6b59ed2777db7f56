/*
 * map: the routing map that ddb-memds serves: which partition of a table holds a key, which replica leads it, and where
 * the nodes are.  Autoadmin sends tables, partitions and nodes; the nodes send the leaders and members of their groups.
 * Of two reports on one group, the one with the higher (config_slot, ballot) wins, whatever their order and senders.
 * Source: DESIGN, D9.  Does not: do I/O, read a clock, store anything on disk.
 *
 * In a round, autoadmin sends the whole map and then map_complete, which deletes the tables that the round did not
 * mention.  A round begins with a higher epoch, or with a new source (connection) of the same epoch.  Messages of a
 * lower epoch, or of an older source of the same epoch, are refused.
 *
 * Bounds: MAP_TABLES_MAX, MAP_GROUPS_MAX.  An orphan is a group that nodes have reported and autoadmin has not; the
 * newest MAP_ORPHANS_MAX of them are kept.
 */
#ifndef MEMDS_MAP_H
#define MEMDS_MAP_H

#include "proto/msg.h"
#include "proto/paxos.h"

#define MAP_TABLES_MAX 100000
#define MAP_GROUPS_MAX 2000000
#define MAP_ORPHANS_MAX 65536
#define MAP_NODES_MAX 1000

struct map;

#define MAP_READ_VERSION 2 /* the first protocol version that has map_read */
#define MAP_SOURCE_PEER 0  /* the source of a copy from another memds; any autoadmin's overrides it */

struct map *map_new(void);
void map_free(struct map *m);

enum map_result {
	MAP_OK,
	MAP_FENCED,  /* there is a newer autoadmin or connection; nothing changed */
	MAP_MISSING, /* fewer tables than were announced; not complete */
	MAP_BAD,     /* malformed or out of bounds: drop the connection */
};

/*
 * Messages from autoadmin.
 *   source  identifies its connection, and grows with every new one
 * A table's version grows with every change under its name, even when the table is dropped and created again.  A hidden
 * table that has the groups of an older table replaces that table.
 */
enum map_result map_table(struct map *m, uint64_t source, const struct msg_map_table *t);
enum map_result map_nodes(struct map *m, uint64_t source, const struct msg_map_nodes *n);
enum map_result map_complete(struct map *m, uint64_t source, const struct msg_map_complete *c);

/* A node's report about its groups.  False if a part is malformed; the parts before that one are used. */
bool map_push(struct map *m, const struct msg_map_push *p);

/* Appends the answer, a route message, to out. */
void map_route(struct map *m, const struct msg_lookup *q, struct buf *out);

void map_set_cut_off(struct map *m, bool cut_off); /* the answers then say that the map may be out of date */

/* Append one page of the map, as a map_page message, for another memds that is bootstrapping. */
void map_read(const struct map *m, const struct msg_map_read *q, struct buf *out);

/*
 * Anti-entropy (map_compare.c).  One side asks the other for ranges of keys, descends only where the hashes differ, and
 * copies what is newer there.  For tables, nodes and deletions the higher version wins.
 *  1. The other side calls map_top, and this side map_diff_new.
 *  2. While map_diff_ask has a request, the other side answers with map_compare, and this side calls map_diff_take.
 *  3. This side calls map_diff_end.
 */
#define MAP_TOP BYTES_LIT("\0") /* the value of map_read.after that asks for a map_top */

struct msg_map_top map_top(const struct map *m);
/* appends a map_differ */
void map_compare(const struct map *m, const struct msg_map_compare *q, struct buf *out);

struct map_diff;

struct map_diff *map_diff_new(struct map *m, const struct msg_map_top *t); /* NULL: there is nothing to learn */
/* the next request; false: all differences are known */
bool map_diff_ask(const struct map_diff *d, struct msg_map_compare *q);
/* False: the answer is malformed, or a map has changed meanwhile; free d and start again. */
bool map_diff_take(struct map_diff *d, const struct msg_map_differ *a);
/* Apply the differences, once all are known, and free d.  Returns the number of entries that changed. */
size_t map_diff_end(struct map_diff *d);
void map_diff_free(struct map_diff *d); /* NULL is harmless */

struct map_state {
	bool complete;
	uint64_t epoch;   /* the highest seen */
	uint64_t version; /* grows with every change here */
	uint64_t nodes_version;
	size_t tables, groups, orphans; /* groups: those that belong to tables */
	size_t bytes;                   /* of memory */
};

struct map_state map_state(const struct map *m);

#endif
