/* log_queue: lines are written before the call returns, unless the file hangs.  A full pipe stands in for that file. */
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "check.h"
#include "base/log_queue.h"

#define LINE "0123456\n"
#define LINE_N (sizeof LINE - 1)

TEST(a_file_that_hangs_blocks_nobody_and_loses_only_what_does_not_fit)
{
	int saved = dup(STDERR_FILENO), fds[2];
	const unsigned fit = LOG_QUEUE_BYTES_MAX / LINE_N;
	FILE *file = tmpfile();
	unsigned lost = 0;
	size_t filled = 0;
	char text[LINE_N];

	dup2(fileno(file), STDERR_FILENO);
	log_queue_open();
	for (unsigned i = 1; i <= 20; i++) {
		CHECK_INT(log_queue_write(LINE, LINE_N), 0);
		CHECK_INT(lseek(STDERR_FILENO, 0, SEEK_CUR), i * LINE_N);
	}
	CHECK(pipe2(fds, O_NONBLOCK) == 0);
	while (write(fds[1], LINE, LINE_N) > 0)
		filled++;
	fcntl(fds[0], F_SETFL, 0), fcntl(fds[1], F_SETFL, 0);
	dup2(fds[1], STDERR_FILENO);
	for (unsigned i = 0; i < fit + 7; i++)
		lost += log_queue_write(LINE, LINE_N);
	CHECK_INT(lost, 0);
	for (size_t i = 0; i < filled + fit; i++)
		CHECK(read(fds[0], text, LINE_N) == LINE_N && memcmp(text, LINE, LINE_N) == 0);
	dup2(fileno(file), STDERR_FILENO);
	while (lost == 0)
		lost = log_queue_write(LINE, LINE_N);
	CHECK(lost >= 7);
	CHECK_INT(log_queue_write(LINE, LINE_N), 0);
	dup2(saved, STDERR_FILENO);
	close(saved), close(fds[0]), close(fds[1]), fclose(file);
}

CHECK_MAIN(X(a_file_that_hangs_blocks_nobody_and_loses_only_what_does_not_fit))
