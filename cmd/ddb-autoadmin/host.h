/* host: runs the core on the daemon's loop.  It has the sockets, the timer, the clocks and the files. */
#ifndef AUTOADMIN_HOST_H
#define AUTOADMIN_HOST_H

#include "daemon/daemon.h"
#include "core.h"

struct host;

/* Listen at addr, as the cluster file has it, and start the core.  NULL after saying why. */
struct host *host_new(struct daemon *d, const char *addr, const struct core_options *options);
void host_set_options(struct host *h, const struct core_options *options); /* as core_set_options */
void host_drain(void *host);                                               /* for daemon_run */
void host_stop(struct host *h);                                            /* before daemon_close; NULL is harmless */
void host_free(struct host *h);                                            /* after it */

#endif
