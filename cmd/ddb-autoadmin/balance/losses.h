/*
 * losses: finds in the nodes' reports what tables have lost.  Lost records of an enabled stream are a trouble.  The
 * other losses have no remedy, so they are events.
 */
#ifndef AUTOADMIN_LOSSES_H
#define AUTOADMIN_LOSSES_H

#include "env/autoadmin.h"

void losses_report(struct autoadmin *a);

#endif
