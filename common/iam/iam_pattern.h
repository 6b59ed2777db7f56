/*
 * iam_pattern: a text of a policy, with its wildcards and variables.
 * A match takes at most the product of the two lengths in steps.  What a variable stands for has no wildcards.
 */
#ifndef COMMON_IAM_IAM_PATTERN_H
#define COMMON_IAM_IAM_PATTERN_H

#include "iam/iam_source.h"

#define IAM_PATTERN_ARN_COLONS 5 /* before the last field */

enum iam_pattern_flag {
	IAM_PATTERN_WILDCARDS = 1 << 0,
	IAM_PATTERN_VARIABLES = 1 << 1, /* if the policy's Version has them */
	IAM_PATTERN_ANY_CASE = 1 << 2,
	IAM_PATTERN_ARN = 1 << 3, /* fields that are missing at the end match everything */
};

enum iam_part_kind {
	IAM_PART_TEXT,
	IAM_PART_VARIABLE,
	IAM_PART_ONE, /* ? */
	IAM_PART_RUN, /* * */
};

struct iam_part {
	enum iam_part_kind kind;
	struct bytes text; /* TEXT: not empty.  VARIABLE: its default, or BYTES_NONE */
	struct iam_context_key key;
};

struct iam_pattern {
	const struct iam_part *part, *end;
	bool any_case, is_arn;
};

/* flags: of enum iam_pattern_flag.  Fails at a malformed variable. */
bool iam_pattern_compile(struct iam_pattern *p, struct iam_source *s, const struct iam_node *string, unsigned flags);

/* No wildcard matches a colon before the byte last_field of the subject.  For an ARN see iam_pattern_last_field. */
bool iam_pattern_matches(const struct iam_pattern *p, struct iam_context *c, struct bytes subject, size_t last_field);

bool iam_pattern_has(const struct iam_pattern *p, enum iam_part_kind kind);
/* The value of a variable; false if it has none. */
bool iam_pattern_resolve(const struct iam_part *variable, struct iam_context *c, struct bytes *text);

size_t iam_pattern_last_field(struct bytes arn); /* where it begins; 0 if there are too few fields */
/*
 * The text with which the last field of every matching ARN begins.  False if there is a variable in an earlier field.
 */
bool iam_pattern_last_prefix(const struct iam_pattern *p, struct bytes *prefix);

bool iam_pattern_alike(struct bytes a, struct bytes b); /* equal but for the case of ASCII letters */

#endif
