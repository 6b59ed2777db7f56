#include "push/capture.h"

#include <errno.h>
#include <sys/file.h>

#include "base/exit.h"
#include "format/progress.h"
#include "push/snapshot.h"

#define SNAPSHOT_PACE WAIT_PACE(20, 2000) /* for the snapshot of another process */

static int take_snapshots(struct archive *a, struct push *p)
{
	int code;

	p->log_only = false;
	code = push_stage(a, p);
	p->log_only = true;
	return code;
}

int capture_if_small(struct archive *a, const char *table, struct push *p)
{
	bool is_small;
	int lock, code = 0;

	if (p->floor > 0 || push_slots(p) > 0)
		return 0;
	lock = archive_lock_file(a, "push", table);
	is_small = lock >= 0 && flock(lock, LOCK_EX | LOCK_NB) == 0;
	for (size_t i = 0; i < p->location.parts && is_small; i++)
		is_small = snapshot_is_small(&(struct push_part){ a, p, &p->location.part[i], .c = NULL });
	if (is_small)
		code = take_snapshots(a, p);
	push_unlock(lock);
	return code;
}

/*
 * Stage the snapshots without which the table cannot be restored, or wait until another process has committed them.
 * The holder of push_lock may go on reading the archive for long after its snapshot, so this does not wait in line.
 * *lock is held if there is something to commit.
 */
static int stage_snapshots(struct archive *a, const char *table, struct push *p, int *lock)
{
	struct wait w = wait_begin(WAIT_FOREVER, SNAPSHOT_PACE);
	int code = 0;

	*lock = p->due && p->confirmed == 0 ? archive_lock_file(a, "push", table) : -1;
	while (code == 0 && p->due && p->confirmed == 0) {
		bool is_free = *lock < 0 || flock(*lock, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK;

		if (!is_free) {
			progress_set_waiting(true);
			rpc_retry(a->link, &w);
			progress_set_waiting(false);
		}
		code = push_reload(a, p);
		if (code == 0 && !(is_free && push_earliest(p) == UINT64_MAX))
			code = push_stage(a, p); /* only this shows that a child needs a snapshot of its own */
		if (code == 0 && is_free && push_earliest(p) == UINT64_MAX) {
			progress_expect(2); /* a backup or an export reads the snapshots afterwards */
			code = take_snapshots(a, p);
		}
	}
	return code;
}

int capture_snapshots(struct archive *a, const char *table, struct push *p)
{
	int lock, code = stage_snapshots(a, table, p, &lock);

	if (code == 0)
		code = push_run(a, p);
	push_unlock(lock);
	return code;
}

int capture_table(struct archive *a, const char *table, uint64_t id, struct push *p, uint64_t *time)
{
	int lock = -1, code = push_begin(a, table, p);

	*time = 0;
	p->log_only = true;
	if (code == 0 && id != 0 && p->location.table.id != id)
		code = archive_error(a, DDB_EXIT_NEGATIVE, "table %s was deleted and created again", table);
	if (code == 0)
		code = push_stage(a, p);
	if (code == 0)
		code = stage_snapshots(a, table, p, &lock);
	if (code == 0)
		code = push_finalize(a, p, time);
	push_unlock(lock);
	return code;
}
