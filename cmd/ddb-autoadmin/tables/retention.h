/* retention: drops what is kept of deleted tables (deleted.h) when their streams expire, or when space runs out. */
#ifndef AUTOADMIN_RETENTION_H
#define AUTOADMIN_RETENTION_H

#include "env/autoadmin.h"

void retention_expire(struct autoadmin *a);

#endif
