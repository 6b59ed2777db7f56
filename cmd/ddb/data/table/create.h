/* create: creates a table, for create and for load, and waits until a table is ready or gone. */
#ifndef DDB_DATA_TABLE_CREATE_H
#define DDB_DATA_TABLE_CREATE_H

#include "remote/data.h"

#define CREATE_UNITS_MAX ((uint64_t)1 << 40)

/*
 * Create the table of a schema that definitions has read, with time to live and recovery, and wait until it can be
 * used.
 */
int create_from(struct data *d, struct bytes line);
/* Do the rest of that, if it was interrupted after CreateTable. */
int create_finish(struct data *d, struct bytes line);

/*
 * Make the member of a request from the argument of --provisioned, READS:WRITES.  *member is to be freed; NULL if text
 * is.  0, or an exit code after logging why.
 */
int create_units(const char *text, char **member);
/* Write the member WarmThroughput.  A figure that is 0 is left out. */
void create_put_warm(struct json_write *w, uint64_t read, uint64_t write);

/* Wait until DescribeTable says ACTIVE or UPDATING; if gone is true, until it says that there is no such table. */
int create_wait(struct data *d, bool gone);
/* Wait until the table can be used.  The answer of a first DescribeTable is already in d. */
int create_ready(struct data *d);

#endif
