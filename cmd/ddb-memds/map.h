/*
 * map: the routing map that ddb-memds serves: which partition of which table holds a key, who leads it, where nodes
 * are.  Autoadmin sends tables, partitions and nodes; the nodes send leaders and members of their groups.  Of two
 * reports about one group the one with the higher (config_slot, ballot) counts, whatever their order and senders.
 * Source: DESIGN, D9.  Does not: do I/O, read a clock, keep anything on disk.
 *
 * Rounds: autoadmin sends everything, then map_complete.  Tables that were not in this round are deleted then.  A round
 * begins with a higher epoch, or with a new source (connection) of the same epoch.  Messages of a lower epoch, or of an
 * older source of the same epoch, are refused.
 *
 * Bounds: MAP_TABLES_MAX, MAP_GROUPS_MAX.  Groups that nodes have reported and autoadmin has not are orphans; the last
 * MAP_ORPHANS_MAX of them are kept.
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

#define MAP_READ_VERSION 2 /* of the protocol, since which there is map_read */
#define MAP_SOURCE_PEER 0  /* of what another memds says: autoadmin knows better */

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
 *   source  identifies its connection, grows with every new one
 * A table's version grows with every change under its name, even when the table is dropped and created again.  A hidden
 * table that has the groups of an older table takes its place.
 */
enum map_result map_table(struct map *m, uint64_t source, const struct msg_map_table *t, unsigned version);
enum map_result map_nodes(struct map *m, uint64_t source, const struct msg_map_nodes *n, unsigned version);
enum map_result map_complete(struct map *m, uint64_t source, const struct msg_map_complete *c);

/* A node's report about its groups.  False if a part is malformed; the parts before that one are used. */
bool map_push(struct map *m, const struct msg_map_push *p, unsigned version);

/* Appends the answer, a route message, to out. */
void map_route(struct map *m, const struct msg_lookup *q, unsigned version, struct buf *out);

/* For another memds that has no map yet: append a page of everything, a map_page message, to out. */
void map_read(const struct map *m, const struct msg_map_read *q, unsigned version, struct buf *out);

/*
 * Two maps become the same (map_compare.c): each takes from the other what is newer there.  Of tables, nodes and
 * deletions the higher version counts.  The side that wants to learn asks, range by range, and only where hashes
 * differ.
 *
 *	map_top of the other side -> map_diff_new -> (map_diff_ask -> map_compare of the other side -> map_diff_take)...
 *      -> map_diff_end
 */
#define MAP_TOP BYTES_LIT("\0") /* map_read.after, when map_top is to be the answer */

struct msg_map_top map_top(const struct map *m);
/* appends a map_differ */
void map_compare(const struct map *m, const struct msg_map_compare *q, unsigned version, struct buf *out);

struct map_diff;

struct map_diff *map_diff_new(struct map *m, const struct msg_map_top *t); /* NULL: there is nothing to learn */
bool map_diff_ask(const struct map_diff *d, struct msg_map_compare *q);    /* the next question; false: all is known */
/* False: the answer is malformed, or a map has changed meanwhile; free d and begin anew. */
bool map_diff_take(struct map_diff *d, const struct msg_map_differ *a, unsigned version);
/* when all is known: takes it over, and says how many entries that were; frees d */
size_t map_diff_end(struct map_diff *d);
void map_diff_free(struct map_diff *d); /* NULL is harmless */

struct map_state {
	bool complete;
	uint64_t epoch;   /* the highest seen */
	uint64_t version; /* grows with every change here */
	uint64_t nodes_version;
	size_t tables, groups, orphans; /* groups: of tables */
	size_t bytes;                   /* of memory */
};

struct map_state map_state(const struct map *m);

#endif
