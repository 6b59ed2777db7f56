/* cmd/ddb-admin/health/latency.c and common/home/canaries.c: what tells whether a deployment does harm. */
#include "cmd/ddb-admin/health/latency.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "home/canaries.h"
#include "check.h"
#include "home/home.h"
#include "proto/msg_compat.h"
#include "proto/process_state.h"

struct router {                                          /* what one counts */
	struct metrics_hist get, put;
	struct metrics_count good, failed;
};

static void serve(struct metrics_hist *h, int n, uint64_t us)
{
	while (n-- > 0)
		metrics_observe(h, us);
}

/* The metrics of an earlier router must give the state that this version sends. */
static void look_at(struct latency_snapshot *l, const char *name, const struct router *r)
{
	const struct metrics_row rows[] = {
		METRICS_COUNT("ddb_requests_total", "op=\"GetItem\",status=\"2xx\"", "requests", &r->good),
		METRICS_COUNT("ddb_requests_total", "op=\"GetItem\",status=\"5xx\"", "requests", &r->failed),
		METRICS_HIST("ddb_request_seconds", "op=\"GetItem\"", "time", &r->get, METRICS_US),
		METRICS_HIST("ddb_request_seconds", "op=\"PutItem\"", "time", &r->put, METRICS_US),
	};
	struct process_state p = { .m = { .requests = r->good.v + r->failed.v, .failed = r->failed.v } };
	struct buf text = { 0 }, state = { 0 }, old = { 0 }, room = { 0 };
	struct msg_metrics_text answer;
	struct msg_process_state m;

	process_state_add_times(&p, "GetItem", &r->get);
	process_state_add_times(&p, "PutItem", &r->put);
	process_state_end(&p, &state);
	metrics_print(rows, sizeof rows / sizeof *rows, &text);
	msg_put_metrics_text(&old, &(struct msg_metrics_text){ .text = buf_view(&text) }, 9);
	CHECK(msg_get_metrics_text(msg_compat_up(MSG_metrics_text, buf_view(&old), 9, &room), &answer, MSG_VERSION));
	CHECK(bytes_eq(answer.state, buf_view(&state)));
	CHECK(msg_get_process_state(answer.state, &m, MSG_VERSION));
	latency_snapshot_add(l, name, &m);
	buf_fini(&state);
	buf_fini(&old);
	buf_fini(&room);
	buf_fini(&text);
}

static struct latency_snapshot *look(const struct router *a, const struct router *b)
{
	struct latency_snapshot *l = latency_snapshot_new();

	if (a != NULL)
		look_at(l, "router-1", a);
	if (b != NULL)
		look_at(l, "router-2", b);
	return l;
}

static const struct latency_op *speed(const struct latency *s, const char *op)
{
	for (size_t i = 0; i < s->n; i++)
		if (strcmp(s->v[i].op, op) == 0)
			return &s->v[i];
	return NULL;
}

TEST(speeds_are_those_between_two_looks)
{
	static struct router a, b, anew;
	struct latency_snapshot *then, *now;
	struct latency s;

	for (unsigned bit = 0; bit <= METRICS_BITS; bit++) { /* both edges of every step */
		serve(&b.put, 1, (1ull << bit) - 1);
		serve(&b.put, 2, 1ull << bit);
	}
	serve(&a.get, 9000, 900000);
	metrics_add(&a.good, 9000);
	metrics_add(&a.failed, 70);
	then = look(&a, &b);
	serve(&a.get, 600, 3000);
	serve(&b.get, 400, 3000);
	metrics_add(&a.good, 600);
	metrics_add(&b.failed, 5);
	now = look(&a, &b);
	latency_between(then, now, &s);
	CHECK_INT(s.n, 1);
	CHECK(speed(&s, "GetItem") != NULL && speed(&s, "GetItem")->requests == 1000);
	CHECK(speed(&s, "GetItem")->ms > 2 && speed(&s, "GetItem")->ms < 4.1);
	CHECK(s.requests == 605 && s.failed == 5);
	latency_fini(&s);
	latency_snapshot_free(now);

	/* One has not answered before; the other was started anew. */
	latency_snapshot_free(then);
	then = look(&a, NULL);
	serve(&anew.put, 10, 3000);
	now = look(&anew, &b);
	latency_between(then, now, &s);
	CHECK_INT(s.n, 1);
	CHECK(speed(&s, "PutItem") != NULL && speed(&s, "PutItem")->requests == 10);
	latency_fini(&s);
	latency_snapshot_free(now);
	latency_snapshot_free(then);
}

static enum latency_verdict compare(double was, double requests, double is, const char *wanted)
{
	struct latency_op before[] = { { "GetItem", 5000, 2 }, { "PutItem", 5000, was } }, after[] = { { "GetItem", 5000, 2.2 }, { "PutItem", requests, is } };
	struct buf why = { 0 };
	enum latency_verdict v = latency_compare(&(struct latency){ before, 2, 0, 0 }, &(struct latency){ after, 2, 0, 0 }, &why);

	buf_u8(&why, 0);
	CHECK(strstr((char *)why.p, wanted) != NULL);
	buf_fini(&why);
	return v;
}

TEST(only_what_is_certainly_slower_counts)
{
	struct latency_op few = { "GetItem", 499, 2 }, slow = { "GetItem", 5000, 900 };
	struct buf why = { 0 };

	CHECK_INT(compare(4, 5000, 12, "PutItem take up to 12.0 ms, and took 4.0 ms before"), LATENCY_SLOWER);
	CHECK_INT(compare(4, 5000, 6, "PutItem"), LATENCY_GOOD);
	CHECK_INT(compare(0.2, 5000, 0.9, "PutItem"), LATENCY_GOOD);              /* less than a millisecond */
	CHECK_INT(compare(4, 400, 12, "GetItem"), LATENCY_GOOD);                  /* too few */
	CHECK_INT(latency_compare(&(struct latency){ &few, 1, 0, 0 }, &(struct latency){ &slow, 1, 0, 0 }, &why), LATENCY_UNKNOWN);
	CHECK_INT(why.n, 0);
}

TEST(canaries_tell_what_they_have_seen_since)
{
	char home[] = "/tmp/ddb-canaries-XXXXXX", *run;
	struct canaries_one one = { .zone = "paris", .at = 1000, .sent = 100, .failed = 2, .why = "get: no answer in time" }, sum;
	struct canaries then, now;

	CHECK(mkdtemp(home) != NULL);
	run = malloc(sizeof home + 4);
	sprintf(run, "%s/run", home);
	CHECK(mkdir(run, 0700) == 0);
	canaries_read(home, 1000, &then);
	CHECK_INT(then.n, 0);
	canaries_note(home, &one);
	canaries_fini(&then);
	canaries_read(home, 1001, &then);
	CHECK_INT(then.n, 1);
	CHECK_STR(then.v[0].why, "get: no answer in time");

	one.sent = 160, one.wrong = 1;
	canaries_note(home, &one);
	strcpy(one.zone, "rome");                         /* who knows since when */
	canaries_note(home, &one);
	canaries_read(home, 1001, &now);
	sum = canaries_since(&then, &now);
	CHECK_INT(now.n, 2);
	CHECK(sum.sent == 60 && sum.failed == 0 && sum.wrong == 1);
	canaries_fini(&now);

	canaries_leave(home, "rome");
	canaries_read(home, 1001, &now);
	CHECK_INT(now.n, 1);
	canaries_fini(&now);
	canaries_read(home, 1020, &now);                  /* it was killed */
	CHECK_INT(now.n, 0);
	canaries_fini(&now);
	canaries_fini(&then);
	free(run);
	home_remove(home);
}

CHECK_MAIN(X(speeds_are_those_between_two_looks) X(only_what_is_certainly_slower_counts) X(canaries_tell_what_they_have_seen_since))
