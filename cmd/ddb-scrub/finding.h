/*
 * finding: damage or divergence that a run has proven.  Each finding is a JSON file, HOME/scrub/findings/ID.json.  When
 * a later run finds it repaired, the file moves to HOME/scrub/resolved.  The same damage has the same id in every run.
 * An encrypting host encrypts the files, and logs no key of an item.
 */
#ifndef SCRUB_FINDING_H
#define SCRUB_FINDING_H

#include "judge.h"
#include "scrub.h"

#define FINDING_ID_MAX 9

struct finding {
	enum judge_verdict verdict;
	const char *scope; /* what was verified: "items/5", "store/a" or "regions:items" */
	const char *table; /* NULL: the finding is about a file */
	uint64_t partition, slot;
	const char *node;    /* the node that is wrong; NULL: no single one is */
	const char *region;  /* the region that is behind; NULL: the finding is within this one */
	struct bytes key;    /* as the store has it; empty: not about one row */
	struct bytes shown;  /* the key as JSON, for people; may be empty */
	struct bytes values; /* a JSON list: what each copy has */
	const char *file;
	uint64_t from, to; /* bytes of file */
	struct bytes keys; /* a JSON list: ranges of keys whose rows are lost in it */
};

/* Saves and logs the finding.  0, or an exit code. */
int finding_put(struct scrub *s, const struct finding *f);
/*
 * The scope has been verified again from `since` on (microseconds since 1970).  Resolves its findings that did not
 * recur.
 */
void finding_resolve(struct scrub *s, const char *scope, uint64_t since);
/* The same for the keys from low up to high; an empty high is the end. */
void finding_resolve_range(struct scrub *s, const char *scope, struct bytes low, struct bytes high, uint64_t since);
void finding_close(struct scrub *s, const struct finding *f); /* it is repaired: resolve it, if it was saved */
/* The same, for one of finding_each.  One that this run has found is only marked, so that its caller can list it. */
void finding_close_saved(const struct scrub *s, struct bytes item);
/* Resolves the findings of every scope for which `there` returns false. */
void finding_forget(struct scrub *s, bool (*there)(void *arg, struct bytes scope), void *arg);

/*
 * Calls each with every finding, oldest first, as an item with the members of its file.  resolved: include the resolved
 * ones.  id: only that one; NULL: all.  Returns their number, or -1 after logging why.
 */
int finding_each(struct scrub *s, bool resolved, const char *id, void (*each)(void *arg, struct bytes item, bool open),
                 void *arg);

void finding_line(struct buf *out, struct bytes item, bool with_key); /* one sentence */

#endif
