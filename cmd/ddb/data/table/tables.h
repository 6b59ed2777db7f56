/* tables: lists the names of all tables. */
#ifndef DDB_DATA_TABLE_TABLES_H
#define DDB_DATA_TABLE_TABLES_H

#include "remote/data.h"

struct tables_names {
	char **v; /* owned */
	size_t n;
};

/* Append the names of all tables.  0, or an exit code after logging why. */
int tables_list(struct data *d, struct tables_names *names);

#endif
