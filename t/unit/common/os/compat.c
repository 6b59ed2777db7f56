/* compat: each fallback behaves like its system call. */
#include "os/compat.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "check.h"
#include "t/lib/old_kernel.h"

static void check_process(bool old)
{
	struct compat_process p;
	pid_t pid = fork();
	int status;

	if (pid == 0)
		_exit(pause());
	CHECK_INT(compat_process_open(&p, pid), 0);
	CHECK(!old || p.pidfd < 0);
	CHECK(!compat_process_wait(&p, 10));
	CHECK_INT(compat_process_signal(&p, SIGKILL), 0);
	CHECK(compat_process_wait(&p, 60000));
	CHECK(waitpid(pid, &status, 0) == pid && WTERMSIG(status) == SIGKILL);
	p.pid = getpid();                                /* as if the pid had been reused */
	CHECK(compat_process_signal(&p, 0) == -1 && errno == ESRCH);
	compat_process_close(&p);
	CHECK(compat_process_open(&p, INT32_MAX) == -1 && errno == ESRCH);
	CHECK(compat_process_open(&p, 0) == -1 && compat_process_signal(&p, 0) == -1);
}

static void check_descriptors(void)
{
	struct epoll_event event = { .events = EPOLLIN };
	int ep = epoll_create1(0), fds[2];
	uint64_t start_us = clock_us();

	CHECK(pipe(fds) == 0 && epoll_ctl(ep, EPOLL_CTL_ADD, fds[0], &event) == 0);
	CHECK_INT(compat_epoll_wait_us(ep, &event, 1, 900), 0);
	CHECK(clock_us() - start_us >= 900);
	CHECK_INT(write(fds[1], "", 1), 1);
	CHECK_INT(compat_epoll_wait_us(ep, &event, 1, 60000000), 1);

	for (int fd = 100; fd < 900; fd++)
		dup2(ep, fd);
	compat_close_from(101);
	for (int fd = 100; fd < 900; fd++)
		CHECK_INT(fcntl(fd, F_GETFD), fd == 100 ? 0 : -1);
}

/* The newest filter decides the errno. */
static void check_with(unsigned error)
{
	CHECK(error == 0 || old_kernel_begin(error));
	check_process(error != 0);
	check_descriptors();
}

TEST(with_this_kernel)
{
	check_with(0);
}

TEST(with_an_old_seccomp_profile)
{
	check_with(EPERM);
}

TEST(with_an_old_kernel)
{
	check_with(ENOSYS);
}

CHECK_MAIN(X(with_this_kernel) X(with_an_old_seccomp_profile) X(with_an_old_kernel))
