/*
 * iam_key: the condition keys that can have a value.  Any other key is absent from every request.
 * Values are text: a number in decimal, a binary in base64, "true" or "false", an IP address without port or brackets.
 */
#ifndef COMMON_IAM_IAM_KEY_H
#define COMMON_IAM_IAM_KEY_H

#include "base/bytes.h"

enum iam_key {
	IAM_KEY_UNKNOWN,

	/* of the caller; iam_decide takes them from struct iam_caller */
	IAM_KEY_USERNAME,
	IAM_KEY_USERID,
	IAM_KEY_PRINCIPAL_ARN,
	IAM_KEY_PRINCIPAL_ACCOUNT,
	IAM_KEY_PRINCIPAL_TYPE,
	IAM_KEY_PRINCIPAL_TAG, /* with a tag's key */
	IAM_KEY_TOKEN_ISSUE_TIME,

	/* "false", unless the request says otherwise; no router does */
	IAM_KEY_VIA_SERVICE,
	IAM_KEY_VIA_MCP_SERVICE,
	IAM_KEY_PRINCIPAL_IS_SERVICE,
	IAM_KEY_MFA_PRESENT, /* absent but for sessions */

	/* of the request, with one value */
	IAM_KEY_SELECT,
	IAM_KEY_RETURN_VALUES,
	IAM_KEY_RETURN_CONSUMED_CAPACITY,
	IAM_KEY_ENCLOSING_OPERATION,
	IAM_KEY_FULL_TABLE_SCAN,
	IAM_KEY_RESOURCE_TAG, /* with a tag's key */
	IAM_KEY_REQUEST_TAG,  /* with a tag's key */
	IAM_KEY_SOURCE_IP,
	IAM_KEY_SECURE_TRANSPORT,
	IAM_KEY_CURRENT_TIME, /* 2026-12-23T16:00:00Z, also with a fraction */
	IAM_KEY_EPOCH_TIME,   /* seconds since 1970 */
	IAM_KEY_REQUESTED_REGION,
	IAM_KEY_USER_AGENT,
	IAM_KEY_REFERER,
	IAM_KEY_RESOURCE_ACCOUNT,
	IAM_KEY_BUCKET_PREFIX,      /* of s3:ListBucket */
	IAM_KEY_SERVICE_NAMESPACE,  /* of a change of a scalable target or its policy */
	IAM_KEY_SCALABLE_DIMENSION, /* the same */
	IAM_KEY_EXTERNAL_ID,        /* of AssumeRole */
	IAM_KEY_ROLE_SESSION_NAME,  /* of AssumeRole */

	/* of the request, with any number of values */
	IAM_KEY_LEADING_KEYS, /* also called dynamodb:FirstPartitionKeyValues */
	IAM_KEY_SECOND_PARTITION_KEY_VALUES,
	IAM_KEY_THIRD_PARTITION_KEY_VALUES,
	IAM_KEY_FOURTH_PARTITION_KEY_VALUES,
	IAM_KEY_ATTRIBUTES,
	IAM_KEY_TAG_KEYS,

	IAM_KEYS
};

/* Sets of keys. */
#define IAM_KEY_BIT(key) ((uint64_t)1 << (key))
#define IAM_KEYS_FALSE (IAM_KEY_BIT(IAM_KEY_SELECT) - IAM_KEY_BIT(IAM_KEY_VIA_SERVICE))
#define IAM_KEYS_MULTIVALUED (IAM_KEY_BIT(IAM_KEYS) - IAM_KEY_BIT(IAM_KEY_LEADING_KEYS))
/* Only the table's definition gives these a value. */
#define IAM_KEYS_OF_TABLE \
	(IAM_KEY_BIT(IAM_KEY_RESOURCE_TAG) | (IAM_KEY_BIT(IAM_KEY_ATTRIBUTES) - IAM_KEY_BIT(IAM_KEY_LEADING_KEYS)))

/* The key of this name, in any case.  *tag is what follows the slash of "aws:ResourceTag/team", or else empty. */
enum iam_key iam_key_find(struct bytes name, struct bytes *tag);
/* For a name that begins with "dynamodb:", the most similar one that DynamoDB has.  NULL for any other. */
const char *iam_key_nearest(struct bytes name);
const char *iam_key_name(enum iam_key key); /* "dynamodb:LeadingKeys", "aws:ResourceTag/" */
/* Is this the tag that a policy asks for?  Like the rest of a condition key's name, a tag's key ignores case. */
bool iam_key_same_tag(struct bytes a, struct bytes b);

#endif
