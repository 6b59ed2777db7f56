/* spawn: a program's input, output, status and signals, and the limits of spawn_run. */
#include "base/spawn.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/mem.h"
#include "check.h"

TEST(output_and_exit_code_come_back)
{
	struct spawn_opts o = { .args = SPAWN_SHELL("cat; echo hi; exit 3"), .in = SPAWN_NULL, .out = SPAWN_PIPE };
	struct buf out = { 0 };
	int status;

	CHECK_INT(spawn_run(&o, WAIT_FOREVER, &out, &status), 0);
	CHECK(WIFEXITED(status) && WEXITSTATUS(status) == 3 && bytes_is(buf_view(&out), "hi\n"));
	buf_fini(&out);
}

TEST(input_larger_than_a_pipe_may_be_read_or_ignored)
{
	struct bytes input = { mem_new(1 << 20), 1 << 20 };
	struct spawn_opts o = { .args = SPAWN_SHELL("cat"), .input = input, .out = SPAWN_PIPE };
	struct buf out = { 0 };
	int status;

	CHECK(spawn_run(&o, WAIT_FOREVER, &out, &status) == 0 && status == 0 && bytes_eq(buf_view(&out), input));
	o = (struct spawn_opts){ .args = SPAWN_SHELL("true"), .input = input };
	CHECK(spawn_run(&o, WAIT_FOREVER, NULL, &status) == 0 && status == 0);
	buf_fini(&out);
	free((void *)input.p);
}

TEST(a_missing_program_is_an_error)
{
	struct spawn_opts o = { .args = SPAWN_SHELL("true"), .program = "/nonexistent/sh", .out = SPAWN_PIPE };
	struct spawn p;

	CHECK(spawn_start(&p, &o) == -1 && errno == ENOENT);
	CHECK(p.pid == 0 && p.out == -1);
}

TEST(a_program_is_killed_at_either_limit)
{
	struct spawn_opts o = { .args = SPAWN_SHELL("sleep 1000"), .out = SPAWN_PIPE, .own_group = true };
	struct buf out = { .max = 10000 };
	int status;

	CHECK(spawn_run(&o, 20, &out, &status) == -1 && errno == ETIMEDOUT);
	CHECK(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
	o.args = SPAWN_SHELL("yes");
	CHECK(spawn_run(&o, WAIT_FOREVER, &out, &status) == -1 && errno == EFBIG);
	buf_fini(&out);
}

/* The grandchild writes empty lines until the pipe is closed. */
TEST(a_grandchild_that_keeps_the_pipe_is_not_waited_for)
{
	struct spawn_opts o = { .args = SPAWN_SHELL("while echo; do sleep 0.1; done &"), .out = SPAWN_PIPE };
	struct buf out = { 0 };
	int status;

	CHECK(spawn_run(&o, 60000, &out, &status) == 0 && status == 0);
	buf_fini(&out);
}

TEST(a_signal_that_is_blocked_here_reaches_the_program)
{
	struct spawn p;
	sigset_t term, before;

	sigemptyset(&term);
	sigaddset(&term, SIGTERM);
	sigprocmask(SIG_BLOCK, &term, &before);
	CHECK_INT(spawn_start(&p, &(struct spawn_opts){ .args = (const char *const[]){ "/bin/sleep", "60", NULL } }), 0);
	sigprocmask(SIG_SETMASK, &before, NULL);
	CHECK(!spawn_has_ended(&p));
	spawn_kill(&p, SIGTERM);
	spawn_wait(&p);
	CHECK(spawn_has_ended(&p) && WIFSIGNALED(p.status) && WTERMSIG(p.status) == SIGTERM);
}

TEST(own_dir_holds_this_program)
{
	char *dir = spawn_own_dir(), *path = spawn_sibling("spawn");
	struct stat found, self;

	CHECK(dir[0] == '/' && stat(path, &found) == 0 && stat(SPAWN_SELF, &self) == 0 && found.st_ino == self.st_ino);
	free(path);
	free(dir);
}

CHECK_MAIN(X(output_and_exit_code_come_back) X(input_larger_than_a_pipe_may_be_read_or_ignored)
	X(a_missing_program_is_an_error) X(a_program_is_killed_at_either_limit)
	X(a_grandchild_that_keeps_the_pipe_is_not_waited_for) X(a_signal_that_is_blocked_here_reaches_the_program)
	X(own_dir_holds_this_program))
