/* Covers: common/base/log.c, common/base/clock.c */
#include "base/log.h"

#include <errno.h>
#include <pthread.h>
#include <pty.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <termios.h>
#include <unistd.h>

#include "check.h"
#include "base/clock.h"

static char told[65536];

/* What fn writes to stderr, which is `to`, as a string in told. */
static void capture_at(void (*fn)(void), int from, int to)
{
	int keep = dup(STDERR_FILENO);
	size_t all = 0;
	ssize_t n;

	dup2(to, STDERR_FILENO);
	close(to);
	log_open("prog");
	fn();
	dup2(keep, STDERR_FILENO);
	close(keep);
	/* A terminal gives it in parts, and an error where a pipe ends. */
	while ((n = read(from, told + all, sizeof told - 1 - all)) > 0)
		all += (size_t)n;
	told[all] = '\0';
	close(from);
}

static void capture_terminal(void (*fn)(void))
{
	struct termios raw = { 0 };
	int from, to;

	cfmakeraw(&raw);
	if (openpty(&from, &to, NULL, &raw, NULL) != 0)
		abort();
	capture_at(fn, from, to);
}

static void capture(void (*fn)(void), bool journal)
{
	char stream[64];
	struct stat st;
	int p[2];

	if (pipe(p) < 0 || fstat(p[1], &st) < 0)
		abort();
	snprintf(stream, sizeof stream, "%llu:%llu", (unsigned long long)st.st_dev,
		 (unsigned long long)st.st_ino + !journal);
	setenv("JOURNAL_STREAM", stream, 1);
	capture_at(fn, p[0], p[1]);
	unsetenv("JOURNAL_STREAM");
	log_limit(LOG_LEVEL_INFO);
}

static void say_levels(void)
{
	log_err("one %d", 1);
	log_warn("two");
	log_info("three");
	log_debug("four");
}

TEST(a_closed_standard_stream_is_no_place_for_a_file)
{
	int keep = dup(STDOUT_FILENO), fd;

	fflush(stdout);
	close(STDOUT_FILENO);
	log_open("prog");
	fd = dup(STDERR_FILENO);
	CHECK(fd > STDERR_FILENO);
	CHECK(write(STDOUT_FILENO, "x", 1) < 0 && errno == EBADF);
	close(fd);
	dup2(keep, STDOUT_FILENO);
	close(keep);
}

TEST(journal_lines_carry_their_priority)
{
	capture(say_levels, true);
	CHECK_STR(told, "<3>one 1\n<4>two\n<6>three\n");
}

TEST(file_lines_carry_time_program_and_level)
{
	int year, pid, n = 0;

	capture(say_levels, false);
	CHECK_INT(sscanf(told, "%d-%*2d-%*2dT%*2d:%*2d:%*2d.%*6dZ prog[%d] err: one 1\n%n", &year, &pid, &n), 2);
	CHECK(n > 0);
	CHECK(year >= 2024);
	CHECK_INT(pid, getpid());
}

static void say_debug(void)
{
	log_limit(LOG_LEVEL_DEBUG);
	log_debug("more");
	log_limit(LOG_LEVEL_ERR);
	log_warn("less");
}

TEST(limit_is_obeyed)
{
	capture(say_debug, true);
	CHECK_STR(told, "<7>more\n");
}

static void *warn_aside(void *arg)
{
	log_warn("aside");
	return arg;
}

static void say_muted(void)
{
	pthread_t other;

	log_mute(true);
	log_warn("muted");
	log_err("error");
	CHECK_INT(pthread_create(&other, NULL, warn_aside, NULL), 0);
	pthread_join(other, NULL);
	log_mute(false);
	log_info("again");
}

TEST(only_the_muted_thread_is_silent)
{
	capture(say_muted, true);
	CHECK_STR(told, "<3>error\n<4>aside\n<6>again\n");
}

static void say_controls(void)
{
	log_info("a\nb\tc\x1b[2J\x7f caf\xc3\xa9");
	log_info("\xc2\x9b" "31m");
	log_info("bad \xff\xc3");
}

TEST(control_characters_stay_on_one_line)
{
	capture(say_controls, true);
	CHECK_STR(told, "<6>a\\nb\\tc\\u001b[2J\\u007f caf\xc3\xa9\n<6>\\u009b31m\n<6>bad \\xff\\xc3\n");
}

static void say_long(void)
{
	char s[3 * LOG_LINE_BYTES_MAX];

	memset(s, 'x', sizeof s - 1);
	s[sizeof s - 1] = '\0';
	log_info("%s", s);
	for (size_t i = 0; i + 2 < sizeof s; i += 2)
		memcpy(s + i, "\xc3\xa9", 2);
	s[sizeof s - 2] = '\0';
	log_info("%s", s);
	log_info("x%s", s);
	memset(s, '\n', sizeof s - 1);
	log_info("%s", s);
}

TEST(long_texts_are_cut_at_a_character)
{
	char *line = told, *end;
	int lines = 0;

	capture(say_long, true);
	for (; (end = strchr(line, '\n')) != NULL; line = end + 1, lines++) {
		CHECK(end - line > LOG_LINE_BYTES_MAX - 8);
		CHECK(end - line <= LOG_LINE_BYTES_MAX + 3);
		CHECK(memcmp(end - 3, "...", 3) == 0);
		CHECK((unsigned char)end[-4] != 0xc3);
	}
	CHECK_INT(lines, 4);
}

static void say_errno(void)
{
	errno = ENOSPC;
	log_err("wal: %m");
	CHECK_INT(errno, ENOSPC);
}

TEST(errno_is_printed_and_kept)
{
	capture(say_errno, true);
	CHECK_STR(told, "<3>wal: No space left on device\n");
}

static void say_progress(void)
{
	log_progress("%d items", 1);
	log_progress("%d items", 22);
	log_warn("a line");
	log_progress("%d items", 3);
	log_progress("%s", "");
	log_warn("another");
}

TEST(progress_is_replaced_by_what_comes_next)
{
	capture_terminal(say_progress);
	CHECK_STR(told, "1 items\r\033[K22 items\r\033[Kprog: a line\n3 items\r\033[Kprog: another\n");
	capture(say_progress, true);
	CHECK_STR(told, "<4>a line\n<4>another\n");
}

static void *say_much(void *arg)
{
	for (int i = 0; i < 100; i++)
		log_info("%s", (const char *)arg);
	return NULL;
}

static void say_threads(void)
{
	pthread_t t[2];

	pthread_create(&t[0], NULL, say_much, (void *)"aaaaaaaaaa");
	pthread_create(&t[1], NULL, say_much, (void *)"bbbbbbbbbb");
	pthread_join(t[0], NULL);
	pthread_join(t[1], NULL);
}

TEST(threads_do_not_mix_lines)
{
	int good = 0;

	capture(say_threads, true);
	for (char *line = told, *end; (end = strchr(line, '\n')) != NULL; line = end + 1)
		good += strncmp(line, "<6>aaaaaaaaaa\n", 14) == 0 || strncmp(line, "<6>bbbbbbbbbb\n", 14) == 0;
	CHECK_INT(good, 200);
}

TEST(clocks_go_forward)
{
	uint64_t a = clock_us(), b = clock_us(), ms = clock_ms();
	char id[CLOCK_BOOT_ID_MAX];

	CHECK(b >= a);
	CHECK(ms >= a / 1000 && ms < a / 1000 + 10000);
	CHECK(clock_wall_us() > UINT64_C(1700000000000000));
	clock_boot_id(id);
	CHECK_INT(strlen(id), 36);
}

CHECK_MAIN(X(a_closed_standard_stream_is_no_place_for_a_file) X(journal_lines_carry_their_priority)
	   X(file_lines_carry_time_program_and_level) X(limit_is_obeyed) X(only_the_muted_thread_is_silent)
	   X(control_characters_stay_on_one_line) X(long_texts_are_cut_at_a_character) X(errno_is_printed_and_kept)
	   X(progress_is_replaced_by_what_comes_next)
	   X(threads_do_not_mix_lines) X(clocks_go_forward))
