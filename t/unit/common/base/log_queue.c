/* log_queue and log_file: standard error blocks nobody, lost lines are counted, and a log file is bounded. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "check.h"
#include "base/exit.h"
#include "base/log_file.h"
#include "base/log_queue.h"
#include "base/out.h"

#define LINE "012345678\n"
#define LINE_N (sizeof LINE - 1)
#define FIT (LOG_QUEUE_BYTES_MAX / LINE_N)

static int saved_out, saved_err;

static void redirect(int fd)
{
	fflush(stdout);
	saved_out = dup(STDOUT_FILENO);
	saved_err = dup(STDERR_FILENO);
	dup2(fd, STDERR_FILENO);
	log_queue_open();
}

static void restore(void)
{
	log_queue_flush();
	dup2(saved_out, STDOUT_FILENO);
	dup2(saved_err, STDERR_FILENO);
	close(saved_out), close(saved_err);
}

static void write_line(void)
{
	log_queue_write(BYTES_LIT(LINE));
	log_queue_flush();
}

static size_t fill(int fd, int flags)
{
	size_t lines = 0;

	fcntl(fd, F_SETFL, O_NONBLOCK);
	while (write(fd, LINE, LINE_N) > 0)
		lines++;
	fcntl(fd, F_SETFL, flags);
	return lines;
}

static void check_stall(const int fds[2], int flags)
{
	size_t filled = fill(fds[1], flags), lines = 0;
	uint64_t before = log_queue_lost();
	FILE *reader = fdopen(fds[0], "r");
	char text[200] = "";

	redirect(fds[1]);
	log_queue_open_for_output();
	for (size_t i = 0; i < FIT + 6; i++)
		log_queue_write(BYTES_LIT(LINE));
	out_to(fds[1], "the same stream", BYTES_LIT(LINE));
	while (fgets(text, sizeof text, reader) != NULL && strcmp(text, LINE) == 0)
		lines++;
	restore();
	CHECK_INT(lines, filled + FIT);
	CHECK_INT(log_queue_lost() - before, 7);
	CHECK(strstr(text, "this log has lost 7 lines") != NULL);
	fclose(reader), close(fds[1]);
}

TEST(output_that_is_data_is_not_queued_so_its_failure_is_seen)
{
	int full = open("/dev/full", O_WRONLY), status;

	if (fork() == 0) {
		dup2(full, STDERR_FILENO);
		log_queue_open();
		log_queue_exit(out_to(full, "the same stream", BYTES_LIT(LINE)));
	}
	wait(&status);
	CHECK_INT(WEXITSTATUS(status), DDB_EXIT_IO);
	close(full);
}

TEST(a_stalled_pipe_or_socket_blocks_nobody_and_loses_only_what_does_not_fit)
{
	int fds[2];

	CHECK(pipe(fds) == 0);
	check_stall(fds, 0);
	CHECK(pipe(fds) == 0);
	check_stall(fds, O_NONBLOCK);
	CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, fds) == 0);
	check_stall(fds, 0);
}

TEST(lines_for_a_full_disk_are_counted_and_reported_later)
{
	int full = open("/dev/full", O_WRONLY);
	FILE *file = tmpfile();
	char text[200] = "";

	redirect(full);
	write_line(), write_line();
	dup2(fileno(file), STDERR_FILENO);
	write_line();
	restore();
	CHECK(pread(fileno(file), text, sizeof text - 1, 0) > 0);
	CHECK(strstr(text, LINE "ddb: this log has lost 2 lines") == text);
	fclose(file), close(full);
}

TEST(a_child_writes_all_its_lines_before_it_exits)
{
	FILE *file = tmpfile();
	int status;

	redirect(fileno(file));
	if (fork() == 0) {
		for (size_t i = 0; i < 5000; i++)
			log_queue_write(BYTES_LIT(LINE));
		log_queue_exit(3);
	}
	wait(&status);
	restore();
	CHECK_INT(WEXITSTATUS(status), 3);
	CHECK_INT(lseek(fileno(file), 0, SEEK_END), 5000 * LINE_N);
	fclose(file);
}

static long size_of(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 ? st.st_size : -1;
}

TEST(a_log_file_is_rotated_and_comes_back_when_it_is_deleted)
{
	char dir[] = "/tmp/ddb-log.XXXXXX";
	long rotated;
	bool ok;

	CHECK(mkdtemp(dir) != NULL && chdir(dir) == 0);
	redirect(STDERR_FILENO);
	ok = log_file_open("log") && truncate("log", LOG_FILE_BYTES_MAX) == 0;
	log_queue_open();
	write_line(), write_line(), write_line();
	rotated = size_of("log");
	unlink("log");
	write_line();
	restore();
	CHECK(ok);
	CHECK_INT(size_of("log.1"), LOG_FILE_BYTES_MAX + LINE_N);
	CHECK_INT(rotated, 2 * LINE_N);
	CHECK_INT(size_of("log"), LINE_N);
	CHECK(unlink("log") == 0 && unlink("log.1") == 0 && rmdir(dir) == 0);
}

TEST(the_directory_of_a_log_file_comes_back)
{
	char dir[] = "/tmp/ddb-log.XXXXXX";
	bool ok;

	CHECK(mkdtemp(dir) != NULL && chdir(dir) == 0 && mkdir("logs", 0700) == 0);
	redirect(STDERR_FILENO);
	ok = log_file_open("logs/log");
	log_queue_open();
	ok &= unlink("logs/log") == 0 && rmdir("logs") == 0;
	write_line();
	restore();
	CHECK(ok);
	CHECK_INT(size_of("logs/log"), LINE_N);
	CHECK(unlink("logs/log") == 0 && rmdir("logs") == 0 && rmdir(dir) == 0);
}

TEST(an_inherited_path_does_not_replace_another_file)
{
	char ours[] = "/tmp/ddb-log.XXXXXX", theirs[] = "/tmp/ddb-log.XXXXXX";
	int fd = mkstemp(ours);

	CHECK(fd >= 0 && close(mkstemp(theirs)) == 0 && setenv(LOG_FILE_ENV, theirs, 1) == 0);
	redirect(fd);
	write_line();
	restore();
	CHECK_INT(size_of(ours), LINE_N);
	CHECK_INT(size_of(theirs), 0);
	CHECK(close(fd) == 0 && unlink(ours) == 0 && unlink(theirs) == 0);
}

CHECK_MAIN(X(output_that_is_data_is_not_queued_so_its_failure_is_seen)
           X(a_child_writes_all_its_lines_before_it_exits)
           X(a_stalled_pipe_or_socket_blocks_nobody_and_loses_only_what_does_not_fit)
           X(lines_for_a_full_disk_are_counted_and_reported_later)
           X(a_log_file_is_rotated_and_comes_back_when_it_is_deleted)
           X(the_directory_of_a_log_file_comes_back) X(an_inherited_path_does_not_replace_another_file))
