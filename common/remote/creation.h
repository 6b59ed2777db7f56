/* creation: creates a table, and waits until a table is ready or gone.  Results are as in data.h. */
#ifndef COMMON_REMOTE_CREATION_H
#define COMMON_REMOTE_CREATION_H

#include "remote/data.h"

#define CREATION_QUIET_MS 4000 /* a longer wait for other regions or for backups is explained */

struct creation_opts {
	char *units;                    /* the member ProvisionedThroughput, or NULL */
	uint64_t warm_read, warm_write; /* 0: not given */
	bool no_wait;
};

/* Create the table of a schema line, with time to live and recovery. */
int creation_from(struct data *d, struct bytes line, const struct creation_opts *o);
int creation_finish(struct data *d, struct bytes line); /* the rest of that, if it was interrupted after CreateTable */

void creation_put_warm(struct json_write *w, uint64_t read, uint64_t write); /* a figure that is 0 is left out */
/* has_own: the request has a billing mode, unless o has units. */
void creation_put_throughput(struct data *d, const struct creation_opts *o, bool has_own);
int creation_send(struct data *d, bool wait); /* the CreateTable whose body is in d */

int creation_wait(struct data *d);  /* until DescribeTable says ACTIVE or UPDATING */
int creation_ready(struct data *d); /* the same, if the answer of a first DescribeTable is in d */
/* After the DeleteTable whose response is in d.  Calls explain once, in a long wait. */
int creation_wait_gone(struct data *d, void (*explain)(const struct data *d));

#endif
