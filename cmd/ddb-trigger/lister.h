/* lister: the thread that finds new shards and streams, and knows when --once has finished. */
#ifndef DDB_TRIGGER_LISTER_H
#define DDB_TRIGGER_LISTER_H

#include "trigger.h"

void lister_run(struct trigger *t); /* until the trigger stops */

#endif
