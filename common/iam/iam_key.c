#include "iam/iam_key.h"

#include <ctype.h>

#include "base/text.h"
#include "iam/iam_pattern.h"

#define SERVICE "dynamodb:"
#define LEADING_KEYS_ALIAS SERVICE "FirstPartitionKeyValues"

static_assert(IAM_KEYS < 64, "a set of keys has 64 bits");

/* A name that ends in a slash is followed by a tag's key. */
static const char *const key_names[IAM_KEYS] = {
	[IAM_KEY_UNKNOWN] = "",
	[IAM_KEY_USERNAME] = "aws:username",
	[IAM_KEY_USERID] = "aws:userid",
	[IAM_KEY_PRINCIPAL_ARN] = "aws:PrincipalArn",
	[IAM_KEY_PRINCIPAL_ACCOUNT] = "aws:PrincipalAccount",
	[IAM_KEY_PRINCIPAL_TYPE] = "aws:PrincipalType",
	[IAM_KEY_PRINCIPAL_TAG] = "aws:PrincipalTag/",
	[IAM_KEY_TOKEN_ISSUE_TIME] = "aws:TokenIssueTime",
	[IAM_KEY_VIA_SERVICE] = "aws:ViaAWSService",
	[IAM_KEY_VIA_MCP_SERVICE] = "aws:ViaAWSMCPService",
	[IAM_KEY_PRINCIPAL_IS_SERVICE] = "aws:PrincipalIsAWSService",
	[IAM_KEY_MFA_PRESENT] = "aws:MultiFactorAuthPresent",
	[IAM_KEY_SELECT] = "dynamodb:Select",
	[IAM_KEY_RETURN_VALUES] = "dynamodb:ReturnValues",
	[IAM_KEY_RETURN_CONSUMED_CAPACITY] = "dynamodb:ReturnConsumedCapacity",
	[IAM_KEY_ENCLOSING_OPERATION] = "dynamodb:EnclosingOperation",
	[IAM_KEY_FULL_TABLE_SCAN] = "dynamodb:FullTableScan",
	[IAM_KEY_RESOURCE_TAG] = "aws:ResourceTag/",
	[IAM_KEY_REQUEST_TAG] = "aws:RequestTag/",
	[IAM_KEY_SOURCE_IP] = "aws:SourceIp",
	[IAM_KEY_SECURE_TRANSPORT] = "aws:SecureTransport",
	[IAM_KEY_CURRENT_TIME] = "aws:CurrentTime",
	[IAM_KEY_EPOCH_TIME] = "aws:EpochTime",
	[IAM_KEY_REQUESTED_REGION] = "aws:RequestedRegion",
	[IAM_KEY_USER_AGENT] = "aws:UserAgent",
	[IAM_KEY_REFERER] = "aws:referer",
	[IAM_KEY_RESOURCE_ACCOUNT] = "aws:ResourceAccount",
	[IAM_KEY_BUCKET_PREFIX] = "s3:prefix",
	[IAM_KEY_SERVICE_NAMESPACE] = "application-autoscaling:service-namespace",
	[IAM_KEY_SCALABLE_DIMENSION] = "application-autoscaling:scalable-dimension",
	[IAM_KEY_EXTERNAL_ID] = "sts:ExternalId",
	[IAM_KEY_ROLE_SESSION_NAME] = "sts:RoleSessionName",
	[IAM_KEY_LEADING_KEYS] = "dynamodb:LeadingKeys",
	[IAM_KEY_SECOND_PARTITION_KEY_VALUES] = "dynamodb:SecondPartitionKeyValues",
	[IAM_KEY_THIRD_PARTITION_KEY_VALUES] = "dynamodb:ThirdPartitionKeyValues",
	[IAM_KEY_FOURTH_PARTITION_KEY_VALUES] = "dynamodb:FourthPartitionKeyValues",
	[IAM_KEY_ATTRIBUTES] = "dynamodb:Attributes",
	[IAM_KEY_TAG_KEYS] = "aws:TagKeys",
};

enum iam_key iam_key_find(struct bytes name, struct bytes *tag)
{
	*tag = BYTES_NONE;
	if (iam_pattern_alike(name, BYTES_LIT(LEADING_KEYS_ALIAS)))
		return IAM_KEY_LEADING_KEYS;
	for (enum iam_key key = IAM_KEY_UNKNOWN + 1; key < IAM_KEYS; key++) {
		struct bytes known = bytes_str(key_names[key]);
		bool fits = known.p[known.n - 1] == '/' ? name.n > known.n : name.n == known.n;

		if (fits && iam_pattern_alike((struct bytes){ name.p, known.n }, known)) {
			*tag = (struct bytes){ name.p + known.n, name.n - known.n };
			return key;
		}
	}
	return IAM_KEY_UNKNOWN;
}

/* What follows SERVICE, in lower case and perhaps cut.  False: the name is of another service. */
static bool fold_own(struct bytes name, char out[TEXT_DISTANCE_MAX + 1])
{
	size_t at = sizeof SERVICE - 1, n = 0;

	if (name.n < at || !iam_pattern_alike((struct bytes){ name.p, at }, BYTES_LIT(SERVICE)))
		return false;
	while (at < name.n && n < TEXT_DISTANCE_MAX)
		out[n++] = (char)tolower(name.p[at++]);
	out[n] = '\0';
	return true;
}

const char *iam_key_nearest(struct bytes name)
{
	char wanted[TEXT_DISTANCE_MAX + 1], known[TEXT_DISTANCE_MAX + 1];
	const char *nearest = LEADING_KEYS_ALIAS;
	unsigned least;

	if (!fold_own(name, wanted) || !fold_own(bytes_str(nearest), known))
		return NULL;
	least = text_distance(wanted, known);
	for (enum iam_key key = IAM_KEY_UNKNOWN + 1; key < IAM_KEYS; key++)
		if (fold_own(bytes_str(key_names[key]), known) && text_distance(wanted, known) < least) {
			least = text_distance(wanted, known);
			nearest = key_names[key];
		}
	return nearest;
}

const char *iam_key_name(enum iam_key key)
{
	return key_names[key];
}

bool iam_key_same_tag(struct bytes a, struct bytes b)
{
	return iam_pattern_alike(a, b);
}
