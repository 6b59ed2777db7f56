/* ddb-archive acknowledge: an operator has seen gaps or failed backups, so `ddb status` no longer fails for them. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/exit.h"
#include "base/log.h"
#include "cmd.h"
#include "format/gap.h"
#include "format/inventory.h"
#include "format/job_notice.h"
#include "run/control_plane.h"
#include "timeline/timeline.h"

struct acknowledging {
	struct archive a;
	size_t gaps;
	uint64_t backups;
};

static int acknowledge(struct acknowledging *k, uint64_t table)
{
	struct gap *v;
	size_t n;
	int code = gap_list(&k->a, table, &v, &n);

	for (size_t i = 0; i < n && code == 0; i++) {
		if (v[i].acknowledged)
			continue;
		v[i].acknowledged = true;
		code = gap_put(&k->a, &v[i]);
		k->gaps++;
	}
	free(v);
	return code;
}

static int acknowledge_table(void *arg, struct inventory *i)
{
	return acknowledge(arg, i->table);
}

/* table: NULL for all.  The archive may have nothing of a table whose backup has failed, which is no error. */
static int acknowledge_named(struct acknowledging *k, char *table)
{
	uint64_t before = k->backups;
	int code = control_plane_is_up(&k->a) ? job_notice_acknowledge(&k->a, table != NULL ? table : "", &k->backups)
	                                      : 0;

	if (code == 0)
		code = table != NULL ? inventory_each(&k->a, &table, 1, acknowledge_table, k)
		                     : acknowledge(k, GAP_ALL_TABLES);
	return code == DDB_EXIT_NEGATIVE && k->backups > before ? 0 : code;
}

int cmd_acknowledge(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	const struct opt opts[] = { ARCHIVE_OPTS(o), OPT_END };
	const struct opt_usage usage = {
		.program = "ddb-archive acknowledge",
		.operands = "[TABLE...]",
		.what = "accept gaps and failed backups, so that `ddb status` no longer fails",
		.opts = opts,
		.operands_max = -1,
	};
	struct acknowledging k = { .gaps = 0 };
	int i = opt_parse(&usage, argc, argv), code = timeline_open(&k.a, &o);

	if (code == 0 && i == argc)
		code = acknowledge_named(&k, NULL);
	for (; i < argc && code == 0; i++)
		code = acknowledge_named(&k, argv[i]);
	log_limit(o.quiet ? LOG_LEVEL_ERR : LOG_LEVEL_INFO);
	if (k.backups > 0)
		log_info("%" PRIu64 " failed backup%s acknowledged", k.backups, k.backups == 1 ? " is" : "s are");
	if (code == 0 && k.gaps == 0)
		log_info("there is no new gap");
	else if (code == 0)
		log_info("%zu gap%s acknowledged; `ddb status` follows in about ten seconds", k.gaps,
		         k.gaps == 1 ? " is" : "s are");
	timeline_close(&k.a);
	return code;
}
