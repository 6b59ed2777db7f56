/* lost_streams: makes a trouble of each stream that has lost records on all replicas of a partition. */
#ifndef AUTOADMIN_LOST_STREAMS_H
#define AUTOADMIN_LOST_STREAMS_H

#include "env/aa.h"

void lost_streams_report(struct aa *a);

#endif
