/*
 * finding: what a run has proven to be wrong.  Each is a file of JSON, HOME/scrub/findings/ID.json; what a later run
 * finds to be right again moves to HOME/scrub/resolved.  The same damage has the same id in every run.
 */
#ifndef SCRUB_FINDING_H
#define SCRUB_FINDING_H

#include "judge.h"
#include "scrub.h"

#define FINDING_ID_MAX 9

struct finding {
	enum judge_verdict verdict;
	const char *scope; /* what was verified: "items/5" or "store/a" */
	const char *table; /* NULL: of a file */
	uint64_t partition, slot;
	const char *node;    /* which is wrong; NULL: none alone */
	struct bytes key;    /* as the store has it; empty: not of one row */
	struct bytes shown;  /* the key as JSON, for people; may be empty */
	struct bytes values; /* a JSON list: what each copy has */
	const char *file;
	uint64_t from, to; /* bytes of file */
	struct bytes keys; /* a JSON list: ranges of keys whose rows are lost in it */
};

/* Save it, and say it.  0, or DDB_EXIT_IO. */
int finding_put(struct scrub *s, const struct finding *f);
/* The scope was verified from that time on (microseconds since 1970): findings that were not made again are over. */
void finding_resolve(struct scrub *s, const char *scope, uint64_t since);
/* The same for all scopes of which there says that they are gone. */
void finding_forget(struct scrub *s, bool (*there)(void *arg, struct bytes scope), void *arg);

/*
 * Call each with the findings, oldest first: an item with the members of the file.  resolved: those that are over, too.
 * id: only that one; NULL: all.  Returns how many there were; -1 after saying why.
 */
int finding_each(struct scrub *s, bool resolved, const char *id, void (*each)(void *arg, struct bytes item, bool open),
                 void *arg);

struct bytes finding_text(struct bytes item, const char *name); /* a string member; empty if it is not there */
uint64_t finding_number(struct bytes item, const char *name);
void finding_line(struct buf *out, struct bytes item); /* one sentence */

#endif
