/* written: which numbers a read may show. */
#include "cmd/ddb-canary/written.h"

#include "check.h"

TEST(a_read_shows_what_was_acknowledged_or_is_under_way)
{
	const struct written w = { .sent = 12, .acked = 11 };

	CHECK(written_allows(&w, 10, 10));
	CHECK(written_allows(&w, 10, 12));
	CHECK(!written_allows(&w, 10, 9));
	CHECK(!written_allows(&w, 10, 13));
	CHECK(!written_allows(&w, 10, 0));
}

TEST(before_the_first_write_any_number_of_an_earlier_canary_is_right)
{
	CHECK(written_allows(&(struct written){ 0 }, 0, 7));
}

TEST(a_write_without_an_answer_may_come_late_but_hides_no_lost_write)
{
	struct written w = { .sent = 20, .acked = 10 };

	written_unknown(&w, 11);
	written_unknown(&w, 12);
	w.acked = 13;
	CHECK(written_allows(&w, 13, 11));
	CHECK(written_allows(&w, 13, 12));
	CHECK(!written_allows(&w, 13, 10));

	written_unknown(&w, 14);
	w.acked = 15;
	CHECK(written_allows(&w, 15, 14));
	CHECK(!written_allows(&w, 15, 13));
}

CHECK_MAIN(X(a_read_shows_what_was_acknowledged_or_is_under_way) X(before_the_first_write_any_number_of_an_earlier_canary_is_right)
           X(a_write_without_an_answer_may_come_late_but_hides_no_lost_write))
