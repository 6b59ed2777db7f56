/* iam_context: the values of condition keys during one decision, and the work that the decision has done. */
#ifndef COMMON_IAM_IAM_CONTEXT_H
#define COMMON_IAM_IAM_CONTEXT_H

#include "iam/iam.h"

#define IAM_CONTEXT_CALL_STEPS 16 /* what a comparison costs, besides its bytes */

struct iam_context {
	const struct iam_request *q;
	size_t steps;
	bool undetermined; /* such a key was asked for since this was cleared; it looks absent */
};

/* A condition key, as a policy names it. */
struct iam_context_key {
	enum iam_key id;
	struct bytes tag;
};

struct iam_values iam_context_values(struct iam_context *c, const struct iam_context_key *key);

/* Once this is true, loops end early, and no result means anything. */
static inline bool iam_context_is_spent(const struct iam_context *c)
{
	return c->steps > IAM_STEPS_MAX;
}

#endif
