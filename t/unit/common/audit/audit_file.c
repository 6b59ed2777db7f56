/* common/audit/audit_file.c: a line that a crash has torn is ended, and one that is being written is not. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "audit/audit_file.h"
#include "base/mem.h"
#include "check.h"

/* Appends a line to a file that ends in half a line, whose writer may still hold its lock. */
static void append_after_half_a_line(bool writer_lives, const char *wanted)
{
	char home[] = "/tmp/ddb-audit-XXXXXX", text[64] = "", *dir, *path;
	int fd;

	CHECK(mkdtemp(home) != NULL);
	dir = mem_fmt("%s/log", home);
	path = mem_fmt("%s/%s", dir, AUDIT_FILE_ALL);
	CHECK(mkdir(dir, 0700) == 0);
	fd = open(path, O_RDWR | O_CREAT, 0600);
	CHECK_INT(write(fd, "{\"half", 6), 6);
	if (writer_lives)
		CHECK(flock(fd, LOCK_SH) == 0);
	CHECK_INT(audit_file_append(home, AUDIT_FILE_ALL, BYTES_LIT("{}\n")), 0);
	CHECK_INT(pread(fd, text, sizeof text - 1, 0), strlen(wanted));
	CHECK_STR(text, wanted);
	CHECK(close(fd) == 0 && unlink(path) == 0 && rmdir(dir) == 0 && rmdir(home) == 0);
	free(path);
	free(dir);
}

TEST(a_torn_line_is_ended)
{
	append_after_half_a_line(false, "{\"half\n{}\n");
}

TEST(a_line_whose_writer_lives_gets_no_newline)
{
	append_after_half_a_line(true, "{\"half{}\n");
}

CHECK_MAIN(X(a_torn_line_is_ended) X(a_line_whose_writer_lives_gets_no_newline))
