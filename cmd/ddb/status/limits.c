/* ddb limits: the provisioned and the consumed capacity of tables and their global indexes. */
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "cli/report.h"
#include "home/home_memory.h"
#include "home/home_region.h"
#include "calls/locate.h"
#include "calls/rpc_admin.h"
#include "data/index.h"
#include "data/namespace.h"
#include "data/token_bucket.h"
#include "grammar/command.h"
#include "status/commands.h"

struct job {
	char *home;
	struct cluster cluster;
	struct rpc *rpc;
	struct buf answer;   /* of ddb-gac */
	struct bytes limits; /* in it: a list of `limit`; empty: nothing is known */
	struct report report;
	bool known; /* ddb-gac has answered */
	size_t lines;
};

/* --- consumed capacity, from ddb-gac (global admission control) */

static void ask_gac(struct job *j)
{
	struct msg_limits m;

	j->known = rpc_ask_gac(j->rpc, &j->cluster, MSG_limits_ask, BYTES_NONE, &j->answer) &&
	           msg_get_limits(buf_view(&j->answer), &m, MSG_VERSION);
	if (j->known)
		j->limits = m.limits;
	else if (j->cluster.gac.n > 0)
		log_warn("ddb-gac does not answer: each router enforces provisioned capacity on its own, or not at all "
		         "(--no-throttle, --any-key)");
	else if (home_memory_is(j->home))
		log_warn("provisioned capacity is not enforced: this cluster was started with --any-key or "
		         "--no-throttle");
	else
		log_warn("provisioned capacity is not enforced: this home was made by `ddb local` or by an earlier "
		         "version; `ddb up --throttle` changes that");
}

/* ddb-gac forgets a limit that was not used for minutes; such a limit has its whole burst capacity. */
static struct msg_limit find_usage(const struct job *j, const struct table *t, const struct index *x, bool write,
                                   uint64_t units)
{
	struct msg_limit unused = { .left = (uint64_t)token_bucket_full(token_bucket_rate(units), 0).level }, m;
	struct bytes rest = j->limits, part;

	while (msg_list_next(&rest, &part))
		if (msg_get_limit(part, &m, MSG_VERSION) && m.table == t->id && m.index == (x != NULL ? x->id : 0) &&
		    (m.write != 0) == write)
			return m;
	return unused;
}

/* --- one row for each limit */

static char *text_of(struct bytes v)
{
	return mem_copy(v.p, v.n);
}

/* units is 0 if the definition has no limit; the routers may still have a default one for on-demand tables. */
static void add_limit(struct job *j, const struct table *t, const struct index *x, bool write, uint64_t units)
{
	struct msg_limit m = find_usage(j, t, x, write, units);
	struct report *r = &j->report;
	const char *unknown = j->known ? NULL : "-";

	if (units == 0)
		units = m.units;
	if (units == 0)
		return;
	j->lines++;
	REPORT_ROW(r, { "table", .text = report_keep(r, text_of(t->name)) },
	           { "index", .text = x != NULL ? report_keep(r, text_of(x->name)) : NULL, .absent = x == NULL },
	           { "kind", .text = write ? "write" : "read" }, { "provisioned", REPORT_NUMBER, .number = units },
	           { "used", REPORT_REAL, .real = (double)m.used / TOKEN_BUCKET_RATE_UNIT, .decimals = 1,
	             .absent = !j->known, .shown = unknown },
	           { "burst", REPORT_NUMBER, .number = m.left / TOKEN_BUCKET_UNIT, .absent = !j->known,
	             .shown = unknown },
	           { "refused", REPORT_NUMBER, .number = m.refused, .absent = !j->known, .shown = unknown });
}

static void add_index_limits(struct job *j, const struct table *t)
{
	struct index_set s;

	if (!index_set_init(&s, t->definition))
		return;
	for (const struct index *x = s.v; x < s.v + s.n; x++)
		if (!x->local) {
			add_limit(j, t, x, false, t->billing == TABLE_PROVISIONED ? x->read_units : x->max_read);
			add_limit(j, t, x, true, t->billing == TABLE_PROVISIONED ? x->write_units : x->max_write);
		}
	index_set_fini(&s);
}

static int show(struct job *j, const char *name, bool wanted)
{
	bool provisioned;
	struct location location;
	enum result r = locate_table(j->rpc, &j->cluster, name, &location);

	if (r == RESULT_NO_TABLE && !wanted) /* it was deleted since it was listed */
		return 0;
	if (r != RESULT_OK) {
		log_err("%s: %s", name,
		        r == RESULT_NO_TABLE ? locate_why_missing(&j->cluster) : "ddb-memds does not answer");
		return r == RESULT_NO_TABLE ? DDB_EXIT_NEGATIVE : DDB_EXIT_UNAVAILABLE;
	}
	provisioned = location.table.billing == TABLE_PROVISIONED;
	add_limit(j, &location.table, NULL, false, provisioned ? location.table.read_units : location.table.max_read);
	add_limit(j, &location.table, NULL, true, provisioned ? location.table.write_units : location.table.max_write);
	add_index_limits(j, &location.table);
	if (wanted && j->lines == 0)
		log_info("%s is on demand, and has no limits", name);
	locate_fini(&location);
	return 0;
}

static int show_all(struct job *j)
{
	struct buf answer = { 0 };
	struct msg_admin_done m = { .more = 1 };
	char *after = mem_str("");
	int code = 0;

	while (code == 0 && m.more) {
		if (rpc_admin_ask(j->rpc, &j->cluster, "list", bytes_str(after), BYTES_NONE, &answer, &m) !=
		    RESULT_OK) {
			log_err("the control plane does not answer");
			code = DDB_EXIT_UNAVAILABLE;
		}
		for (struct cur c = cur_of(code == 0 ? m.body : BYTES_NONE); code == 0 && !c.bad && !cur_done(&c);) {
			free(after);
			after = text_of(cur_lenbytes(&c));
			code = show(j, after, false);
		}
	}
	free(after);
	buf_fini(&answer);
	return code;
}

static int run(struct job *j, const char *table, bool json)
{
	int code;

	ask_gac(j);
	report_begin(&j->report, json);
	code = table != NULL ? show(j, table, true) : show_all(j);
	if (code == 0)
		code = report_end(&j->report);
	report_fini(&j->report);
	buf_fini(&j->answer);
	return code;
}

int limits_run(int argc, char **argv)
{
	struct job j = { 0 };
	struct home_opts where = { 0 };
	bool json = false;
	const struct opt opts[] = {
		OPT_FLAG('j', "json", "one JSON object a line", &json),
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb limits",
		.operands = "[TABLE]",
		.opts = opts,
		.operands_max = 1,
	};
	int i = command_parse(&usage, argc, argv), code;

	if (i < argc && !namespace_name_ok(bytes_str(argv[i])))
		opt_fail(&usage, "\"%s\": a table's name has 3 to 255 letters, digits and . - _", argv[i]);
	code = home_region_open(&where, &j.home, &j.cluster);
	if (code == 0) {
		j.rpc = rpc_open(j.home, &j.cluster);
		code = locate_is_reached(j.rpc, &j.cluster) ? run(&j, i < argc ? argv[i] : NULL, json)
		                                            : home_say_away(j.home);
		rpc_close(j.rpc);
	}
	cluster_fini(&j.cluster);
	free(j.home);
	return code;
}
