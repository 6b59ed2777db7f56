/* cmd/ddb-router/audit/audit_writer.c: the routers of one home write to the same files at once. */
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "audit/audit_file.h"
#include "base/mem.h"
#include "base/wait.h"
#include "check.h"
#include "cmd/ddb-router/audit/audit_writer.h"

#define LINE "{\"kind\":\"some line of the audit log\"}\n"
#define WRITERS 3
#define ROUNDS 2000

/* Counts the lines of a file, which must all be whole, and removes it. */
static int take_lines(const char *dir, const char *name)
{
	char *path = mem_fmt("%s/%s", dir, name), line[128];
	FILE *f = fopen(path, "r");
	int n = 0;

	for (; f != NULL && fgets(line, sizeof line, f) != NULL; n++)
		CHECK_STR(line, LINE);
	if (f != NULL)
		fclose(f);
	unlink(path);
	free(path);
	return n;
}

TEST(several_writers_lose_no_line_and_tear_none)
{
	char home[] = "/tmp/ddb-audit-XXXXXX", *dir;
	struct audit_writer *w[WRITERS];

	CHECK(mkdtemp(home) != NULL);
	dir = mem_fmt("%s/log", home);
	CHECK(mkdir(dir, 0700) == 0);
	for (int i = 0; i < WRITERS; i++)
		w[i] = audit_writer_open(home);
	for (int round = 0; round < ROUNDS; round++)
		for (int i = 0; i < WRITERS; i++)
			audit_writer_put(w[i], round % 2 == 0 ? AUDIT_CHANGE : AUDIT_REFUSAL, BYTES_LIT(LINE));
	for (int i = 0; i < WRITERS; i++) {
		CHECK_INT(audit_writer_lost(w[i]), 0);
		CHECK(!audit_writer_follows_crash(w[i]));
		audit_writer_close(w[i]);
	}
	CHECK_INT(take_lines(dir, AUDIT_FILE_ALL), WRITERS * ROUNDS);
	CHECK_INT(take_lines(dir, AUDIT_FILE_CHANGES), WRITERS * ROUNDS / 2);
	for (int i = 1; i <= WRITERS; i++) {
		char *mark = mem_fmt(".audit-%d", i);

		CHECK_INT(take_lines(dir, mark), 0);
		free(mark);
	}
	CHECK(rmdir(dir) == 0 && rmdir(home) == 0);
	free(dir);
}

/* The writer says so on standard error, which is a file here. */
static bool has_complained(FILE *said)
{
	struct stat st;

	return fstat(fileno(said), &st) == 0 && st.st_size > 0;
}

TEST(lines_wait_for_a_descriptor)
{
	char home[] = "/tmp/ddb-audit-XXXXXX", *dir;
	struct wait patience = wait_begin(60000, WAIT_LOCAL);
	int error = dup(STDERR_FILENO);
	FILE *said = tmpfile();
	struct audit_writer *w;
	struct rlimit files;

	CHECK(mkdtemp(home) != NULL && getrlimit(RLIMIT_NOFILE, &files) == 0);
	dir = mem_fmt("%s/log", home);
	CHECK(mkdir(dir, 0700) == 0);
	w = audit_writer_open(home);
	dup2(fileno(said), STDERR_FILENO);
	setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 3, files.rlim_max });
	audit_writer_put(w, AUDIT_CHANGE, BYTES_LIT(LINE));
	while (!has_complained(said) && wait_more(&patience))
		;
	audit_writer_put(w, AUDIT_REFUSAL, BYTES_LIT(LINE));
	setrlimit(RLIMIT_NOFILE, &files);
	dup2(error, STDERR_FILENO);
	CHECK(has_complained(said) && !audit_writer_is_failing(w));
	audit_writer_close(w);
	CHECK_INT(take_lines(dir, AUDIT_FILE_ALL), 2);
	CHECK_INT(take_lines(dir, AUDIT_FILE_CHANGES), 1);
	take_lines(dir, ".audit-1");
	CHECK(rmdir(dir) == 0 && rmdir(home) == 0);
	fclose(said);
	close(error);
	free(dir);
}

CHECK_MAIN(X(several_writers_lose_no_line_and_tear_none) X(lines_wait_for_a_descriptor))
