/*
 * descriptors: divides the limit of open files among the listeners of a process.  Connections that anybody can open
 * must leave descriptors for files, and for connections to the cluster.
 */
#ifndef COMMON_OS_DESCRIPTORS_H
#define COMMON_OS_DESCRIPTORS_H

#include <stdint.h>

struct descriptors {
	unsigned clients;   /* connections of clients, at all ports together */
	unsigned greetings; /* connections of processes that have not said yet who they are */
};

struct descriptors descriptors_divide(uint64_t limit);
struct descriptors descriptors_available(void); /* by the soft limit of this process */
uint64_t descriptors_raise_limit(void);         /* to the hard limit; returns the limit, or 0 if it is unknown */

#endif
