/*
 * follow: brings the definition of each global table to its shared settings (global/shared.h), by the same changes as
 * UpdateTable.  A merge only records the settings, so a refusal here never holds up the members.
 */
#ifndef AUTOADMIN_FOLLOW_H
#define AUTOADMIN_FOLLOW_H

#include "env/autoadmin.h"

void follow_tick(struct autoadmin *a);

#endif
