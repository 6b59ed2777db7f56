/*
 * gate_values: the values of the condition keys for one need (gate.h).  A key is computed when a policy first asks for
 * it.  A key is undetermined if the request may have values for it that cannot be told; no Allow then rests on it, and
 * every Deny that asks for it holds.
 * Source: Amazon DynamoDB Developer Guide, "Using IAM policy conditions for fine-grained access control".
 */
#ifndef ROUTER_AUTH_GATE_VALUES_H
#define ROUTER_AUTH_GATE_VALUES_H

#include "auth/gate.h"

/* Of one key.  With more the key is undetermined. */
#define GATE_VALUES_MAX 65536
#define GATE_VALUES_BYTES_MAX ((size_t)1 << 20)

struct gate_value_list {
	struct buf text; /* the values, one after the other */
	struct bytes *v; /* p is set when the list is complete */
	size_t n, cap;
	bool undetermined;
};

/* One of these serves all requests, because a decision never waits. */
struct gate_values {
	struct api_req *q;
	const struct gate_need *need;
	const struct route_table *table; /* NULL: there is none */

	/* private */
	uint64_t known;                  /* the IAM_KEY_BITs of the lists that are computed */
	struct gate_value_list *filling; /* one of these: */
	struct gate_value_list list[IAM_KEYS];
};

/* Forget all values, and go on with this need. */
void gate_values_begin(struct gate_values *v, struct api_req *q, const struct gate_need *need,
                       const struct route_table *table);
struct iam_values gate_values_get(void *values, enum iam_key key, struct bytes tag); /* for struct iam_request */
void gate_values_fini(struct gate_values *v);

/*
 * --- for need->values ---
 * It is asked for the partition key values, Attributes, FullTableScan, s3:prefix, TagKeys and RequestTag; for a
 * scalable target also for ResourceTag and the keys of Application Auto Scaling.  For RequestTag and ResourceTag it
 * adds key and value of each tag in turn.
 */

void gate_values_add(struct gate_values *v, struct bytes text); /* copies it */
void gate_values_undetermined(struct gate_values *v);

bool gate_values_is_key(enum iam_key key); /* LeadingKeys, or a further part of the partition key */
/* The key of the need's table or index.  False, and the values are undetermined, if there is no such table or index. */
bool gate_values_schema(struct gate_values *v, struct key_schema *out);
/* Add that part of the partition key which `key` stands for, from an Item or Key, or from a key condition. */
void gate_values_add_key(struct gate_values *v, enum iam_key key, struct bytes item);
void gate_values_add_range(struct gate_values *v, enum iam_key key, const struct key_schema *schema,
                           const struct expr_key_condition *range);
/* A need->values for an action that touches any keys and attributes. */
void gate_values_of_any_item(struct gate_values *v, enum iam_key key, void *arg);
/* Add the names of the top-level attributes.  Empty bytes have none. */
void gate_values_add_names(struct gate_values *v, struct bytes item);
void gate_values_add_program(struct gate_values *v, struct bytes prog, enum expr_kind kind);

#endif
