/*
 * reading: the options that query and scan share, and the members of a request that they stand for.
 */
#ifndef DDB_DATA_ITEM_READING_H
#define DDB_DATA_ITEM_READING_H

#include "data/core/page.h"
#include "data/expr/words.h"
#include "remote/data.h"

struct reading {
	struct opt_list filters;
	const char *select, *index;
	bool count, eventual, consistent;
	struct output out;
	struct words words;
	/* set by reading_begin and reading_end: */
	struct buf fixed;
	struct json_write w;
	struct key_schema key; /* of the table, or of the index; borrowed unless own_key */
	bool own_key;
};

#define READING_INIT { .select = NULL }

#define READING_OPTS(r)                                                                                                \
	OPT_LIST('f', "filter", "CONDITION", "print only matching items, such as \"n > 3 or a = 'b'\"", &(r).filters), \
		OPT_STR('s', "select", "PATHS", "print only these attributes, such as a,b.c,d[0]", &(r).select),       \
		OPT_U64('n', "limit", "N", "print at most N items", &(r).out.limit, 1, UINT64_MAX),                    \
		OPT_STR('i', "index", "NAME", "read this index", &(r).index),                                          \
		OPT_FLAG('c', "count", "print only the number of items", &(r).count), OUTPUT_OPTS((r).out),            \
		OPT_FLAG(0, "eventual", "use eventually consistent reads, which cost half but may miss recent writes", \
	                 &(r).eventual),                                                                               \
		OPT_FLAG(0, "consistent", "use strongly consistent reads (the default, except on a global index)",     \
	                 &(r).consistent),                                                                             \
		WORDS_OPTS((r).words)

/*
 * If the options or want_key need the table's description, get it, and set r->key.  0, or an exit code after logging
 * why.
 */
int reading_begin(struct reading *r, struct data *d, bool want_key);
/* Its first half, for a search: it writes no member. */
int reading_prepare(struct reading *r, struct data *d, bool want_key);
/* Complete r->fixed, with the filter and the other options.  0, or an exit code after logging why. */
int reading_end(struct reading *r);
int reading_close(struct reading *r, int code); /* ends the output, and returns as output_end does */

/* The job that r describes, to standard output. */
struct page_job reading_job(struct reading *r, const char *table, const char *op, unsigned segments);

#endif
