/* iam_action: the actions of DynamoDB and STS, as numbers.  "dynamodb:GetItem" is IAM_GET_ITEM. */
#ifndef COMMON_IAM_IAM_ACTION_H
#define COMMON_IAM_IAM_ACTION_H

#include "base/bytes.h"

enum iam_action {
	IAM_NO_ACTION, /* no policy allows it, not even with "*" or NotAction */
#define ACTION(id, name) IAM_##id,
#include "iam/iam_action.def"
#undef ACTION
	IAM_ACTIONS
};

const char *iam_action_name(enum iam_action a); /* "dynamodb:GetItem"; "" for IAM_NO_ACTION */
/* "dynamodb:GetItem" or "GetItem", in any case.  IAM_NO_ACTION if there is none.  Too slow for each request. */
enum iam_action iam_action_find(struct bytes name);

#endif
