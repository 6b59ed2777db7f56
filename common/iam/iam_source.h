/*
 * iam_source: a policy's text while it is compiled: its JSON as a tree, the place for errors, and the result's memory.
 * A tree, because members come in any order, and Version changes the meaning of Statement.
 */
#ifndef COMMON_IAM_IAM_SOURCE_H
#define COMMON_IAM_IAM_SOURCE_H

#include "iam/iam_context.h"
#include "json/json.h"

#define IAM_SOURCE_DEPTH_MAX 8  /* the grammar needs 6 */
#define IAM_SOURCE_QUOTE_MAX 96 /* bytes of the policy in a message */

/* A value, or a member with its value. */
struct iam_node {
	enum json_token token; /* the value's first */
	struct bytes name;     /* of a member */
	struct bytes text;     /* of a string, a number, true or false */
	size_t at;             /* its byte in the source */
	size_t n;              /* of children */
	const struct iam_node *first, *next;
};

/* Allocations that are freed together. */
struct iam_pool {
	void **block;
	size_t n;
};

struct iam_source {
	const struct iam_node *root;
	struct iam_pool *pool;          /* of the policy */
	bool variables;                 /* the policy's Version has them */
	unsigned statement;             /* that is being compiled, from 1; or 0 */
	const struct iam_node *actions; /* its Action or NotAction, once that has compiled */

	/* what compiling finds out; the texts are in the pool */
	uint64_t keys;
	const char *misspelling;
	struct buf warnings; /* lines */

	/* private */
	struct bytes text;
	struct json_read json;
	size_t line_at, line; /* the last byte whose line was asked for, and that line */
	size_t last_warning;  /* where it begins in warnings */
	struct iam_pool nodes;
	struct iam_policy_error *error;
	char quoted[IAM_SOURCE_QUOTE_MAX + 16];
};

/* False if the text is not JSON.  Call iam_source_fini in any case. */
bool iam_source_init(struct iam_source *s, struct bytes text, struct iam_pool *pool, struct iam_policy_error *e);
void iam_source_fini(struct iam_source *s);

const struct iam_node *iam_source_member(const struct iam_node *object, const char *name); /* or NULL */
/* One value may stand for a list.  These give the first element and the next one of either; NULL at the end. */
const struct iam_node *iam_source_first(const struct iam_node *list);
const struct iam_node *iam_source_next(const struct iam_node *list, const struct iam_node *element);
size_t iam_source_count(const struct iam_node *list);
/* Fails unless the member is a string, or a list of at least one.  scalars: numbers and booleans count as strings. */
bool iam_source_strings(struct iam_source *s, const struct iam_node *member, bool scalars);

void *iam_source_new(struct iam_source *s, size_t n); /* zeroed, in the policy's pool */
struct bytes iam_source_keep(struct iam_source *s, struct bytes v);
void iam_source_free_pool(struct iam_pool *pool);

/* Looks a condition key up, notes its use, and warns if it is unknown. */
struct iam_context_key iam_source_key(struct iam_source *s, const struct iam_node *at, struct bytes name);

/* v in quotes, escaped and perhaps shortened, for a message.  Valid until the next call. */
const char *iam_source_quote(struct iam_source *s, struct bytes v);
/* "line 3: Statement 1: " and the text, in the policy's pool. */
const char *iam_source_note(struct iam_source *s, const struct iam_node *at, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* Adds a warning, unless it repeats the last one. */
void iam_source_warn(struct iam_source *s, const struct iam_node *at, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* Fills in both texts of the error, and returns false. */
bool iam_source_fail(struct iam_source *s, const struct iam_node *at, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* After iam_source_fail: the service has words of its own, which follow IAM_SOURCE_INVALID.  Returns false. */
bool iam_source_service(struct iam_source *s, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

#define IAM_SOURCE_INVALID "One or more parameter values were invalid: "
#define IAM_SOURCE_DOCUMENT "Invalid policy document: "
#define IAM_SOURCE_PRINCIPAL "Invalid principal in policy document."

#endif
