/*
 * old_kernel ENOSYS|EPERM COMMAND...: runs a command, and all that it starts, without the system calls of Linux 5.1 and later.
 * An old kernel answers them with ENOSYS, and an old seccomp profile with EPERM.
 */
#include <err.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "t/lib/old_kernel.h"

int main(int argc, char **argv)
{
	if (argc < 3 || (strcmp(argv[1], "ENOSYS") != 0 && strcmp(argv[1], "EPERM") != 0))
		errx(2, "usage: old_kernel ENOSYS|EPERM COMMAND...");
	if (!old_kernel_begin(strcmp(argv[1], "EPERM") == 0 ? EPERM : ENOSYS))
		err(1, "seccomp");
	execvp(argv[2], argv + 2);
	err(127, "%s", argv[2]);
}
