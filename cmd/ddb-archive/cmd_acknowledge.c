/* ddb-archive acknowledge: an operator accepts gaps, damage or failed backups, so `ddb status` stops failing. */
#include <inttypes.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "cmd.h"
#include "folder/folder.h"
#include "folder/tables.h"
#include "format/findings.h"
#include "format/inventory.h"
#include "format/job_notice.h"
#include "run/control_plane.h"
#include "timeline/timeline.h"

struct acknowledging {
	const char *table; /* NULL for all */
	bool is_known;     /* the archive has a table of that name */
	uint64_t gaps, losses, backups;
};

static int acknowledge_gaps(struct archive *a, struct coverage *c, struct acknowledging *k)
{
	k->is_known = true;
	for (struct coverage_range *r = c->range; r < c->range + c->ranges; r++) {
		k->gaps += r->kind == COVERAGE_GAP && !r->acknowledged;
		r->acknowledged |= r->kind == COVERAGE_GAP;
	}
	return tables_put(a, c);
}

static int acknowledge_rows(struct archive *a, void *arg)
{
	struct acknowledging *k = arg;
	struct inventory *all;
	size_t n;
	int code = inventory_list(a, &all, &n);

	k->gaps = k->losses = 0;
	for (size_t i = 0; i < n && code == 0; i++)
		if (k->table == NULL || strcmp(k->table, all[i].name) == 0)
			code = acknowledge_gaps(a, &all[i].coverage, k);
	inventory_free(all, n);
	return code == 0 ? findings_acknowledge(a, k->table, &k->losses) : code;
}

/* The archive may have nothing of a table whose backup has failed, which is no error. */
static int acknowledge(struct archive *a, const char *table, struct acknowledging *sum)
{
	struct acknowledging k = { .table = table };
	int code = control_plane_is_up(a) ? job_notice_acknowledge(a, table != NULL ? table : "", &k.backups) : 0;

	if (code == 0)
		code = folder_commit(a, acknowledge_rows, &k);
	sum->backups += k.backups;
	if (code != 0)
		return code;
	sum->gaps += k.gaps;
	sum->losses += k.losses;
	if (table != NULL && !k.is_known && k.losses + k.backups == 0)
		return archive_error(a, DDB_EXIT_NEGATIVE, "table %s: the archive has no table of this name", table);
	return 0;
}

int cmd_acknowledge(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	const struct opt opts[] = { ARCHIVE_OPTS(o), OPT_END };
	const struct opt_usage usage = {
		.program = "ddb-archive acknowledge",
		.operands = "[TABLE...]",
		.what = "acknowledge gaps, damage and failed backups, so that `ddb status` stops failing",
		.example = "ddb-archive acknowledge music",
		.opts = opts,
		.operands_max = -1,
	};
	struct acknowledging k = { .gaps = 0 };
	struct archive a;
	int i = opt_parse(&usage, argc, argv), code = timeline_open(&a, &o);

	if (code == 0 && i == argc)
		code = acknowledge(&a, NULL, &k);
	for (; i < argc && code == 0; i++)
		code = acknowledge(&a, argv[i], &k);
	log_limit(o.quiet ? LOG_LEVEL_ERR : LOG_LEVEL_INFO);
	if (k.backups > 0)
		log_info("%" PRIu64 " failed backup%s acknowledged", k.backups, k.backups == 1 ? " is" : "s are");
	if (k.losses > 0)
		log_info("%" PRIu64
		         " loss%s of archived data acknowledged; `ddb status` will show this within 30 seconds",
		         k.losses, k.losses == 1 ? "" : "es");
	if (code == 0 && k.gaps == 0)
		log_info("there is no new gap");
	else if (code == 0)
		log_info("%" PRIu64 " gap%s acknowledged; `ddb status` will show this within 30 seconds", k.gaps,
		         k.gaps == 1 ? " is" : "s are");
	timeline_close(&a);
	return code;
}
