#include "home/home_secrets.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"
#include "crypto/host_keys.h"
#include "crypto/sealed_file.h"
#include "home/home_rescue.h"

static const char *const directories[] = {
	"tls",       "settings.d",       "scrub",           "scrub/findings",      "scrub/resolved",
	HOME_RESCUE, HOME_RESCUE "/tls", "before-rescue-*", "before-rescue-*/tls", "archive-state",
};

static const char *const secrets[] = {
	"credentials*",
	"access.key*",
	"archive.key*",
	"archive-state/commit-*",
	"archive-state/pages-*",
	"archive-state/index-*", /* of agents up to format level 10 */
	"tls/host.pem*",
	"tls/ca-key.pem*",
	"settings.d/root-keys*",
	"settings.d/key-of-*",
	"scrub/state*",
	"scrub/salt*",
	"scrub/*/*.json*",
	HOME_RESCUE "/tls/host.pem*",
	HOME_RESCUE "/tls/ca-key.pem*",
	HOME_RESCUE "/report.*",
	"before-rescue-*/report.*",
	"before-rescue-*/tls/host.pem*",
	"before-rescue-*/tls/ca-key.pem*",
};

/* --- finding them */

struct secret {
	const char *path;
	bool temporary; /* it is being written, or its writer has crashed */
	uint64_t key, bytes;
};

struct walk {
	const char *home;
	bool (*visit)(const struct walk *w, const struct secret *s, struct buf *why);
	uint64_t current;        /* for encrypt_one */
	struct key_tally *tally; /* for count_one */
	bool outside;            /* it is in a directory that a link leads to */
	struct buf failure;      /* the first */
};

static bool matches(const char *name, const char *const *patterns, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (fnmatch(patterns[i], name, FNM_PATHNAME) == 0)
			return true;
	return false;
}

static void note_errno(struct walk *w, const char *path)
{
	if (errno != ENOENT && w->failure.n == 0)
		buf_fmt(&w->failure, "%s: %s", path, strerror(errno));
}

static void visit_file(struct walk *w, const char *path, const struct stat *st)
{
	struct secret s = { path, fnmatch("*" FILE_TEMPORARY, path, 0) == 0, KEYRING_NONE, (uint64_t)st->st_size };
	struct buf why = { 0 };

	if (sealed_file_key_at(AT_FDCWD, path, &s.key) != 0 && (!w->outside || s.key != KEYRING_NONE) &&
	    !w->visit(w, &s, &why) && w->failure.n == 0)
		buf_bytes(&w->failure, buf_view(&why));
	buf_fini(&why);
}

/* prefix: the directory's name in the home and a slash; empty for the home itself. */
static void visit_directory(struct walk *w, const char *prefix)
{
	char *dir = mem_fmt("%s/%s", w->home, prefix);
	DIR *d = opendir(dir);

	if (d == NULL)
		note_errno(w, dir);
	for (const struct dirent *e; d != NULL && (e = readdir(d)) != NULL;) {
		char *path = mem_fmt("%s%s", dir, e->d_name), *name = path + strlen(w->home) + 1;
		struct stat st;

		if (matches(name, secrets, ARRAY_LEN(secrets))) {
			if (lstat(path, &st) != 0)
				note_errno(w, path);
			else if (S_ISREG(st.st_mode))
				visit_file(w, path, &st);
		} else if (matches(name, directories, ARRAY_LEN(directories)) && stat(path, &st) == 0 &&
		           S_ISDIR(st.st_mode)) {
			char *below = mem_fmt("%s/", name);
			bool outside = w->outside;

			w->outside |= lstat(path, &st) == 0 && S_ISLNK(st.st_mode);
			visit_directory(w, below);
			w->outside = outside;
			free(below);
		}
		free(path);
	}
	if (d != NULL)
		closedir(d);
	free(dir);
}

/* `ddb up --credentials FILE` makes a link to a file of any name. */
static void visit_linked_credentials(struct walk *w)
{
	char *link = mem_fmt("%s/credentials", w->home), *target = realpath(link, NULL);
	char *home = realpath(w->home, NULL);
	size_t n = home != NULL ? strlen(home) : 0;
	struct stat st;

	if (target != NULL && home != NULL && strncmp(target, home, n) == 0 && target[n] == '/' &&
	    !matches(target + n + 1, secrets, ARRAY_LEN(secrets)) && lstat(target, &st) == 0 && S_ISREG(st.st_mode))
		visit_file(w, target, &st);
	free(home);
	free(target);
	free(link);
}

/* why may be NULL. */
static bool walk(struct walk w, struct buf *why)
{
	bool ok;

	visit_directory(&w, "");
	visit_linked_credentials(&w);
	ok = w.failure.n == 0;
	if (why != NULL)
		buf_bytes(why, buf_view(&w.failure));
	buf_fini(&w.failure);
	return ok;
}

/* --- what is done with them */

bool home_secrets_put(const char *home, const char *name, struct bytes contents)
{
	char *path = mem_fmt("%s/%s", home, name);
	bool ok = sealed_file_replace(home, path, contents, FILE_DURABLE | FILE_SECRET) == 0;

	free(path);
	return ok;
}

static bool encrypt_one(const struct walk *w, const struct secret *s, struct buf *why)
{
	char *path = mem_copy(s->path, strlen(s->path) - (s->temporary ? strlen(FILE_TEMPORARY) : 0));
	bool ok = (!s->temporary && s->key == w->current) || sealed_file_renew(w->home, path, why);

	free(path);
	return ok;
}

bool home_secrets_encrypt(const char *home, struct buf *why)
{
	struct walk w = { .home = home, .visit = encrypt_one };

	return host_keys_current(home, &w.current, why) && (w.current == KEYRING_NONE || walk(w, why));
}

bool home_secrets_need(const char *home, const char *name, struct buf *why)
{
	char *path = mem_fmt("%s/%s", home, name);
	uint64_t key;
	bool ok = sealed_file_key_at(AT_FDCWD, path, &key) == 0 || key == KEYRING_UNKNOWN ||
	          host_keys_need(path, key, why);

	free(path);
	return ok;
}

/* After a failure a key command would only fail again, and may take long for that. */
static bool check_one(const struct walk *w, const struct secret *s, struct buf *why)
{
	return s->temporary || s->key == KEYRING_UNKNOWN || w->failure.n > 0 || host_keys_need(s->path, s->key, why);
}

bool home_secrets_check(const char *home, struct buf *why)
{
	return walk((struct walk){ .home = home, .visit = check_one }, why);
}

static bool count_one(const struct walk *w, const struct secret *s, struct buf *why)
{
	(void)why;
	if (s->bytes > 0)
		key_tally_add(w->tally, s->key, s->bytes);
	return true;
}

void home_secrets_tally(const char *home, struct key_tally *out)
{
	if (!walk((struct walk){ .home = home, .visit = count_one, .tally = out }, NULL))
		key_tally_add(out, KEYRING_UNKNOWN, 1);
}
