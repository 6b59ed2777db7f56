/* owners: who has tables in a cluster where each access key and region has its own.  Does not: do I/O. */
#ifndef WEB_OWNERS_H
#define WEB_OWNERS_H

#include "upstream.h"

bool owners_parse(struct bytes text, struct upstream_owner *out); /* ACCESS_KEY/REGION; *out points into text */
/* Append the answer to api/owners.  tables: from client_nearby_tables.  user: the program's own key and region. */
void owners_write(struct bytes tables, struct upstream_owner user, struct buf *json);

#endif
