#include "settings/copy/settings_copy.h"

#include <dirent.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "calls/rpc_admin.h"
#include "crypto/sealed_file.h"
#include "home/here.h"
#include "home/home.h"
#include "home/home_secrets.h"
#include "proto/format_level.h"
#include "settings/settings_archive.h"
#include "settings/settings_file.h"
#include "settings/settings_lines.h"

#define PURPOSE "settings" /* of the derived key */
#define ANSWER_MS 1000

struct applying {
	const char *home;
	struct settings_doc doc;
	struct buf *problem;
};

static void fail(struct applying *a, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

static void fail(struct applying *a, const char *fmt, ...)
{
	va_list ap;
	char *text;

	va_start(ap, fmt);
	text = mem_vfmt(fmt, ap);
	va_end(ap);
	if (a->problem->n == 0)
		buf_str(a->problem, text);
	free(text);
}

void settings_copy_seal(const struct access_seal *seal, const char *name, struct bytes plain, struct buf *out)
{
	struct access_seal s;

	access_seal_derive(seal, PURPOSE, &s);
	access_seal_put(&s, bytes_str(name), plain, out);
	access_seal_wipe(&s);
}

bool settings_copy_unseal(const struct access_seal *seal, const char *name, struct bytes sealed, struct buf *out)
{
	struct access_seal s;
	bool ok;

	access_seal_derive(seal, PURPOSE, &s);
	ok = access_seal_get(&s, bytes_str(name), sealed, out);
	access_seal_wipe(&s);
	return ok;
}

bool settings_copy_load(const char *home, struct settings_doc *out)
{
	char *path = mem_fmt("%s/" SETTINGS_COPY_DOCUMENT, home);
	struct buf raw = { .max = 2 * SETTINGS_DOC_BYTES_MAX };
	bool ok;

	*out = (struct settings_doc){ 0 };
	ok = file_read(path, &raw) == 0 && settings_msg_get_doc(buf_view(&raw), out);
	buf_fini(&raw);
	free(path);
	return ok;
}

char *settings_copy_path(const char *home, const char *prefix, const char *name)
{
	char *path = mem_fmt("%s/" SETTINGS_COPY_DIR "%s%s", home, prefix, name);

	if (access(path, F_OK) == 0)
		return path;
	free(path);
	return NULL;
}

/* --- settings.d */

static bool read_file(const char *path, struct buf *out)
{
	struct buf unused = { 0 };
	bool ok;

	buf_init(out, 2 * SETTINGS_DOC_BYTES_MAX);
	ok = sealed_file_read(path, out, &unused) == 1;
	buf_fini(&unused);
	return ok;
}

static bool has_file(const struct applying *a, const char *name, struct bytes contents)
{
	char *path = mem_fmt("%s/" SETTINGS_COPY_DIR "%s", a->home, name);
	struct buf old;
	bool has = read_file(path, &old) && bytes_eq(buf_view(&old), contents);

	text_forget(&old);
	free(path);
	return has;
}

enum secrecy { PUBLIC, SECRET };

static bool put_file(struct applying *a, const char *name, struct bytes contents, enum secrecy secrecy)
{
	char *dir = mem_fmt("%s/" SETTINGS_COPY_DIR, a->home), *path = mem_fmt("%s%s", dir, name);
	bool ok = has_file(a, name, contents);

	if (!ok && (mkdir(dir, 0700) == 0 ? file_sync(a->home) == 0 : errno == EEXIST))
		ok = (secrecy == SECRET ? sealed_file_replace(a->home, path, contents, FILE_DURABLE | FILE_SECRET)
		                        : file_replace(path, contents, FILE_DURABLE | FILE_SECRET)) == 0;
	if (!ok)
		fail(a, "%s cannot be written: %s", path, strerror(errno));
	free(path);
	free(dir);
	return ok;
}

static bool has_empty_key_file(const char *home)
{
	char *path = mem_fmt("%s/" SETTINGS_ARCHIVE_KEY_FILE, home);
	struct stat st;
	bool is_empty = stat(path, &st) == 0 && st.st_size == 0;

	free(path);
	return is_empty;
}

/*
 * Only once, or an operator could never remove an old key from the file.
 *
 * An editor or a shell empties the file before it writes the new contents.  If the file were replaced in between, those
 * contents would go to a file without a name, and their keys would be lost.  So an empty file stays until a later try.
 */
static void put_archive_keys(struct applying *a, struct bytes sealed, struct bytes plain)
{
	struct buf why = { 0 };

	if (has_file(a, SETTINGS_COPY_ARCHIVE_KEYS, sealed))
		return;
	if (has_empty_key_file(a->home))
		fail(a,
		     "it cannot take the keys of the archive: %s/" SETTINGS_ARCHIVE_KEY_FILE
		     " is empty; remove that file",
		     a->home);
	else if (settings_archive_take_keys(a->home, plain, &why))
		put_file(a, SETTINGS_COPY_ARCHIVE_KEYS, sealed, PUBLIC);
	else
		fail(a, "it cannot take the keys of the archive: %.*s", BYTES_ARG(why));
	buf_fini(&why);
}

static void put_sealed(struct applying *a, const struct settings_pair *p, const char *name)
{
	char why[ACCESS_WHY_MAX];
	struct access_seal seal;
	struct buf plain = { 0 }, no_key = { 0 };

	if (!home_secrets_need(a->home, ACCESS_SEAL_FILE, &no_key))
		fail(a, "the secret %s cannot be unsealed: %.*s", name, BYTES_ARG(no_key));
	else if (access_seal_read(a->home, &seal, why) != 1)
		fail(a, "the secret %s cannot be unsealed: %s; copy " ACCESS_SEAL_FILE " from another host (`scp -p`)",
		     name, why);
	else if (!settings_copy_unseal(&seal, p->name, p->whole, &plain))
		fail(a,
		     "the secret %s was sealed with another " ACCESS_SEAL_FILE " than that of %s; copy the right file "
		     "there (`scp -p`), or seal the secret anew with `%s`",
		     name, a->home,
		     strcmp(name, SETTINGS_COPY_ROOT_KEYS) == 0      ? "ddb key adopt"
		     : strcmp(name, SETTINGS_COPY_ARCHIVE_KEYS) == 0 ? "ddb key adopt --archive"
		     : strcmp(name, SETTINGS_COPY_BUCKET_KEY) == 0   ? "ddb config set archive URL"
		                                                     : "ddb region add REGION URL");
	else if (strcmp(name, SETTINGS_COPY_ARCHIVE_KEYS) == 0)
		put_archive_keys(a, p->whole, buf_view(&plain));
	else
		put_file(a, name, buf_view(&plain), SECRET);
	access_seal_wipe(&seal);
	text_forget(&plain);
	buf_fini(&no_key);
}

/* No process needs this secret.  After `ddb key new-seal` it never opens again, which must not be a lasting trouble. */
static void put_lost_seal(const struct applying *a, const struct settings_pair *p)
{
	struct buf unused = { 0 };

	put_sealed(&(struct applying){ .home = a->home, .problem = &unused }, p, SETTINGS_COPY_LOST_SEAL);
	buf_fini(&unused);
}

static void put_files(struct applying *a)
{
	for (const struct settings_pair *p = a->doc.list.v; p < a->doc.list.v + a->doc.list.n; p++) {
		const char *name;

		if ((name = settings_msg_after(p->name, SETTINGS_DOC_FILE)) != NULL)
			put_file(a, name, p->whole, PUBLIC);
		else if (strcmp(p->name, SETTINGS_DOC_SEALED SETTINGS_COPY_LOST_SEAL) == 0)
			put_lost_seal(a, p);
		else if ((name = settings_msg_after(p->name, SETTINGS_DOC_SEALED)) != NULL)
			put_sealed(a, p, name);
	}
}

/* A catalogue that was put back may lack what this home still uses. */
static bool is_needed(const struct applying *a, const struct cluster *c, const char *name)
{
	char *file = mem_fmt(SETTINGS_DOC_FILE "%s", name), *sealed = mem_fmt(SETTINGS_DOC_SEALED "%s", name);
	char *path = mem_fmt(SETTINGS_COPY_DIR "%s", name);
	bool needed = settings_list_find(&a->doc.list, file) != NULL ||
	              settings_list_find(&a->doc.list, sealed) != NULL || strcmp(path, SETTINGS_COPY_DOCUMENT) == 0 ||
	              strcmp(name, SETTINGS_COPY_ROOT_KEYS) == 0 || settings_lines_name_file(c, path);

	free(file);
	free(sealed);
	free(path);
	return needed;
}

/* Another process may be rewriting the file under a new host key, so a temporary file that is in use stays. */
static void remove_old_file(struct applying *a, const char *dir, const char *name)
{
	char *path = mem_fmt("%s%s", dir, name), *suffix = strrchr(path, '.');
	struct file_writer turn = { .fd = -1 };

	if (suffix != NULL && strcmp(suffix, FILE_TEMPORARY) == 0) {
		*suffix = '\0';
		file_remove_stale(path);
	} else if (file_begin(&turn, path, FILE_SECRET | FILE_TURNS) != 0 || unlink(path) != 0) {
		fail(a, "%s cannot be removed: %s", path, strerror(errno));
	}
	file_abort(&turn);
	free(path);
}

static void remove_old_files(struct applying *a, const struct cluster *c)
{
	char *path = mem_fmt("%s/" SETTINGS_COPY_DIR, a->home);
	DIR *dir = opendir(path);

	for (const struct dirent *e; dir != NULL && (e = readdir(dir)) != NULL;)
		if (e->d_name[0] != '.' && !is_needed(a, c, e->d_name))
			remove_old_file(a, path, e->d_name);
	if (dir != NULL)
		closedir(dir);
	free(path);
}

/* --- the other files of the home */

static void put_settings(struct applying *a)
{
	struct settings_list list = { .version = a->doc.list.version };
	char *path = mem_fmt("%s/" SETTINGS_FILE_CLUSTER, a->home);
	struct settings_list old = { 0 };
	struct buf was = { 0 }, now = { 0 }, unused = { 0 };

	for (const struct settings_pair *p = a->doc.list.v; p < a->doc.list.v + a->doc.list.n; p++)
		if (settings_msg_is_setting(p->name))
			settings_list_set(&list, p->name, p->value);
	settings_list_print(&list, &now);
	if (settings_file_read(a->home, SETTINGS_FILE_CLUSTER, &old, &unused) == 0)
		settings_list_print(&old, &was);
	if (!bytes_eq(buf_view(&was), buf_view(&now)) && settings_file_save(a->home, SETTINGS_FILE_CLUSTER, &list) != 0)
		fail(a, "%s cannot be written: %s", path, strerror(errno));
	settings_list_fini(&list);
	settings_list_fini(&old);
	buf_fini(&was);
	buf_fini(&now);
	buf_fini(&unused);
	free(path);
}

/* A host without a node learns of the level only here.  An earlier version must not start: it would miss changes. */
static void put_lines(struct applying *a, struct cluster *c)
{
	struct buf was = { 0 }, now = { 0 }, why = { 0 };

	cluster_print(c, &was);
	if (a->doc.list.version > 0 && c->level < FORMAT_LEVEL_SETTINGS)
		c->level = FORMAT_LEVEL_SETTINGS;
	if (!settings_lines_apply(&a->doc, c, &why))
		fail(a, "%s/cluster cannot take the cluster's archive and peers: %.*s", a->home, BYTES_ARG(why));
	cluster_print(c, &now);
	if (!bytes_eq(buf_view(&was), buf_view(&now)) && cluster_save(a->home, c) != 0)
		fail(a, "%s/cluster cannot be written: %s", a->home, strerror(errno));
	buf_fini(&was);
	buf_fini(&now);
	buf_fini(&why);
}

/* Gives the file a second name, which no earlier one has.  A link is not followed. */
static bool keep_credentials(const char *path)
{
	int error = EEXIST;

	for (unsigned n = 1; n < 1000 && error == EEXIST; n++) {
		char *before = n == 1 ? mem_fmt("%s.before", path) : mem_fmt("%s.before-%u", path, n);

		error = link(path, before) == 0 ? 0 : errno;
		if (error == 0)
			log_info("%s is now a link to the cluster's root keys; the old file is now %s", path, before);
		free(before);
	}
	errno = error;
	return error == 0 || error == ENOENT;
}

/* A host that has just joined has a copy of the cluster's keys, which is not worth keeping. */
static bool is_copy(const struct applying *a, const char *path)
{
	struct buf text;
	bool same = read_file(path, &text) && has_file(a, SETTINGS_COPY_ROOT_KEYS, buf_view(&text));

	text_forget(&text);
	return same;
}

static void link_credentials(struct applying *a)
{
	static const char target[] = SETTINGS_COPY_DIR SETTINGS_COPY_ROOT_KEYS;
	char *path = mem_fmt("%s/credentials", a->home), *temp = mem_fmt("%s.link", path), now[sizeof target];
	ssize_t n = readlink(path, now, sizeof now);

	if (n != sizeof target - 1 || memcmp(now, target, (size_t)n) != 0) {
		struct file_writer turn;

		unlink(temp);
		if (file_begin(&turn, path, FILE_SECRET | FILE_TURNS) != 0 || symlink(target, temp) != 0 ||
		    !(is_copy(a, path) || keep_credentials(path)) || rename(temp, path) != 0 || file_sync(a->home) != 0)
			fail(a, "%s cannot be made a link to the cluster's root keys: %s", path, strerror(errno));
		file_abort(&turn);
	}
	free(temp);
	free(path);
}

/* The order matters: a line appears after the files that it names, and these go after it. */
uint64_t settings_copy_apply(const char *home, struct cluster *c, struct bytes doc, bool own_keys, struct buf *problem)
{
	struct applying a = { .home = home, .problem = problem };
	uint64_t stamp;

	if (doc.n > 0 && !settings_msg_get_doc(doc, &a.doc))
		fail(&a, "the cluster's settings are of a later version of ddb; upgrade this host");
	else if (doc.n > 0)
		put_file(&a, strchr(SETTINGS_COPY_DOCUMENT, '/') + 1, doc, PUBLIC);
	settings_msg_fini(&a.doc);
	if (!settings_copy_load(home, &a.doc))
		return 0;
	put_files(&a);
	put_settings(&a);
	put_lines(&a, c);
	if (!own_keys && settings_msg_keeps(&a.doc, SETTINGS_PART_ROOT_KEYS) &&
	    home_has(home, SETTINGS_COPY_DIR SETTINGS_COPY_ROOT_KEYS))
		link_credentials(&a);
	remove_old_files(&a, c);
	stamp = a.doc.stamp;
	settings_msg_fini(&a.doc);
	return stamp;
}

/* Leaves out empty unless the catalogue has settings. */
static void ask(const char *home, const struct cluster *c, uint64_t patience_ms, struct buf *out)
{
	const struct rpc_admin q = { .request = admin_settings(NULL),
		                     .patience_ms = patience_ms,
		                     .answer_ms = ANSWER_MS,
		                     .only_if_running = patience_ms == 0 };
	struct rpc *l = rpc_open(home, c);
	struct buf answer = { 0 };
	struct msg_settings_doc doc;
	struct msg_admin_done m;

	if (rpc_admin_call(l, c, &q, &answer, &m) == RESULT_OK && admin_settings_answer(m.body, &doc) &&
	    doc.version > 0)
		buf_bytes(out, m.body);
	buf_fini(&answer);
	rpc_close(l);
}

bool settings_copy_fetch(const char *home, struct cluster *c, bool own_keys, uint64_t patience_ms)
{
	struct buf doc = { 0 }, problem = { 0 };
	int lock;

	if (c->autoadmin.n > 0 && (patience_ms > 0 || here_lacks_some(home, c)))
		ask(home, c, patience_ms, &doc);
	if (doc.n == 0 && !home_has(home, SETTINGS_COPY_DOCUMENT))
		return true;
	lock = cluster_lock(home, c);
	if (lock >= 0) {
		settings_copy_apply(home, c, buf_view(&doc), own_keys, &problem);
		close(lock);
	}
	if (problem.n > 0)
		log_warn("%.*s", BYTES_ARG(problem));
	buf_fini(&doc);
	buf_fini(&problem);
	return lock >= 0;
}
