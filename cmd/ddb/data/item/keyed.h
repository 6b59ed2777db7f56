/* keyed: gets or deletes the item of each key on standard input. */
#ifndef DDB_DATA_ITEM_KEYED_H
#define DDB_DATA_ITEM_KEYED_H

#include "data/core/lanes.h"
#include "data/core/output.h"
#include "data/item/key_reader.h"

struct keyed_job {
	bool on; /* --stdin */
	struct key_reader_opts input;
	struct lanes_opts pace;
	enum {
		KEYED_GET,
		KEYED_DELETE,
		KEYED_DELETE_SINGLY, /* a batch has no conditions, and returns no items */
	} action;
	struct bytes fixed;         /* the members that all requests share, as JSON */
	bool prints;                /* the items are printed, so a missing one is reported */
	bool hidden[KEY_PARTS_MAX]; /* this part of the key is selected only to tell the items apart */
};

#define KEYED_OPTS(j)                                                                                                \
	OPT_FLAG(0, "stdin", "read keys from standard input: JSON, CSV or TSV items, or one key per line", &(j).on), \
		OPT_FLAG(0, "stdin=raw", "like --stdin, but take each line literally as a key", &(j).input.raw),     \
		READER_TEXT_OPTS((j).input.form), LANES_OPTS((j).pace)

/* d is described, and out has begun.  Returns the command's exit code.  After a signal it does not return. */
int keyed_run(struct data *d, struct output *out, const struct keyed_job *job);

#endif
