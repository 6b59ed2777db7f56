/* startup: what a start makes of the settings, and what it refuses.  `ddb config` asks before it stores them. */
#ifndef COMMON_ADMIN_STARTUP_H
#define COMMON_ADMIN_STARTUP_H

#include "http/origin_check.h"
#include "settings/settings_state.h"

#define STARTUP_PORT 8000 /* by default */

struct startup_tls {
	const char *listen, *cert, *key, *password; /* listen is NULL: the router has no port for HTTPS */
};

/* Set where the router listens, and check the guard against that.  If these two fail, why gets one line. */
bool startup_choose(const struct settings_state *s, struct origin_check *guard, struct endpoint *at,
                    struct startup_tls *tls, struct buf *why);
bool startup_check_lease(const struct settings_state *s, struct buf *why);
/*
 * Keep the port for the router, now and when it is started again.  Port 0 is replaced by a free one.  Returns the
 * socket that keeps it, or -1 with errno.
 */
int startup_bind(struct endpoint *at);
int startup_reserve(struct endpoint *at, int *fd); /* the same; 0, or an exit code after saying why */
int startup_refuse(const struct endpoint *at);     /* says why errno has kept us from this port; returns an exit code */

#endif
