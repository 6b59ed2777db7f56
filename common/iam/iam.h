/*
 * iam: decides whether policies allow one action on one resource.  ddb-policy(5) has the rules.
 * Source: IAM User Guide, "Policy evaluation logic".
 * Does not: allocate, read a clock, know operations (the router says which actions and resources a request has).
 */
#ifndef COMMON_IAM_IAM_H
#define COMMON_IAM_IAM_H

#include "iam/iam_action.h"
#include "iam/iam_key.h"
#include "iam/iam_policy.h"

#define IAM_STEPS_MAX 20000000 /* of all decisions about a request; a step is about the comparison of a byte */

enum iam_caller_type {
	IAM_CALLER_USER,
	IAM_CALLER_SESSION, /* of an assumed role */
	IAM_CALLER_ROOT,    /* is allowed everything */
};

struct iam_tag {
	struct bytes key, value;
};

/* All views are borrowed. */
struct iam_caller {
	enum iam_caller_type type;
	struct bytes account;      /* 12 digits */
	struct bytes arn;          /* arn:aws:iam::ACCOUNT:user/NAME, arn:aws:sts::ACCOUNT:assumed-role/ROLE/SESSION */
	struct bytes role_arn;     /* of a session: arn:aws:iam::ACCOUNT:role/ROLE */
	struct bytes name;         /* of a user: aws:username */
	struct bytes id;           /* aws:userid: a user's unique id, or ROLEID:SESSION */
	struct bytes issued;       /* of a session: aws:TokenIssueTime; empty: undetermined */
	const struct iam_tag *tag; /* of two with the same key the first counts */
	size_t tags_n;
};

/* The values of a condition key.  A key without values is absent. */
struct iam_values {
	const struct bytes *v;
	size_t n;
	/*
	 * The values cannot be known, for example without the table.  A condition or a Resource that depends on them
	 * then matches in a Deny, and does not in an Allow.
	 */
	bool undetermined;
};

struct iam_request {
	const struct iam_caller *caller;
	enum iam_action action;
	/*
	 * An ARN, or "*".  That of a bucket's objects may end in "*", and then stands for all that begin so.  An Allow
	 * must cover all of these, and a Deny any one.
	 */
	struct bytes resource;
	size_t last_field; /* where it begins, behind the ARN's fifth colon; 0: iam_decide looks for it */
	/*
	 * Gives the values of a key of the request; NULL if there are none at all.  It is called only for statements
	 * whose action and principal match, and perhaps several times for one key.  What it returns must stay valid
	 * until iam_decide returns, also across calls for other keys and other tags.
	 *   tag  for IAM_KEY_RESOURCE_TAG and IAM_KEY_REQUEST_TAG; see iam_key_same_tag
	 */
	struct iam_values (*values)(void *arg, enum iam_key key, struct bytes tag);
	void *arg;
	struct bytes alias; /* another ARN of the resource, with the same last field; or empty */
	size_t steps;       /* from the last verdict on the same request, or 0 */
};

struct iam_policies {
	const struct iam_policy *const *identity; /* of the user, or of the session's role */
	size_t identity_n;
	const struct iam_policy *resource; /* or NULL.  A trust policy, too; that one must allow */
	const struct iam_policy *session;  /* or NULL */
};

enum iam_outcome {
	IAM_NO_IDENTITY_ALLOW, /* nothing allows */
	IAM_NO_SESSION_ALLOW,
	IAM_NO_TRUST_ALLOW,
	IAM_IDENTITY_DENY, /* an explicit Deny */
	IAM_RESOURCE_DENY, /* also in a trust policy */
	IAM_SESSION_DENY,
	IAM_TOO_COSTLY, /* refused after IAM_STEPS_MAX */
	IAM_ALLOWED,
};

struct iam_verdict {
	enum iam_outcome outcome;
	/* The statement that allows or denies.  policy is NULL if there is none, as for root. */
	const struct iam_policy *policy;
	unsigned statement; /* from 1 */
	struct bytes sid;   /* empty if it has none */
	size_t steps;       /* of this decision and the earlier ones */
};

struct iam_verdict iam_decide(const struct iam_policies *policies, const struct iam_request *q);

/* Appends the message of the AccessDeniedException: "User: ARN is not authorized to perform: ...". */
void iam_refusal(struct buf *out, const struct iam_request *q, enum iam_outcome outcome);
/* Only its ending: "because no identity-based policy allows the dynamodb:GetItem action". */
void iam_reason(struct buf *out, enum iam_action action, enum iam_outcome outcome);

#endif
