/* The sub-commands findings and explain. */

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/timestamp.h"
#include "cmd.h"
#include "data/attr.h"
#include "finding.h"
#include "item/item.h"
#include "json/pjson.h"

struct listing {
	struct buf out;
	bool json;
};

static void list_one(void *arg, struct bytes item, bool open)
{
	struct listing *l = arg;
	struct json_write w = { .b = &l->out };
	struct bytes id = attr_string(item, "id");

	if (l->json) {
		pjson_write_item(&w, item);
	} else {
		buf_fmt(&l->out, "%.*s  ", BYTES_ARG(id));
		finding_line(&l->out, item, true);
		buf_str(&l->out, open ? "" : " (over)");
	}
	buf_str(&l->out, "\n");
}

int cmd_findings(int argc, char **argv)
{
	struct scrub_options o = { .quiet = false };
	struct listing l = { .json = false };
	bool all = false;
	const struct opt opts[] = {
		OPT_FLAG('a', "all", "include resolved findings", &all),
		OPT_FLAG('j', "json", "print one JSON object per line", &l.json),
		SCRUB_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-scrub findings",
		.what = "list the unresolved problems that verification has found",
		.example = "ddb-scrub findings --all",
		.opts = opts,
	};
	struct scrub s;
	int code;

	opt_parse(&usage, argc, argv);
	code = scrub_open(&s, &o);
	if (code == 0)
		code = finding_each(&s, all, NULL, list_one, &l) >= 0 ? out_write(buf_view(&l.out)) : DDB_EXIT_IO;
	buf_fini(&l.out);
	scrub_close(&s);
	return code;
}

/* --- explain ------------------------------------------------------------------------------------------------------ */

#define REGION_CAUSES                                                                                                 \
	"The cause is `ddb-relay push`, faulty hardware, or a bug in ddb.  Unless it was a push, keep this text and " \
	"report it.\n"

static const struct {
	enum judge_verdict verdict;
	const char *text;
} meanings[] = {
	{ JUDGE_MEDIA,
	  "A disk returns other data than was written to it.\n"
	  "The node repairs the file by itself if an intact copy exists, and the next run resolves this finding.\n"
	  "If no intact copy exists, `ddb status` reports the lost items and says what to do.\n"
	  "If this happens again, replace the disk.\n" },
	{ JUDGE_DIVERGED,
	  "One replica has other rows than the others, though its disk is sound.  The majority need not be right:\n"
	  "if a node was put back from an older copy, this replica may be the only one with acknowledged writes.\n"
	  "Otherwise the cause is a bug in ddb or faulty memory; keep this text, and report it.\n"
	  "Stop the node, and copy its directory.  `ddb-node --rows COPY/store` prints its items.\n"
	  "Compare them with the table, and put those that are right again; see COPIES OF A NODE in ddb-node(8).\n"
	  "Only then rebuild the node: rename its file `identity`, and start it.  It keeps its old files in "
	  "lost-*.\n" },
	{ JUDGE_UNCLEAR, "The replicas differ, and neither a majority nor the archive says which is right.\n"
	                 "Compare the values below with what you know, and write the right one.\n" },
	{ JUDGE_ARCHIVE, "All replicas agree, but the archive differs: a restore would be wrong.\n"
	                 "Find damaged objects with `ddb-archive verify`.\n"
	                 "Then take a new snapshot with `ddb-archive snapshot TABLE`.\n" },
	{ JUDGE_COUNT, "All items are right, but a replica has counted them wrongly.\n"
	               "Only DescribeTable and `ddb status` show that.\n" },
	{ JUDGE_MISSING,
	  "One region lacks an item that another has, though it has applied all that the others have "
	  "sent.\n" REGION_CAUSES "`ddb-scrub run --level regions --repair` copies the item.\n"
	  "But an old item may have been deleted, and its tombstone may have gone.  --repair leaves such an item.\n"
	  "Name the region that is right with --trust REGION, or put or delete the item again.\n"
	  "If that region lacks the item, it is deleted everywhere.\n" },
	{ JUDGE_OLDER,
	  "One region has missed a write, though it has applied all that the others have sent.\n" REGION_CAUSES
	  "`ddb-scrub run --level regions --repair` sends the newer version again.\n" },
	{ JUDGE_UNDELETED,
	  "One region has missed a delete, though it has applied all that the others have sent.\n" REGION_CAUSES
	  "`ddb-scrub run --level regions --repair` sends the delete again.\n" },
	{ JUDGE_CONFLICT,
	  "Regions have different items under the same version, so --repair cannot tell which is right.\n" REGION_CAUSES
	  "Compare the values below with what you know, and put the right item in any region.  It replaces all of "
	  "them.\n" },
};

static void explain_one(void *arg, struct bytes item, bool open)
{
	struct buf *out = arg;
	struct json_write w = { .b = out };
	struct value values, v;
	struct item_iter it;

	finding_line(out, item, true);
	buf_str(out, open ? ".\n\nfound  " : ".\nIt is resolved: a later run no longer found it.\n\nfound  ");
	timestamp_print(out, attr_number(item, "first_us"));
	buf_str(out, "\nagain  ");
	timestamp_print(out, attr_number(item, "last_us"));
	buf_str(out, "\n\n");
	for (size_t i = 0; i < ARRAY_LEN(meanings); i++)
		if (bytes_is(attr_string(item, "verdict"), judge_name(meanings[i].verdict)))
			buf_str(out, meanings[i].text);
	if (!item_get(item, BYTES_LIT("values"), &values) || values.tag != ITEM_L)
		return;
	buf_str(out, "\n");
	for (it = item_iter(values.body); item_next_value(&it, &v);) {
		w.comma = false;
		pjson_write_value(&w, v);
		buf_str(out, "\n");
	}
}

int cmd_explain(int argc, char **argv)
{
	struct scrub_options o = { .quiet = false };
	const struct opt opts[] = { SCRUB_OPTS(o), OPT_END };
	const struct opt_usage usage = {
		.program = "ddb-scrub explain",
		.operands = "ID",
		.what = "explain a finding and how to resolve it",
		.example = "ddb-scrub explain ID",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 1,
	};
	int i = opt_parse(&usage, argc, argv), code, n;
	struct buf out = { 0 };
	struct scrub s;

	code = scrub_open(&s, &o);
	if (code == 0) {
		n = finding_each(&s, true, argv[i], explain_one, &out);
		if (n == 0)
			log_err("there is no finding %s; `ddb-scrub findings --all` lists the ids", argv[i]);
		code = n < 0 ? DDB_EXIT_IO : n == 0 ? DDB_EXIT_NEGATIVE : out_write(buf_view(&out));
	}
	buf_fini(&out);
	scrub_close(&s);
	return code;
}
