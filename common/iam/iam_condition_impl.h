/* iam_condition_impl: a compiled condition, which iam_condition makes and iam_solve reads. */
#ifndef COMMON_IAM_IAM_CONDITION_IMPL_H
#define COMMON_IAM_IAM_CONDITION_IMPL_H

#include "iam/iam_pattern.h"
#include "item/num.h"

#define ADDRESS_BYTES 16
#define MICROSECONDS 1000000u

enum type { STRING, ARN, BINARY, BOOL, NUMERIC, DATE, ADDRESS, ABSENCE };
enum order { LESS = 1, EQUAL = 2, GREATER = 4 };
enum quantifier { PLAIN, FOR_ALL_VALUES, FOR_ANY_VALUE };

struct operation {
	const char *name;
	enum type type;
	unsigned how; /* STRING, ARN, BINARY: enum iam_pattern_flag.  NUMERIC, DATE: the orders that match */
	bool negated;
};

struct network {
	uint8_t address[ADDRESS_BYTES];
	unsigned bits;
	bool v6;
};

/* A value of the policy.  One of the request is a subject in place of a pattern. */
union value {
	struct iam_pattern pattern;
	struct {
		struct bytes text;
		size_t last_field;
	} subject;
	struct num number; /* a date, too, in microseconds */
	struct network network;
	bool truth;
};

struct iam_condition {
	const struct operation *op;
	enum quantifier quantifier;
	bool if_exists;
	bool confines;
	struct iam_context_key key;
	union value *value;
	size_t values_n;
	size_t sorted_n; /* the first values are plain texts in order, for a binary search */
	const struct iam_condition *next;
};

/* Reads a request's value.  False if the text is none of this type. */
bool iam_condition_read(union value *out, enum type type, struct bytes text);
/* Whether the operator is negated does not count. */
bool iam_condition_matches(const struct operation *op, const union value *wanted, const union value *given,
                           struct iam_context *c);
bool iam_condition_contains(const struct network *net, const struct network *host);
bool iam_condition_holds_if_absent(const struct iam_condition *k, struct iam_context *c);

#endif
