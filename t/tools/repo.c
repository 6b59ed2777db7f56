/*
 * repo: objects of a repository (cmd/ddb-archive/repo), for tests.
 * usage: repo [--endpoint URL] [--profile P] [--role KIND] [--region R] [--cacert FILE] [--path-style] [--turns FILE] [--bytes-per-s N]
 *             [--notes DIR] [--retry TIME] URL COMMAND
 *   put NAME...                     each with what stdin holds; says "put NAME" after each
 *   get NAME | delete NAME | discard NAME | probe
 *   part NAME FROM N                N bytes of it
 *   list [PREFIX [AFTER]]           a line each: bytes and name
 *   first PREFIX N                  the first N such lines in the storage's own order, with "cold" after a cold object
 *   folders PREFIX                  a line for each folder
 *   add NAME...                     put, with REPO_UNIQUE
 * Exits 0, or with the number of the first other repo_result after telling why.  DDB_FAULT arms faults.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/ddb-archive/repo/repo.h"
#include "base/fault.h"
#include "base/log.h"
#include "base/opt.h"

static struct repo_options o;

static const struct opt opts[] = {
	OPT_STR(0, "endpoint", "URL", "of the server", &o.endpoint),
	OPT_STR(0, "profile", "NAME", "whose key to use", &o.profile),
	OPT_STR(0, "role", "KIND", "the key is that of a role: web-identity, container or instance", &o.role),
	OPT_STR(0, "region", "REGION", "of the bucket", &o.region),
	OPT_STR(0, "cacert", "FILE", "who signs the server's certificate", &o.cacert),
	OPT_FLAG(0, "path-style", "the bucket is in the path, not in the host name", &o.path_style),
	OPT_STR(0, "turns", "FILE", "with which writers take turns, if they must", &o.write_lock),
	OPT_STR(0, "notes", "DIR", "where the test of the server is remembered", &o.notes),
	OPT_SIZE(0, "bytes-per-s", "N", "no faster", &o.bytes_per_s, 1, UINT64_MAX),
	OPT_MS(0, "retry", "TIME", "how long to try again", &o.retry_ms, 1, 600000),
	OPT_END
};
static const struct opt_usage usage = {
	.program = "repo",
	.operands = "URL COMMAND [NAME...]",
	.what = "use a repository",
	.opts = opts,
	.operands_min = 2,
	.operands_max = -1,
};

static void read_stdin(struct buf *b)
{
	ssize_t n;

	do {
		uint8_t *p = buf_room(b, 65536);

		n = p != NULL ? read(0, p, 65536) : 0;
		b->n += n > 0 ? (size_t)n : 0;
	} while (n > 0);
}

static enum repo_result put(struct repo *r, char **names, int n, enum repo_put_mode mode)
{
	struct buf b = { 0 };
	enum repo_result result = REPO_OK;

	read_stdin(&b);
	for (int i = 0; i < n && result == REPO_OK; i++) {
		result = mode == REPO_UNIQUE ? repo_put_stored(r, names[i], buf_view(&b), mode) : repo_put(r, names[i], buf_view(&b));
		if (result == REPO_OK) {
			printf("put %s\n", names[i]);
			fflush(stdout);
		}
	}
	buf_fini(&b);
	return result;
}

static enum repo_result get(struct repo *r, const char *name, const char *from, const char *n)
{
	struct buf b = { 0 };
	enum repo_result result = n == NULL ? repo_get(r, name, &b) : repo_get_part(r, name, strtoull(from, NULL, 10), strtoull(n, NULL, 10), &b);

	if (b.n > 0)
		fwrite(b.p, 1, b.n, stdout);
	buf_fini(&b);
	return result;
}

static bool print(void *arg, const char *name, uint64_t bytes)
{
	(void)arg;
	printf("%llu %s\n", (unsigned long long)bytes, name);
	return true;
}

static bool print_folder(void *arg, const char *name, uint64_t bytes)
{
	(void)arg, (void)bytes;
	puts(name);
	return true;
}

struct some {
	struct repo *r;
	int left;
};

static bool print_some(void *arg, const char *name, uint64_t bytes)
{
	struct some *s = arg;

	printf("%llu %s%s\n", (unsigned long long)bytes, name, repo_last_is_cold(s->r) ? " cold" : "");
	return --s->left > 0;
}

int main(int argc, char **argv)
{
	int i = opt_parse(&usage, argc, argv), n = argc - i - 2;
	const char *command = argv[i + 1], *kept, *note = NULL;
	char **names = argv + i + 2;
	enum repo_result result = REPO_FAILED;
	struct buf why = { 0 };
	struct repo *r;

	log_open_tool("repo");
	if (fault_arm(getenv("DDB_FAULT")) != 0)
		return 99;
	o.url = argv[i];
	r = repo_open(&o, &why);
	if (r == NULL) {
		log_err("%.*s", (int)why.n, (const char *)why.p);
		return 99;
	}
	if (strcmp(command, "put") == 0 && n > 0)
		result = put(r, names, n, REPO_IF_ABSENT);
	else if (strcmp(command, "add") == 0 && n > 0)
		result = put(r, names, n, REPO_UNIQUE);
	else if (strcmp(command, "first") == 0 && n == 2)
		result = repo_list_first(r, names[0], (size_t)atoi(names[1]), print_some, &(struct some){ r, atoi(names[1]) });
	else if (strcmp(command, "folders") == 0 && n == 1)
		result = repo_list_folders(r, names[0], print_folder, NULL);
	else if (strcmp(command, "get") == 0 && n == 1)
		result = get(r, names[0], NULL, NULL);
	else if (strcmp(command, "part") == 0 && n == 3)
		result = get(r, names[0], names[1], names[2]);
	else if (strcmp(command, "delete") == 0 && n == 1)
		result = repo_delete(r, names[0]);
	else if (strcmp(command, "discard") == 0 && n == 1)
		result = repo_discard(r, names[0]);
	else if (strcmp(command, "probe") == 0 && n == 0)
		result = repo_probe(r, REPO_PROBE_RULES, &note);
	else if (strcmp(command, "list") == 0 && n <= 2)
		result = repo_list(r, n > 0 ? names[0] : "", n > 1 ? names[1] : NULL, print, NULL);
	else
		opt_fail(&usage, "there is no such command, or not with so many names: %s", command);
	if (result != REPO_OK)
		log_err("%s", repo_why(r));
	if (note != NULL)
		log_warn("%s", note);
	if (repo_kept(r, &kept) > 0)
		log_warn("versions stay: %s", kept);
	repo_close(r);
	return (int)result;
}
