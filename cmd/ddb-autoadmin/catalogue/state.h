/* state: the active autoadmin's copy of the catalogue's tables, and of the groups that wait to be dropped. */
#ifndef AUTOADMIN_STATE_H
#define AUTOADMIN_STATE_H

#include <sys/queue.h>
#include <uthash.h>

#include "catalogue/catalogue.h"
#include "data/global.h"
#include "data/index.h"
#include "data/table.h"
#include "nodes/partition.h"

#define STATE_TABLES_MAX NODE_GROUPS_MAX /* those of global indexes included */
#define STATE_PROTECTED \
	"Resource cannot be deleted as it is currently protected against deletion. Disable deletion protection first."

struct autoadmin_table {
	UT_hash_handle hh;
	struct table t;
	struct index_set indexes;         /* of t */
	struct autoadmin_partition *part; /* in key order */
	size_t nparts;
	bool deleted; /* it only keeps the streams of a deleted table (deleted.h) */
	bool serving; /* every group has come up, and memds may route requests to it */
	bool made;    /* in this epoch, so no replica can have moved away unnoticed */
	bool checked; /* in this epoch, whether its groups were ever created */
	bool told;    /* every group maintains the present indexes and stream */
	bool due;     /* it is in state.due */
	TAILQ_ENTRY(autoadmin_table) of_due;
	uint64_t pushed;       /* the number of the last push to memds about it */
	uint64_t stepped_at;   /* when autoadmin last tried to change it by itself */
	uint64_t full_at;      /* if deleted: since when the disks of one of its partitions are full; 0: they are not */
	struct global *global; /* of t, owned; NULL unless the table is global (global_is) */
	UT_hash_handle of_globals;
	struct {
		uint64_t version; /* of the last definition that needed no change */
		uint64_t at;      /* the earliest time of the next attempt */
		char *refusal;    /* why the last change was refused; owned; NULL: it was not */
		bool modestly;    /* the next attempt leaves out what needs room */
	} follow;                 /* of the shared settings (regions/follow.h) */
	struct {
		uint64_t version, at; /* as above */
	} mirror;                     /* of the settings of auto scaling (scaling/mirror.h) */
	uint64_t overflow_at;         /* when a peer's shared settings last did not fit beside ours; 0: never */
	struct {
		uint64_t retired;  /* the deletion_id for which the relay has asked for a final backup */
		uint64_t since;    /* when this autoadmin first saw it wait; 0: it does not */
		uint64_t offer_at; /* the earliest time of the next attempt at the final backup */
		unsigned attempts;
		char *error; /* the last one of a job that it waits for; owned, or NULL */
		uint64_t error_at;
	} deletion; /* tables/deletion.h */
};

/* Groups of a deleted table or index that nodes may still have. */
struct autoadmin_drop {
	struct autoadmin_drop *next;
	uint64_t table;  /* id */
	uint64_t since;  /* when this autoadmin learned of it, or last knew of one of its replicas */
	bool due;        /* no node has been told yet */
	uint64_t *group; /* owned */
	size_t n;
};

struct autoadmin_appointed { /* how many partitions were created with this incarnation as their first member */
	uint32_t incarnation, partitions;
};

struct state {
	struct autoadmin_partition catalogue;  /* the catalogue's own group, as the cluster file has it */
	struct autoadmin_table *tables;        /* uthash by name */
	struct autoadmin_table *globals;       /* uthash by id: those that are global */
	TAILQ_HEAD(, autoadmin_table) due;     /* tables whose next step may have become possible */
	size_t creating, deleted;              /* how many tables are not serving; are deleted */
	size_t partitions;                     /* of the tables that are not deleted */
	struct autoadmin_appointed *appointed; /* owned */
	size_t nappointed;
	uint64_t created_at;          /* when a table was last added, or began to serve */
	bool archives_all;            /* ddb-archive has said that it follows all tables, also those without recovery */
	struct autoadmin_drop *drops; /* newest first */
};

void state_init(struct autoadmin *a);

struct autoadmin_table *state_table(const struct autoadmin *a, struct bytes name); /* NULL: there is none */
struct autoadmin_table *state_global(const struct autoadmin *a, uint64_t id); /* NULL: no global table has this id */
/* The table that was added or redefined last; hh.prev leads to the others.  NULL: there is none. */
struct autoadmin_table *state_newest(const struct autoadmin *a);
uint32_t state_appointed(const struct autoadmin *a, uint32_t incarnation); /* see struct autoadmin_appointed */
/* Searches all tables.  *of is NULL for the catalogue's group.  NULL: there is none. */
struct autoadmin_partition *state_partition_of(struct autoadmin *a, uint64_t group, const struct autoadmin_table **of);
/* The table that has an index with these rows, and unless NULL that index.  NULL: `rows` is no table of an index. */
struct autoadmin_table *state_owner(const struct autoadmin *a, const struct autoadmin_table *rows,
                                    const struct index **index);
void state_describe(const struct autoadmin *a, const struct autoadmin_table *t,
                    struct buf *out);                         /* "index G of table T" */
bool state_is_hidden(struct bytes name);                      /* requests cannot name such a table */
struct bytes state_deleted_name(struct bytes definition);     /* the name that it had; n = 0: it is not deleted */
bool state_indexes_changing(const struct autoadmin_table *t); /* an index is CREATING or DELETING */
bool state_is_filling(const struct autoadmin_table *t); /* it is a new replica, and has only a part of the items */
bool state_is_archived(const struct autoadmin_table *t, bool all);       /* continuously; all: as archives_all */
void state_partitions(const struct autoadmin_table *t, struct buf *out); /* appends a list of partition, as created */
/* The items of t and their bytes, as the freshest replicas have reported them. */
void state_count(const struct autoadmin *a, const struct autoadmin_table *t, uint64_t *rows, uint64_t *bytes);

struct autoadmin_table *state_add_table(struct autoadmin *a, struct bytes definition,
                                        struct bytes partitions); /* NULL: malformed */
void state_redefine_table(struct autoadmin *a, struct autoadmin_table *t,
                          struct table *new); /* takes ownership; the same name */
void state_set_serving(struct autoadmin *a, struct autoadmin_table *t, bool serving);
void state_remove_table(struct autoadmin *a, struct autoadmin_table *t);
/* Have t reconciled at the end of this turn. */
void state_mark_due(struct autoadmin *a, struct autoadmin_table *t);
struct autoadmin_table *state_take_due(struct autoadmin *a); /* NULL: none is left */

/*
 * A new array with the partitions of t, in which child follows t->part[at] and has its keys from child->low on.  The
 * keys are views of those of t and child.  The caller frees the array.
 */
struct autoadmin_partition *state_split_partitions(const struct autoadmin_table *t, size_t at,
                                                   const struct autoadmin_partition *child);
/* Make that change in t itself, with copies of the new keys. */
void state_split_table(struct autoadmin *a, struct autoadmin_table *t, size_t at,
                       const struct autoadmin_partition *child);

/* Write the row of a table.  condition: as for catalogue_put. */
void state_put_table(struct autoadmin *a, struct catalogue_write *w, struct bytes name, struct bytes definition,
                     struct bytes partitions, const char *condition);
/* The same for a new definition of t, which keeps its partitions. */
void state_put_definition(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_table *t,
                          struct bytes definition);

void state_add_drop(struct autoadmin *a, struct autoadmin_drop *d); /* takes ownership */
void state_free_drop(struct autoadmin_drop *d);                     /* one that is in no list; NULL is harmless */

bool state_load_table(struct autoadmin *a, struct bytes row);
bool state_load_drop(struct autoadmin *a, struct bytes row);
void state_clear_tables(struct autoadmin *a);
void state_clear_drops(struct autoadmin *a);

#endif
