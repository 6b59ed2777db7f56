/* agent_backup: requests about backups, restores and the restorable window of a table. */
#include <stdlib.h>
#include <string.h>

#include "agent/agent_impl.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "data/namespace.h"
#include "format/ahead_range.h"
#include "format/backup.h"
#include "format/gap.h"
#include "format/intent.h"
#include "format/object.h"
#include "format/predecessor.h"
#include "pitr/history.h"
#include "restore/restore_schema.h"

#define PERIODS_MAX 1000 /* in one answer; the newest */

/* --- tables with point-in-time recovery --------------------------------------------------------------------------- */

void agent_forget_tables(struct agent *g)
{
	struct agent_table *k, *next;

	HASH_ITER(hh, g->tables, k, next) {
		HASH_DEL(g->tables, k);
		free(k);
	}
}

void agent_remember_table(struct agent *g, uint64_t table, struct bytes name)
{
	struct agent_table *k = mem_new(sizeof *k + name.n + 1);

	k->table = table;
	memcpy(k->name, name.p, name.n);
	HASH_ADD_KEYPTR(hh, g->tables, k->name, name.n, k);
}

/* Find a table by id.  Routers of earlier versions send only the name, which an older table may have had too. */
static int find_table(struct agent *g, struct bytes name, uint64_t id, struct pitr *out)
{
	struct agent_table *k;
	char *text;
	int code;

	if (id > 0)
		return pitr_table(&g->a, id, out);
	HASH_FIND(hh, g->tables, name.p, name.n, k);
	if (k != NULL)
		return pitr_table(&g->a, k->table, out);
	text = mem_fmt("%.*s", BYTES_ARG(name));
	code = pitr_find(&g->a, text, out);
	free(text);
	return code;
}

static int try_writing(struct archive *a)
{
	char id[JOB_STATE_ID_MAX], *name;
	enum repo_result r;
	int code;

	job_state_id(id);
	name = mem_fmt("probe/%s", id);
	r = repo_put(a->repo, name, BYTES_LIT("probe"));
	code = r == REPO_OK ? 0 : archive_failed(a, name, r);
	if (code == 0)
		repo_delete(a->repo, name);
	free(name);
	return code;
}

bool agent_is_before_recovery(struct agent *g, struct bytes table, uint64_t time)
{
	struct predecessor *older;
	struct archive of = g->a;
	struct pitr p = { .groups = 0 };
	size_t n;

	if (predecessor_list(&g->a, &older, &n) == 0 && n > 0 && find_table(g, table, 0, &p) == 0)
		history_find(&of, &(uint64_t){ p.table.id }, time);
	pitr_fini(&p);
	free(older);
	return predecessor_is_view(&of);
}

static void put_earlier_periods(struct agent *g, uint64_t table, uint64_t floor)
{
	struct item_build *b = &g->build;
	struct history_period *v;
	size_t n;

	history_before(&g->a, table, floor, &v, &n); /* after a failure the periods found so far still hold */
	if (n > 0) {
		attr_put_open(b, "Earlier", ITEM_L);
		for (size_t i = n > PERIODS_MAX ? n - PERIODS_MAX : 0; i < n; i++) {
			item_build_open(b, ITEM_M);
			attr_put_u64(b, "From", v[i].from);
			attr_put_u64(b, "To", v[i].to);
			item_build_close(b);
		}
		item_build_close(b);
	}
	free(v);
}

void agent_window(const struct agent_caller *q, const struct msg_admin *m)
{
	struct bytes body = item_check(m->body) ? m->body : ITEM_EMPTY, first = object_bytes(body, "First");
	struct agent *g = q->g;
	struct pitr p;
	uint64_t begins;
	int code = bytes_is(first, "probe") ? try_writing(&g->a) : 0;

	if (code != 0) {
		agent_fail(q, code);
		return;
	}
	if (bytes_is(first, "push") && namespace_name_ok(m->name)) {
		char *name = mem_copy(m->name.p, m->name.n);

		job_enqueue(g->jobs, JOB_PUSH, m->name, (const char *const[]){ "push", "--", name, NULL });
		free(name);
	}
	item_build_reset(&g->build);
	item_build_item(&g->build);
	if (find_table(g, m->name, object_u64(body, "Table"), &p) == 0 && pitr_earliest(&g->a, &p, &begins) == 0 &&
	    begins <= p.restorable_time) {
		attr_put_u64(&g->build, "Earliest", begins);
		attr_put_u64(&g->build, "Latest", p.restorable_time);
		put_earlier_periods(g, p.table.id, begins);
	}
	item_build_close(&g->build);
	agent_answer_built(q);
	pitr_fini(&p);
}

/* --- backups ------------------------------------------------------------------------------------------------------ */

static void create_backup(const struct agent_caller *q, struct bytes body)
{
	struct bytes definition = object_bytes(body, "Definition"), name = object_bytes(body, "BackupName");
	bool last = bytes_is(object_bytes(body, "Type"), "SYSTEM");
	char id[JOB_STATE_ID_MAX];
	int code;

	if (!item_check(definition) || name.n == 0) {
		agent_answer(q, RESULT_INTERNAL, BYTES_LIT("malformed"), BYTES_NONE, false);
		return;
	}
	if (!agent_has_room(q, last ? JOB_SYSTEM_BACKUP : JOB_BACKUP))
		return;
	code = backup_create(&q->g->a, name, definition, last ? "SYSTEM" : "USER", id);
	if (code == 0)
		code = backup_get(&q->g->a, id, false, &q->g->build);
	if (code != 0) {
		agent_fail(q, code);
		return;
	}
	agent_answer_built(q);
	agent_start(q->g, last ? JOB_SYSTEM_BACKUP : JOB_BACKUP, id, object_bytes(definition, "TableName"));
}

static int get_backup(struct agent *g, struct archive *of, const char *id, void *deleted)
{
	return backup_get(of, id, *(bool *)deleted, &g->build);
}

/* Build the backup with this ARN in g->build.  Returns false after refusing the request.  name: agent_may_see. */
static bool find_backup(const struct agent_caller *q, struct bytes name, struct bytes arn, bool deleted,
                        struct archive *of)
{
	struct agent *g = q->g;
	char id[JOB_STATE_ID_MAX];
	const struct agent_list how = { .inherit = true, .get = get_backup, .arg = &deleted };
	int code = agent_id_of(arn, BACKUP_KIND, id) != NULL ? agent_get(g, &how, id, of) : DDB_EXIT_NEGATIVE;

	if (code == 0 && bytes_eq(object_bytes(item_build_view(&g->build), "BackupArn"), arn) &&
	    agent_may_see(name, item_build_view(&g->build)))
		return true;
	if (code == 0 || code == DDB_EXIT_NEGATIVE)
		agent_refuse(q, RESULT_NO_BACKUP, "Backup not found", arn);
	else
		agent_fail(q, code);
	return false;
}

static void delete_backup(const struct agent_caller *q, struct bytes name)
{
	struct bytes arn = namespace_strip(name);
	char id[JOB_STATE_ID_MAX];
	struct archive of;
	int code;

	if (!find_backup(q, name, arn, true, &of))
		return;
	code = backup_delete(&of, agent_id_of(arn, BACKUP_KIND, id));
	if (code != 0) {
		agent_fail(q, code);
		return;
	}
	job_cancel(q->g->jobs, (const char *const[]){ BACKUP_KIND, "--record", id, NULL });
	agent_answer_built(q);
}

static bool is_wanted(struct bytes wanted, struct bytes backup)
{
	struct bytes table = object_bytes(wanted, "TableName"), type = object_bytes(wanted, "Type");
	uint64_t until = object_u64(wanted, "Until"), created = object_u64(backup, "Created");

	return (table.n == 0 || bytes_eq(object_bytes(backup, "TableName"), table)) &&
	       (type.n == 0 || bytes_is(type, "ALL") || bytes_eq(object_bytes(backup, "Type"), type)) &&
	       created >= object_u64(wanted, "From") && (until == 0 || created < until);
}

static int get_if_wanted(struct agent *g, struct archive *of, const char *id, void *arg)
{
	int code = backup_get(of, id, false, &g->build);

	return code == 0 && !is_wanted(*(struct bytes *)arg, item_build_view(&g->build)) ? DDB_EXIT_NEGATIVE : code;
}

void agent_backup(const struct agent_caller *q, const struct msg_admin *m)
{
	struct bytes wanted = item_check(m->body) ? m->body : ITEM_EMPTY;
	struct archive of;

	if (bytes_is(m->verb, "backup-create"))
		create_backup(q, wanted);
	else if (bytes_is(m->verb, "backup-delete"))
		delete_backup(q, m->name);
	else if (bytes_is(m->verb, "backup-pending"))
		agent_answer(q, job_works_on(q->g->jobs, JOB_BACKUP, m->name) ? RESULT_BACKUP_IN_USE : RESULT_OK,
		             BYTES_NONE, BYTES_NONE, false);
	else if (bytes_is(m->verb, "backup-list"))
		agent_list(q, &(struct agent_list){ .kind = BACKUP_KIND,
		                                    .after = m->name,
		                                    .limit = m->limit,
		                                    .inherit = true,
		                                    .get = get_if_wanted,
		                                    .arg = &wanted });
	else if (find_backup(q, m->name, namespace_strip(m->name), false, &of))
		agent_answer_built(q);
}

/* --- restores ----------------------------------------------------------------------------------------------------- */

/* The next poll of autoadmin starts the job that fills the table. */
static void on_table_created(const struct agent_caller *q, const struct msg_admin_done *m, const char *id,
                             struct bytes table)
{
	(void)id, (void)table;
	agent_answer(q, m->result == RESULT_IN_USE ? RESULT_TABLE_EXISTS : (enum result)m->result, m->text, m->body,
	             false);
}

static bool is_in_window(struct archive *a, const struct pitr *p, uint64_t time)
{
	uint64_t floor;

	if (time > p->restorable_time || pitr_earliest(a, p, &floor) != 0)
		return false;
	return time >= floor || (gap_floor_at(a, p->table.id, time, &floor) == 0 && floor > 0);
}

/* Returns false after refusing the request.  time 0: the latest. */
static bool is_exact(const struct agent_caller *q, struct archive *of, const struct pitr *p, uint64_t time)
{
	int code = ahead_range_check(of, p->table.id, p->table.name, time);

	if (code == DDB_EXIT_WINDOW)
		agent_answer(q, RESULT_RESTORE_TIME, bytes_str(log_last_error()), BYTES_NONE, false);
	else if (code != 0)
		agent_fail(q, code);
	return code == 0;
}

/* The table that has this time: the one that the request names, or one that it continues.  time 0: the latest. */
static int find_table_at(struct agent *g, struct bytes body, uint64_t time, struct archive *of, struct pitr *p)
{
	int code = find_table(g, object_bytes(body, "Source"), object_u64(body, "Table"), p);
	uint64_t table = p->table.id;

	*of = g->a;
	if (code == 0 && time > 0)
		code = history_find(of, &table, time);
	if (code != 0 || !predecessor_is_view(of))
		return code;
	pitr_fini(p);
	code = pitr_table(of, table, p);
	return code == 0 ? intent_limit(of, table, &p->restorable_time) : code;
}

/* Find the source table, its archive, and the time of a restore.  Returns false after refusing the request. */
static bool find_source(const struct agent_caller *q, struct bytes name, struct bytes body, struct archive *of,
                        struct pitr *p, uint64_t *time)
{
	struct bytes backup = object_bytes(body, "Backup"), is;
	struct agent *g = q->g;
	int code;

	if (backup.n > 0) {
		if (!find_backup(q, name, backup, false, of))
			return false;
		is = item_build_view(&g->build);
		*time = object_u64(is, "Time");
		if (backup_why_lost(is).n > 0) {
			agent_refuse(q, RESULT_NO_BACKUP, "The backup cannot be restored", backup_why_lost(is));
			return false;
		}
		if (*time == 0) {
			agent_refuse(q, RESULT_BACKUP_IN_USE, "Backup is being created", backup);
			return false;
		}
		code = pitr_table(of, object_u64(is, "Table"), p);
	} else {
		*time = object_u64(body, "Time");
		code = find_table_at(g, body, *time, of, p);
	}
	if (code == DDB_EXIT_NEGATIVE)
		agent_answer(q, backup.n > 0 ? RESULT_NO_BACKUP : RESULT_RESTORE_TIME,
		             BYTES_LIT("The table's definition in the archive is damaged, missing or not written yet. "
		                       "If the table is still there, ddb-archive push TABLE writes it"),
		             BYTES_NONE, false);
	else if (code != 0)
		agent_fail(q, code);
	if (code != 0)
		return false;
	if (backup.n > 0)
		return true; /* prune keeps a backup, however old it is */
	if (!is_exact(q, of, p, *time))
		return false;
	if (*time == 0)
		*time = p->restorable_time;
	if (!is_in_window(of, p, *time)) {
		agent_answer(q, RESULT_RESTORE_TIME,
		             BYTES_LIT("The restore time is not within the window of the table's archive"), BYTES_NONE,
		             false);
		return false;
	}
	return true;
}

void agent_restore(const struct agent_caller *q, const struct msg_admin *m)
{
	struct bytes body = item_check(m->body) ? m->body : ITEM_EMPTY, definition = object_bytes(body, "Definition");
	struct pitr p = { .groups = 0 };
	struct agent *g = q->g;
	struct archive of;
	uint64_t time;

	if (!item_check(definition)) {
		agent_answer(q, RESULT_INTERNAL, BYTES_LIT("malformed"), BYTES_NONE, false);
		return;
	}
	if (agent_has_room(q, JOB_RESTORE) && find_source(q, m->name, body, &of, &p, &time)) {
		const char *cluster = predecessor_is_view(&of) ? of.id : NULL;

		restore_schema_for_restore(&g->build, definition,
		                           &(struct restore_schema_source){ &p.table, object_bytes(body, "Backup"),
		                                                            time, cluster, m->by,
		                                                            object_u64(body, "Time") > 0 });
		agent_create(q, JOB_RESTORE, item_build_view(&g->build), on_table_created, "");
	}
	pitr_fini(&p);
}
