/* edits: carries out what global/rules.h decides about the members of global tables. */
#ifndef AUTOADMIN_EDITS_H
#define AUTOADMIN_EDITS_H

#include "env/autoadmin.h"

void edits_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                   const struct msg_global_edit *edit);
/* As tables_delete_request, but a global table only becomes DELETING. */
void edits_delete_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);

#endif
