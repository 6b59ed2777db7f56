/*
 * cluster_watch: the cluster file as it is now, for daemons that follow its peers without a restart.
 * A file that is replaced, as cluster_save does it, is noticed at once; any other change within CLUSTER_WATCH_MS.  If
 * the new file is wrong or cannot be read, that is logged, and the old contents stay until a retry succeeds.
 */
#ifndef COMMON_HOME_CLUSTER_WATCH_H
#define COMMON_HOME_CLUSTER_WATCH_H

#include <uv.h>

#include "home/cluster.h"
#include "os/file_watch.h"

#define CLUSTER_WATCH_MS 500

struct cluster_watch {
	struct cluster now; /* its contents are replaced from the loop, so keep no pointer into them */
	/* private */
	const char *home;
	struct file_watch file;
	uv_timer_t timer;
	uv_fs_event_t event;
	void (*changed)(void *arg);
	void *arg;
};

/*
 * Read the file, and watch it.  home is not copied.  changed is called from the loop whenever w->now is new.  False
 * after logging why; w is then not open.
 */
bool cluster_watch_open(struct cluster_watch *w, uv_loop_t *loop, const char *home, void (*changed)(void *arg),
                        void *arg);
/*
 * The same for a caller that has read the file into c, which is copied.  Only the timer watches, which is cheap enough
 * for commands, and it does not keep the loop running.
 */
void cluster_watch_poll(struct cluster_watch *w, uv_loop_t *loop, const char *home, const struct cluster *c,
                        void (*changed)(void *arg), void *arg);
void cluster_watch_look(struct cluster_watch *w);  /* do not wait for the timer; may call changed */
void cluster_watch_close(struct cluster_watch *w); /* empties w->now.  w must last until the loop has run once more */

#endif
