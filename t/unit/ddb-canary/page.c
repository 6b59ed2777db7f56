/* The status page of ddb-canary: what its headline, its bars and its charts say of a day. */
#include "cmd/ddb-canary/page.h"

#include <stdlib.h>
#include <string.h>

#include "check.h"
#include "base/mem.h"

#define NOW 1798041720u                          /* 2026-12-23T16:02:00Z */
#define NEWEST (NOW - NOW % AVAILABILITY_SECONDS)
#define TODAY_IS(class) "<rect class=\"" class "\" x=\"890\""

static void add(struct page_view *v, const char *line)
{
	struct availability a;

	CHECK(availability_get(bytes_str(line), &a));
	summary_add(&v->summary, &a);
}

/* A day without a failure. */
static struct page_view *good_day(void)
{
	struct page_view *v = mem_new(sizeof *v);

	*v = (struct page_view){ .cluster = "0123456789abcdef0123456789abcdef", .region = "eu-west-3", .zone = "paris", .objective = 99.99,
	                         .now = NOW, .succeeded_at = NOW, .seconds = { 60, 0, 0 } };
	v->summary.today = NOW - NOW % AVAILABILITY_DAY_SECONDS;
	v->summary.newest = NEWEST;
	for (size_t i = 0; i < SUMMARY_SLOTS; i++)
		summary_add(&v->summary, &(struct availability){ .begin = summary_slot_begin(&v->summary, i), .op = "query", .sent = 1800 });
	return v;
}

static bool shows(const struct page_view *v, const char *text)
{
	struct buf out = { 0 };
	bool has;

	page_html(v, &out);
	has = memmem(out.p, out.n, text, strlen(text)) != NULL;
	buf_fini(&out);
	return has;
}

TEST(a_good_day_is_green_and_names_cluster_and_time)
{
	struct page_view *v = good_day();

	CHECK(shows(v, "<h1 class=\"good\">All is well") && shows(v, TODAY_IS("good")) && !shows(v, "<rect class=\"bad\""));
	CHECK(shows(v, "0123456789abcdef0123456789abcdef</b> in eu-west-3") && shows(v, "2026-12-23 16:02:00 UTC"));
	CHECK(shows(v, "100.000 % of 518400 requests"));
	free(v);
}

TEST(an_outage_shows_before_it_costs_the_objective_or_raises_an_alarm)
{
	struct page_view *v = good_day();

	add(v, "2026-12-23T16:00:00Z paris put 12 12 0 0 0.000 0.000");
	v->seconds.failed = 12;
	buf_str(&v->why, "put: <b>no</b>");
	CHECK(shows(v, "<h1 class=\"bad\">Requests fail") && shows(v, TODAY_IS("bad")) && shows(v, "<rect class=\"bad\" x=\"287\""));
	CHECK(shows(v, "put: &#60;b&#62;no"));
	v->seconds.failed = 0;
	v->state = TALLY_UNAVAILABLE;
	CHECK(shows(v, "Requests failed in the last five minutes") && shows(v, TODAY_IS("fair")));
	buf_fini(&v->why);
	free(v);
}

TEST(all_is_not_well_without_a_success)
{
	struct page_view *v = good_day();

	v->succeeded_at = NOW - PAGE_NOW_SECONDS;
	CHECK(shows(v, "No request succeeds") && shows(v, TODAY_IS("bad")));
	v->seconds.sent = 0;
	CHECK(shows(v, "<h1 class=\"none\">No data"));
	free(v);
}

TEST(latency_is_that_of_the_slowest_zone_and_has_gaps)
{
	struct page_view *v = good_day();

	add(v, "2026-12-22T16:00:00Z paris put 300 0 0 0 100.000 100.000");     /* more than a day ago */
	add(v, "2026-12-22T16:05:00Z paris put 300 0 0 0 1.000 100.000");
	add(v, "2026-12-22T16:05:00Z rome put 300 0 0 0 10.000 20.000");
	add(v, "2026-12-22T16:10:00Z paris put 300 0 0 0 1.000 5000.000");
	add(v, "2026-12-23T16:00:00Z paris put 300 0 0 0 0.010 1.000");
	add(v, "2026-12-23T16:05:00Z paris put 300 0 0 0 1.000 1.000");         /* by a clock that is ahead */
	CHECK(shows(v, "d=\"M0.5 50.0h0L1.5 75.0M287.5 100.0h0\""));
	CHECK(shows(v, "d=\"M0.5 25.0h0L1.5 0.0M287.5 75.0h0\""));
	free(v);
}

CHECK_MAIN(X(a_good_day_is_green_and_names_cluster_and_time) X(an_outage_shows_before_it_costs_the_objective_or_raises_an_alarm)
           X(all_is_not_well_without_a_success) X(latency_is_that_of_the_slowest_zone_and_has_gaps))
