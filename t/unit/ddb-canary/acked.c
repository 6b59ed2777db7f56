/* cmd/ddb-canary/acked.c: what a canary notes is what `ddb-canary check` reads, in this version and in later ones. */
#include "cmd/ddb-canary/acked.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "check.h"
#include "base/file.h"
#include "golden.h"
#include "base/mem.h"

static char home[] = "/tmp/acked.XXXXXX";

TEST(reads_the_golden_file)
{
	struct acked a;

	CHECK_INT(acked_read("t/golden/acked-v1.txt", &a), 0);
	CHECK_STR(a.table, "ddb-canary");
	CHECK_STR(a.zone, "paris");
	for (unsigned i = 0; i < ACKED_KEYS; i++)
		CHECK_INT(a.number[i], i % 3 > 0 ? 1798041600000000u + i : 0);
}

TEST(writes_the_golden_file)
{
	char *path = acked_path(home, "paris");
	int fd = acked_open(home, "ddb-canary", "paris");
	struct buf text = { 0 };

	CHECK(fd >= 0);
	for (unsigned i = 0; i < ACKED_KEYS; i++)
		CHECK(i % 3 == 0 || acked_write(fd, i, 1798041600000000u + i));
	close(fd);
	CHECK_INT(file_read(path, &text), 0);
	CHECK(golden_same("t/golden/acked-v1.txt", &text));
	buf_fini(&text);
	free(path);
}

TEST(goes_on_with_the_same_table_and_begins_anew_with_another)
{
	char *path = acked_path(home, "paris");
	struct acked a;

	close(acked_open(home, "ddb-canary", "paris"));
	CHECK_INT(acked_read(path, &a), 0);
	CHECK_INT(a.number[1], 1798041600000001u);
	close(acked_open(home, "other", "paris"));
	CHECK_INT(acked_read(path, &a), 0);
	CHECK_STR(a.table, "other");
	CHECK_INT(a.number[1], 0);
	unlink(path);
	free(path);
}

static void make_home(void)
{
	if (mkdtemp(home) == NULL)
		abort();
}

static void remove_home(void)
{
	char *dir = acked_path(home, NULL);

	rmdir(dir);
	rmdir(home);
	free(dir);
}

CHECK_MAIN(make_home(); X(reads_the_golden_file) X(writes_the_golden_file) X(goes_on_with_the_same_table_and_begins_anew_with_another) remove_home();)
