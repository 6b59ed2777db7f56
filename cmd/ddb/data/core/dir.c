#include "data/core/dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "os/privilege.h"

#define UNFINISHED ".new"
#define PLAIN ".jsonl"
#define PACKED ".jsonl.gz"
#define SCHEMA "schema.json"
#define PAGES "data"
#define NAME_BYTES_MAX 230 /* of the table's part of a file name, which has at most 255 bytes */
#define CUT_BYTES 200

/* Ignore lost+found, which every new ext file system has. */
static int is_file(const struct dirent *e)
{
	return strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0 && strcmp(e->d_name, "lost+found") != 0;
}

static void free_entries(struct dirent **v, int n)
{
	for (int i = 0; i < n; i++)
		free(v[i]);
	free(v);
}

/* --- writing */

int dir_make(struct dir *d, const char *path)
{
	struct privilege turn = privilege_for_output(path);
	struct dirent **v;
	int n, code = 0;

	*d = (struct dir){ .path = path, .made = mkdir(path, 0777) == 0, .fd = -1 };
	privilege_end(&turn);
	if (!d->made && errno != EEXIST)
		return file_failed(path);
	d->fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (d->fd < 0)
		return file_failed(path);
	if (flock(d->fd, LOCK_EX | LOCK_NB) != 0) {
		log_err("%s: another process is writing to it", path);
		return DDB_EXIT_BUSY;
	}
	n = scandir(path, &v, is_file, alphasort);
	if (n < 0)
		return file_failed(path);
	if (n > 0) {
		log_err("%s: not empty, it contains %s; name a new directory", path, v[0]->d_name);
		code = DDB_EXIT_USAGE;
	}
	free_entries(v, n);
	return code;
}

char *dir_file(const struct dir *d, const char *table, size_t i, bool gzip)
{
	const char *end = gzip ? PACKED : PLAIN;

	if (strlen(table) <= NAME_BYTES_MAX)
		return mem_fmt("%s/%s%s%s", d->path, table, end, UNFINISHED);
	return mem_fmt("%s/%.*s~%zu%s%s", d->path, CUT_BYTES, table, i + 1, end, UNFINISHED);
}

/* Rename every unfinished file if finish is true, or else remove it. */
static int each_unfinished(const struct dir *d, bool finish)
{
	struct dirent **v;
	int n = scandir(d->path, &v, is_file, alphasort), code = 0;

	for (int i = 0; i < n && code == 0; i++) {
		char *name = mem_str(v[i]->d_name);

		if (file_has_ending(name, UNFINISHED)) {
			name[strlen(name) - strlen(UNFINISHED)] = '\0';
			if (finish ? renameat(d->fd, v[i]->d_name, d->fd, name) != 0
			           : unlinkat(d->fd, v[i]->d_name, 0) != 0)
				code = file_failed(d->path);
		}
		free(name);
	}
	if (n < 0)
		return file_failed(d->path);
	free_entries(v, n);
	return code;
}

int dir_finish(const struct dir *d)
{
	int code = each_unfinished(d, true);

	return code == 0 && fsync(d->fd) != 0 ? file_failed(d->path) : code;
}

void dir_clean(const struct dir *d)
{
	each_unfinished(d, false);
	if (d->made)
		rmdir(d->path); /* fails if others have put something there */
}

/* --- reading */

bool dir_is_directory(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

bool dir_is_file(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISREG(st.st_mode);
}

bool dir_is_dump(const char *path)
{
	return file_has_ending(path, PLAIN) || file_has_ending(path, PACKED);
}

void dir_files_add(struct dir_files *files, char *path)
{
	MEM_PUSH(files->v, files->n, path);
}

/* Takes ownership of path. */
static void add_if_there(struct dir_files *files, char *path)
{
	if (dir_is_file(path))
		dir_files_add(files, path);
	else
		free(path);
}

int dir_read(const char *path, struct dir_files *files)
{
	struct dirent **v;
	int n = scandir(path, &v, is_file, alphasort), code = 0;

	*files = (struct dir_files){ NULL, 0 };
	if (n < 0) {
		log_err("%s: %m", path);
		return DDB_EXIT_USAGE;
	}
	for (int i = 0; i < n && code == 0; i++) {
		const char *name = v[i]->d_name;

		if (file_has_ending(name, PLAIN UNFINISHED) || file_has_ending(name, PACKED UNFINISHED)) {
			log_err("%s: the dump was not finished: it contains %s", path, name);
			code = DDB_EXIT_USAGE;
		} else if (dir_is_dump(name)) {
			dir_files_add(files, mem_fmt("%s/%s", path, name));
		}
	}
	if (files->n == 0)
		add_if_there(files, mem_fmt("%s/%s", path, SCHEMA));
	for (int i = 0, others = files->n == 0; others && i < n; i++)
		add_if_there(files, mem_fmt("%s/%s/%s", path, v[i]->d_name, SCHEMA));
	free_entries(v, n);
	return code;
}

/* File managers leave files such as .DS_Store. */
static int is_visible(const struct dirent *e)
{
	return e->d_name[0] != '.';
}

/* False: the directory cannot be listed, and errno says why. */
static bool add_json(const char *path, bool warn, struct dir_files *files)
{
	struct dirent **v;
	int n = scandir(path, &v, is_visible, versionsort);

	for (int i = 0; i < n; i++) {
		if (file_has_ending(v[i]->d_name, ".json") || file_has_ending(v[i]->d_name, ".json.gz"))
			dir_files_add(files, mem_fmt("%s/%s", path, v[i]->d_name));
		else if (warn)
			log_warn("%s/%s is skipped: its name does not end in .json", path, v[i]->d_name);
	}
	if (n >= 0)
		free_entries(v, n);
	return n >= 0;
}

int dir_json(const char *path, bool warn, struct dir_files *files)
{
	return add_json(path, warn, files) ? 0 : file_failed(path);
}

int dir_items(const char *schema, struct dir_files *files)
{
	char *pages;
	int code;

	*files = (struct dir_files){ NULL, 0 };
	if (dir_is_dump(schema)) {
		dir_files_add(files, mem_str(schema));
		return 0;
	}
	pages = mem_fmt("%.*s%s", (int)(strlen(schema) - strlen(SCHEMA)), schema, PAGES);
	code = add_json(pages, true, files) || errno == ENOENT ? 0 : file_failed(pages); /* --schemaOnly writes none */
	free(pages);
	return code;
}

void dir_files_fini(struct dir_files *files)
{
	MEM_FREE_ALL(files->v, files->n);
}
