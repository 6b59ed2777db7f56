/* ddb-archive key: generates a key that encrypts all objects from now on. */
#include <libgen.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/spawn.h"
#include "cmd.h"
#include "config/config_archive.h"
#include "config/config_copy.h"
#include "format/archive.h"
#include "home/here.h"
#include "repo/encrypt.h"

#define SHARE_MS 120000

static bool is_in_home(const char *path, const char *home)
{
	char *copy = mem_str(path);
	struct stat dir, of_home;
	bool is = stat(dirname(copy), &dir) == 0 && stat(home, &of_home) == 0 && dir.st_dev == of_home.st_dev &&
	          dir.st_ino == of_home.st_ino;

	free(copy);
	return is;
}

/* The router writes the home's key file, too, while it holds this lock. */
static int add_key(const char *home, const char *path)
{
	struct cluster c = { 0 };
	struct buf why = { 0 };
	int lock = cluster_lock(home, &c), code = DDB_EXIT_IO;

	if (lock >= 0 && encrypt_add_key(is_in_home(path, home) ? home : NULL, path, &why) == 0)
		code = 0;
	if (why.n > 0)
		log_err("%.*s", BYTES_ARG(why));
	if (lock >= 0)
		close(lock);
	cluster_fini(&c);
	buf_fini(&why);
	return code;
}

/* Returns false if the other hosts should have got the key, and some may lack it. */
static bool share_key(const struct archive *a, const char *path)
{
	char *program = spawn_sibling("ddb");
	const char *const args[] = { program, "key", "adopt", "--archive", "--home", a->home, NULL };
	struct config_doc doc;
	bool travels = config_copy_load(a->home, &doc) && config_msg_keeps(&doc, CONFIG_PART_ARCHIVE), shared;
	int status;

	shared = travels &&
	         spawn_run(&(struct spawn_opts){ .args = args, .in = SPAWN_NULL }, SHARE_MS, NULL, &status) == 0 &&
	         status == 0;
	if (!shared)
		log_warn("the other hosts need the keys in %s, too; `ddb key adopt --archive` gives them to all", path);
	config_msg_fini(&doc);
	free(program);
	return shared || !travels;
}

/* Open the archive first, so that no key is generated for a repository that cannot be used. */
static int make_key(const struct archive_options *o, char **path, bool *incomplete)
{
	struct archive_options without = *o;
	struct archive a;
	int code;

	without.key_file = NULL;
	code = archive_open(&a, &without);
	if (code == 0) {
		*path = o->key_file != NULL ? mem_str(o->key_file) : mem_fmt("%s/" CONFIG_ARCHIVE_KEY_FILE, a.home);
		code = add_key(a.home, *path);
	}
	if (code == 0 && o->key_file == NULL && a.cluster.archive.url != NULL && here_lacks_some(a.home, &a.cluster))
		*incomplete = !share_key(&a, *path);
	archive_close(&a);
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
		buf_fmt(&line,
		        "key " KEYRING_ID
		        " is in %s; without this file the archive cannot be read: keep a copy elsewhere\n",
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
	bool incomplete = false;
	char *path = NULL;
	int code;

	opt_parse(&usage, argc, argv);
	code = make_key(&o, &path, &incomplete);
	if (code == 0)
		code = announce_key(&o, path);
	free(path);
	return code == 0 && incomplete ? DDB_EXIT_INCOMPLETE : code;
}
