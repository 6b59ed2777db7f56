/* serve: runs a trigger as a daemon.  The main thread's loop has the signals and the metrics. */
#ifndef DDB_TRIGGER_SERVE_H
#define DDB_TRIGGER_SERVE_H

#include "daemon/daemon.h"
#include "os/endpoint.h"
#include "trigger.h"

int serve(struct daemon *d, const struct trigger_opts *o, const struct endpoint *metrics); /* metrics may be NULL */

#endif
