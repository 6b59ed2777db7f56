#include "push/capture.h"

#include <errno.h>
#include <sys/file.h>

#include "base/exit.h"
#include "format/progress.h"
#include "push/repair.h"

#define SMALL_BYTES (64u << 10)           /* of a partition */
#define SNAPSHOT_PACE WAIT_PACE(20, 2000) /* for the snapshot of another process */

static int begin(struct archive *a, const char *table, uint64_t id, struct push *p)
{
	int code;

	*p = (struct push){ .restorable_time = 0 };
	code = push_begin(a, table, p);
	if (code != 0 || id == 0 || p->location.table.id == id)
		return code;
	return archive_error(a, DDB_EXIT_NEGATIVE, "table %s was deleted and created again", table);
}

static int capture_log(struct archive *a, const char *table, uint64_t id, struct push *p)
{
	int code = begin(a, table, id, p);

	p->log_only = true;
	return code == 0 ? push_run(a, p) : code;
}

/* A plain push would hide that a snapshot has lost its end, and that backups are lost with it. */
static int take_snapshots(struct archive *a, const char *table, uint64_t id, struct push *p)
{
	int code = begin(a, table, id, p);
	bool damaged = false;

	if (code != 0)
		return code;
	for (size_t i = 0; i < p->location.parts; i++)
		damaged |= repair_has_lost_snapshot(p, i);
	progress_expect(2); /* a backup or an export reads the snapshots afterwards */
	code = damaged ? repair_table(a, p, NULL, 0) : push_run(a, p);
	p->log_only = true;
	return code;
}

static bool is_small(struct archive *a, const struct location *l)
{
	struct buf q = { 0 }, answer = { 0 };
	bool small = true;

	for (struct location_part *at = l->part; at < l->part + l->parts && small; at++) {
		struct msg_page m;

		buf_clear(&q);
		msg_put_scan(&q,
		             &(struct msg_scan){ .group = at->group,
		                                 .table = l->table.id,
		                                 .schema = l->table.schema,
		                                 .consistent = 1,
		                                 .to = at->high,
		                                 .bytes_max = SMALL_BYTES },
		             MSG_VERSION);
		small = locate_ask(a->link, at, MSG_scan, buf_view(&q), &answer) == RESULT_OK &&
		        msg_get_page(buf_view(&answer), &m, MSG_VERSION) && !m.more && m.paused.n == 0;
	}
	buf_fini(&q);
	buf_fini(&answer);
	return small;
}

/* A chain that is still empty is read again under the lock, so a snapshot that has just ended is not repeated. */
int capture_if_small(struct archive *a, const char *table, struct push *p)
{
	int lock, code = 0;

	if (p->floor > 0 || push_slots(p) > 0)
		return 0;
	lock = archive_lock_file(a, "push", table);
	if (lock >= 0 && flock(lock, LOCK_EX | LOCK_NB) == 0 && is_small(a, &p->location)) {
		p->log_only = false;
		code = push_run(a, p);
		p->log_only = true;
	}
	push_unlock(lock);
	return code;
}

/* The holder of push_lock may go on reading the archive for long after its snapshot, so this does not wait in line. */
int capture_snapshots(struct archive *a, const char *table, struct push *p)
{
	struct wait w = wait_begin(WAIT_FOREVER, SNAPSHOT_PACE);
	uint64_t id = p->location.table.id;
	int code = 0;

	while (code == 0 && p->due && p->confirmed == 0) {
		int lock = archive_lock_file(a, "push", table);

		push_end(p);
		if (lock < 0 || flock(lock, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) {
			code = take_snapshots(a, table, id, p);
		} else {
			progress_set_waiting(true);
			rpc_retry(a->link, &w);
			progress_set_waiting(false);
			code = capture_log(a, table, id, p);
		}
		push_unlock(lock);
	}
	return code;
}

static int capture_finalize(struct archive *a, struct push *p, uint64_t *time)
{
	int code = push_finalize(a, p, time);

	return code == 0 ? push_publish_restorable_time(a, p) : code;
}

int capture_table(struct archive *a, const char *table, uint64_t id, struct push *p, uint64_t *time)
{
	int code = capture_log(a, table, id, p);

	*time = 0;
	if (code == 0)
		code = capture_snapshots(a, table, p);
	return code == 0 ? capture_finalize(a, p, time) : code;
}
