/* collect: asks the processes of this host for their metrics. */
#ifndef EXPORTER_COLLECT_H
#define EXPORTER_COLLECT_H

#include "base/bytes.h"

void collect_host(void *daemon, struct buf *out); /* for struct metrics_page */

#endif
