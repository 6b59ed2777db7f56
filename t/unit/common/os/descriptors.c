/* descriptors: what a limit of open files leaves to whom. */
#include "os/descriptors.h"

#include "check.h"

TEST(listeners_leave_descriptors_at_every_limit)
{
	for (uint64_t limit = 128; limit < 3000000; limit += limit / 7) {
		struct descriptors d = descriptors_divide(limit);
		uint64_t left = limit - d.clients - d.greetings;

		CHECK(d.clients + d.greetings < limit && left >= 64 && left >= limit / 8);
		CHECK(d.greetings >= 16 && d.clients >= limit / 3);
	}
}

TEST(the_figures_of_the_manual)
{
	CHECK_INT(descriptors_divide(256).clients, 176);
	CHECK_INT(descriptors_divide(1024).clients, 832);
	CHECK_INT(descriptors_divide(65536).greetings, 1024);
	CHECK(descriptors_divide(UINT64_MAX).clients > 2 << 20);
	CHECK(descriptors_divide(0).clients > 0);
}

CHECK_MAIN(X(listeners_leave_descriptors_at_every_limit) X(the_figures_of_the_manual))
