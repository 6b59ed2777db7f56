/* worker: a thread that does the tasks of the shards: it reads a page, or calls the function with a batch. */
#ifndef DDB_TRIGGER_WORKER_H
#define DDB_TRIGGER_WORKER_H

#include "trigger.h"

struct worker {
	struct trigger *t;
	struct source source;
	struct function function;
	pthread_t thread;
};

/* 0, or an exit code after logging why; close it in either case.  t need not be open yet. */
int worker_open(struct worker *w, struct trigger *t, const struct trigger_opts *o, const struct client *first);
void worker_close(struct worker *w);
void *worker_run(void *worker); /* until the trigger stops */

#endif
