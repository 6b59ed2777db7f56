/* iam_shape: does a pattern match any ARN of a set?  A shape describes the set: it is an ARN with placeholders. */
#ifndef COMMON_IAM_IAM_SHAPE_H
#define COMMON_IAM_IAM_SHAPE_H

#include "iam/iam_pattern.h"

#define IAM_SHAPE_BYTES_MAX 4608 /* every pattern fits a longer one */
/* The placeholders, which UTF-8 does not have.  Each stands for one byte or more. */
#define IAM_SHAPE_NAME "\xfe" /* of letters, digits and _-. */
#define IAM_SHAPE_ANY "\xff"

/*
 *   c     for variables; NULL: they may have any value
 *   open  any text may follow the shape
 */
bool iam_shape_fits(const struct iam_pattern *p, struct iam_context *c, struct bytes shape, bool open);

#endif
