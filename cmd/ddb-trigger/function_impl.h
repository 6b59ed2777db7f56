/* What function.c and function_command.c share. */
#ifndef DDB_TRIGGER_FUNCTION_IMPL_H
#define DDB_TRIGGER_FUNCTION_IMPL_H

#include "function.h"

/* Sets f->why, and returns end. */
enum function_end function_fail(struct function *f, enum function_end end, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

char *function_command_find(const char *name); /* as a shell would; to be freed.  NULL after logging why */
enum function_end function_command_call(struct function *f, struct bytes event, int lock_fd);

#endif
