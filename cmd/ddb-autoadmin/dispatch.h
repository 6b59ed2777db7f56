/* dispatch: checks a request `admin` against admin.def, and calls the handler of its verb. */
#ifndef AUTOADMIN_DISPATCH_H
#define AUTOADMIN_DISPATCH_H

#include "env/autoadmin.h"

void dispatch_admin(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes body);

#endif
