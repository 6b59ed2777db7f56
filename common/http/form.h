/*
 * form: the parameters in a query or a body, "Action=AssumeRole&Tags.member.1.Key=a%20b".
 * Source: Smithy's specification of the protocol awsQuery; the URL standard, application/x-www-form-urlencoded.
 * Does not: know which parameters there are.
 */
#ifndef COMMON_HTTP_FORM_H
#define COMMON_HTTP_FORM_H

#include "base/bytes.h"

#define FORM_BYTES_MAX ((size_t)64 << 10) /* as sent */
#define FORM_PARAMETERS_MAX 256

struct form_parameter {
	struct bytes name, value; /* decoded; UTF-8 */
	bool taken;
};

struct form {
	struct form_parameter v[FORM_PARAMETERS_MAX]; /* no name twice */
	size_t n;
	uint8_t *text; /* what they point into */
};

/* Read the parameters of both.  Returns NULL, or what is wrong.  In either case call form_fini. */
const char *form_init(struct form *f, struct bytes query, struct bytes body);
void form_fini(struct form *f);

/* The value of a parameter, which counts as taken from now on.  Its p is NULL if and only if there is none. */
struct bytes form_take(struct form *f, const char *name);
const struct form_parameter *form_left(const struct form *f); /* the first that was not taken, or NULL */

#endif
