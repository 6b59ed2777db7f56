#include "encrypt/encrypt_home.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/wait.h"
#include "crypto/key_list.h"
#include "encrypt/encrypt_files.h"
#include "home/here.h"
#include "home/home_secrets.h"
#include "settings/settings_archive.h"
#include "settings/settings_file.h"

#define LOCK_FILE "run/encrypt.lock"
#define LOCK_MS 30000

/* Frees why. */
static int report(bool ok, struct buf *why, int code)
{
	return log_unless(ok, why) ? 0 : code;
}

/* --- checking */

static bool has_key(const char *home, const struct encrypt_source *s, uint64_t key, const char *user, struct buf *why)
{
	if (key == KEYRING_NONE || key == KEYRING_UNKNOWN || key_tally_has(&s->keys, key))
		return true;
	buf_fmt(why, "%s is encrypted with the key " KEYRING_ID ", but ", user, key);
	if (s->keys.n == 0) {
		buf_fmt(why,
		        "%s/" HOST_KEYS_FILE
		        " is missing; restore it with `ddb up --encryption-key FILE` or --encryption-key-command",
		        home);
		return false;
	}
	host_keys_name_source(&s->at, why);
	buf_str(why, " does not contain that key; add its line there, or name the right key file or command");
	return false;
}

static bool has_all(const char *home, const struct encrypt_source *s, const struct key_tally *keys, const char *user,
                    struct buf *why)
{
	for (size_t i = 0; i < keys->n; i++)
		if (!has_key(home, s, keys->v[i].key, user, why))
			return false;
	return true;
}

/* home_secrets_check names the file, but it also takes keys from the home's old source, so it cannot decide. */
static bool secrets_have_keys(const char *home, const struct encrypt_source *s, const struct key_tally *secrets,
                              struct buf *why)
{
	char *user = mem_fmt("a secret of %s", home);
	struct buf lacking = { 0 };
	bool ok = has_all(home, s, secrets, user, &lacking);

	if (!ok && (!home_has(home, HOST_KEYS_FILE) || home_secrets_check(home, why)))
		buf_bytes(why, buf_view(&lacking));
	buf_fini(&lacking);
	free(user);
	return ok;
}

/* A start that has failed may have left HOME/encryption, and nothing that its key encrypts. */
static bool region_has_keys(const char *home, const struct encrypt_source *s, struct buf *why)
{
	struct encrypt_files f;
	bool ok;

	encrypt_files_read(home, &f);
	ok = !home_exists(home) || has_key(home, s, f.key, home, why);
	for (size_t i = 0; ok && i < f.nodes_n; i++)
		ok = f.nodes[i].removed || has_all(home, s, &f.nodes[i].keys, f.nodes[i].dir, why);
	ok = ok && secrets_have_keys(home, s, &f.secrets, why);
	encrypt_files_fini(&f);
	return ok;
}

static bool has_keys(const char *home, const struct encrypt_source *s, struct buf *why)
{
	struct home_regions all;
	bool ok = true;

	encrypt_files_regions(home, &all);
	for (size_t i = 0; ok && i < all.n; i++)
		ok = region_has_keys(all.v[i].home, s, why);
	home_region_fini(&all);
	return ok;
}

static bool fetch(const char *home, struct encrypt_source *s, struct buf *why)
{
	bool given = s->at.file != NULL || s->at.command != NULL;
	int found = given ? 1 : encrypt_files_source(home, &s->at, why);

	if (found <= 0)
		return found == 0;
	if (encrypt_source_fetch(s, why))
		return true;
	if (!given)
		buf_fmt(why,
		        "; %s is encrypted with the key " KEYRING_ID
		        ", so fix that, or give the key's new location with `ddb up --encryption-key` or `ddb encrypt "
		        "on --key-file`",
		        home, s->at.key);
	return false;
}

bool encrypt_home_would_start(const char *home, struct encrypt_source *s, struct buf *why)
{
	if (!fetch(home, s, why) || !has_keys(home, s, why))
		return false;
	if (s->keys.n > 0 || !settings_file_lacks_host_key(home))
		return true;
	buf_fmt(why, "%s: " SETTINGS_FILE_NO_HOST_KEY, home);
	return false;
}

/* A home that cannot be used fails later, with the message that it gets without encryption. */
static bool is_usable(const char *home)
{
	struct stat st;

	return home != NULL && stat(home, &st) == 0 && S_ISDIR(st.st_mode) && access(home, X_OK) == 0;
}

int encrypt_home_check(const char *home, const struct encrypt_source_opts *o, struct encrypt_source *out)
{
	bool given = encrypt_source_is_given(o);
	int code = given ? encrypt_source_choose(out, o, home) : 0;
	struct buf why = { 0 };
	bool ok;

	if (code != 0)
		return code;
	ok = is_usable(home) ? encrypt_home_would_start(home, out, &why) : !given || encrypt_source_fetch(out, &why);
	return report(ok && (!given || encrypt_source_is_repeatable(out, &why)), &why, DDB_EXIT_USAGE);
}

/* --- changing */

static int open_lock(const char *path, int *code)
{
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600), rc = -1;
	struct wait w = wait_begin(LOCK_MS, WAIT_LOCAL);

	while (fd >= 0 && (rc = flock(fd, LOCK_EX | LOCK_NB)) != 0 && errno == EWOULDBLOCK)
		if (!wait_more(&w)) {
			log_err("another command is changing the encryption keys of this home, and has locked %s; try "
			        "again later",
			        path);
			close(fd);
			*code = DDB_EXIT_BUSY;
			return -1;
		}
	*code = rc == 0 ? 0 : DDB_EXIT_IO;
	if (rc == 0)
		return fd;
	log_err("%s: %m", path);
	if (fd >= 0)
		close(fd);
	return -1;
}

int encrypt_home_lock(const char *home, int *code)
{
	char *first = home_region_first(home), *path = mem_fmt("%s/" LOCK_FILE, first);
	int fd = open_lock(path, code);

	free(path);
	free(first);
	return fd;
}

/* A key must outlive a power cut before any file needs it.  The volumes of secrets cannot be synced, and need not. */
static bool sync_key_file(const char *path)
{
	if ((file_sync(path) == 0 && file_sync_parent(path) == 0) || errno == EINVAL || errno == EROFS ||
	    errno == EACCES)
		return true;
	log_err("the key file %s cannot be synced: %m", path);
	return false;
}

static void warn_of_same_disk(const char *home, const char *file)
{
	struct stat ours, its;

	if (stat(home, &ours) == 0 && stat(file, &its) == 0 && ours.st_dev == its.st_dev)
		log_warn("the key file %s is on the same file system as the home, so whoever gets that disk can read "
		         "the data; see ddb-encryption(7)",
		         file);
}

static int save_source(const char *home, const struct host_keys_source *at, bool warns)
{
	struct host_keys_source old;
	struct buf unused = { 0 };
	bool same = host_keys_read_source(home, &old, &unused) == 1 && encrypt_source_is_same(&old, at);
	bool ok = (same && old.key == at->key) ||
	          ((at->file == NULL || sync_key_file(at->file)) && host_keys_save_source(home, at) == 0);

	if (ok && warns && !same && at->file != NULL)
		warn_of_same_disk(home, at->file);
	host_keys_source_fini(&old);
	buf_fini(&unused);
	return ok ? 0 : DDB_EXIT_IO;
}

static int adopt_in_region(const char *home, const struct encrypt_source *s, bool warns)
{
	struct cluster c = { 0 };
	int rc = cluster_load(home, &c), code = rc < 0 ? DDB_EXIT_USAGE : 0;

	if (rc == 1 || (rc == 0 && c.level >= FORMAT_LEVEL_ENCRYPTION))
		code = save_source(home, &s->at, warns);
	cluster_fini(&c);
	return code;
}

/* Another command may have made a key current since this one has fetched its keys. */
int encrypt_home_adopt(const char *home, const struct encrypt_source *s)
{
	int code, lock = encrypt_home_lock(home, &code);
	char *first = home_region_first(home);
	struct home_regions all;
	struct buf why = { 0 };

	encrypt_files_regions(home, &all);
	if (code == 0)
		code = report(has_keys(home, s, &why), &why, DDB_EXIT_USAGE);
	for (size_t i = 0; code == 0 && i < all.n; i++)
		code = adopt_in_region(all.v[i].home, s, i == 0);
	if (code == 0 && !home_exists(home) && home_has_regions(first))
		code = save_source(home, &s->at, false); /* a region is listed only once it has a cluster file */
	home_region_fini(&all);
	free(first);
	if (lock >= 0)
		close(lock);
	return code;
}

int encrypt_home_rewrite_secrets(const char *home)
{
	int code, lock = encrypt_home_lock(home, &code);
	struct home_regions all;
	struct buf why = { 0 };

	encrypt_files_regions(home, &all);
	for (size_t i = 0; code == 0 && i < all.n; i++)
		code = report(home_secrets_encrypt(all.v[i].home, &why), &why, DDB_EXIT_IO);
	home_region_fini(&all);
	if (lock >= 0)
		close(lock);
	return code;
}

/* --- the archive's key */

void encrypt_home_tell_archive_key(const char *home)
{
	char *option = home_option(home);
	struct cluster c = { 0 };
	bool has_kit = cluster_load(home, &c) == 0 && (c.hosts_n > 0 || c.archive.url != NULL);

	log_warn("the archive now has its own encryption key, without which no backup can be read; keep a copy of what "
	         "`ddb %s%s` prints%s",
	         has_kit ? "kit save -" : "encrypt cat " SETTINGS_ARCHIVE_KEY_FILE, option,
	         has_kit && c.archive.url == NULL ? " once the archive is set" : "");
	cluster_fini(&c);
	free(option);
}

static int add_archive_key(const char *home)
{
	struct buf list = { 0 }, why = { 0 };
	int code;

	key_list_generate(&list);
	code = report(settings_archive_take_keys(home, buf_view(&list), &why), &why, DDB_EXIT_IO);
	text_forget(&list);
	if (code == 0)
		encrypt_home_tell_archive_key(home);
	return code;
}

/* Once the switch is on, a missing file was lost, and a new key would only hide that. */
int encrypt_home_make_archive_key(const char *home)
{
	struct cluster c = { 0 };
	int lock, code = 0;

	if (!home_has(home, HOST_KEYS_FILE) || settings_file_is_on(home, SETTING_ENCRYPTION))
		return 0;
	lock = cluster_lock(home, &c); /* as all writers of the file do */
	if (lock < 0)
		return DDB_EXIT_IO;
	if (!home_has(home, SETTINGS_ARCHIVE_KEY_FILE) && !here_lacks_some(home, &c))
		code = add_archive_key(home);
	close(lock);
	cluster_fini(&c);
	return code;
}
