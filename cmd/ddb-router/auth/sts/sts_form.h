/*
 * sts_form: the parameters of a request to STS, "Action=AssumeRole&Tags.member.1.Key=a%20b".
 * Source: Smithy's specification of the protocol awsQuery; the URL standard, application/x-www-form-urlencoded.
 * Does not: know which parameters there are.
 */
#ifndef ROUTER_AUTH_STS_STS_FORM_H
#define ROUTER_AUTH_STS_STS_FORM_H

#include "base/bytes.h"

#define STS_FORM_BYTES_MAX ((size_t)64 << 10) /* as sent */
#define STS_FORM_PARAMETERS_MAX 256

struct sts_form_parameter {
	struct bytes name, value; /* decoded; UTF-8 */
	bool taken;
};

struct sts_form {
	struct sts_form_parameter v[STS_FORM_PARAMETERS_MAX]; /* no name twice */
	size_t n;
	uint8_t *text; /* what they point into */
};

/* Read the parameters of both.  Returns NULL, or what is wrong.  In either case call sts_form_fini. */
const char *sts_form_init(struct sts_form *f, struct bytes query, struct bytes body);
void sts_form_fini(struct sts_form *f);

/* The value of a parameter, which counts as taken from now on.  Its p is NULL if and only if there is none. */
struct bytes sts_form_take(struct sts_form *f, const char *name);
const struct sts_form_parameter *sts_form_left(const struct sts_form *f); /* the first that was not taken, or NULL */

#endif
