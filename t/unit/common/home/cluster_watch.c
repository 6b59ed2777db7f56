/* cluster_watch: notices a cluster file that is replaced or edited, and keeps the old contents while the new ones are wrong. */
#include "home/cluster_watch.h"

#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"
#include "check.h"
#include "said.h"

#define HEAD "format 5\ncluster 000102030405060708090a0b0c0d0e0f\nregion a\n"

static void count(void *arg)
{
	++*(int *)arg;
}

static void append(const char *path, const char *line)
{
	FILE *f = fopen(path, "a");

	fputs(line, f);
	fclose(f);
}

TEST(follows_the_file)
{
	char home[] = "/tmp/ddb-watch-XXXXXX", *path = mem_fmt("%s/cluster", mkdtemp(home));
	struct cluster_watch w;
	struct rlimit files;
	struct said said;
	uv_loop_t loop;
	int changes = 0;

	alarm(120);
	uv_loop_init(&loop);
	CHECK(!cluster_watch_open(&w, &loop, home, count, &changes));
	file_replace(path, BYTES_LIT(HEAD), 0);
	CHECK(cluster_watch_open(&w, &loop, home, count, &changes) && w.now.peers_n == 0);

	file_replace(path, BYTES_LIT(HEAD "peer b https://b\n"), 0);
	while (changes < 1)
		uv_run(&loop, UV_RUN_ONCE);
	CHECK(cluster_peer(&w.now, "b") != NULL);

	append(path, "peer c");
	do {
		said_begin(&said);
		uv_run(&loop, UV_RUN_ONCE);
		said_end(&said);
	} while (strstr(said.text, "line 5: peer takes") == NULL);
	CHECK(changes == 1 && w.now.peers_n == 1);

	append(path, " https://c\n");
	while (changes < 2)
		uv_run(&loop, UV_RUN_ONCE);
	CHECK_INT(w.now.peers_n, 2);

	file_replace(path, BYTES_LIT(HEAD), 0);
	getrlimit(RLIMIT_NOFILE, &files);
	setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 0, files.rlim_max });
	cluster_watch_look(&w);
	setrlimit(RLIMIT_NOFILE, &files);
	CHECK(w.now.peers_n == 2 && w.file.retry_ms > 0);
	w.file.retry_ms = 1; /* as if that time had come */
	cluster_watch_look(&w);
	CHECK_INT(w.now.peers_n, 0);

	cluster_watch_close(&w);
	uv_run(&loop, UV_RUN_DEFAULT);
	CHECK_INT(uv_loop_close(&loop), 0);
	unlink(path);
	rmdir(home);
	free(path);
}

CHECK_MAIN(X(follows_the_file))
