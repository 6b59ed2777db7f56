/*
 * ports PID ADDRESS...: prints a port of each IPv4 address, a line each, and holds these ports until the process PID ends.
 *
 * A held port is bound, and nobody listens there.  So connections are refused, and the system gives the port to nobody who asks for
 * a free one.  A daemon that is told the port can listen there, as often as it is restarted, if it sets SO_REUSEADDR.
 */
#include <arpa/inet.h>
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/wait.h"
#include "os/compat.h"

static unsigned hold(const char *address)
{
	struct sockaddr_in a = { .sin_family = AF_INET };
	socklen_t n = sizeof a;
	int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;

	if (inet_pton(AF_INET, address, &a.sin_addr) != 1)
		errx(2, "%s is no IPv4 address", address);
	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 || bind(fd, (struct sockaddr *)&a, n) != 0 ||
	    getsockname(fd, (struct sockaddr *)&a, &n) != 0)
		err(1, "%s", address);
	return ntohs(a.sin_port);
}

int main(int argc, char **argv)
{
	struct compat_process owner;
	pid_t child;

	if (argc < 3)
		errx(2, "usage: ports PID ADDRESS...");
	compat_close_from(STDERR_FILENO + 1);            /* others wait for the end of the pipes that were inherited */
	if (compat_process_open(&owner, atoi(argv[1])) != 0)
		err(1, "process %s", argv[1]);
	for (int i = 2; i < argc; i++)
		printf("%u\n", hold(argv[i]));
	if (fflush(stdout) != 0)
		err(1, "standard output");
	child = fork();
	if (child < 0)
		err(1, "fork");
	if (child == 0) {
		for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
			close(fd);
		compat_process_wait(&owner, WAIT_FOREVER);
	}
	return 0;
}
