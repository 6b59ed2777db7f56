/*
 * settings_follow: keeps the home's copy of the cluster's settings (settings_copy.h) equal to the catalogue, from the
 * loop of a daemon.  Each request also tells autoadmin what is in force here.  Every router follows, and so do the
 * nodes of a host that has no router.
 */
#ifndef COMMON_SETTINGS_COPY_SETTINGS_FOLLOW_H
#define COMMON_SETTINGS_COPY_SETTINGS_FOLLOW_H

#include "daemon/daemon.h"
#include "proto/process_state.h"

struct settings_follow;

struct settings_follow_options {
	struct daemon *daemon;
	struct net_peer *autoadmin;
	const char *process; /* tells it from the others of the home; copied */
	/* These are for a router. */
	const char *credentials; /* the file of root keys, if an option has named one; not copied */
	void (*reload)(void);    /* the home's files may have changed: use them before autoadmin hears of it */
};

struct settings_follow *settings_follow_open(const struct settings_follow_options *o);
struct settings_follow *settings_follow_open_node(struct daemon *d,
                                                  const char *node); /* NULL: this host has a router */
/* NULL is harmless for these two.  Close it before daemon_close, and free it afterwards. */
void settings_follow_close(struct settings_follow *f);
void settings_follow_free(struct settings_follow *f);
void settings_follow_metrics(const struct settings_follow *f, struct buf *out, struct process_state *state);

#endif
