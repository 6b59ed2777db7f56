/*
 * iam_domain: the values that a condition key can have in the requests of one action, from one type of caller.
 * A domain may have values that no request has, but it lacks none.  It follows auth/ of ddb-router.
 */
#ifndef COMMON_IAM_IAM_DOMAIN_H
#define COMMON_IAM_IAM_DOMAIN_H

#include "iam/iam.h"

#define IAM_DOMAIN_TEXT_MAX 256

struct iam_domain_scope { /* its texts are shapes (iam_shape.h) */
	enum iam_action action;
	enum iam_caller_type caller;
	const char *name; /* of the user or role */
	const char *account;
	const char *const *region; /* in which the action is asked for */
	size_t regions_n;
	uint64_t now_us;
};

enum iam_domain_type { IAM_DOMAIN_TEXT, IAM_DOMAIN_ARN, IAM_DOMAIN_ADDRESS, IAM_DOMAIN_DATE, IAM_DOMAIN_EPOCH };

struct iam_domain { /* refers to itself, so it cannot be copied */
	bool may_be_absent;
	const char *const *shape; /* every value fits one of them */
	size_t shapes_n;          /* 0: the key is always absent */
	enum iam_domain_type type;
	uint64_t earliest_us; /* of a time */

	/* private */
	const char *only;
	char text[IAM_DOMAIN_TEXT_MAX];
};

void iam_domain_init(struct iam_domain *d, const struct iam_domain_scope *scope, enum iam_key key);

#endif
