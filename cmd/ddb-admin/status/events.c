/* ddb events: prints the cluster's event log. */
#include "status/events.h"

#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/out.h"
#include "base/quantity.h"
#include "base/signals.h"
#include "base/timestamp.h"
#include "base/wait.h"
#include "home/home_region.h"
#include "calls/locate.h"
#include "calls/rpc_admin.h"
#include "grammar/command.h"
#include "json/json_fields.h"

#define LAST_DEFAULT 40
#define FOLLOW_MS 1000
#define WAIT_MS 3000
#define RECORD_MS 1000
#define HOST_MAX 256
#define PATIENCE_MS 8000 /* until another autoadmin is active */

/* --- lines -------------------------------------------------------------------------------------------------------- */

void events_record_deploy(struct rpc *l, const struct cluster *c, const char *process, const char *dir)
{
	struct rpc_admin q = { .answer_ms = RECORD_MS, .once = true };
	char host[HOST_MAX] = "", *text;

	gethostname(host, sizeof host - 1);
	text = mem_fmt("%s on %s restarts with the programs in %s", process, host, dir);
	q.request = admin_deploy_event(bytes_str(text));
	rpc_admin_tell(l, c, &q);
	free(text);
}

bool events_next(struct bytes *lines, struct events_line *e)
{
	const uint8_t *end = lines->n > 0 ? memchr(lines->p, '\n', lines->n) : NULL;
	char *when = NULL;
	const struct json_field m[] = {
		{ "number", .number = &e->number }, { "time", .text = &when }, { "kind", .text = &e->kind },
		{ "text", .text = &e->text },       { "by", .text = &e->by },
	};

	*e = (struct events_line){ .number = 0 };
	if (end == NULL)
		return false;
	e->json = (struct bytes){ lines->p, (size_t)(end - lines->p) };
	lines->n -= e->json.n + 1;
	lines->p = end + 1;
	if (!json_fields_parse(e->json, m, ARRAY_LEN(m)) || e->kind == NULL || e->text == NULL)
		e->number = 0;
	if (when != NULL)
		timestamp_parse(when, 0, &e->us);
	free(when);
	return true;
}

void events_line_fini(struct events_line *e)
{
	free(e->kind);
	free(e->text);
	free(e->by);
}

void events_put(const struct events_line *e, struct buf *out)
{
	struct buf when = { 0 };

	timestamp_print(&when, e->us);
	buf_fmt(out, "%.19sZ  %-8s ", (const char *)when.p, e->kind);
	out_text(out, bytes_str(e->text));
	if (e->by != NULL) {
		buf_str(out, ", by ");
		out_text(out, bytes_str(e->by));
	}
	buf_str(out, "\n");
	buf_fini(&when);
}

/* --- the command -------------------------------------------------------------------------------------------------- */

struct job {
	char *home;
	struct cluster cluster;
	struct rpc *rpc;
	struct signals stop;
	uint64_t after, since_us, most;
	bool json, follow;
};

static void put_new_events(struct job *j, struct bytes lines, struct buf *out)
{
	struct events_line e;

	while (events_next(&lines, &e)) {
		if (e.number > j->after)
			j->after = e.number;
		if (e.number > 0 && e.us >= j->since_us && j->json) {
			buf_bytes(out, e.json);
			buf_str(out, "\n");
		} else if (e.number > 0 && e.us >= j->since_us) {
			events_put(&e, out);
		}
		events_line_fini(&e);
	}
}

/* Print the new events.  Returns RESULT_OK, or why there is no answer. */
static enum result fetch_and_print(struct job *j, int *code)
{
	struct rpc_admin q = { .answer_ms = WAIT_MS };
	struct msg_admin_done m = { .more = 1 };
	enum result r = RESULT_OK;

	while (r == RESULT_OK && *code == 0 && m.more && !signals_asked(&j->stop)) {
		const struct msg_events_ask ask = { .after = j->after, .newest = j->most };
		struct buf answer = { 0 }, out = { 0 };

		q.request = admin_events(&ask);
		r = rpc_admin_call(j->rpc, &j->cluster, &q, &answer, &m);
		if (r == RESULT_OK) {
			put_new_events(j, m.body, &out);
			*code = out_write(buf_view(&out));
			j->most = 0; /* the limit applies only to the first request */
		}
		buf_fini(&out);
		buf_fini(&answer);
	}
	return r;
}

static void sleep_or_stop(struct job *j)
{
	struct pollfd out = { .fd = STDOUT_FILENO };

	rpc_rest_unless(j->rpc, &j->stop, FOLLOW_MS);
	if (poll(&out, 1, 0) > 0 && (out.revents & (POLLERR | POLLHUP)) != 0) { /* the reader of our output has gone */
		signal(SIGPIPE, SIG_DFL);
		raise(SIGPIPE);
	}
}

static int run(struct job *j)
{
	struct wait w = wait_begin(PATIENCE_MS, WAIT_CLUSTER);
	bool silent = false;
	int code = 0;
	enum result r = fetch_and_print(j, &code);

	w.signals = &j->stop;
	while ((r == RESULT_UNAVAILABLE || r == RESULT_NOT_READY) && rpc_retry(j->rpc, &w))
		r = fetch_and_print(j, &code);
	if (signals_asked(&j->stop))
		return code;
	if (r == RESULT_UNKNOWN_VERB) {
		log_err("the cluster runs an earlier version, which records no events");
		return DDB_EXIT_UNAVAILABLE;
	}
	if (r != RESULT_OK) {
		log_err("the control plane does not respond; `ddb status` says what is down");
		return DDB_EXIT_UNAVAILABLE;
	}
	while (j->follow && code == 0 && !signals_asked(&j->stop)) {
		sleep_or_stop(j);
		if (signals_asked(&j->stop))
			break;
		r = fetch_and_print(j, &code);
		if (r != RESULT_OK && !silent)
			log_warn("the control plane does not respond; still trying");
		silent = r != RESULT_OK;
	}
	return code;
}

/* A time, or how long ago: 2h. */
static bool read_since(const char *text, uint64_t *us)
{
	uint64_t now = clock_wall_us(), ms;

	if (timestamp_parse(text, now, us))
		return true;
	if (!quantity_duration(text, &ms) || ms > now / 1000)
		return false;
	*us = now - ms * 1000;
	return true;
}

int events_run(int argc, char **argv)
{
	struct job j = { .most = LAST_DEFAULT, .stop.fd = -1 };
	struct home_opts where = { 0 };
	const char *since = NULL;
	const struct opt opts[] = {
		OPT_U64('n', "last", "N", "show only the last N events (default: 40)", &j.most, 1, 10000),
		OPT_STR('s', "since", "TIME", "show all events since TIME, such as 2h or 2026-12-23T16:00:00Z", &since),
		OPT_FLAG('f', "follow", "keep printing new events", &j.follow),
		OPT_FLAG('j', "json", "print one JSON object per line", &j.json),
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb events",
		.example = "ddb events --since 2h",
		.opts = opts,
	};
	int code;

	command_parse(&usage, argc, argv);
	if (since != NULL && !read_since(since, &j.since_us))
		opt_fail(&usage, "--since %s: write 2026-12-23T16:00:00Z, or 2h", since);
	if (since != NULL && j.most == LAST_DEFAULT)
		j.most = 0;
	code = home_region_open(&where, &j.home, &j.cluster);
	if (code == 0)
		code = signals_open(&j.stop, (const int[]){ SIGINT, SIGTERM, SIGHUP, 0 });
	if (code == 0) {
		j.rpc = rpc_open(j.home, &j.cluster);
		code = locate_is_stopped(j.rpc, &j.cluster, j.home) ? home_say_away(j.home) : run(&j);
		rpc_close(j.rpc);
	}
	signals_close(&j.stop);
	cluster_fini(&j.cluster);
	free(j.home);
	signals_leave(&j.stop);
	return code;
}
