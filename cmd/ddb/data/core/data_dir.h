/*
 * data_dir: a directory of dumps, a file for each table: music.jsonl, or music.jsonl.gz.
 * If a table's name is too long for a file, the file's name is cut, and ends in ~ and a number.  The first line of each
 * file has the whole name of its table.
 * Until all tables are written, the names of the files end in .new.  So a directory with such a file is not complete.
 * The directories of dynamodump are read, too: TABLE/schema.json, which DescribeTable answered, and
 * TABLE/data/0001.json and so on, which Scan answered.
 * Functions that return int return 0, or an exit code after saying why.
 */
#ifndef DDB_DATA_CORE_DATA_DIR_H
#define DDB_DATA_CORE_DATA_DIR_H

#include <stdbool.h>
#include <stddef.h>

struct data_dir {
	const char *path;
	bool made; /* it was not there before */
	int fd;    /* locked, so that no two processes write the directory; -1: not open */
};

/* Make a directory, or take one that is empty. */
int data_dir_make(struct data_dir *d, const char *path);
/* Where a table's file is written, to be freed; i: its number among all tables. */
char *data_dir_file(const struct data_dir *d, const char *table, size_t i, bool gzip);
int data_dir_finish(const struct data_dir *d); /* all tables are written: remove .new from the names */
void data_dir_clean(const struct data_dir *d); /* remove the files that were written */

struct data_dir_files {
	char **v; /* paths, owned, in the order of their names */
	size_t n;
};

bool data_dir_is_directory(const char *path);
bool data_dir_is_file(const char *path); /* a regular one */
bool data_dir_is_dump(const char *path); /* by its name */

/*
 * For each table of a directory that is complete, the file that begins with its schema.  path may be one table's of
 * dynamodump.
 */
int data_dir_read(const char *path, struct data_dir_files *files);
/* The files that have the items of one of these. */
int data_dir_items(const char *schema, struct data_dir_files *files);
void data_dir_files_add(struct data_dir_files *files, char *path); /* takes ownership of path */
void data_dir_files_fini(struct data_dir_files *files);

#endif
