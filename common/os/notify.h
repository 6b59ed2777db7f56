/*
 * notify: what the main process of a service tells systemd, by the protocol of sd_notify(3).
 * Only the process that has called notify_open sends anything, and only if it has found NOTIFY_SOCKET.  Its children
 * neither send nor inherit the variable: systemd logs a warning for each of their messages.
 * Until notify_ready, each error that is logged becomes the status line, so a start that fails shows why.
 */
#ifndef COMMON_OS_NOTIFY_H
#define COMMON_OS_NOTIFY_H

#include "base/bytes.h"
#include "base/opt.h"

/* The option of a command.  Its target starts as NOTIFY_NO_FD, which is -1 as an int. */
#define NOTIFY_NO_FD UINT64_MAX
#define NOTIFY_OPT(when, target) \
	OPT_U64(0, "ready-fd", "FD", "write a newline to this descriptor " when, target, 3, 1 << 20)

void notify_open(void);  /* before threads start; a second call is harmless */
void notify_close(void); /* puts the variable back, for a program or a child that takes the place of this process */
bool notify_is_on(void); /* this is the main process of a service */

/* Also writes a newline to ready_fd and closes it, unless it is < 0.  A supervisor that has gone is not an error. */
void notify_ready(int ready_fd);
void notify_status(struct bytes line);   /* for `systemctl status` */
void notify_stopping(uint64_t limit_ms); /* the next step of the shutdown may take so long */

/*
 * The exit code of a start that lacks what may come later, such as an address or a key.  For a service DDB_EXIT_USAGE
 * becomes DDB_EXIT_UNAVAILABLE, after which the units try again.  Other codes stay.
 */
int notify_retry(int code);

#endif
