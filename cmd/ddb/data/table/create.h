/* create: what `ddb create` shares with the other commands that set capacity. */
#ifndef DDB_DATA_TABLE_CREATE_H
#define DDB_DATA_TABLE_CREATE_H

#include "remote/creation.h"

#define CREATE_UNITS_MAX ((uint64_t)1 << 40)

/*
 * Make the member of a request from the argument of --provisioned, READS:WRITES.  *member is to be freed; NULL if text
 * is.  0, or an exit code after logging why.
 */
int create_units(const char *text, char **member);

#endif
