/*
 * client_nearby: tells the user which access key and region have the tables of a cluster on this machine, with a
 * command that lists them.  It asks the home's autoadmin, because the API shows each key only its own tables.
 */
#ifndef COMMON_CLIENT_CLIENT_NEARBY_H
#define COMMON_CLIENT_CLIENT_NEARBY_H

#include "base/bytes.h"

/* The home that serves at url: the named or usual one, or one of home_nearby.h.  To be freed; NULL: none. */
char *client_nearby_home(const char *url);

/* Append the qualified names of all tables, sorted, each with its length.  False: the list is incomplete. */
bool client_nearby_tables(const char *home, struct buf *names);

/* Log who has this table in the home, or any table if that is NULL.  except: a namespace to leave out, or nothing. */
void client_nearby_name_owners(const char *home, const char *table, struct bytes except);
void client_nearby_name_all_owners(const char *table); /* the same for the homes of home_nearby.h */

#endif
