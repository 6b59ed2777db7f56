/* shell: the commands that point a shell at a cluster, as `ddb env` and `ddb key create` print them. */
#ifndef COMMON_ADMIN_SHELL_H
#define COMMON_ADMIN_SHELL_H

#include "base/bytes.h"

enum shell { SHELL_SH, SHELL_FISH };

struct shell_settings {
	const char *endpoint, *region, *home;
	const char *key_id, *secret;
};

void shell_set(struct buf *b, enum shell shell, const struct shell_settings *s);
void shell_unset(struct buf *b, enum shell shell);
void shell_export(const struct shell_settings *s); /* sets the same variables in this process, for its children */

#endif
