/* ddb-archive key: generates a key that encrypts all objects from now on. */
#include <stdlib.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "cmd.h"
#include "format/archive.h"
#include "repo/encrypt.h"

/* Open the archive first, so that no key is generated for a repository that cannot be used. */
static int make_key(const struct archive_options *o, char **path)
{
	struct archive_options without = *o;
	struct buf why = { 0 };
	struct archive a;
	int code;

	without.key_file = NULL;
	code = archive_open(&a, &without);
	if (code == 0) {
		*path = o->key_file != NULL ? mem_str(o->key_file) : mem_fmt("%s/" ARCHIVE_KEY, a.home);
		if (encrypt_add_key(*path, &why) != 0) {
			if (why.n > 0)
				log_err("%.*s", BYTES_ARG(why));
			code = DDB_EXIT_IO;
		}
	}
	archive_close(&a);
	buf_fini(&why);
	return code;
}

/* Announce the key in the repository, so that processes without it stop writing plaintext. */
static int announce_key(const struct archive_options *o, const char *path)
{
	struct archive_options with = *o;
	struct buf line = { 0 };
	enum repo_result r;
	struct archive a;
	int code;

	with.key_file = path;
	code = archive_open(&a, &with);
	if (code == 0) {
		r = repo_announce_key(a.repo);
		code = r == REPO_OK ? 0 : archive_failed(&a, "key", r);
	}
	if (code == 0) {
		buf_fmt(&line, "key %s is in %s; without this file the archive cannot be read: keep a copy elsewhere\n",
		        repo_key(a.repo), path);
		code = o->quiet ? 0 : out_write(buf_view(&line));
	}
	archive_close(&a);
	buf_fini(&line);
	return code;
}

int cmd_key(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	const struct opt opts[] = { ARCHIVE_OPTS(o), OPT_END };
	const struct opt_usage usage = {
		.program = "ddb-archive key",
		.what = "generate a key that encrypts all new objects",
		.opts = opts,
	};
	char *path = NULL;
	int code;

	opt_parse(&usage, argc, argv);
	code = make_key(&o, &path);
	if (code == 0)
		code = announce_key(&o, path);
	free(path);
	return code;
}
