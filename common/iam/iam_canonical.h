/* iam_canonical: prints a policy as GetResourcePolicy does: no blanks, a fixed order, lists of one as strings. */
#ifndef COMMON_IAM_IAM_CANONICAL_H
#define COMMON_IAM_IAM_CANONICAL_H

#include "iam/iam_source.h"

/* document: one that has compiled */
void iam_canonical_print(struct buf *out, const struct iam_node *document);

#endif
