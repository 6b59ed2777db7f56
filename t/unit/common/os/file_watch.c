/* file_watch: changes, and retries. */
#include "os/file_watch.h"

#include <stdlib.h>
#include <unistd.h>

#include "check.h"

TEST(each_change_and_each_failure_makes_it_due_once)
{
	char path[] = "/tmp/ddb-watch-XXXXXX";
	struct file_watch w = { .retry_ms = 0 };
	int fd = mkstemp(path);

	CHECK(file_watch_is_due(&w, path, 1));
	CHECK(!file_watch_is_due(&w, path, UINT64_MAX));
	file_watch_failed(&w, 1);
	CHECK(!file_watch_is_due(&w, path, FILE_WATCH_RETRY_MS));
	CHECK(file_watch_is_due(&w, path, FILE_WATCH_RETRY_MS + 1));
	CHECK(!file_watch_is_due(&w, path, UINT64_MAX));
	file_watch_failed(&w, 1);
	CHECK(write(fd, "x", 1) == 1 && file_watch_is_due(&w, path, 1));
	CHECK(fchmod(fd, 0400) == 0 && file_watch_is_due(&w, path, 1));
	CHECK(unlink(path) == 0 && file_watch_is_due(&w, path, 1));
	CHECK(!file_watch_is_due(&w, path, UINT64_MAX));
	close(fd);
}

CHECK_MAIN(X(each_change_and_each_failure_makes_it_due_once))
