/* events_limits: records which tables are throttled. */
#ifndef AUTOADMIN_EVENTS_LIMITS_H
#define AUTOADMIN_EVENTS_LIMITS_H

#include "env/autoadmin.h"

struct events_limits {
	struct events_limit *throttled; /* uthash */
	bool known;                     /* gac has answered once; what was throttled before that is not news */
};

void events_limits_check(struct autoadmin *a, struct bytes limits); /* takes an answer of ddb-gac: a list of `limit` */
void events_limits_free(struct autoadmin *a);

#endif
