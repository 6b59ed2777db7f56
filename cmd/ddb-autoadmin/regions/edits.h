/* edits: carries out what global/rules.h decides about the members of global tables. */
#ifndef AUTOADMIN_EDITS_H
#define AUTOADMIN_EDITS_H

#include "env/autoadmin.h"

/* The body is a global_edit, and that of the answer a global_state. */
void edits_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
/* As tables_delete_request, but a global table only becomes DELETING. */
void edits_delete_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);

#endif
