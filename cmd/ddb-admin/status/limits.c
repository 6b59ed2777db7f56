/* ddb limits: the provisioned and the consumed capacity of tables and their global indexes. */
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "calls/locate.h"
#include "calls/rpc_admin.h"
#include "cli/report.h"
#include "data/attr.h"
#include "data/index.h"
#include "data/namespace.h"
#include "data/token_bucket.h"
#include "grammar/command.h"
#include "home/home_memory.h"
#include "home/home_region.h"
#include "proto/limit_list.h"
#include "status/limits_scaling.h"

struct limits_job {
	char *home;
	struct cluster cluster;
	struct rpc *rpc;
	struct buf answer;        /* of ddb-gac */
	struct limit_list limits; /* in it; empty: nothing is known */
	struct limits_scaling scaling;
	struct report report;
	bool known; /* ddb-gac has answered */
	size_t lines;
};

/* --- consumed capacity, from ddb-gac (global admission control) */

static void ask_gac(struct limits_job *j)
{
	struct msg_limits m;

	j->known = rpc_ask_gac(j->rpc, &j->cluster, MSG_limits_ask, BYTES_NONE, &j->answer) &&
	           msg_get_limits(buf_view(&j->answer), &m, MSG_VERSION);
	if (j->known)
		j->limits = limit_list_of(m.limits);
	else if (j->cluster.gac.n > 0)
		log_warn("ddb-gac does not respond: each router enforces provisioned capacity on its own, or not at "
		         "all (--no-throttle, --any-key)");
	else if (home_memory_is(j->home))
		log_warn("provisioned capacity is not enforced: this cluster was started with --any-key or "
		         "--no-throttle");
	else
		log_warn("provisioned capacity is not enforced: this home was made by `ddb local` or by an earlier "
		         "version; `ddb up --throttle` changes that");
}

/* ddb-gac forgets a limit that was not used for minutes; such a limit has its whole burst capacity. */
static struct msg_limit find_usage(const struct limits_job *j, const struct table *t, const struct index *x, bool write,
                                   uint64_t units)
{
	struct msg_limit unused = { .left = (uint64_t)token_bucket_full(token_bucket_rate(units), 0).level };
	const struct msg_limit *m = limit_list_find(&j->limits, t->id, x != NULL ? x->id : 0, write);

	return m != NULL ? *m : unused;
}

/* --- one row for each limit */

static char *text_of(struct bytes v)
{
	return mem_copy(v.p, v.n);
}

/* Zeroed unless a target acts on this limit. */
static struct scalable_settings find_scaling(const struct limits_job *j, const struct table *t, const struct index *x,
                                             bool write)
{
	const struct scalable_key key = { t->name, x != NULL ? x->name : BYTES_NONE, write };
	struct bytes record = limits_scaling_find(&j->scaling, &key);
	struct scalable_settings s = { 0 };

	if (record.n > 0 && !attr_has(record, "Rests"))
		scalable_settings_read(&s, record, NULL);
	return s;
}

static struct report_value target_value(struct report *r, const struct scalable_settings *s)
{
	return (struct report_value){ "target", REPORT_DIGITS, .text = report_fmt(r, "%g", s->percent),
		                      .shown = s->policy.n > 0 ? report_fmt(r, "%g%%", s->percent) : NULL,
		                      .none = s->policy.n == 0 };
}

/* units is 0 if the definition has no limit; the routers may still have a default one for on-demand tables. */
static void add_limit(struct limits_job *j, const struct table *t, const struct index *x, bool write, uint64_t units)
{
	struct msg_limit m = find_usage(j, t, x, write, units);
	struct scalable_settings s = find_scaling(j, t, x, write);
	struct report *r = &j->report;
	const char *unknown = j->known ? NULL : "-";

	if (units == 0)
		units = m.units;
	if (units == 0)
		return;
	j->lines++;
	const struct report_value row[] = {
		{ "table", .text = report_keep(r, text_of(t->name)) },
		{ "index", .text = x != NULL ? report_keep(r, text_of(x->name)) : NULL, .absent = x == NULL },
		{ "kind", .text = write ? "write" : "read" },
		{ "provisioned", REPORT_NUMBER, .number = units },
		{ "used", REPORT_REAL, .real = (double)m.used / TOKEN_BUCKET_RATE_UNIT, .decimals = 1,
		  .absent = !j->known, .shown = unknown },
		{ "burst", REPORT_NUMBER, .number = m.left / TOKEN_BUCKET_UNIT, .absent = !j->known, .shown = unknown },
		{ "refused", REPORT_NUMBER, .number = m.refused, .absent = !j->known, .shown = unknown },
		{ "min", REPORT_NUMBER, .number = s.min },
		{ "max", REPORT_NUMBER, .number = s.max },
		target_value(r, &s),
	};

	report_row(r, row, ARRAY_LEN(row) - (s.min > 0 ? 0 : 3));
}

static void add_index_limits(struct limits_job *j, const struct table *t)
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

/* The targets that have no provisioned capacity to act on. */
static void add_resting(struct limits_job *j)
{
	struct report *r = &j->report;

	for (size_t i = 0; i < j->scaling.n; i++) {
		const struct limits_scaling_target *x = &j->scaling.v[i];
		struct bytes why = attr_body(x->record, "Rests", ITEM_S);
		struct scalable_settings s;

		if (why.n == 0 || !scalable_settings_read(&s, x->record, NULL))
			continue;
		REPORT_ROW(r, { "table", .text = report_keep(r, text_of(x->key.table)) },
		           { "index", .text = report_keep(r, text_of(x->key.index)), .absent = x->key.index.n == 0 },
		           { "kind", .text = x->key.write ? "write" : "read" },
		           { "min", REPORT_NUMBER, .number = s.min }, { "max", REPORT_NUMBER, .number = s.max },
		           target_value(r, &s), { "rests", .text = report_keep(r, text_of(why)) });
	}
}

static int show_limits(struct limits_job *j, const char *name, bool wanted)
{
	bool provisioned;
	struct location location;
	enum result r = locate_table(j->rpc, &j->cluster, name, &location);

	if (r == RESULT_NO_TABLE && !wanted) /* it was deleted since it was listed */
		return 0;
	if (r != RESULT_OK) {
		log_err("%s: %s", name,
		        r == RESULT_NO_TABLE ? locate_why_missing(&j->cluster) : "ddb-memds does not respond");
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

static int show_all(struct limits_job *j)
{
	struct buf answer = { 0 };
	struct msg_admin_done m = { .more = 1 };
	char *after = mem_str("");
	int code = 0;

	while (code == 0 && m.more) {
		if (rpc_admin_ask(j->rpc, &j->cluster, admin_list(bytes_str(after)), &answer, &m) != RESULT_OK) {
			log_err("the control plane does not respond");
			code = DDB_EXIT_UNAVAILABLE;
		}
		for (struct cur c = cur_of(code == 0 ? m.body : BYTES_NONE); code == 0 && !c.bad && !cur_done(&c);) {
			free(after);
			after = text_of(cur_lenbytes(&c));
			code = show_limits(j, after, false);
		}
	}
	free(after);
	buf_fini(&answer);
	return code;
}

static int run_limits(struct limits_job *j, const char *table, bool json)
{
	int code;

	ask_gac(j);
	report_begin(&j->report, json);
	code = table != NULL ? show_limits(j, table, true) : show_all(j);
	if (code == 0 || code == DDB_EXIT_NEGATIVE) { /* a table that is gone may have left targets */
		int printed;

		add_resting(j);
		printed = report_end(&j->report);
		code = printed != 0 ? printed : code;
	}
	report_fini(&j->report);
	free(j->limits.v);
	buf_fini(&j->answer);
	return code;
}

/* --- setting auto scaling */

struct wishes {
	const char *index, *text[2]; /* for reads and writes; NULL: not given */
	struct limits_scaling_wish v[2];
};

static void parse_wishes(const struct opt_usage *usage, struct wishes *w, const char *table)
{
	bool any = w->text[0] != NULL || w->text[1] != NULL;

	if (any && table == NULL)
		opt_fail(usage, "--scale-reads and --scale-writes need a table");
	if (w->index != NULL && (!any || !table_name_ok(bytes_str(w->index))))
		opt_fail(usage, "--index takes the name of a global index, and needs --scale-reads or --scale-writes");
	for (size_t i = 0; i < 2; i++)
		if (w->text[i] != NULL && !limits_scaling_parse(&w->v[i], w->text[i]))
			opt_fail(usage,
			         "\"%s\": write off, or MIN:MAX[:PERCENT] with 1 <= MIN <= MAX <= %d, and PERCENT from "
			         "%d to %d",
			         w->text[i], SCALABLE_UNITS_MAX, SCALABLE_PERCENT_MIN, SCALABLE_PERCENT_MAX);
}

/* Then there is nothing to show, and the table may be gone. */
static bool only_turns_off(const struct wishes *w)
{
	return (w->text[0] != NULL || w->text[1] != NULL) && w->v[0].min == 0 && w->v[1].min == 0;
}

static int read_and_set_scaling(struct limits_job *j, const char *table, const struct wishes *w)
{
	int code;

	if (w->text[0] == NULL && w->text[1] == NULL) { /* without patience: the other figures need no control plane */
		limits_scaling_read(&j->scaling, table, 0);
		return 0;
	}
	code = limits_scaling_read(&j->scaling, table, RPC_ADMIN_PATIENCE_MS);
	for (size_t i = 0; i < 2 && code == 0; i++) {
		const struct scalable_key key = { bytes_str(table), bytes_str(w->index != NULL ? w->index : ""),
			                          i == 1 };

		if (w->text[i] != NULL)
			code = limits_scaling_set(&j->scaling, &key, &w->v[i]);
	}
	return code;
}

int limits_run(int argc, char **argv)
{
	struct limits_job j = { 0 };
	struct home_opts where = { 0 };
	struct wishes wishes = { 0 };
	bool json = false;
	const struct opt opts[] = {
		OPT_FLAG('j', "json", "print one JSON object per line", &json),
		OPT_LAST(0, "scale-reads", "MIN:MAX[:PERCENT]", "set auto scaling of read capacity; off disables it",
		         &wishes.text[0]),
		OPT_LAST(0, "scale-writes", "MIN:MAX[:PERCENT]", "set auto scaling of write capacity", &wishes.text[1]),
		OPT_STR(0, "index", "NAME", "scale this global index instead of the table", &wishes.index),
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb limits",
		.operands = "[TABLE]",
		.example = "ddb limits orders --scale-reads 5:100",
		.opts = opts,
		.operands_max = 1,
	};
	int i = command_parse(&usage, argc, argv), code;
	const char *table = i < argc ? argv[i] : NULL;

	if (i < argc && !namespace_name_ok(bytes_str(argv[i])))
		opt_fail(&usage, "\"%s\": a table's name has 3 to 255 letters, digits and . - _", argv[i]);
	parse_wishes(&usage, &wishes, table);
	code = home_region_open(&where, &j.home, &j.cluster);
	if (code == 0) {
		j.rpc = rpc_open(j.home, &j.cluster);
		j.scaling = (struct limits_scaling){ .rpc = j.rpc, .cluster = &j.cluster };
		code = locate_is_reached(j.rpc, &j.cluster) ? read_and_set_scaling(&j, table, &wishes)
		                                            : home_say_away(j.home);
		if (code == 0 && !only_turns_off(&wishes))
			code = run_limits(&j, table, json);
		limits_scaling_fini(&j.scaling);
		rpc_close(j.rpc);
	}
	cluster_fini(&j.cluster);
	free(j.home);
	return code;
}
