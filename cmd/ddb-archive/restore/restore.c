#include "restore/restore.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/fault.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "calls/rpc_admin.h"
#include "data/attr.h"
#include "folder/folder.h"
#include "folder/tables.h"
#include "format/object.h"
#include "format/predecessor.h"
#include "pitr/history.h"
#include "push/push.h"
#include "restore/table_fill.h"
#include "restore/restore_schema.h"
#include "run/control_plane.h"
#include "run/reporter.h"
#include "timeline/guard.h"
#include "timeline/timeline.h"
#include "verify/verify.h"

/* Create the table, closed to clients. */
static int create_table(struct archive *a, const struct pitr *p, uint64_t time, const char *name, bool whole)
{
	struct buf answer = { 0 };
	struct item_build like, b;
	struct msg_admin_done m = { 0 };
	enum result result;
	int code = 0;

	item_build_init(&like);
	item_build_init(&b);
	restore_schema_copy(&like, p->table.definition, bytes_str(name), whole);
	restore_schema_for_restore(&b, item_build_view(&like),
	                           &(struct restore_schema_source){
					   .table = &p->table, .time = time, .cluster = a->id });
	result = rpc_admin_ask(a->link, &a->cluster, admin_create(bytes_str(name), item_build_view(&b)), &answer, &m);
	if (result != RESULT_OK)
		code = archive_error(a, result == RESULT_IN_USE ? DDB_EXIT_NEGATIVE : DDB_EXIT_UNAVAILABLE,
		                     "table %s cannot be created: %.*s", name, BYTES_ARG(m.text));
	item_build_fini(&like);
	item_build_fini(&b);
	buf_fini(&answer);
	return code;
}

/* Would a retry fail too?  A full disk counts, because the half-filled table takes space that others need. */
static bool is_final(int code)
{
	return code == DDB_EXIT_NEGATIVE || code == DDB_EXIT_WINDOW || code == DDB_EXIT_IO || code == DDB_EXIT_REFUSED;
}

/*
 * Open the filled table, or delete it with the reason if the restore has failed for good.  The request names the
 * table's version, because somebody may drop the table and reuse its name at any moment.
 */
static int open_or_delete(struct archive *a, const char *name, const struct table *t, int code, const char *why)
{
	enum control_plane_presence there = control_plane_table(a, name, t->id);
	struct buf answer = { 0 };
	struct item_build change;
	struct msg_admin_done m;
	enum result result;
	int claimed;

	if (there == CONTROL_PLANE_GONE)
		return archive_error(a, DDB_EXIT_NEGATIVE, "table %s was dropped while it was restored", name);
	if (there == CONTROL_PLANE_UNKNOWN)
		return code != 0 ? code : DDB_EXIT_UNAVAILABLE;
	claimed = job_notice_renew(a, t);
	if (claimed != 0)
		return claimed == DDB_EXIT_INCOMPLETE ? 0 : claimed;
	if (code != 0 && !is_final(code))
		return code;
	item_build_init(&change);
	item_build_item(&change);
	attr_put_null(&change, "Restore");
	attr_put_u64(&change, "Version", t->version);
	if (code != 0)
		item_build_name(&change, BYTES_LIT("Failure")), item_build_b(&change, bytes_str(why));
	item_build_close(&change);
	result = rpc_admin_ask(a->link, &a->cluster,
	                       (code != 0 ? admin_delete : admin_update)(bytes_str(name), item_build_view(&change)),
	                       &answer, &m);
	if (result == RESULT_STALE_SCHEMA && control_plane_table(a, name, t->id) == CONTROL_PLANE_PRESENT)
		result = RESULT_OK; /* an earlier attempt opened it, and its answer was lost */
	if (result != RESULT_OK)
		code = archive_error(a, code != 0 && result == RESULT_NO_TABLE ? code : DDB_EXIT_UNAVAILABLE,
		                     "table %s: %s", name, result_info(result)->name);
	item_build_fini(&change);
	buf_fini(&answer);
	return code;
}

/*
 * Only one process may fill a table.  A second one would continue after the table has opened, and overwrite clients'
 * writes.  The lock excludes this home's processes, and the claim other hosts.
 */
static int lock_table(struct archive *a, const char *name, int *fd)
{
	int code;

	*fd = archive_lock_file(a, "restore", name);
	if (*fd < 0)
		return archive_error(a, DDB_EXIT_IO, "table %s: cannot create its lock in %s/run: %m", name, a->home);
	code = flock(*fd, LOCK_EX | LOCK_NB) == 0 ? job_notice_claim(a, bytes_str(name)) : DDB_EXIT_BUSY;
	if (code != 0)
		close(*fd);
	return code;
}

/* All partitions feed one table_fill, which bounds the load on the nodes. */
struct filling {
	const struct pitr *from;
	uint64_t time;
	pthread_mutex_t lock; /* guards what follows */
	struct table_fill *load;
	int code;    /* of writing */
	bool failed; /* a partition has, so the others stop */
};

#define STOPPED (-1) /* by the failure of another partition, which has the reason */

static int load_item(void *arg, struct bytes item)
{
	struct filling *f = arg;
	int code = STOPPED;

	pthread_mutex_lock(&f->lock);
	if (f->code == 0 && !f->failed)
		code = f->code = table_fill_item(f->load, item);
	pthread_mutex_unlock(&f->lock);
	return code;
}

static int load_partition(struct archive *own, size_t i, void *arg)
{
	struct filling *f = arg;
	int code = pitr_items(own, f->from, i, f->time, load_item, f);

	pthread_mutex_lock(&f->lock);
	f->failed |= code != 0;
	pthread_mutex_unlock(&f->lock);
	return code == STOPPED ? 0 : code;
}

static int check_whole(struct archive *a, const struct table *t, uint64_t time)
{
	struct buf end = { 0 };
	struct coverage c = { .table = 0 };
	int code = folder_refresh(a);
	uint64_t whole;

	if (code == 0)
		code = tables_get(a, t->id, &c);
	whole = history_whole(&c, time);
	coverage_fini(&c);
	if (code != 0 || whole == time)
		return code;
	timestamp_print(&end, whole);
	code = archive_error(a, DDB_EXIT_WINDOW,
	                     "table %.*s does not respond, and its archive may have only a part of a transaction after "
	                     "%.*s; restore to that time",
	                     BYTES_ARG(t->name), BYTES_ARG(end));
	buf_fini(&end);
	return code;
}

/* The cluster may have forked since the request. */
static int check_before_fork(struct archive *a, const char *folder, uint64_t time)
{
	struct predecessor link = { .is_fork = false };
	int code = home_timeline_is_first(&a->cluster, a->id) ? 0 : timeline_link_parent(a, &(struct claim_fork){ 0 });

	if (code == 0)
		code = predecessor_find(a, folder, &link);
	if (code != 0 || !link.is_fork || time <= link.end)
		return code;
	return archive_error(
		a, DDB_EXIT_WINDOW,
		"the cluster has begun a new timeline, and that time may be another copy's; restore the table again");
}

/*
 * The agent has accepted a time that only former leaders may have promised.  So archive the source up to it.  The ids
 * and names of another cluster's tables mean other tables here.
 */
static int finalize_time(struct archive *a, const struct archive *from, uint64_t table, uint64_t time)
{
	struct pitr p;
	int code = 0;

	if (strcmp(from->id, a->id) != 0)
		return check_before_fork(a, from->id, time);
	if (pitr_table(a, table, &p) == 0 && push_until(a, p.table.name, table, time) == 0)
		code = guard_has_diverged(a) ? DDB_EXIT_WINDOW : check_whole(a, &p.table, time);
	pitr_fini(&p);
	return code;
}

/* restore: the attribute of the table's definition.  *damaged: the archive is damaged or unreadable. */
static int fill_from(struct archive *from, const struct location *to, struct bytes restore, bool *damaged)
{
	struct pitr p;
	struct filling f = { &p, attr_number(restore, "Time"), .lock = PTHREAD_MUTEX_INITIALIZER };
	int code = pitr_table(from, attr_number(restore, "Table"), &p);

	if (code == DDB_EXIT_NEGATIVE)
		archive_error(from, code,
		              "table %.*s: the definition of its source in the archive is damaged or missing",
		              BYTES_ARG(to->table.name));
	if (code == 0 && attr_number(restore, "Exact") > 0)
		code = f.code = history_check(from, &p.coverage, p.table.name, COVERAGE_CLOCK, f.time);
	if (code == 0) {
		struct archive writer = archive_borrow(from); /* the threads of all partitions use it in turn */

		fault_hit("restore.fill");
		f.load = table_fill_begin(&writer, to);
		code = pitr_each_partition(from, &p, load_partition, &f);
		if (code == 0)
			code = f.code = table_fill_end(f.load, 0);
		else
			table_fill_end(f.load, code);
		if (code == f.code)
			archive_pass_why(from, writer.why);
		archive_give_back(&writer);
	}
	*damaged = f.code == 0 && (code == DDB_EXIT_NEGATIVE || code == DDB_EXIT_WINDOW || code == DDB_EXIT_IO);
	pitr_fini(&p);
	return code;
}

/* Mark a lost backup before deleting the table, so that a client who sees the failure does not find it AVAILABLE. */
static int fill_table(struct archive *a, const char *name, const struct location *to, bool for_agent)
{
	struct reporter *reporter =
		reporter_open(a, (struct reporter_subject){ .kind = ADMIN_JOB_FILL, .id = name, .shown = name });
	struct bytes restore = attr_map(to->table.definition, "Restore"), cluster = object_bytes(restore, "Cluster");
	struct archive from = cluster.n == PREDECESSOR_ID_DIGITS ? predecessor_view(a, (const char *)cluster.p) : *a;
	uint64_t table = attr_number(restore, "Table"), time = attr_number(restore, "Time");
	int code = for_agent && object_bytes(restore, "Backup").n == 0 ? finalize_time(a, &from, table, time) : 0;
	bool damaged = false;
	char *why;

	if (code == 0)
		code = fill_from(&from, to, restore, &damaged);
	why = mem_str(archive_why(a, code));
	if (damaged && strcmp(from.id, a->id) == 0 && (for_agent || archive_is_configured(a)))
		verify_restore(&from, table, time);
	code = open_or_delete(a, name, &to->table, code, why);
	free(why);
	reporter_close(reporter);
	return code;
}

/* for_agent: the time is not final yet. */
static int resume_locked(struct archive *a, const char *name, bool for_agent, const char *give_up)
{
	struct location to;
	enum result found = locate_table(a->link, &a->cluster, name, &to);
	int code = 0;

	if (found != RESULT_OK)
		return archive_error(a, found == RESULT_NO_TABLE ? DDB_EXIT_NEGATIVE : DDB_EXIT_UNAVAILABLE,
		                     "table %s: %s", name,
		                     found == RESULT_NO_TABLE ? "no such table" : "the cluster does not respond");
	if (to.table.restoring)
		code = give_up != NULL ? open_or_delete(a, name, &to.table, DDB_EXIT_NEGATIVE, give_up)
		                       : fill_table(a, name, &to, for_agent);
	locate_fini(&to);
	return code;
}

int restore_resume(struct archive *a, const char *name, const char *give_up)
{
	int fd, code = lock_table(a, name, &fd);

	if (code != 0)
		return code;
	code = resume_locked(a, name, true, give_up);
	close(fd);
	return code;
}

/* Lock before creating the table, or the agent would fill it too. */
int restore_table(struct archive *a, const struct pitr *p, uint64_t time, const char *name, bool whole)
{
	int fd, code = lock_table(a, name, &fd);

	if (code == DDB_EXIT_BUSY)
		archive_error(a, code, "table %s: another process is restoring it", name);
	if (code != 0)
		return code;
	code = create_table(a, p, time, name, whole);
	if (code == 0)
		code = resume_locked(a, name, false, NULL);
	close(fd);
	return code;
}

/* --- imports ------------------------------------------------------------------------------------------------------ */

int restore_end_import(struct job_state *r)
{
	struct bytes table = object_bytes(object_bytes(r->asked, "Definition"), "TableName");
	char *name = mem_copy(table.p, table.n);
	struct location to;
	enum result found = locate_table(r->a->link, &r->a->cluster, name, &to);
	int code = found == RESULT_OK || found == RESULT_NO_TABLE ? 0 : DDB_EXIT_UNAVAILABLE;

	if (found == RESULT_OK) {
		if (bytes_is(object_bytes(attr_map(to.table.definition, "Restore"), "Import"),
		             strrchr(r->dir, '/') + 1) &&
		    (code = job_notice_claim(r->a, table)) == 0)
			code = open_or_delete(r->a, name, &to.table, r->steps > 0 ? 0 : DDB_EXIT_NEGATIVE, "");
		locate_fini(&to);
	}
	free(name);
	return code == DDB_EXIT_NEGATIVE ? 0 : code;
}

int restore_give_up_import(struct job_state *r, const char *why)
{
	int code = restore_end_import(r);

	return code == 0 ? job_state_give_up(r, why) : code;
}
