/*
 * ddb upgrade: shows and raises the cluster's format level (common/proto/format_level.h).  Until it is raised, only
 * formats of the old level are written, so a rollback is possible; ddb-upgrade(1) has the exception.
 */
#include <stdlib.h>
#include <string.h>

#include "admin/levels.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/opt.h"
#include "base/out.h"
#include "cli/report.h"
#include "home/home_region.h"
#include "home/supervisor.h"
#include "calls/locate.h"
#include "grammar/command.h"
#include "json/json.h"

struct upgrade {
	char *home;
	struct cluster cluster;
	struct rpc *rpc;
	struct levels levels;
	bool json;
};

/* It does not keep the upgrade from being finished; handover/DESIGN says why. */
static bool stays_behind(const struct levels_process *supervisor)
{
	return supervisor->level <= SUPERVISOR_LEVEL_UNTOLD;
}

#define STAYS_BEHIND                                                                                                   \
	"is of an earlier version, which `ddb deploy` cannot replace.  At format level %u it starts no scrub, no new " \
	"node and no relay, and `ddb status` fails; " SUPERVISOR_RESTART

/* --- check */

static int show_json(const struct upgrade *j)
{
	struct buf out = { 0 };
	struct json_write w = { .b = &out };

	json_write_object(&w);
	json_put_u64(&w, "level", j->levels.cluster);
	json_put_u64(&w, "possible", FORMAT_LEVEL_LAST);
	json_put_bool(&w, "safe", levels_all_support(&j->levels, FORMAT_LEVEL_LAST));
	json_put_array(&w, "processes");
	for (size_t i = 0; i < j->levels.n; i++) {
		json_write_object(&w);
		json_put_str(&w, "name", j->levels.process[i].name);
		json_write_name(&w, "level");
		if (j->levels.process[i].level > 0)
			json_write_u64(&w, j->levels.process[i].level);
		else
			json_write_null(&w);
		json_write_object_end(&w);
	}
	json_write_array_end(&w);
	json_put_array(&w, "supervisors");
	for (size_t i = 0; i < j->levels.supervisors_n; i++) {
		json_write_object(&w);
		json_put_str(&w, "name", j->levels.supervisor[i].name);
		json_put_u64(&w, "level", j->levels.supervisor[i].level);
		json_write_object_end(&w);
	}
	json_write_array_end(&w);
	json_write_object_end(&w);
	buf_str(&out, "\n");
	return out_finish(&out);
}

static int show_text(const struct upgrade *j)
{
	struct buf out = { 0 };
	struct report r;
	int code;

	report_begin(&r, false);
	for (const struct levels_process *p = j->levels.process; p < j->levels.process + j->levels.n; p++)
		REPORT_ROW(&r, { "process", .text = p->name },
		           { "can_do_level", REPORT_NUMBER, .number = p->level,
		             .shown = p->level > 0 ? NULL : "away" });
	report_end_in(&r, &out);
	for (const struct levels_process *p = j->levels.process; p < j->levels.process + j->levels.n; p++)
		if (p->level == 0)
			buf_fmt(&out, "%s is down or does not respond, so it cannot be checked.\n", p->name);
	for (size_t i = 0; i < j->levels.supervisors_n; i++)
		if (stays_behind(&j->levels.supervisor[i]))
			buf_fmt(&out, "The %s " STAYS_BEHIND ".\n", j->levels.supervisor[i].name, FORMAT_LEVEL_LAST);
	if (j->levels.cluster >= FORMAT_LEVEL_LAST)
		buf_fmt(&out, "The cluster is at format level %u, the highest that this version supports.\n",
		        j->levels.cluster);
	else if (levels_all_support(&j->levels, FORMAT_LEVEL_LAST) && j->levels.creator >= FORMAT_LEVEL_LAST)
		buf_fmt(&out,
		        "The cluster is at format level %u.  It has no upgrade to finish: its level rises by itself, "
		        "up to "
		        "%u, when a feature needs that.\n",
		        j->levels.cluster, FORMAT_LEVEL_LAST);
	else if (levels_all_support(&j->levels, FORMAT_LEVEL_LAST))
		buf_fmt(&out,
		        "The cluster is at format level %u.  `ddb upgrade finish` raises it to %u; after that there is "
		        "no rollback to a version of a lower level.\n",
		        j->levels.cluster, FORMAT_LEVEL_LAST);
	else
		buf_fmt(&out,
		        "The cluster is at format level %u, and not every process is known to support level %u.\n",
		        j->levels.cluster, FORMAT_LEVEL_LAST);
	/*
	 * Stores are converted whatever the level is (ddb-store(5)), so level 1 does not mean that 0.1.0 could return.
	 */
	if (j->levels.cluster == FORMAT_LEVEL_FIRST)
		buf_str(&out,
		        "Even at level 1 there is no way back to version 0.1.0: it cannot open the store of a node on "
		        "which this version has run.\nTo go back to it, use a copy of the home from before the "
		        "upgrade.\n");
	code = out_coloured(buf_view(&out));
	buf_fini(&out);
	return code;
}

static int check(const struct upgrade *j)
{
	int code = j->json ? show_json(j) : show_text(j);

	return code != 0 ? code : levels_all_support(&j->levels, FORMAT_LEVEL_LAST) ? DDB_EXIT_DONE : DDB_EXIT_NEGATIVE;
}

/* --- finish */

static int log_obstacles(const struct upgrade *j)
{
	for (size_t i = 0; i < j->levels.n; i++) {
		const struct levels_process *p = &j->levels.process[i];

		if (p->level == 0)
			log_err("%s does not respond: start it, or remove it from the cluster", p->name);
		else if (p->level < FORMAT_LEVEL_LAST)
			log_err("%s supports only format level %u: deploy this version of ddb to it", p->name,
			        p->level);
	}
	return DDB_EXIT_NEGATIVE;
}

static int finish(struct upgrade *j)
{
	int code;

	if (!levels_all_support(&j->levels, FORMAT_LEVEL_LAST))
		return log_obstacles(j);
	code = levels_finish(j->rpc, j->home, &j->cluster);
	for (size_t i = 0; code == 0 && i < j->levels.supervisors_n; i++)
		if (stays_behind(&j->levels.supervisor[i]))
			log_warn("the %s " STAYS_BEHIND, j->levels.supervisor[i].name, FORMAT_LEVEL_LAST);
	return code;
}

static int run_upgrade(struct upgrade *j, bool finishes)
{
	int code;

	j->rpc = rpc_open(j->home, &j->cluster);
	code = locate_is_stopped(j->rpc, &j->cluster, j->home) ? home_say_away(j->home)
	                                                       : levels_ask(j->rpc, j->home, &j->cluster, &j->levels);
	if (code == 0)
		code = finishes ? finish(j) : check(j);
	levels_fini(&j->levels);
	rpc_close(j->rpc);
	return code;
}

int upgrade_run(int argc, char **argv)
{
	struct upgrade j = { 0 };
	struct home_opts where = { 0 };
	const struct opt opts[] = {
		OPT_FLAG('j', "json", "check: print one JSON object", &j.json),
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb upgrade",
		.operands = "check | finish",
		.example = "ddb upgrade check && ddb upgrade finish",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 1,
	};
	int i = command_parse(&usage, argc, argv), code;
	bool finishes = strcmp(argv[i], "finish") == 0;

	if (!finishes && strcmp(argv[i], "check") != 0)
		opt_fail(&usage, "the command must be check or finish");
	if (finishes && j.json)
		opt_fail(&usage, "--json applies only to check");
	code = home_region_open(&where, &j.home, &j.cluster);
	if (code == 0)
		code = run_upgrade(&j, finishes);
	cluster_fini(&j.cluster);
	free(j.home);
	return code;
}
