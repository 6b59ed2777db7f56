/* up_sizing: what `ddb up` says about the size of its host. */
#ifndef UP_UP_OPTIONS_UP_SIZING_H
#define UP_UP_OPTIONS_UP_SIZING_H

#include "up/up.h"

/* Append a line to the greeting, if the host is worth more than one router. */
void up_sizing_suggest(const struct up *u, struct buf *out);
/* Warn if the budgets exceed the memory, or if `auto` keeps more nodes than the host is worth. */
void up_sizing_warn(const struct up *u);

#endif
