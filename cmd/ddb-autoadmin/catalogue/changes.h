/*
 * changes: the queue of changes to the catalogue.  One write is under way at a time, and the changes that arrive
 * meanwhile share the next one (group commit).
 * Invariants: two changes of one write never concern the same table; each sees the counters that the one before left;
 * the state in memory changes only after the write has succeeded.
 */
#ifndef AUTOADMIN_CHANGES_H
#define AUTOADMIN_CHANGES_H

#include "catalogue/catalogue.h"
#include "data/index.h"

#define CHANGES_WAITING_MAX 1024
#define CHANGES_SPLITS_MAX 4 /* splits of a table and its indexes that may be under way, and so end with it */
/* Of one change: a table, its old and new index tables, the list of dropped groups, and the splits that end. */
#define CHANGES_OPS_MAX (2 + 2 * INDEX_TABLES_MAX + CHANGES_SPLITS_MAX)

/* The last numbers given out. */
struct autoadmin_counters {
	uint64_t table, group, incarnation, version;
};

/* The tables that one change creates. */
struct tables_new {
	struct tables_new *next; /* of an earlier change in the same write */
	size_t splits;           /* of a replica: how often its source was split.  It begins with as many partitions */
	size_t n;
	struct {
		struct bytes definition, partitions; /* owned */
	} v[1 + INDEX_TABLES_MAX];
};

struct change {
	struct bytes about; /* the table's name, in arg's memory; n = 0: the change needs a write of its own */
	bool places;        /* it may need nodes for new partitions */
	/*
	 * Add at most CHANGES_OPS_MAX operations.  False: there is nothing to write; build has answered and freed arg.
	 */
	bool (*build)(struct autoadmin *a, void *arg, struct catalogue_write *w);
	/* With RESULT_OK, apply the change to the state.  Frees arg.  May be called without build before it. */
	void (*done)(struct autoadmin *a, void *arg, enum result r);
	void *arg;
	/* private */
	struct change *next;
	uint64_t queued_at;
};

struct changes {
	struct autoadmin_counters counters; /* as committed */
	struct autoadmin_counters next;     /* after the write that is being built */
	struct tables_new *making;          /* the tables which that write creates */
	struct change *waiting, **end;
	size_t nwaiting;
	bool writing;
};

void changes_init(struct autoadmin *a);
bool changes_queue(struct autoadmin *a, const struct change *change); /* copies it; false: too many wait */
void changes_run(struct autoadmin *a);                                /* begin the next write, if that is possible */
void changes_abandon(struct autoadmin *a);                            /* end all that wait, as RESULT_NOT_READY */
/* The first write of a new catalogue, ahead of the queue. */
void changes_write_first(struct autoadmin *a, const struct change *change);

bool changes_load(struct autoadmin *a, struct bytes row); /* the counters */
void changes_clear(struct autoadmin *a);

#endif
