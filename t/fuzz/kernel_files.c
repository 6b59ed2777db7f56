/* resources and proc: the input is the list of control groups, each file of limits, and the stat of a process. */
#include <assert.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "home/home.h"
#include "os/proc.h"
#include "os/resources.h"

static char root[] = "/tmp/ddb-kernel-files-XXXXXX";

static void remove_root(void)
{
	home_remove(root);
}

/* All files are links to the one that is returned. */
static int make_root(void)
{
	static const char *const dirs[] = { "proc", "proc/self", "sys", "sys/fs", "sys/fs/cgroup", "sys/fs/cgroup/a",
		                            "sys/fs/cgroup/cpu", "sys/fs/cgroup/memory" };
	static const char *const files[] = { "proc/self/cgroup", "sys/fs/cgroup/a/cpu.max", "sys/fs/cgroup/memory.max",
		                             "sys/fs/cgroup/cpu/cpu.cfs_quota_us", "sys/fs/cgroup/cpu/cpu.cfs_period_us",
		                             "sys/fs/cgroup/memory/memory.limit_in_bytes" };
	int dir = mkdtemp(root) != NULL ? open(root, O_DIRECTORY | O_CLOEXEC) : -1;
	int fd = openat(dir, "input", O_RDWR | O_CREAT | O_CLOEXEC, 0600), failed = 0;

	assert(fd >= 0);
	atexit(remove_root);
	for (size_t i = 0; i < ARRAY_LEN(dirs); i++)
		failed |= mkdirat(dir, dirs[i], 0700);
	for (size_t i = 0; i < ARRAY_LEN(files); i++)
		failed |= linkat(dir, "input", dir, files[i], 0);
	assert(failed == 0);
	close(dir);
	return fd;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	static int fd = -1;
	struct proc_stat st;
	struct resources r;
	bool written;

	if (fd < 0)
		fd = make_root();
	written = (n == 0 || pwrite(fd, data, n, 0) == (ssize_t)n) && ftruncate(fd, (off_t)n) == 0;
	assert(written);
	r = resources_of_cgroups(root);
	assert(r.cores >= 1 && r.memory_bytes >= 1);
	proc_read_stat(fd, &st);
	return 0;
}
