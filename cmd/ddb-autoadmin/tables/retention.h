/* retention: drops what is kept of deleted tables (deleted.h) when their streams expire, or when space runs out. */
#ifndef AUTOADMIN_RETENTION_H
#define AUTOADMIN_RETENTION_H

#include "env/aa.h"

void retention_expire(struct aa *a);

#endif
