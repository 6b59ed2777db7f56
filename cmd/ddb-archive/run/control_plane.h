/*
 * live: what the running cluster says of its tables: which are archived all the time, and whether one is still there.
 */
#ifndef ARCHIVE_RUN_CONTROL_PLANE_H
#define ARCHIVE_RUN_CONTROL_PLANE_H

#include "format/archive.h"

/* the control plane can be asked; waits a second for each place where it may run */
bool control_plane_is_up(struct archive *a);

/*
 * Each table with point-in-time recovery.  each returns 0, or an exit code that ends this.  0, or an exit code after
 * saying why.
 */
int control_plane_pitr_tables(struct archive *a, int (*each)(void *arg, const char *name, uint64_t id), void *arg);

struct control_plane_listed {
	uint64_t id;
	struct bytes name;
	bool restoring; /* a restore or an import still has to fill the table; otherwise it is to be archived */
};

/* The next table in autoadmin's answer to the verb "archived".  Returns false at the end. */
bool control_plane_next_listed(struct cur *list, struct control_plane_listed *out);

enum control_plane_presence { CONTROL_PLANE_UNKNOWN, CONTROL_PLANE_PRESENT, CONTROL_PLANE_GONE };

/*
 * Is the table with this name and id still in the cluster?  Another one of the same name does not count, unless id is
 * 0.
 */
enum control_plane_presence control_plane_table(struct archive *a, const char *name, uint64_t id);

#endif
