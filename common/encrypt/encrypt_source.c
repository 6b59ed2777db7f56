#include "encrypt/encrypt_source.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "crypto/key_list.h"
#include "home/home.h"
#include "os/secret.h"

#define COMMAND_BYTES_MAX 8192
#define DEPTH_MAX 8 /* of the search for a hard link */
#define OUTSIDE "so every copy of that home would have the key; keep the key file outside"

/* --- the place of a key file */

static bool is_same_file(const struct stat *a, const struct stat *b)
{
	return a->st_dev == b->st_dev && a->st_ino == b->st_ino;
}

static bool is_home(const char *dir, const char *home)
{
	struct stat its, ours;

	if (stat(dir, &its) != 0)
		return false;
	return (home != NULL && stat(home, &ours) == 0 && is_same_file(&its, &ours)) ||
	       (home_exists(dir) && home_has(dir, "run") && home_has(dir, "log"));
}

/* The path of a hard link to the file in dir or below, to be freed; or NULL. */
static char *find_link(const char *dir, const struct stat *file, unsigned depth)
{
	DIR *d = depth < DEPTH_MAX ? opendir(dir) : NULL;
	char *found = NULL;

	for (const struct dirent *e; d != NULL && found == NULL && (e = readdir(d)) != NULL;) {
		char *path = mem_fmt("%s/%s", dir, e->d_name);
		struct stat st;

		if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0 && lstat(path, &st) == 0)
			found = S_ISDIR(st.st_mode)       ? find_link(path, file, depth + 1)
			        : is_same_file(&st, file) ? mem_str(path)
			                                  : NULL;
		free(path);
	}
	if (d != NULL)
		closedir(d);
	return found;
}

int encrypt_source_check_place(const char *path, const char *home)
{
	char *dir = mem_str(path), *link = NULL;
	bool inside = false;
	struct stat st;

	for (char *slash; !inside && (slash = strrchr(dir, '/')) != NULL;) {
		*slash = '\0';
		inside = is_home(dir, home);
	}
	if (inside)
		log_err("the key file %s is inside the home %s, " OUTSIDE, path, dir);
	else if (home != NULL && stat(path, &st) == 0 && st.st_nlink > 1 && (link = find_link(home, &st, 0)) != NULL)
		log_err("the key file %s has a hard link in the home, %s, " OUTSIDE, path, link);
	inside |= link != NULL;
	free(link);
	free(dir);
	return inside ? DDB_EXIT_USAGE : 0;
}

/* --- options */

bool encrypt_source_is_given(const struct encrypt_source_opts *o)
{
	return o->file != NULL || o->command != NULL;
}

static int choose_file(struct encrypt_source *s, const char *file, const char *home)
{
	char path[PATH_MAX], real[PATH_MAX];

	if (secret_path(file, path) == NULL || realpath(path, real) == NULL) {
		log_err("the key file %s cannot be read: %m%s", file,
		        errno == ENOENT && home != NULL && !home_has(home, HOST_KEYS_FILE)
		                ? "; `ddb encrypt new-key FILE` creates one"
		                : "");
		return DDB_EXIT_USAGE;
	}
	if (strpbrk(path, "\r\n") != NULL || text_trim(bytes_str(path)).n != strlen(path)) {
		log_err("the path of the key file %s has a line break, or ends with a blank; rename the file", path);
		return DDB_EXIT_USAGE;
	}
	s->at.file = mem_str(path);
	return encrypt_source_check_place(real, home);
}

static int choose_command(struct encrypt_source *s, const char *command)
{
	struct bytes line = text_trim(bytes_str(command));

	if (line.n == 0 || line.n > COMMAND_BYTES_MAX || strpbrk(command, "\r\n") != NULL) {
		log_err("a key command is one line of 1 to %d bytes; put a longer one into a script",
		        COMMAND_BYTES_MAX);
		return DDB_EXIT_USAGE;
	}
	s->at.command = mem_copy(line.p, line.n);
	return 0;
}

int encrypt_source_choose(struct encrypt_source *s, const struct encrypt_source_opts *o, const char *home)
{
	if (o->file != NULL && o->command != NULL) {
		log_err("give a key file or a key command, not both");
		return DDB_EXIT_USAGE;
	}
	return o->file != NULL ? choose_file(s, o->file, home) : choose_command(s, o->command);
}

/* --- keys */

/* Daemons have another working directory, so a command that depends on ours must fail now. */
static bool fetch_from_root(const struct host_keys_source *at, struct buf *list, struct buf *why)
{
	int cwd = at->command != NULL ? open(".", O_PATH | O_CLOEXEC) : -1;
	bool moved = cwd >= 0 && chdir("/") == 0, ok = host_keys_fetch(at, list, why);

	if (!ok && at->command != NULL && at->command[0] != '/' &&
	    strcspn(at->command, "/") < strcspn(at->command, " \t"))
		buf_str(why, " (it runs in /, so its path must be absolute)");
	if (moved && fchdir(cwd) != 0)
		log_warn("the current directory: %m");
	if (cwd >= 0)
		close(cwd);
	return ok;
}

/* Each daemon runs the command by itself.  One that makes up its keys would leave the home with one that nobody has. */
bool encrypt_source_is_repeatable(const struct encrypt_source *s, struct buf *why)
{
	struct buf list = { 0 };
	bool ok = s->at.command == NULL || fetch_from_root(&s->at, &list, why);

	if (ok && s->at.command != NULL && host_keys_hold(buf_view(&list)) != s->at.key) {
		buf_fmt(why,
		        "the key command `%.200s` prints a different key each time; it must print keys that are stored "
		        "somewhere",
		        s->at.command);
		ok = false;
	}
	text_forget(&list);
	return ok;
}

bool encrypt_source_fetch(struct encrypt_source *s, struct buf *why)
{
	struct buf list = { 0 };
	bool ok = fetch_from_root(&s->at, &list, why);
	uint8_t key[CIPHER_KEY_BYTES];

	for (struct bytes rest = buf_view(&list); ok && key_list_next(&rest, key);)
		key_tally_add(&s->keys, keyring_add(key), 0);
	if (ok)
		s->at.key = s->keys.v[0].key;
	explicit_bzero(key, sizeof key);
	text_forget(&list);
	return ok;
}

void encrypt_source_fini(struct encrypt_source *s)
{
	host_keys_source_fini(&s->at);
	key_tally_fini(&s->keys);
}

bool encrypt_source_is_same(const struct host_keys_source *a, const struct host_keys_source *b)
{
	if (a->file != NULL && b->file != NULL)
		return strcmp(a->file, b->file) == 0;
	return a->command != NULL && b->command != NULL && strcmp(a->command, b->command) == 0;
}
