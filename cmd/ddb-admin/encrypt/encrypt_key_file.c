#include "encrypt/encrypt_key_file.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "crypto/key_list.h"
#include "encrypt/encrypt_files.h"
#include "encrypt/encrypt_source.h"
#include "os/privilege.h"
#include "os/secret.h"

struct edit {
	struct file_writer w; /* it holds the lock against a second edit */
	struct buf old, next; /* key lists */
};

static int fail(const char *path)
{
	bool busy = errno == EWOULDBLOCK;

	log_err("the key file %s cannot be written: %s", path,
	        busy ? "another command is changing it" : strerror(errno));
	return busy ? DDB_EXIT_BUSY : DDB_EXIT_IO;
}

/* An empty file, as mktemp makes it, has no keys yet. */
static int read_keys(struct edit *e, const char *path, const struct stat *st)
{
	struct host_keys_source at = { .file = mem_str(path) };
	struct buf why = { 0 };
	bool ok = (S_ISREG(st->st_mode) && st->st_size == 0) || host_keys_fetch(&at, &e->old, &why);

	if (!ok)
		log_err("%.*s; the key file was not changed", BYTES_ARG(why));
	host_keys_source_fini(&at);
	buf_fini(&why);
	return ok ? 0 : DDB_EXIT_USAGE;
}

static int begin(struct edit *e, const char *path)
{
	struct stat st;
	int code;

	*e = (struct edit){ .w.fd = -1 };
	host_keys_forbid_core();
	if (stat(path, &st) == 0 && !S_ISREG(st.st_mode))
		return read_keys(e, path, &st);
	if (file_begin(&e->w, path, FILE_DURABLE | FILE_OUTPUT) != 0)
		return fail(path);
	if (stat(path, &st) != 0)
		return errno == ENOENT && fchmod(e->w.fd, 0600) == 0 ? 0 : fail(path);
	code = read_keys(e, path, &st);
	if (code == 0 &&
	    (fchown(e->w.fd, st.st_uid, st.st_gid) != 0 || (st.st_size == 0 && fchmod(e->w.fd, 0600) != 0)))
		code = fail(path);
	return code;
}

/* Writes e->next if code is 0. */
static int end(struct edit *e, const char *path, int code)
{
	if (code == 0 && (file_write_all(e->w.fd, buf_view(&e->next)) != 0 || file_commit(&e->w) != 0))
		code = fail(path);
	file_abort(&e->w);
	text_forget(&e->old);
	text_forget(&e->next);
	return code;
}

/* A link is followed, so that the file changes and the link stays.  To be freed; NULL with errno. */
static char *resolve(const char *file)
{
	char *real = realpath(file, NULL), *trimmed, *parent, dir[PATH_MAX];
	struct stat st;

	if (real != NULL || errno != ENOENT || file[0] == '\0' || lstat(file, &st) == 0)
		return real;
	trimmed = mem_str(file);
	for (size_t n = strlen(trimmed); n > 1 && trimmed[n - 1] == '/'; n--)
		trimmed[n - 1] = '\0';
	parent = file_dir_of(trimmed);
	if (realpath(parent, dir) != NULL)
		real = mem_fmt("%s/%s", strcmp(dir, "/") == 0 ? "" : dir, file_name_of(trimmed));
	free(parent);
	free(trimmed);
	return real;
}

/* A new file is for the daemons, so it goes to their user. */
static int add_at(const char *path, uid_t user, uint64_t *key, size_t *kept)
{
	struct edit e;
	int code = begin(&e, path);

	if (code == 0 && e.old.n == 0 && user != geteuid() && fchown(e.w.fd, user, (gid_t)-1) != 0)
		code = fail(path);
	key_list_generate(&e.next);
	*key = host_keys_hold(buf_view(&e.next));
	*kept = e.old.n / KEY_LIST_LINE_BYTES;
	if (code == 0 && !key_list_add(&e.next, buf_view(&e.old))) {
		log_err("the key file %s has %d keys, which is the limit; `ddb encrypt drop-key` removes an old one",
		        path, KEY_LIST_KEYS_MAX);
		code = DDB_EXIT_USAGE;
	}
	return end(&e, path, code);
}

/* The next step of a rotation is to copy the file over the last copy, which may be the only one that has the key. */
static int check_has_current(const char *path, const char *home)
{
	struct encrypt_source s = { 0 };
	struct buf unused = { 0 };
	bool encrypts = home != NULL && home_exists(home) && encrypt_files_source(home, &s.at, &unused) == 1;
	bool ours = encrypts && s.at.file != NULL && secret_leads_to(s.at.file, path);
	uint64_t current = s.at.key;
	bool ok = !ours || (encrypt_source_fetch(&s, &unused) && key_tally_has(&s.keys, current));

	if (!ok)
		log_err("%s is encrypted with the key " KEYRING_ID
		        ", which its key file %s does not contain, so no key was created; restore the file from your "
		        "copy first",
		        home, current, path);
	encrypt_source_fini(&s);
	buf_fini(&unused);
	return ok ? 0 : DDB_EXIT_USAGE;
}

int encrypt_key_file_add(const char *file, const char *home, uint64_t *key, size_t *kept)
{
	uid_t user = geteuid();
	struct privilege turn = privilege_for_file(file);
	char *path = resolve(file);
	int code;

	privilege_end(&turn);
	code = path != NULL ? encrypt_source_check_place(path, home) : DDB_EXIT_USAGE;
	if (path == NULL)
		log_err("the key file %s cannot be created: %m", file);
	if (code == 0)
		code = check_has_current(path, home);
	turn = privilege_for_file(file);
	if (code == 0)
		code = add_at(path, user, key, kept);
	privilege_end(&turn);
	free(path);
	return code;
}

static int drop_at(const char *path, uint64_t key)
{
	struct edit e;
	int code = begin(&e, path);

	for (size_t at = 0; code == 0 && at < e.old.n; at += KEY_LIST_LINE_BYTES) {
		struct bytes line = { e.old.p + at, KEY_LIST_LINE_BYTES };

		if (at == 0 || host_keys_hold(line) != key)
			key_list_add(&e.next, line);
	}
	if (code == 0 && e.next.n == e.old.n) {
		log_err("the key file %s was changed while this command ran; see `ddb encrypt status`, and try again",
		        path);
		code = DDB_EXIT_BUSY;
	}
	return end(&e, path, code);
}

/* The home names the file, so root helps only with one that is meant for the home's owner. */
int encrypt_key_file_drop(const char *file, uint64_t key)
{
	char *path = resolve(file);
	struct stat st;
	bool is_ours = path != NULL && stat(path, &st) == 0 && (st.st_uid == geteuid() || st.st_gid == getegid());
	struct privilege turn = privilege_for_file(is_ours ? path : NULL);
	int code = path != NULL ? drop_at(path, key) : fail(file);

	privilege_end(&turn);
	free(path);
	return code;
}
