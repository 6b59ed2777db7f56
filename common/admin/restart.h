/* restart: the shell command that restarts a host as it runs now.  Does not: do I/O. */
#ifndef COMMON_ADMIN_RESTART_H
#define COMMON_ADMIN_RESTART_H

#include "proto/process_state.h"
#include "settings/settings.h"

/* To be freed.  NULL after `ddb up --any-key`, because nothing records the options that go with it. */
char *restart_command(const struct msg_process_host *h, const char *home_option);
void restart_put_flag(struct buf *out, const struct setting_info *s, const char *value); /* with a blank before it */

#endif
