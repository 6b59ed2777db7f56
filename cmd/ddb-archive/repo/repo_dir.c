/*
 * repo_dir: a repository in a directory.  Each object is a file of the same name.
 *
 * A put writes a file in _tmp and syncs it.  It then links the file to its name, which fails if the name exists, and
 * syncs the parent directories.  The writer holds a flock on the file meanwhile.  So an unlocked file in _tmp was left
 * by a killed put, and the first put of another process removes it.  No object's name has a component "_tmp".
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fault.h"
#include "base/file.h"
#include "base/mem.h"
#include "os/compat.h"
#include "os/entropy.h"
#include "os/privilege.h"
#include "repo/repo_impl.h"

#define TEMPORARY "_tmp"
#define DIRS_MODE 0700
#define FILES_MODE 0600
#define TEMPORARY_NAME_MAX 32
#define TEMPORARY_TRIES_MAX 10

struct dir {
	struct repo repo;
	char *path;
	int fd;        /* -1: the directory does not exist yet */
	bool is_named; /* as in repo_options */
	bool wrote;    /* _tmp exists and has been cleaned */
	/* This subdirectory and all its parents are known to be durable. */
	char synced[REPO_NAME_BYTES_MAX + 1];
};

static struct privilege dir_turn(const struct repo *r)
{
	const struct dir *d = (const struct dir *)r;

	return privilege_for_file(d->is_named ? d->path : NULL);
}

static enum repo_result fail(struct dir *d, const char *name, const char *what)
{
	enum repo_result result = errno == EACCES || errno == EPERM || errno == EROFS ? REPO_REFUSED
	                          : errno == ENOSPC || errno == EDQUOT                ? REPO_FULL
	                                                                              : REPO_FAILED;

	return repo_fail(&d->repo, result, "%s/%s: %s: %s", d->path, name, what, strerror(errno));
}

/* A new file may get the inode of a deleted one, so the time counts too. */
static uint64_t identity_of(const struct stat *st)
{
	const uint64_t v[] = { st->st_ino, (uint64_t)st->st_mtim.tv_sec, (uint64_t)st->st_mtim.tv_nsec };

	return bytes_fnv(BYTES_FNV, (struct bytes){ (const uint8_t *)v, sizeof v });
}

/* The directory `name` within the repository; NULL with errno. */
static DIR *open_folder(const struct dir *d, const char *name)
{
	int fd = openat(d->fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *all = fd >= 0 ? fdopendir(fd) : NULL;

	if (all == NULL && fd >= 0)
		close(fd);
	return all;
}

/* --- opening */

static bool is_replaced(const struct dir *d)
{
	struct stat opened, named;

	return fstat(d->fd, &opened) != 0 || stat(d->path, &named) != 0 || opened.st_dev != named.st_dev ||
	       opened.st_ino != named.st_ino;
}

/* Open the directory, again if the path now names another one.  Returns 0, or -1 with errno. */
static int open_root(struct dir *d)
{
	if (d->fd >= 0 && is_replaced(d)) {
		close(d->fd);
		d->fd = -1;
		d->wrote = false;
		d->synced[0] = '\0';
	}
	if (d->fd < 0)
		d->fd = open(d->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return d->fd < 0 ? -1 : 0;
}

static void dir_close(struct repo *r)
{
	struct dir *d = (struct dir *)r;

	if (d->fd >= 0)
		close(d->fd);
	free(d->path);
	free(d);
}

static struct repo *dir_open(const struct repo_options *o, const char *path, struct buf *why)
{
	struct dir *d = mem_new(sizeof *d);
	size_t n = strlen(path);
	char *parent;
	struct privilege turn;
	bool fine;

	d->is_named = o->is_named;
	while (n > 1 && path[n - 1] == '/')
		n--;
	d->path = mem_copy(path, n);
	d->fd = -1;
	parent = file_dir_of(d->path);
	turn = dir_turn(&d->repo);
	fine = n > 0 && (open_root(d) == 0 || (errno == ENOENT && access(parent, X_OK) == 0));
	privilege_end(&turn);
	free(parent);
	if (fine)
		return &d->repo;
	buf_fmt(why, "dir:%s: %s", path, n > 0 ? strerror(errno) : "the path of a directory is missing");
	dir_close(&d->repo);
	return NULL;
}

static struct repo *dir_copy(const struct repo *r)
{
	struct dir *d = mem_new(sizeof *d);

	d->path = mem_str(((const struct dir *)r)->path);
	d->is_named = ((const struct dir *)r)->is_named;
	d->fd = -1;
	return &d->repo;
}

/* --- put */

/* Is this the name of one of our temporary files?  In a foreign directory, _tmp may hold other files too. */
static bool is_temporary(const char *name)
{
	uint8_t random[8];

	return bytes_hex(bytes_str(name), random, sizeof random);
}

/* Remove the files that killed puts have left. */
static void remove_stale(struct dir *d)
{
	DIR *all = open_folder(d, TEMPORARY);

	if (all == NULL)
		return;
	for (struct dirent *e; (e = readdir(all)) != NULL;) {
		int file = is_temporary(e->d_name) ? openat(dirfd(all), e->d_name, O_RDONLY | O_CLOEXEC) : -1;

		if (file >= 0 && flock(file, LOCK_EX | LOCK_NB) == 0)
			unlinkat(dirfd(all), e->d_name, 0);
		if (file >= 0)
			close(file);
	}
	closedir(all);
}

/* Always sync the parent: another process may have created the directory a moment ago without syncing yet. */
static int make_root(struct dir *d)
{
	if ((mkdir(d->path, DIRS_MODE) != 0 && errno != EEXIST) || open_root(d) != 0 ||
	    (mkdirat(d->fd, TEMPORARY, DIRS_MODE) != 0 && errno != EEXIST))
		return -1;
	/* If we may not read the parent, we have not created the directory either. */
	if (file_sync_parent(d->path) != 0 && errno != EACCES)
		return -1;
	remove_stale(d);
	d->wrote = true;
	return 0;
}

/* Create and lock a temporary file.  Returns its descriptor and its relative name, or -1 with errno. */
static int make_temporary(struct dir *d, char name[TEMPORARY_NAME_MAX])
{
	for (int i = 0; i < TEMPORARY_TRIES_MAX; i++) {
		struct stat st;
		int fd;

		snprintf(name, TEMPORARY_NAME_MAX, TEMPORARY "/%016" PRIx64, entropy_u64(NULL));
		fd = openat(d->fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, FILES_MODE);
		if (fd < 0)
			return -1;
		/*
		 * Another process may have removed the file as stale before we locked it.  On a file system without
		 * locks we go on unlocked.
		 */
		flock(fd, LOCK_EX);
		if (fstat(fd, &st) == 0 && st.st_nlink > 0)
			return fd;
		close(fd);
	}
	errno = EBUSY;
	return -1;
}

/* Like a system call: returns -1 with errno if a test has injected the fault. */
static int inject_fault(const char *fault)
{
	int error = fault_hit(fault);

	if (error == 0)
		return 0;
	errno = error;
	return -1;
}

/* Create the parent directories of name.  A new one is not yet durable. */
static int make_dirs(struct dir *d, const char *name)
{
	for (const char *slash = strchr(name, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
		char *dir = mem_copy(name, (size_t)(slash - name));
		int rc = mkdirat(d->fd, dir, DIRS_MODE);

		free(dir);
		if (rc == 0)
			d->synced[0] = '\0';
		else if (errno != EEXIST)
			return -1;
	}
	return 0;
}

static bool is_synced(const struct dir *d, const char *name, size_t n)
{
	return strncmp(d->synced, name, n) == 0 && (d->synced[n] == '/' || d->synced[n] == '\0');
}

/* Sync the parent directories of name, up to one that is known to be durable. */
static int sync_dirs(struct dir *d, const char *name)
{
	const char *last = strrchr(name, '/');
	size_t n = last != NULL ? (size_t)(last - name) : 0, whole = n;

	for (;;) {
		char *dir = n > 0 ? mem_copy(name, n) : mem_str(".");
		int fd = openat(d->fd, dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC),
		    rc = fd >= 0 ? inject_fault("repo.sync") : -1;

		free(dir);
		if (rc == 0)
			rc = file_sync_fd(fd);
		if (fd >= 0)
			close(fd);
		if (rc != 0)
			return -1;
		if (n == 0 || is_synced(d, name, n))
			break;
		while (n > 0 && name[--n] != '/')
			;
	}
	memcpy(d->synced, name, whole);
	d->synced[whole] = '\0';
	return 0;
}

/* Give the file its final name.  Fails with EEXIST if that exists. */
static int link_final(struct dir *d, const char *temporary, const char *name)
{
	if (inject_fault("repo.link") != 0)
		return -1;
	if (linkat(d->fd, temporary, d->fd, name, 0) == 0)
		return 0;
	if (errno != EPERM && errno != EOPNOTSUPP && errno != ENOSYS)
		return -1;
	return compat_rename_noreplace(d->fd, temporary, name); /* no hard links here */
}

static bool is_missing(int error)
{
	return error == ENOENT || error == ENOTDIR || error == EISDIR;
}

/* A unique name is linked like any other, because the condition costs nothing here. */
static enum repo_result place_file(struct dir *d, const char *temporary, const char *name, enum repo_put_mode mode)
{
	if (make_dirs(d, name) != 0)
		return fail(d, name, "cannot create its directory");
	if (mode == REPO_OVERWRITE)
		return renameat(d->fd, temporary, d->fd, name) == 0 ? REPO_OK : fail(d, name, "rename");
	if (link_final(d, temporary, name) != 0)
		return errno == EEXIST ? REPO_EXISTS : fail(d, name, "link");
	return REPO_OK;
}

static enum repo_result store_file(struct repo *r, const char *name, struct bytes data, enum repo_put_mode mode)
{
	struct dir *d = (struct dir *)r;
	enum repo_result result;
	char temporary[TEMPORARY_NAME_MAX];
	int fd;

	if ((open_root(d) != 0 || !d->wrote || faccessat(d->fd, TEMPORARY, F_OK, 0) != 0) && make_root(d) != 0)
		return fail(d, "", "cannot create the repository");
	fd = make_temporary(d, temporary);
	if (fd < 0)
		return fail(d, TEMPORARY, "cannot create a file");
	if (file_write_all(fd, data) != 0 || inject_fault("repo.write") != 0 || file_sync_fd(fd) != 0)
		result = fail(d, temporary, "write");
	else
		result = place_file(d, temporary, name, mode);
	/* An object that existed already may not be durable yet, so sync its directory too. */
	if ((result == REPO_OK || result == REPO_EXISTS) && sync_dirs(d, name) != 0)
		result = fail(d, name, "sync of its directory");
	unlinkat(d->fd, temporary, 0);
	close(fd);
	return result;
}

static enum repo_result dir_put(struct repo *r, const char *name, struct bytes data, enum repo_put_mode mode)
{
	struct privilege turn = dir_turn(r);
	enum repo_result result = store_file(r, name, data, mode);

	privilege_end(&turn);
	return result;
}

/* --- get, delete */

static enum repo_result read_file(struct dir *d, const char *name, int fd, uint64_t from, size_t n, struct buf *out)
{
	struct stat st;

	if (fstat(fd, &st) != 0)
		return fail(d, name, "stat");
	if (!S_ISREG(st.st_mode))
		return repo_fail(&d->repo, REPO_ABSENT, "%s/%s: not a file", d->path, name);
	n = n > 0 ? n : (size_t)st.st_size;
	if (n > REPO_OBJECT_BYTES_MAX || (buf_room(out, n), out->over))
		return repo_fail(&d->repo, REPO_FAILED, "%s/%s: the object is too large (%lld bytes)", d->path, name,
		                 (long long)st.st_size);
	while (out->n < n) {
		off_t at = (off_t)(from + out->n);
		ssize_t got = inject_fault("repo.read") == 0 ? pread(fd, out->p + out->n, n - out->n, at) : -1;

		if (got == 0)
			return repo_fail(&d->repo, REPO_DAMAGED, "%s/%s: the object is shorter than expected", d->path,
			                 name);
		if (got > 0)
			out->n += (size_t)got;
		else if (errno != EINTR)
			return fail(d, name, "read");
	}
	return REPO_OK;
}

static enum repo_result dir_get(struct repo *r, const char *name, uint64_t from, size_t n, struct buf *out)
{
	struct dir *d = (struct dir *)r;
	struct privilege turn = dir_turn(r);
	int fd = open_root(d) == 0 ? openat(d->fd, name, O_RDONLY | O_CLOEXEC) : -1;
	enum repo_result result;

	privilege_end(&turn);
	if (fd < 0)
		return is_missing(errno) ? repo_fail(r, REPO_ABSENT, "%s/%s: no such object", d->path, name)
		                         : fail(d, name, "open");
	result = read_file(d, name, fd, from, n, out);
	close(fd);
	return result;
}

static enum repo_result dir_delete(struct repo *r, const char *name)
{
	struct dir *d = (struct dir *)r;
	struct privilege turn = dir_turn(r);
	enum repo_result result = REPO_OK;

	if (open_root(d) != 0 || unlinkat(d->fd, name, 0) != 0)
		result = is_missing(errno) ? REPO_OK : fail(d, name, "delete");
	else if (sync_dirs(d, name) != 0)
		result = fail(d, name, "sync of its directory");
	privilege_end(&turn);
	return result;
}

/* --- list */

struct list {
	struct dir *d;
	const struct repo_listing *what;
	bool over;
	struct privilege turn;
};

/* The caller's function may write in the home. */
static void report_file(struct list *l, const char *name, uint64_t bytes)
{
	bool was_root = l->turn.taken;

	privilege_end(&l->turn);
	l->over = !l->what->each(l->what->arg, name, bytes);
	if (was_root)
		l->turn = dir_turn(&l->d->repo);
}

/* Should the object, or any object in the directory, be listed? */
static bool is_wanted(const struct repo_listing *l, const char *name, bool is_dir)
{
	size_t n = strlen(name);

	return strncmp(name, l->prefix, strlen(l->prefix)) == 0 &&
	       (strcmp(name, l->after) > 0 || (is_dir && strncmp(name, l->after, n) == 0));
}

/*
 * The full name of a directory entry, or NULL if it is to be skipped.  A directory's name ends with a slash, so that
 * entries sort like the names of objects.
 */
static char *entry_name(const struct list *l, int fd, const char *folder, const struct dirent *e)
{
	bool is_dir = e->d_type == DT_DIR;
	struct stat st;
	char *name;

	if (!repo_accepts_name(&l->d->repo, e->d_name) || strlen(folder) + strlen(e->d_name) > REPO_NAME_BYTES_MAX ||
	    (strcmp(folder, TEMPORARY "/") == 0 && is_temporary(e->d_name)))
		return NULL;
	if (e->d_type == DT_UNKNOWN || e->d_type == DT_LNK)
		is_dir = fstatat(fd, e->d_name, &st, 0) == 0 && S_ISDIR(st.st_mode);
	name = mem_fmt("%s%s%s", folder, e->d_name, is_dir ? "/" : "");
	if (is_wanted(l->what, name, is_dir))
		return name;
	free(name);
	return NULL;
}

static enum repo_result list_folder(struct list *l, const char *folder);

static enum repo_result list_entry(struct list *l, const char *name)
{
	struct stat st;

	if (name[strlen(name) - 1] == '/') {
		if (!l->what->folders)
			return list_folder(l, name);
		report_file(l, name, 0);
		return REPO_OK;
	}
	/* The file may have been deleted meanwhile, or be a symbolic link that leads nowhere. */
	if (fstatat(l->d->fd, name, &st, 0) != 0)
		return is_missing(errno) || errno == ELOOP ? REPO_OK : fail(l->d, name, "list");
	l->d->repo.tag = identity_of(&st);
	if (S_ISREG(st.st_mode))
		report_file(l, name, (uint64_t)st.st_size);
	return REPO_OK;
}

/* folder is "" or ends with a /. */
static enum repo_result list_folder(struct list *l, const char *folder)
{
	DIR *all = open_folder(l->d, folder[0] != '\0' ? folder : ".");
	char **names = NULL;
	size_t n = 0, cap = 0;
	struct dirent *e;
	enum repo_result result;

	if (all == NULL)
		return is_missing(errno) ? REPO_OK : fail(l->d, folder, "list");
	while ((errno = 0, e = readdir(all)) != NULL) {
		MEM_GROW(names, n, cap, 64);
		names[n] = entry_name(l, dirfd(all), folder, e);
		n += names[n] != NULL;
	}
	result = errno == 0 ? REPO_OK : fail(l->d, folder, "list");
	closedir(all);
	if (n > 1)
		qsort(names, n, sizeof *names, mem_order_str);
	for (size_t i = 0; i < n; i++) {
		if (result == REPO_OK && !l->over)
			result = list_entry(l, names[i]);
		free(names[i]);
	}
	free(names);
	return result;
}

static enum repo_result dir_list(struct repo *r, const struct repo_listing *what)
{
	struct dir *d = (struct dir *)r;
	struct list l = { d, what, false, dir_turn(r) };
	const char *slash = strrchr(what->prefix, '/');
	char *folder = mem_copy(what->prefix, slash != NULL ? (size_t)(slash + 1 - what->prefix) : 0);
	enum repo_result result = open_root(d) == 0 ? list_folder(&l, folder)
	                          : errno == ENOENT ? REPO_OK
	                                            : fail(d, "", "open");

	privilege_end(&l.turn);
	free(folder);
	return result;
}

static void dir_about(struct repo *r, struct buf *out)
{
	buf_fmt(out, "directory %s\n", ((struct dir *)r)->path);
}

const struct repo_kind repo_dir = { "dir:",  dir_open,   dir_copy, dir_close, dir_put,
	                            dir_get, dir_delete, dir_list, dir_about, NULL };
