/* ddb trace: polls all routers for the requests that they have answered, and prints them. */
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/quantity.h"
#include "base/signals.h"
#include "base/text.h"
#include "calls/rpc_fanout.h"
#include "grammar/command.h"
#include "home/home_memory.h"
#include "home/home_region.h"
#include "os/notify.h"
#include "testing/trace_line.h"

#define POLL_MS 50
#define ANSWER_MS 1000
#define QUIET_MS 3000 /* without a first line, the user is told why there may be none */
#define SLOW_MS_MAX 3600000
#define AWAY_MS 10000 /* without any router, the cluster counts as gone */

struct position { /* in the records of one router */
	struct msg_trace_ask ask;
	bool silent;
};

struct trace {
	struct opt_list tables, operations, keys; /* filters; empty: all */
	bool errors, json;
	bool operations_checked, home_runs;
	uint64_t slow_ms, ready_fd;
	uint64_t count; /* lines to print; 0: no limit */
	uint64_t printed;
	bool incomplete; /* requests are missing, or may be */
	struct rpc_fanout_pool *pool;
	struct rpc_fanout *router;
	struct position *at;
	size_t routers;
	struct msg_traced *fresh; /* the wanted records of this round */
	size_t fresh_n;
	bool more; /* a router has further records already */
};

/* --- filters */

static bool is_listed(const struct opt_list *list, struct bytes name,
                      int (*compare)(const char *, const char *, size_t))
{
	for (size_t i = 0; i < list->n; i++)
		if (name.n > 0 && strlen(list->v[i]) == name.n &&
		    compare(list->v[i], (const char *)name.p, name.n) == 0)
			return true;
	return list->n == 0;
}

static bool is_wanted(const struct trace *t, const struct msg_traced *m)
{
	struct bytes rest = m->tables, name;
	bool has_table = t->tables.n == 0;

	while (!has_table && msg_list_next(&rest, &name))
		has_table = is_listed(&t->tables, name, strncmp);
	/* A router of an earlier version sends the fast requests, too. */
	return has_table && m->took >= t->slow_ms * 1000 && is_listed(&t->operations, m->operation, strncasecmp) &&
	       is_listed(&t->keys, m->access_key, strncmp) &&
	       (!t->errors || m->error.n > 0 || m->unprocessed > 0 || m->fault.n > 0);
}

/* Only a warning, because a router also traces the requests for operations that it does not know. */
static void check_operation(const char *wanted, struct bytes known)
{
	while (known.n > 0)
		if (text_eq_any_case(text_take_until(&known, ' '), bytes_str(wanted)))
			return;
	log_warn("--op %s: there is no such operation; ddb-differences(7) lists the operations", wanted);
}

/* --- one round */

static void read_answer(struct trace *t, size_t i, struct msg_trace_told *told)
{
	struct position *at = &t->at[i];
	bool has_gap = at->ask.session != told->session && (at->ask.session != 0 || at->silent);
	struct msg_traced m;
	struct bytes part;

	if (told->operations.n > 0 && !t->operations_checked) {
		for (size_t k = 0; k < t->operations.n; k++)
			check_operation(t->operations.v[k], told->operations);
		t->operations_checked = true;
	}
	if (has_gap)
		log_warn("%s was unreachable, or this trace was paused: requests may be missing", t->router[i].name);
	if (told->missed > 0)
		log_warn("the trace is missing %llu requests to %s: they came faster than they could be printed",
		         (unsigned long long)told->missed, t->router[i].name);
	t->incomplete |= has_gap || told->missed > 0;
	t->more |= told->more != 0;
	*at = (struct position){ .ask = { .session = told->session, .from = told->next } };
	while (msg_list_next(&told->requests, &part))
		if (msg_get_traced(part, &m, MSG_VERSION) && is_wanted(t, &m))
			MEM_PUSH(t->fresh, t->fresh_n, m);
}

static bool has_told(const struct rpc_fanout *r, struct msg_trace_told *told)
{
	return r->answered && r->answer_type == MSG_trace_told &&
	       msg_get_trace_told(buf_view(&r->answer), told, MSG_VERSION);
}

/* False if no router has answered. */
static bool ask_routers(struct trace *t)
{
	struct msg_trace_told told;
	bool any = false;

	for (size_t i = 0; i < t->routers; i++) {
		t->router[i].answered = false;
		buf_clear(&t->router[i].answer);
		buf_clear(&t->router[i].body);
		t->at[i].ask.slow_us = t->slow_ms * 1000;
		msg_put_trace_ask(&t->router[i].body, &t->at[i].ask, MSG_VERSION);
	}
	rpc_fanout_again(t->pool, t->router, t->routers, ANSWER_MS);
	t->fresh_n = 0;
	t->more = false;
	for (size_t i = 0; i < t->routers; i++) {
		if (has_told(&t->router[i], &told)) {
			read_answer(t, i, &told);
			any = true;
		} else if (!t->at[i].silent) {
			log_warn("%s does not respond%s", t->router[i].name,
			         t->home_runs && t->at[i].ask.session == 0 ? ", or runs an earlier version" : "");
			t->at[i].silent = true;
		}
	}
	return any;
}

static int compare_times(const void *a, const void *b)
{
	uint64_t x = ((const struct msg_traced *)a)->time, y = ((const struct msg_traced *)b)->time;

	return (x > y) - (x < y);
}

static bool has_enough(const struct trace *t)
{
	return t->count > 0 && t->printed == t->count;
}

static int print_fresh(struct trace *t)
{
	struct buf out = { 0 };
	int code;

	if (t->routers > 1 && t->fresh_n > 1)
		qsort(t->fresh, t->fresh_n, sizeof *t->fresh, compare_times);
	for (size_t i = 0; i < t->fresh_n && !has_enough(t); i++) {
		if (t->printed++ == 0 && !t->json)
			trace_line_heading(&out);
		(t->json ? trace_line_json : trace_line_text)(&out, &t->fresh[i]);
	}
	code = out.n > 0 ? out_write(buf_view(&out)) : 0;
	buf_fini(&out);
	return code;
}

/* --- the command */

/* After a signal it still prints the requests that were answered before, so a script can end it without a pause. */
static int follow(struct trace *t, const char *home, struct signals *stop)
{
	uint64_t heard_ms = clock_ms(), quiet_ms = heard_ms + QUIET_MS, stop_us = 0;
	int code = 0;

	if (!ask_routers(t))
		return home_say_away(home);
	log_info("tracing; ^C ends it");
	notify_ready((int)t->ready_fd);
	while (code == 0 && !has_enough(t) && (stop_us == 0 || (t->more && clock_us() - stop_us < AWAY_MS * 1000))) {
		if (!t->more)
			poll(&(struct pollfd){ .fd = stop->fd, .events = POLLIN }, 1, POLL_MS);
		if (stop_us == 0 && signals_asked(stop))
			stop_us = clock_us();
		if (ask_routers(t))
			heard_ms = clock_ms();
		code = clock_ms() - heard_ms < AWAY_MS ? print_fresh(t) : home_say_away(home);
		if (t->printed == 0 && heard_ms >= quiet_ms) {
			log_info("no matching request so far; requests from before this command cannot be shown");
			quiet_ms = UINT64_MAX;
		}
	}
	for (size_t i = 0; i < t->routers; i++)
		t->incomplete |= t->at[i].silent;
	return code == 0 && t->incomplete ? DDB_EXIT_INCOMPLETE : code;
}

static int trace_home(struct trace *t, const char *home, const struct cluster *c)
{
	struct signals stop;
	int code = signals_open(&stop, (const int[]){ SIGINT, SIGTERM, SIGHUP, 0 });

	if (code != 0)
		return code;
	t->home_runs = home_running(home, &(pid_t){ 0 });
	t->router = rpc_fanout_routers(home, c, MSG_trace_ask, &t->routers);
	t->at = mem_new(t->routers * sizeof *t->at);
	t->pool = rpc_fanout_open(home, c, RPC_FANOUT_KEEP);
	code = follow(t, home, &stop);
	rpc_fanout_close(t->pool);
	rpc_fanout_free(t->router, t->routers);
	free(t->at);
	free(t->fresh);
	signals_close(&stop);
	return code;
}

int trace_run(int argc, char **argv)
{
	struct trace t = { .ready_fd = NOTIFY_NO_FD };
	struct home_opts where = { 0 };
	const char *slow = "0";
	const struct opt opts[] = {
		OPT_LIST('t', "table", "NAME", "show only requests for this table", &t.tables),
		OPT_LIST(0, "op", "NAME", "show only this operation, such as Query", &t.operations),
		OPT_LIST(0, "access-key", "ID", "show only requests with this access key", &t.keys),
		OPT_FLAG(0, "errors", "show only requests that failed, fully or partly, or had a fault injected",
		         &t.errors),
		OPT_STR(0, "slow", "TIME", "show only requests that took at least this long, such as 50ms", &slow),
		OPT_U64('n', "count", "N", "exit after N requests", &t.count, 1, UINT64_MAX),
		OPT_FLAG('j', "json", "print one JSON object per line", &t.json),
		NOTIFY_OPT("once new requests will be seen", &t.ready_fd),
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb trace",
		.example = "ddb trace --table music --count 1",
		.opts = opts,
	};
	struct cluster cluster = { 0 };
	char *found, *home = NULL;
	int code;

	command_parse(&usage, argc, argv);
	if (quantity_lacks_unit(slow))
		opt_fail(&usage, "--slow: \"%s\" needs a unit, such as 50ms or 2s", slow);
	if (!quantity_duration(slow, &t.slow_ms) || t.slow_ms > SLOW_MS_MAX)
		opt_fail(&usage, "--slow: \"%s\" is not a time from 1ms to 1h", slow);
	where.home = found = home_memory_or_usual(where.home);
	code = found != NULL ? home_region_open(&where, &home, &cluster) : DDB_EXIT_USAGE;
	if (code == 0)
		code = trace_home(&t, home, &cluster);
	cluster_fini(&cluster);
	free(home);
	free(found);
	return code;
}
