/* up_cores: what ddb up suggests. */
#include "cmd/ddb-up/up/up_cores.h"

#include "check.h"

static const char *suggestion(unsigned cores, uint64_t gb, size_t zones, size_t nodes)
{
	static char text[128];
	struct buf b = { 0 };

	up_cores_suggest((struct resources){ cores, gb << 30 }, zones, nodes, &b);
	snprintf(text, sizeof text, "%.*s", BYTES_ARG(b));
	buf_fini(&b);
	return text;
}

TEST(only_a_large_machine_gets_a_suggestion)
{
	CHECK_STR(suggestion(7, 512, 3, 3), "");
	CHECK_STR(suggestion(8, 512, 3, 3), "  faster   to use all 8 cores, give --routers 3\n");
	CHECK_STR(suggestion(32, 512, 3, 3), "  faster   to use all 32 cores, give --routers 12, and for a new home --nodes 2\n");
	CHECK_STR(suggestion(32, 512, 3, 6), "  faster   to use all 32 cores, give --routers 12\n");
	CHECK_STR(suggestion(512, 512, 1, 1), "  faster   to use all 512 cores, give --routers 64, and for a new home --nodes 16\n");
}

TEST(a_suggestion_fits_the_memory)
{
	CHECK_STR(suggestion(64, 1, 3, 3), "");
	CHECK_STR(suggestion(64, 4, 3, 3), "  faster   to use 16 cores, give --routers 6\n");
}

CHECK_MAIN(X(only_a_large_machine_gets_a_suggestion) X(a_suggestion_fits_the_memory))
