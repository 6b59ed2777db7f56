/*
 * dir: a directory of dumps, a file for each table: music.jsonl, or music.jsonl.gz.
 * If a table's name is too long for a file, the file's name is cut, and ends in ~ and a number.  The first line of each
 * file has the whole name of its table.
 * Until all tables are written, the names of the files end in .new.  So a directory with such a file is not complete.
 * The directories of dynamodump are read, too: TABLE/schema.json, which DescribeTable answered, and
 * TABLE/data/0001.json and so on, which Scan answered.
 * Functions that return int return 0, or an exit code after logging why.
 */
#ifndef DDB_DATA_CORE_DIR_H
#define DDB_DATA_CORE_DIR_H

#include <stddef.h>

struct dir {
	const char *path;
	bool made; /* we created it */
	int fd;    /* locked, so that no two processes write the directory; -1: not open */
};

/* Create a directory, or use an empty one. */
int dir_make(struct dir *d, const char *path);
/* Where a table's file is written, to be freed; i: its number among all tables. */
char *dir_file(const struct dir *d, const char *table, size_t i, bool gzip);
int dir_finish(const struct dir *d); /* all tables are written: remove .new from the names */
void dir_clean(const struct dir *d); /* remove the files that were written */

struct dir_files {
	char **v; /* paths, owned, in the order of their names */
	size_t n;
};

bool dir_is_directory(const char *path);
bool dir_is_file(const char *path); /* a regular one */
bool dir_is_dump(const char *path); /* by its name */

/*
 * List the file that begins with the schema, for each table of a complete directory. path may also be dynamodump's
 * directory of one table.  There may be none.
 */
int dir_read(const char *path, struct dir_files *files);
/* Append its .json files.  warn: of each other one. */
int dir_json(const char *path, bool warn, struct dir_files *files);
/* List the files with the items of the table whose schema file is given. */
int dir_items(const char *schema, struct dir_files *files);
void dir_files_add(struct dir_files *files, char *path); /* takes ownership of path */
void dir_files_fini(struct dir_files *files);

#endif
