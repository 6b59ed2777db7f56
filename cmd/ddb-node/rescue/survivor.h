/*
 * survivor: a working copy of one node's files, and the node's core on that copy, without a network.
 * The copy is HOME/node-NAME/rescue.new.  The node's own files are only read.  A disk error ends the process.
 */
#ifndef NODE_RESCUE_SURVIVOR_H
#define NODE_RESCUE_SURVIVOR_H

#include "data/index.h"
#include "disk/lsm/lsm.h"
#include "disk/wal/wal_disk.h"
#include "home/cluster.h"
#include "identity.h"
#include "node.h"
#include "replica/copies/alone.h"

struct survivor {
	const char *name;
	struct identity id;
	uint64_t key;      /* of the host; the copy's new files are encrypted with it */
	unsigned level;    /* the format level of the cluster */
	char *dir;         /* of the copy */
	char *lone_store;  /* the name of the store, if the log is lost */
	struct node *node; /* NULL: the copy is not open */
	struct lsm *store;
	/* private */
	struct wal_disk *disk, *out_disk;
	struct alone_log out;
	bool answered;
	enum result answer;
};

/*
 * Copy the log to `wal`, unless that is NULL, and the store with this name in the node's directory.  Runs become hard
 * links.  These functions return false after logging why.
 */
bool survivor_copy(struct survivor *s, const char *wal, const char *store);
/*
 * Verify every run and blob file of the copy, and call damaged for each damaged one.  The copy keeps the sound rows,
 * and has holes for the others.
 */
bool survivor_verify(struct survivor *s, void (*damaged)(void *arg, const struct survivor *s, const char *name),
                     void *arg);
/* Recover from the copy's log of that name.  *lost: the log has lost records, so the node is of no use. */
bool survivor_open(struct survivor *s, const char *wal, const struct cluster *c, bool *lost);
bool survivor_open_store(struct survivor *s); /* without a log and a node */
void survivor_close(struct survivor *s);
bool survivor_remove(const struct survivor *s, const char *name); /* a directory of the copy; "": all of it */

/* Reads as of the last chosen entry.  They wait for the disk.  False after logging that a row cannot be read. */
bool survivor_get(const struct survivor *s, struct group *g, struct bytes key, struct image *im);
bool survivor_indexes(const struct survivor *s, struct group *g, struct index_set *set); /* all zero: it has none */
void survivor_scan_open(const struct survivor *s, struct group *g, struct bytes from, struct bytes until,
                        struct row_iter *m);
bool survivor_scan_close(const struct survivor *s, struct group *g, struct row_iter *m);
bool survivor_unreadable(const struct survivor *s, const struct group *g, const char *what); /* logs it; false */

void survivor_turn(struct survivor *s); /* one turn of the core */
/* Turns, until the store has all that is chosen, and each group leads, or has holes that its log cannot fill. */
bool survivor_settle(struct survivor *s);
/* Write a row, as an entry of a group that the node leads, and wait until that is chosen. */
bool survivor_write(struct survivor *s, struct group *g, const struct entry_row *row);
bool survivor_split(struct survivor *s, struct group *g, uint64_t child, struct bytes key); /* and settle */
bool survivor_ask(struct survivor *s, unsigned type, struct bytes request); /* and wait for the answer OK */

/* A new log of that name in the copy, for the cluster with that id; NULL after logging why.  One at a time. */
const struct alone_log *survivor_begin_log(struct survivor *s, const char *wal, const uint8_t cluster[16]);
void survivor_end_log(struct survivor *s); /* waits until it is durable */

#endif
