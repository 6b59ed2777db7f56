/* rows [OPTION...] [PREFIX]: print the keys of the rows in the manifest of a cluster's archive.  Exits 1 if there is none. */
#include <stdio.h>

#include "base/exit.h"
#include "base/log.h"
#include "cmd/ddb-archive/folder/rows.h"
#include "cmd/ddb-archive/manifest/coverage.h"

static void print_state(const struct manifest_row *row)
{
	struct coverage c;

	if (coverage_decode(row->head, &c))
		printf("%s%s%s%s\n", row->key, c.followed ? " followed" : "", c.dropped > 0 ? " dropped" : "",
		       c.intents > 0 ? " intents" : "");
	coverage_fini(&c);
}

int main(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	const char *cluster = NULL;
	bool state = false;
	const struct opt opts[] = {
		ARCHIVE_OPTS(o),
		OPT_STR(0, "cluster", "ID", "another timeline than the cluster's own", &cluster),
		OPT_FLAG(0, "state", "for table/: say which are followed, dropped, or have intents", &state), OPT_END
	};
	const struct opt_usage usage = {
		.program = "rows", .operands = "[PREFIX]", .what = "print keys of rows", .opts = opts, .operands_max = 1
	};
	struct archive a;
	struct rows r;
	size_t n = 0;
	int i, code;

	log_open_tool(usage.program);
	i = opt_parse(&usage, argc, argv);
	r = rows_begin(&a, "%s", i < argc ? argv[i] : "");
	r.code = archive_open(&a, &o);
	if (cluster != NULL)
		snprintf(a.id, sizeof a.id, "%s", cluster);
	for (; rows_next(&r); n++)
		if (state)
			print_state(&r.row);
		else
			puts(r.row.key);
	code = rows_end(&r);
	archive_close(&a);
	return code == 0 && n == 0 ? DDB_EXIT_NEGATIVE : code;
}
