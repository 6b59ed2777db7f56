/* rescue_impl: what the files of rescue/ share.  Functions that return false have logged why. */
#ifndef NODE_RESCUE_RESCUE_IMPL_H
#define NODE_RESCUE_RESCUE_IMPL_H

#include "data/table.h"
#include "proto/msg.h"
#include "rescue/survivor.h"

struct rescue_group { /* the most advanced replica of a group */
	uint64_t id;
	struct survivor *on;
	struct group *g;   /* NULL until the survivor has settled */
	uint64_t slot;     /* of the last entry that the survivor had, */
	uint64_t time;     /* and the time up to which it has all entries */
	uint64_t left_out; /* entries of a log replica that cannot be applied to it */
	bool kept;         /* it is a partition of the new cluster */
};

struct rescue_gap {
	uint64_t group;
	struct alone_gap is;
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
	bool has_gaps;     /* some range begins empty */
	uint64_t index_id; /* the highest that its groups know */
	bool has_indexes;  /* a group has a system row for indexes */
};

struct rescue_report { /* each list as JSON values with commas between them, and as lines for people */
	struct rescue_list {
		struct buf json, text;
		size_t n;
	} tables, lost, unlisted, left_out, torn, unproven, cancelled;
	size_t committed; /* open transactions that were finished whole */
};

struct rescue {
	struct cluster old, new;
	struct survivor *survivor;
	size_t nsurvivors;
	struct rescue_group *group; /* ascending by id */
	size_t ngroups;
	struct rescue_gap *gap;
	size_t ngaps;
	struct rescue_group *catalogue;
	struct rescue_table *table;
	size_t ntables;
	struct {
		uint64_t table, group, incarnation, version;
	} last;        /* the catalogue's counters */
	uint64_t time; /* of the newest entry of all groups */
	struct rescue_report report;
};

/* --- rescue_plan.c: reads the catalogue, and gives each table its partitions */
bool rescue_plan_make(struct rescue *r);
/* The item of a group's row, owned; n = 0: there is none. */
struct bytes rescue_plan_row(const struct rescue_group *g, struct bytes key);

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
void rescue_report_unlisted(struct rescue *r, const struct rescue_group *g);
void rescue_report_tx(struct rescue_list *l, const char *state, struct bytes ledger_key, uint64_t time,
                      const struct rescue_item *items, size_t n);
bool rescue_report_save(const struct rescue *r, const char *dir);
void rescue_report_fini(struct rescue_report *p);

#endif
