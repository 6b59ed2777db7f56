/*
 * definitions: the tables that a file or a directory describes, and where their items are, for ddb create and ddb load.
 * Files are those of template.h and template_batch.h, and dumps.  Directories are those of `ddb dump --all` and of
 * dynamodump, and those of dynamodb-migrations.
 *
 *	code = definitions_read(&s, &in);                -- or definitions_directory
 *	if (code == 0)
 *		code = definitions_choose(&s, table);    -- says all that is wrong, before anything is made
 *	for each of s.v ...
 *	definitions_fini(&s);
 *
 * Functions that return int return 0, or an exit code after logging why.
 */
#ifndef DDB_DATA_CORE_DEFINITIONS_H
#define DDB_DATA_CORE_DEFINITIONS_H

#include "data/core/dir.h"
#include "data/core/reader.h"
#include "remote/data.h"
#include "template/template.h"

struct definitions_opts {
	struct template_given given;
	const char *like;
	bool seeding; /* the options are for all files of a seed, so this one need not use them */
};

#define DEFINITIONS_OPTS(o)                                                                                       \
	OPT_STR(0, "like", "NAME", "which table in the file to use (default: the one named TABLE)", &(o).like),   \
		OPT_LIST('p', "parameter", "NAME=VALUE", "set a template parameter or a serverless.yml variable", \
	                 &(o).given.parameters),                                                                  \
		OPT_LAST(0, "stage", "NAME", "the stage of a serverless.yml", &(o).given.stage)

/* All is borrowed from the source. */
struct definitions_table {
	const char *name;              /* of the table to create */
	struct bytes schema;           /* as the first line of a dump; empty: the source has only items for it */
	struct bytes items;            /* JSON, with the lines of the file */
	const struct dir_files *files; /* that have its items */
	const char *path;              /* of the file that has `items` */
	bool paged;                    /* the files are the parts of one dump */
	bool optional;                 /* the source has other tables, which can do without this one */
	bool seeded;                   /* the files are seeds of a serverless.yml */
	const struct template_replica *replicas;
	size_t replicas_n;
	const struct template_table *of;
};

struct definitions {
	const char *name;            /* for messages */
	struct definitions_table *v; /* those that were chosen */
	size_t n;

	/* private */
	struct definitions_opts opts;
	const struct reader_opts *form;
	struct template template;
	char *account;
	struct dir_files schemas; /* of a directory: the file of each table of template */
	struct dir_files *files;  /* and those with its items */
	size_t files_n;
	struct dir_files *seeds; /* for each chosen table; NULL before */
	bool batch;
};

/* d must be open; it supplies the region. form is borrowed. */
void definitions_init(struct definitions *s, const struct definitions_opts *opts, const struct reader_opts *form,
                      const struct data *d);
void definitions_fini(struct definitions *s);

/* Is any of the options given, which only such files take? */
bool definitions_is_wanted(const struct definitions_opts *opts);

/* Of a dump only the first line is read. */
int definitions_read(struct definitions *s, struct reader *in);
int definitions_text(struct definitions *s, const char *name, struct bytes text);
int definitions_directory(struct definitions *s, const char *path);
/* Is what was read one bare definition without a TableName? */
bool definitions_is_unnamed(const struct definitions *s);
/* Is an input with this head (reader_head) a file of batch-write-item that can be sorted by its tables? */
bool definitions_is_batch(struct bytes head);
/* The name in a file of batch-write-item that has only one; else NULL. */
const char *definitions_batch_table(const struct definitions *s);

/*
 * Instead of definitions_text: only list the other files that a template names.  The text may be a part of another
 * template, so its mistakes are errors only if they cut that list short.
 */
int definitions_named_files(struct definitions *s, const char *name, struct bytes text, struct dir_files *files);
/* Then: has it tables that are not optional, which all resolve without an assumed value? */
bool definitions_stands_alone(const struct definitions *s);

/*
 * Fill s->v, and warn of what is left out.  table NULL: all, under their own names.  Otherwise one, under that name:
 * the one that --like names; else the one that has this name, or whose resource or construct has; else the only one.
 * A table that has several dumps in a directory is in s->v once for each.  Of all tables, the optional ones that cannot
 * be made are left out.
 */
int definitions_choose(struct definitions *s, const char *table);
/* Then: the name of the table whose resource or construct is called id; NULL: there is none, or more than one. */
const char *definitions_name_of(const struct definitions *s, const char *id);
/* code: of making or finding an optional table.  True, with a warning: the server has refused only this table. */
bool definitions_skip(const char *table, int code);

/* Mark the options that s has used in `all`, which has the same ones. */
void definitions_add_use(const struct definitions *s, struct template_given *all);
/* Log an error for each option that was not used, and return their number.  what: "file" or "seed" */
size_t definitions_log_unused(const struct template_given *g, const char *name, const char *what);

/* --- for definitions_choose.c */

/* A path that the file names begins in the file's directory.  To be freed. */
char *definitions_path(const struct definitions *s, const char *path);
/* Log each line of report, prefixed with subject unless that is NULL.  Returns the number of lines. */
size_t definitions_log(void (*log)(const char *fmt, ...), const char *subject, const struct buf *report);

#endif
