/*
 * transfer: ddb key export and ddb key import.
 * Both open the records, which the caller closes.  They return 0, or an exit code after logging why.
 */
#ifndef ADMIN_ACCESS_TRANSFER_H
#define ADMIN_ACCESS_TRANSFER_H

#include "access/holder_opts.h"

struct transfer_opts {
	const char *path;           /* "-": standard input */
	const char *user, *section; /* NULL: not given */
	bool replace;
};

int transfer_export(struct records *r, const struct home_opts *where, const char *path); /* "-": standard output */
/* given: for the users of keys that come from AWS. */
int transfer_import(struct records *r, const struct home_opts *where, const struct transfer_opts *o,
                    struct holder_opts *given);

#endif
