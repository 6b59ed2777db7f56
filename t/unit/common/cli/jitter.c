/* common/cli/jitter.c: cron jobs of several machines begin apart, and each of them at the same time every day. */
#include "cli/jitter.h"

#include "check.h"

TEST(each_machine_has_a_time_of_its_own)
{
	uint64_t a = jitter_ms("a.example.org", "/var/lib/ddb", "verify", 1800000), b = jitter_ms("b.example.org", "/var/lib/ddb", "verify", 1800000);

	CHECK(a != b && a <= 1800000 && b <= 1800000);
	CHECK(a == jitter_ms("a.example.org", "/var/lib/ddb", "verify", 1800000));
}

TEST(so_has_each_command_and_each_cluster)
{
	uint64_t verify = jitter_ms("a", "/one", "verify", 1800000);

	CHECK(verify != jitter_ms("a", "/one", "prune", 1800000));
	CHECK(verify != jitter_ms("a", "/two", "verify", 1800000));
}

TEST(nobody_waits_longer_than_wanted)
{
	for (uint64_t most = 0; most < 50; most++)
		CHECK(jitter_ms("a", "/one", "prune", most) <= most);
}

#define TESTS(X) X(each_machine_has_a_time_of_its_own) X(so_has_each_command_and_each_cluster) X(nobody_waits_longer_than_wanted)

CHECK_MAIN(TESTS(CHECK_ONE))
