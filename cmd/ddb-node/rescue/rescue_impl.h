/* rescue_impl: what the files of rescue/ share.  Functions that return false have logged why. */
#ifndef NODE_RESCUE_RESCUE_IMPL_H
#define NODE_RESCUE_RESCUE_IMPL_H

#include "data/table.h"
#include "proto/msg.h"
#include "rescue/survivor.h"

struct rescue_group { /* the most advanced replica of a group */
	uint64_t id;
	struct survivor *on;
	struct group *g;        /* NULL until the survivor has settled */
	uint64_t slot;          /* of the last entry that the survivor had, */
	uint64_t time;          /* and the time up to which it has all entries */
	uint64_t left_out;      /* entries that cannot be applied to it: of a log replica, or from a damaged one on */
	struct holes *lost;     /* the ranges that damage has taken, and that are now without items */
	struct holes *outdated; /* those that a replica which lags has filled */
	bool emptied;           /* it has dropped its items for a DeleteTable */
	bool kept;              /* it is a partition of the new cluster */
};

static inline bool rescue_group_is_damaged(const struct rescue_group *g)
{
	return g->lost != NULL || g->outdated != NULL;
}

struct rescue_gap {
	uint64_t group;
	const struct survivor *on;
	struct alone_gap is;
};

struct rescue_orphan { /* a log replica of a group whose rows no survivor has, unless as those of its parent */
	uint64_t table, entries;
	struct bytes low; /* owned */
};

struct rescue_range { /* a partition of the new cluster */
	uint64_t group;
	struct bytes low, high;    /* views of the group's, or of the table's row */
	struct rescue_group *from; /* NULL: it begins empty */
};

enum rescue_kind { RESCUE_TABLE, RESCUE_LEDGER, RESCUE_INDEX, RESCUE_STREAM /* of a deleted table */ };

struct rescue_table {
	struct table t;
	enum rescue_kind kind;
	struct bytes partitions; /* as in the catalogue; owned */
	struct rescue_range *range;
	size_t nranges;
	bool has_gaps;     /* some range begins empty, or has lost or outdated rows */
	uint64_t index_id; /* the highest that its groups know */
	bool has_indexes;  /* a group has a system row for indexes */
};

struct rescue_report { /* each list as JSON values with commas between them, and as lines for people */
	struct rescue_list {
		struct buf json, text;
		size_t n;
	} tables, lost, unlisted, left_out, lost_logs, torn, unproven, cancelled, damaged, keys;
	size_t committed; /* open transactions that were finished whole */
};

struct rescue {
	const char *home;
	struct cluster old, new;
	struct survivor *survivor;
	size_t nsurvivors;
	bool uses_all_stores;       /* also those without a log, although a node of another zone has its log */
	bool has_unused_store;      /* such a node was left out */
	bool has_stuck_group;       /* one that would not serve again if the survivors were started as they are */
	struct rescue_group *group; /* ascending by id */
	size_t ngroups;
	struct rescue_group *spare; /* the other replicas of these groups */
	size_t nspares;
	bool has_lost_rows; /* in any group, also those of indexes */
	bool has_split;     /* a replica that had missed a split */
	struct rescue_gap *gap;
	size_t ngaps;
	struct rescue_orphan *orphan;
	size_t norphans;
	struct rescue_group *catalogue;
	struct rescue_table *table;
	size_t ntables;
	struct {
		uint64_t table, group, incarnation, version;
	} last;        /* the catalogue's counters */
	uint64_t time; /* of the newest entry of all groups */
	struct rescue_report report;
};

/* --- rescue.c */
struct rescue_group *rescue_find_group(const struct rescue *r, uint64_t id); /* NULL: no survivor has its rows */

/* --- rescue_store.c: writes a log without entries for the groups of s.  The stores of all survivors are open */
void rescue_store_describe(const struct rescue *r, struct survivor *s, const struct alone_log *out);

/* --- rescue_holes.c: closes the holes of all groups.  True: there were some, so the survivors must be opened anew */
bool rescue_holes_close(struct rescue *r);

/* --- rescue_splits.c: afterwards no two groups overlap.  It may add groups, so r->last must be known */
bool rescue_splits_repeat(struct rescue *r);

/* --- rescue_plan.c: reads the catalogue, and gives each table its partitions */
int rescue_plan_make(struct rescue *r); /* returns an exit code */

/* --- rescue_tx.c */
bool rescue_tx_settle(struct rescue *r);

/* --- rescue_catalogue.c */
bool rescue_catalogue_rewrite(struct rescue *r);

/* --- rescue_report.c */
struct rescue_item {
	const struct rescue_table *table;
	struct bytes key;
};
void rescue_report_table(struct rescue *r, const struct rescue_table *t); /* and its lost ranges */
void rescue_report_lost(struct rescue *r, struct bytes table, const struct rescue_range *p);
void rescue_report_damaged(void *rescue, const struct survivor *s, const char *file);
void rescue_report_lost_log(struct rescue *r, const struct survivor *s, const char *store);
void rescue_report_root_keys(struct rescue *r);
void rescue_report_access(struct rescue *r, struct bytes record); /* lists it if it is a valid key */
void rescue_report_unlisted(struct rescue *r, const struct rescue_group *g);
void rescue_report_tx(struct rescue_list *l, const char *state, struct bytes ledger_key, uint64_t time,
                      const struct rescue_item *items, size_t n);
bool rescue_report_has_losses(const struct rescue_report *p); /* any that the operator must accept */
bool rescue_report_save(const struct rescue *r);
void rescue_report_fini(struct rescue_report *p);

#endif
