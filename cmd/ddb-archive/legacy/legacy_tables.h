/*
 * legacy_tables: makes the rows of the tables (manifest/coverage.h) from the markers of a folder of format 1.
 * That takes many requests, so the rows are remembered until the folder is refreshed.  Any thread may use them.
 * Does not: log a failure; it sets repo_why.
 */
#ifndef ARCHIVE_LEGACY_LEGACY_TABLES_H
#define ARCHIVE_LEGACY_LEGACY_TABLES_H

#include "legacy/legacy_objects.h"

struct legacy_tables {
	_Atomic size_t users;
	pthread_mutex_t lock; /* guards what follows */
	struct row_list rows; /* a deleted one says that the folder has no such table */
	bool has_all;
};

struct legacy_tables *legacy_tables_new(void);
struct legacy_tables *legacy_tables_share(struct legacy_tables *t); /* NULL is fine, here and below */
void legacy_tables_release(struct legacy_tables *t);

/* Add the row of this table to out, or those of all tables if it is 0. */
enum repo_result legacy_tables_list(struct archive *a, struct legacy_tables *t, struct legacy_heads *heads,
                                    uint64_t table, struct row_list *out);

/*
 * Add a row to out for each marker with the table's floor or time that is damaged, or is not the one that its name
 * says.
 */
enum repo_result legacy_tables_find_damage(struct archive *a, uint64_t table, struct row_list *out);

#endif
