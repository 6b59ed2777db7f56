/* tables: what clients read about tables: descriptions and lists. */
#ifndef AUTOADMIN_TABLES_H
#define AUTOADMIN_TABLES_H

#include "catalogue/state.h"

enum table_status tables_status(const struct autoadmin_table *t); /* as users see it */
/* Replace the contents of b by the definition of t with this status, and with the counts of items and bytes. */
void tables_describe(struct autoadmin *a, const struct autoadmin_table *t, enum table_status status,
                     struct item_build *b);
void tables_not_found(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes name); /* answer so */

void tables_describe_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
void tables_list_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
void tables_archived_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
void tables_restored_from_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);

#endif
