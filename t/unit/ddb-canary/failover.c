/* failover: which region gets a request, for how long, and what the request counts as. */
#include "cmd/ddb-canary/failover.h"

#include <stdio.h>
#include <string.h>

#include "check.h"

static struct failover f;
static enum tally_verdict verdict;

/*
 * One request of 900 ms.  `regions` has a letter for each: o serves, w answers wrongly, r refuses, f fails at once, h hangs.
 * Returns its attempts, each as REGION:TIMEOUT.
 */
static const char *request(const char *regions)
{
	static const char letters[TALLY_VERDICTS + 1] = { [TALLY_OK] = 'o', [TALLY_FAILED] = 'f', [TALLY_WRONG] = 'w', [TALLY_REFUSED] = 'r' };
	static char attempts[128];
	uint64_t now = 5000, timeout_ms;
	struct failover_request q = failover_begin(&f, now, now + 900);
	unsigned region;
	size_t n = 0;

	while (failover_next(&q, now, &region, &timeout_ms)) {
		bool hangs = regions[region] == 'h';

		n += (size_t)snprintf(attempts + n, sizeof attempts - n, "%s%u:%u", n > 0 ? " " : "", region, (unsigned)timeout_ms);
		now += hangs ? timeout_ms : 10;
		failover_result(&f, &q, hangs ? TALLY_FAILED : (enum tally_verdict)(strchr(letters, regions[region]) - letters));
	}
	verdict = q.verdict;
	return attempts;
}

TEST(the_only_region_has_all_the_time_also_after_a_failure)
{
	f = (struct failover){ .n = 1 };
	CHECK_STR(request("h"), "0:900");
	CHECK_INT(verdict, TALLY_FAILED);
	CHECK_STR(request("o"), "0:900");
	CHECK_INT(verdict, TALLY_OK);
	CHECK_INT(f.failovers, 0);
}

TEST(a_region_that_hangs_delays_one_request_and_fails_none)
{
	f = (struct failover){ .n = 2 };
	CHECK_STR(request("oo"), "0:450");
	CHECK_STR(request("ho"), "0:450 1:450");
	CHECK_INT(verdict, TALLY_OK);
	CHECK_STR(request("ho"), "1:450");
	CHECK_INT(f.failovers, 1);
	CHECK_INT(f.region[0].served, 1);
	CHECK_INT(f.region[1].served, 2);
}

TEST(the_preferred_region_is_used_again_after_checks_in_a_row)
{
	f = (struct failover){ .n = 2 };
	request("fo");
	for (unsigned i = 1; i < FAILOVER_CHECKS; i++)
		failover_checked(&f, 0, true);
	failover_checked(&f, 0, false);
	for (unsigned i = 0; i < FAILOVER_CHECKS; i++) {
		CHECK_STR(request("oo"), "1:450");
		failover_checked(&f, 0, true);
	}
	CHECK_STR(request("oo"), "0:450");
}

TEST(an_unhealthy_region_is_the_last_resort)
{
	f = (struct failover){ .n = 3 };
	failover_checked(&f, 0, false);
	CHECK_STR(request("off"), "1:450 2:450 0:880");
	CHECK_INT(verdict, TALLY_OK);
}

TEST(a_request_ends_at_its_deadline_and_the_next_one_asks_the_region_that_is_left)
{
	f = (struct failover){ .n = 3 };
	CHECK_STR(request("hho"), "0:450 1:450");
	CHECK_INT(verdict, TALLY_FAILED);
	CHECK_STR(request("hho"), "2:450");
}

TEST(no_other_region_hides_a_wrong_answer)
{
	f = (struct failover){ .n = 2 };
	CHECK_STR(request("wo"), "0:450");
	CHECK_INT(verdict, TALLY_WRONG);
}

TEST(a_request_counts_as_refused_only_if_no_region_has_failed)
{
	static const struct {
		const char *regions;
		enum tally_verdict verdict;
	} cases[] = { { "rr", TALLY_REFUSED }, { "rf", TALLY_FAILED }, { "fr", TALLY_FAILED }, { "ro", TALLY_OK } };

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		f = (struct failover){ .n = 2 };
		request(cases[i].regions);
		CHECK_INT(verdict, cases[i].verdict);
		CHECK(failover_is_healthy(&f, 0) == (cases[i].regions[0] == 'r'));
	}
}

CHECK_MAIN(X(the_only_region_has_all_the_time_also_after_a_failure)
           X(a_region_that_hangs_delays_one_request_and_fails_none)
           X(the_preferred_region_is_used_again_after_checks_in_a_row) X(an_unhealthy_region_is_the_last_resort)
           X(a_request_ends_at_its_deadline_and_the_next_one_asks_the_region_that_is_left)
           X(no_other_region_hides_a_wrong_answer) X(a_request_counts_as_refused_only_if_no_region_has_failed))
