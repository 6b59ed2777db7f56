/*
 * range: reads the condition on the sort key in the operands of `ddb query`.
 *
 *	X   = X   < X   <= X   > X   >= X   begins_with X   between A B   between A and B
 *
 * A condition may be one operand ('> 5', '>5') or several (begins_with X).  If an operator and its value are in one
 * operand, all that follows the operator is the value, with its blanks.  The two values of between, in one operand, are
 * split at " and ", or else at the only blank.
 * A value that itself looks like one of these is written after an operator: '= <b>'.
 * Does not: know types.
 */
#ifndef DDB_DATA_EXPR_RANGE_H
#define DDB_DATA_EXPR_RANGE_H

#include <stddef.h>

struct range {
	const char *op; /* "<=", .., "begins_with", "between"; NULL: any sort key */
	char *value[2]; /* owned; the second for between only */
};

/*
 * How many of the n operands, n > 0, belong to the condition that begins with the first one: one if that is a whole
 * condition, two for = X, else all.
 */
size_t range_takes(char **operands, size_t n);
/* False: the operands are no valid condition.  Free r in either case. */
bool range_read(struct range *r, char **operands, size_t n);
void range_free(struct range *r);

#endif
