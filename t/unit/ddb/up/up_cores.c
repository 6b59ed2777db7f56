/* up_cores: the quotas of control groups, and what ddb up suggests. */
#include "cmd/ddb/up/up_cores.h"

#include <limits.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/file.h"
#include "check.h"
#include "cluster/home.h"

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
	CHECK_INT(up_cores_quota(root), UINT_MAX);
	put("/proc/self/cgroup", "0::/system.slice/ddb.service\n");
	put("/sys/fs/cgroup/system.slice/ddb.service/cpu.max", "max 100000\n");
	CHECK_INT(up_cores_quota(root), UINT_MAX);
	put("/sys/fs/cgroup/system.slice/ddb.service/cpu.max", "1600000 100000\n");
	CHECK_INT(up_cores_quota(root), 16);
	put("/sys/fs/cgroup/system.slice/cpu.max", "250000 100000\n");
	CHECK_INT(up_cores_quota(root), 3);
	put("/proc/self/cgroup", "0::/\n");
	put("/sys/fs/cgroup/cpu.max", "50000 100000\n");
	CHECK_INT(up_cores_count(root), 1);
	CHECK_INT(home_remove(root), 0);
}

TEST(version_1_has_a_quota_too)
{
	begin();
	put("/proc/self/cgroup", "5:cpuset:/other\n4:cpu,cpuacct:/docker/1f\nnonsense\n");
	put("/sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
	put("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
	CHECK_INT(up_cores_quota(root), UINT_MAX);
	put("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "400000\n");
	CHECK_INT(up_cores_quota(root), 4);
	CHECK_INT(home_remove(root), 0);
}

TEST(the_affinity_counts)
{
	cpu_set_t one;

	CPU_ZERO(&one);
	CPU_SET(sched_getcpu(), &one);
	CHECK_INT(sched_setaffinity(0, sizeof one, &one), 0);
	CHECK_INT(up_cores_count("/nowhere"), 1);
}

static const char *suggestion(unsigned cores, size_t zones, size_t nodes)
{
	static char text[128];
	struct buf b = { 0 };

	up_cores_suggest(cores, zones, nodes, &b);
	snprintf(text, sizeof text, "%.*s", BYTES_ARG(b));
	buf_fini(&b);
	return text;
}

TEST(only_a_large_machine_gets_a_suggestion)
{
	CHECK_STR(suggestion(7, 3, 3), "");
	CHECK_STR(suggestion(8, 3, 3), "  faster   to use all 8 cores, give --routers 3\n");
	CHECK_STR(suggestion(32, 3, 3), "  faster   to use all 32 cores, give --routers 12, and for a new home --nodes 2\n");
	CHECK_STR(suggestion(32, 3, 6), "  faster   to use all 32 cores, give --routers 12\n");
	CHECK_STR(suggestion(512, 1, 1), "  faster   to use all 512 cores, give --routers 64, and for a new home --nodes 16\n");
}

CHECK_MAIN(X(the_lowest_quota_of_a_group_and_its_ancestors_counts) X(version_1_has_a_quota_too) X(the_affinity_counts)
                   X(only_a_large_machine_gets_a_suggestion))
