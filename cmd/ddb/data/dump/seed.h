/*
 * seed: creates tables and loads their items from a directory of files, for --seed.  ddb-reset(1), SEEDS, says
 * which file goes to which table.
 *
 *	code = seed_open(&s, path, &opts, &where);   -- reads all definitions, and changes nothing
 *	code = seed_compare(&s);                     -- then the caller may clear `wanted` of tables
 *	code = seed_apply(&s);
 *	seed_close(&s);
 *
 * Functions that return int return 0, or an exit code after logging why.
 */
#ifndef DDB_DATA_DUMP_SEED_H
#define DDB_DATA_DUMP_SEED_H

#include "data/dump/loader.h"
#include "home/home_seed.h"

#define SEED_FILES_MAX 10000
#define SEED_STOPS "the seed stops at this file"

struct seed_table {
	char *name;
	bool wanted;     /* true at first */
	bool exists;     /* on the server, at the last seed_compare */
	bool unfinished; /* false at first.  True: it exists, but may lack settings that come after CreateTable */
	bool required;   /* false: it is optional in each file, so the seed goes on if it cannot be made */

	/* private */
	bool skipped;                    /* it could not be made */
	struct bytes schema;             /* empty: no file describes it */
	const struct template_table *of; /* that has the schema */
	unsigned rank;                   /* of that definition */
	const char *path;                /* the file of that, or else the first with its items */
};

struct seed {
	struct seed_table *table;
	size_t n;
	char *bad_file; /* after a failure: the file at which the seed has stopped, or NULL */

	/* private */
	struct loader *options; /* its d is not open */
	struct data d;
	struct seed_part *part;
	size_t parts;
	bool surveying;          /* the first pass, which only fills `named` and `alone` */
	struct seed_file *named; /* the files that templates name */
	size_t named_n;
	struct seed_file *alone; /* the templates that work by themselves */
	size_t alone_n;
};

/* Close in any case. */
int seed_open(struct seed *s, const char *path, const struct home_seed_opts *opts, const struct client_opts *where);
void seed_close(struct seed *s);

/* Ask the server which tables exist.  It is an error if a required, wanted one does not, and no file describes it. */
int seed_compare(struct seed *s);
/* Create the wanted tables that do not exist, and load the items of all wanted ones.  Stops at the first bad file. */
int seed_apply(struct seed *s);

#endif
