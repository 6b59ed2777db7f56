/* rights: makes a policy of the options --read, --write and --policy.  RIGHTS in ddb-key(1) says what they allow. */
#ifndef ADMIN_ACCESS_RIGHTS_H
#define ADMIN_ACCESS_RIGHTS_H

#include "base/opt.h"

#define RIGHTS_POLICY "default" /* the name of that policy, unless the user gives one */

struct rights {
	struct opt_list read, write, files;
};

/* clang-format off */
#define RIGHTS_OPTS(o) \
	OPT_LIST(0, "read", "TABLE", "allow reading this table; PREFIX* matches several", &(o).read), \
	OPT_LIST(0, "write", "TABLE", "allow reading and writing this table; PREFIX* matches several", &(o).write), \
	OPT_LIST(0, "policy", "FILE", "read an IAM policy from this JSON file; - is standard input", &(o).files)
/* clang-format on */

/* Fill the empty buffer out, unless no option is given.  Returns 0, or an exit code after logging why. */
int rights_policy(const struct rights *r, struct buf *out);

#endif
