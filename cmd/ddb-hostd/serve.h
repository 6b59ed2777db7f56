/* serve: listens at this host's first port, answers for metrics, and runs the other parts as child processes. */
#ifndef HOSTD_SERVE_H
#define HOSTD_SERVE_H

#include "hostd.h"

#define SERVE_CLIENTS_MAX 64 /* beyond either limit, one that has sent no request gives way */
#define SERVE_PER_ADDRESS_MAX 8

/*
 * Returns an exit code: at SIGTERM or SIGINT, when life_fd closes, or when this host has been removed.
 * ready_fd, life_fd: as in daemon/daemon.h; -1: none.
 */
int serve_run(const struct hostd *h, const struct cluster *c, const char *addr, int ready_fd, int life_fd);

#endif
