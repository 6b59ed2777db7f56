/*
 * up_local_args: translates a command line of java and DynamoDB Local into one that opt reads.  ARGUMENTS in
 * ddb-local(1) has the rules.  contrib/container/enter must find the same -inMemory and -dbPath.
 * Does not: log, refuse.  It passes wrong options on, and opt refuses them.
 */
#ifndef UP_UP_UP_LOCAL_ARGS_H
#define UP_UP_UP_LOCAL_ARGS_H

#include "base/opt.h"

struct up_local_args { /* owns all strings */
	char **words;  /* argv[0], then the options */
	char **warnings;
	size_t words_n, warnings_n;
};

/* theirs: the options of DynamoDB Local.  ours: those that ddb adds. */
void up_local_args_init(struct up_local_args *a, const struct opt *theirs, const struct opt *ours, int argc,
                        char **argv);
void up_local_args_fini(struct up_local_args *a);

/* A copy of value without the double quotes around it, to be freed. */
char *up_local_args_unquote(const char *value);

#endif
