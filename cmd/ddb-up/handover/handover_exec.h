/*
 * handover_exec: passes a record to another program of ddb.
 * words: the command and the flags of the supervisor's start, such as "up" "-d"; NULL ends them.
 */
#ifndef UP_HANDOVER_HANDOVER_EXEC_H
#define UP_HANDOVER_HANDOVER_EXEC_H

#include "handover/handover.h"

/* Can dir/ddb take over?  This blocks while that program runs. */
enum handover_answer handover_exec_try(const struct handover *h, const char *dir, char *const *words, struct buf *why);
/* Become dir/ddb.  Returns only after a failure, with all as it was. */
void handover_exec(const struct handover *h, const char *dir, char *const *words, struct buf *why);

bool handover_exec_is_due(void); /* was this program started by one of these two? */
/* If so, read the record, once.  False after logging why; call handover_fini in either case. */
bool handover_exec_take(struct handover *h, bool *trial);

#endif
