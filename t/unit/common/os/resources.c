/* resources: the limits of control groups. */
#include "os/resources.h"

#include <limits.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/file.h"
#include "check.h"
#include "home/home.h"

static char root[32];

static void begin(void)
{
	strcpy(root, "/tmp/ddb-cores-XXXXXX");
	CHECK(mkdtemp(root) != NULL);
}

static void put(const char *file, const char *text)
{
	char path[PATH_MAX];

	snprintf(path, sizeof path, "%s%s", root, file);
	for (char *slash = path + strlen(root); (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
		*slash = '\0';
		mkdir(path, 0700);
	}
	CHECK_INT(file_replace(path, bytes_str(text), 0), 0);
}

TEST(the_lowest_quota_of_a_group_and_its_ancestors_counts)
{
	begin();
	CHECK_INT(resources_of_cgroups(root).cores, UINT_MAX);
	put("/proc/self/cgroup", "0::/system.slice/ddb.service\n");
	put("/sys/fs/cgroup/system.slice/ddb.service/cpu.max", "max 100000\n");
	CHECK_INT(resources_of_cgroups(root).cores, UINT_MAX);
	put("/sys/fs/cgroup/system.slice/ddb.service/cpu.max", "1600000 100000\n");
	CHECK_INT(resources_of_cgroups(root).cores, 16);
	put("/sys/fs/cgroup/system.slice/cpu.max", "250000 100000\n");
	CHECK_INT(resources_of_cgroups(root).cores, 3);
	CHECK_INT((int)(resources_of_cgroups(root).quota * 10), 25);
	put("/proc/self/cgroup", "0::/\n");
	put("/sys/fs/cgroup/cpu.max", "50000 100000\n");
	CHECK_INT(resources_available(root).cores, 1);
	CHECK_INT(home_remove(root), 0);
}

TEST(version_1_has_a_quota_too)
{
	begin();
	put("/proc/self/cgroup", "5:cpuset:/other\n4:cpu,cpuacct:/docker/1f\nnonsense\n");
	put("/sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
	put("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
	CHECK_INT(resources_of_cgroups(root).cores, UINT_MAX);
	put("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "400000\n");
	CHECK_INT(resources_of_cgroups(root).cores, 4);
	CHECK_INT(home_remove(root), 0);
}

TEST(the_affinity_counts)
{
	cpu_set_t one;

	CPU_ZERO(&one);
	CPU_SET(sched_getcpu(), &one);
	CHECK_INT(sched_setaffinity(0, sizeof one, &one), 0);
	CHECK_INT(resources_available("/nowhere").cores, 1);
}

TEST(memory_has_the_lowest_limit_of_all_ancestors)
{
	begin();
	put("/proc/self/cgroup", "0::/pod/ddb\n");
	put("/sys/fs/cgroup/pod/ddb/memory.max", "max\n");
	CHECK(resources_of_cgroups(root).memory_bytes == UINT64_MAX);
	CHECK(resources_available(root).memory_bytes < 1ull << 50);
	put("/sys/fs/cgroup/pod/memory.max", "8589934592\n");
	CHECK_INT(resources_of_cgroups(root).memory_bytes, 8589934592);
	put("/sys/fs/cgroup/pod/ddb/memory.high", "1048576\n");
	CHECK_INT(resources_available(root).memory_bytes, 1048576);
	CHECK_INT(home_remove(root), 0);
}

TEST(a_group_inside_a_container_is_found_by_its_name_on_the_host)
{
	begin();
	put("/proc/self/cgroup", "4:memory:/docker/1f/slice/ddb\n0::/../..\n1:cpu:\n");
	put("/sys/fs/cgroup/memory/memory.limit_in_bytes", "4096000\n");
	put("/sys/fs/cgroup/memory/slice/ddb/memory.limit_in_bytes", "9223372036854771712\n");
	CHECK_INT(resources_of_cgroups(root).memory_bytes, 4096000);
	put("/sys/fs/cgroup/memory/slice/memory.limit_in_bytes", "2048000\n");
	CHECK_INT(resources_of_cgroups(root).memory_bytes, 2048000);
	CHECK_INT(home_remove(root), 0);
}

CHECK_MAIN(X(the_lowest_quota_of_a_group_and_its_ancestors_counts) X(version_1_has_a_quota_too) X(the_affinity_counts)
                   X(memory_has_the_lowest_limit_of_all_ancestors) X(a_group_inside_a_container_is_found_by_its_name_on_the_host))
