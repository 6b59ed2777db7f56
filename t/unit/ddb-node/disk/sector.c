/* sector: a failed read is damage only if it repeats, and other files can be read. */
#include "cmd/ddb-node/disk/sector.h"

#include "bad_sector.h"
#include "base/file.h"
#include "check.h"

#define FILE_BYTES (16 * SECTOR_BYTES)

static char dir[] = "/tmp/ddb-sector-XXXXXX", one[64], other[64];

static void remove_all(void)
{
	unlink(one);
	unlink(other);
	rmdir(dir);
}

static void begin(void)
{
	static const uint8_t data[FILE_BYTES] = { 1 };

	if (one[0] == '\0') {
		assert(mkdtemp(dir) != NULL);
		snprintf(one, sizeof one, "%s/one", dir);
		snprintf(other, sizeof other, "%s/other", dir);
		atexit(remove_all);
	}
	CHECK_INT(file_replace(one, (struct bytes){ data, sizeof data }, 0), 0);
	CHECK_INT(file_replace(other, (struct bytes){ data, sizeof data }, 0), 0);
}

TEST(an_error_that_repeats_on_one_file_is_damage)
{
	begin();
	bad_sector(one, 9 * SECTOR_BYTES, SECTOR_BYTES);
	errno = EBADMSG;
	CHECK_INT(sector_judge(one, 9 * SECTOR_BYTES - 1, 2), SECTOR_BAD);
	CHECK_INT(errno, EBADMSG);
	CHECK_INT(sector_judge(one, 0, SECTOR_WHOLE_FILE), SECTOR_BAD);
	CHECK_INT(sector_judge(one, 0, 9 * SECTOR_BYTES), SECTOR_READABLE);
	unlink(other);
	CHECK_INT(sector_judge(one, 0, SECTOR_WHOLE_FILE), SECTOR_BAD);
}

TEST(a_disk_that_fails_as_a_whole_is_no_damage)
{
	begin();
	bad_sector(one, 0, FILE_BYTES);
	CHECK_INT(sector_judge(one, 0, 1), SECTOR_BAD);
	bad_sector(other, 0, FILE_BYTES);
	CHECK_INT(sector_judge(one, 0, 1), SECTOR_UNKNOWN);
}

TEST(an_error_of_another_kind_is_no_damage)
{
	begin();
	CHECK_INT(sector_judge(dir, 0, 1), SECTOR_UNKNOWN);
}

CHECK_MAIN(X(an_error_that_repeats_on_one_file_is_damage) X(a_disk_that_fails_as_a_whole_is_no_damage)
           X(an_error_of_another_kind_is_no_damage))
