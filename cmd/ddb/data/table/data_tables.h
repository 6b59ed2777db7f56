/* data_tables: lists the names of all tables. */
#ifndef DDB_DATA_TABLE_DATA_TABLES_H
#define DDB_DATA_TABLE_DATA_TABLES_H

#include "data/core/data.h"

struct data_tables_names {
	char **v; /* owned */
	size_t n;
};

/* Append the names of all tables.  0, or an exit code after logging why. */
int data_tables_list(struct data *d, struct data_tables_names *names);
void data_tables_list_fini(struct data_tables_names *names);

#endif
