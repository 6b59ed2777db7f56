/* ddb-archive push: brings the archive of tables up to date, once or continuously. */
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "base/exit.h"
#include "base/log_queue.h"
#include "base/mem.h"
#include "cmd.h"
#include "format/workers.h"
#include "push/follow.h"
#include "push/push.h"
#include "push/push_access.h"
#include "push/round.h"
#include "run/control_plane.h"
#include "run/cron.h"
#include "run/job.h"
#include "run/reporter.h"
#include "timeline/timeline.h"

#define NICE 15 /* clients wait for the nodes, but nobody waits for a push */

static int push_one(struct archive *a, const char *table)
{
	struct push p = { .restorable_time = 0 };
	int lock = job_is_child() ? push_lock(a, table) : -1, code = push_begin(a, table, &p);

	if (code == 0)
		code = push_last_writes(a, &p);
	if (code == 0)
		code = push_run(a, &p);
	push_end(&p);
	push_unlock(lock);
	return code;
}

static int push_continuously(struct archive *a, const struct archive_options *o)
{
	char *args[ARCHIVE_ARGS_MAX];
	int code;

	archive_args(a, o, args);
	log_queue_open();
	code = follow_run(a, args);
	for (size_t i = 0; args[i] != NULL; i++)
		free(args[i]);
	return code;
}

struct all {
	struct cron cron;
	char **name;
	size_t names;
	atomic_int code; /* of the first table that failed; the others are still archived */
};

static int add_name(void *arg, const char *name, uint64_t id)
{
	struct all *all = arg;

	(void)id;
	MEM_PUSH(all->name, all->names, mem_str(name));
	return 0;
}

static int push_next(struct archive *own, size_t i, void *arg)
{
	struct all *all = arg;
	int none = 0;

	if (cron_must_stop(&all->cron))
		return DDB_EXIT_INCOMPLETE;
	atomic_compare_exchange_strong(&all->code, &none, push_one(own, all->name[i]));
	return 0;
}

static int push_named(struct archive *own, size_t i, void *arg)
{
	char **names = arg;

	return push_one(own, names[i]);
}

/* Push the keys, and each table with point-in-time recovery, once.  This is for cron, where no agent runs. */
static int push_all(struct archive *a, const struct cron_options *when)
{
	struct all all = { .names = 0 };
	int code = cron_begin(&all.cron, a, "push", CRON_PUSH, when);

	if (code == 0)
		code = control_plane_each(a, CONTROL_PLANE_PITR, add_name, &all);
	if (code == 0)
		code = workers_run_large(a, all.names, PUSH_LARGE_AT_ONCE, PUSH_LARGE_BYTES, push_next, &all);
	if (code == 0)
		code = push_access_once(a);
	for (size_t i = 0; i < all.names; i++)
		free(all.name[i]);
	free(all.name);
	return cron_end(&all.cron, code != 0 ? code : all.code);
}

int cmd_push(int argc, char **argv)
{
	struct cron_options when = { .jitter_ms = 0 };
	struct archive_options o = { .home = NULL };
	bool follow = false;
	const struct opt opts[] = {
		OPT_FLAG('f', "follow", "keep running, and archive all tables that have point-in-time recovery",
		         &follow),
		CRON_OPTS(when),
		ARCHIVE_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive push",
		.operands = "[TABLE...]",
		.what = "bring the archive of tables up to date (default: all with point-in-time recovery)",
		.example = "ddb-archive push music",
		.opts = opts,
		.operands_max = -1,
	};
	int i = opt_parse(&usage, argc, argv), code;
	struct reporter *reporter;
	struct archive a;

	if (follow && i < argc)
		opt_fail(&usage, "give either tables or --follow");
	setpriority(PRIO_PROCESS, 0, NICE); /* a failure is harmless */
	code = timeline_enter(&a, &o);
	reporter = code == 0 ? reporter_open(&a, (struct reporter_subject){ .shown = NULL }) : NULL;
	if (code == 0 && follow)
		code = push_continuously(&a, &o);
	else if (code == 0 && i == argc)
		code = push_all(&a, &when);
	else if (code == 0)
		code = workers_run_large(&a, (size_t)(argc - i), PUSH_LARGE_AT_ONCE, PUSH_LARGE_BYTES, push_named,
		                         argv + i);
	if (code == 0 && !follow && !job_is_child()) /* the agent leaves that to its next round */
		code = round_resolve_once(&a);
	reporter_close(reporter);
	timeline_close(&a);
	return code;
}
