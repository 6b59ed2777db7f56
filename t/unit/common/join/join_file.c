/* join_file: the mark of a removed host. */
#include "join/join_file.h"

#include <stdlib.h>
#include <unistd.h>

#include "check.h"
#include "home/home.h"

TEST(a_rescue_is_known_by_its_code_and_not_by_the_words)
{
	char home[] = "/tmp/ddb-join-XXXXXX";

	CHECK(mkdtemp(home) != NULL && !join_file_is_shut_out(home));
	CHECK(join_file_mark_removed(home) && !join_file_is_shut_out(home));
	CHECK_INT(home_write_line(home, JOIN_FILE_REMOVED, NULL), 0);
	CHECK(join_file_mark_shut_out(home) && join_file_is_shut_out(home));
	CHECK_INT(home_write_line(home, JOIN_FILE_REMOVED, "rescued: the words of another version"), 0);
	CHECK(join_file_is_shut_out(home));
	CHECK_INT(home_write_line(home, JOIN_FILE_REMOVED, NULL), 0);
	CHECK_INT(rmdir(home), 0);
}

CHECK_MAIN(X(a_rescue_is_known_by_its_code_and_not_by_the_words))
