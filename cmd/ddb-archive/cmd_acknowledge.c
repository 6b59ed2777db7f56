/* ddb-archive acknowledge: an operator has seen the gaps of tables, so `ddb status` no longer fails for them. */
#include <stdlib.h>

#include "base/log.h"
#include "cmd.h"
#include "format/gap.h"
#include "format/inventory.h"

struct acknowledging {
	struct archive a;
	size_t gaps;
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

int cmd_acknowledge(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	const struct opt opts[] = { ARCHIVE_OPTS(o), OPT_END };
	const struct opt_usage usage = {
		.program = "ddb-archive acknowledge",
		.operands = "[TABLE...]",
		.what = "accept the gaps so far, so that `ddb status` no longer fails for them",
		.opts = opts,
		.operands_max = -1,
	};
	struct acknowledging k = { .gaps = 0 };
	int i = opt_parse(&usage, argc, argv), code = archive_open(&k.a, &o);

	if (code == 0)
		code = i == argc ? acknowledge(&k, GAP_ALL_TABLES)
		                 : inventory_each(&k.a, argv + i, (size_t)(argc - i), acknowledge_table, &k);
	log_limit(o.quiet ? LOG_LEVEL_ERR : LOG_LEVEL_INFO);
	if (code == 0 && k.gaps == 0)
		log_info("there is no new gap");
	else if (code == 0)
		log_info("%zu gap%s acknowledged; `ddb status` follows in about ten seconds", k.gaps,
		         k.gaps == 1 ? " is" : "s are");
	archive_close(&k.a);
	return code;
}
