/*
 * show_log: reads the log of a stopped node for --rows, and finds the rows that its store lacks.  The records come from
 * the code of a node's recovery (log/wal_recover.h), which here goes on past damage.
 * Does not: write, or print rows.
 */
#ifndef NODE_SHOW_LOG_H
#define NODE_SHOW_LOG_H

#include "log/wal.h"
#include "store/store.h"

bool show_log_is(const char *dir); /* does the directory have segments? */
/*
 * Call each for the intact records, oldest first, until it returns an exit code.  Returns that code, or 0.  Damage that
 * the log's parity cannot repair is logged, and counted in *losses.  A missing key is logged, and is an exit code, too.
 */
int show_log_each(const char *dir, int (*each)(void *arg, const struct wal_record *r), void *arg, uint64_t *losses);

struct show_log_row {
	uint64_t holder;       /* the group whose store has the key; it may not have applied its splits yet */
	struct bytes key, row; /* row: as a store has it; n = 0: it is deleted */
	uint64_t slot;
	bool unconfirmed; /* the node does not know whether the entry was chosen */
};

struct show_log_split {
	uint64_t parent, child, slot;
	struct bytes low, high;
};

struct show_log {                 /* what the store has not applied; owns everything */
	struct show_log_row *row; /* the last version of each key, ascending by holder and key */
	size_t rows;
	struct show_log_split *split; /* ascending by slot */
	size_t splits;
	size_t log_replicas; /* groups of which the node has entries, but by design no store */
};

/*
 * Each damaged place, and each storage replica that lacks entries or rows, is logged and counted in *losses.  Returns
 * as show_log_each; out is empty unless that is 0.
 */
int show_log_read(const char *dir, const struct store *store, struct show_log *out, uint64_t *losses);
void show_log_fini(struct show_log *l);
/* The group that has a key of the holder's store after the splits in the log. */
uint64_t show_log_group(const struct show_log *l, uint64_t holder, struct bytes key);

#endif
