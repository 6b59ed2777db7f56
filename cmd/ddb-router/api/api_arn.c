/* An ARN is arn:aws:dynamodb:REGION:ACCOUNT:table/NAME.  The messages and the order of the checks are DynamoDB's. */
#include <fnmatch.h>
#include <string.h>

#include "api/api_arn.h"
#include "base/mem.h"
#include "data/table.h"

#define FORMAT                                                                                                        \
	"Valid ARN format is 'arn:<awsPartition>:<vendor>:<region>:<subscriber>:resourceType/resourceName', where "   \
	"Resource name must "                                                                                         \
	"have length less than or equal to 255, Resource name must have length greater than or equal to 3, Resource " \
	"name must satisfy "                                                                                          \
	"regular expression pattern: [a-zA-Z0-9_.-]+"

struct arn {
	struct bytes partition, service, region, account, resource;
};

static bool split_arn(struct bytes v, struct arn *out)
{
	struct bytes *const part[] = { NULL, &out->partition, &out->service, &out->region, &out->account };
	const uint8_t *p = v.p, *end = v.p + v.n;

	for (size_t i = 0; i < 5; i++) {
		const uint8_t *colon = memchr(p, ':', (size_t)(end - p));

		if (colon == NULL)
			return false;
		if (part[i] != NULL)
			*part[i] = (struct bytes){ p, (size_t)(colon - p) };
		p = colon + 1;
	}
	out->resource = (struct bytes){ p, (size_t)(end - p) };
	return true;
}

static struct bytes table_name_in(const struct arn *a)
{
	return (struct bytes){ a->resource.p + 6, a->resource.n - 6 };
}

static enum result arn_error(struct buf *text, enum result r, const char *what, struct bytes arn, const char *end)
{
	buf_str(text, what);
	buf_bytes(text, arn);
	buf_str(text, end);
	return r;
}

static enum result access_denied(struct buf *text, struct api_arn_scope scope, const char *op, struct bytes arn)
{
	if (scope.caller != NULL)
		buf_fmt(text, "User: %.*s", BYTES_ARG(scope.caller->iam.arn));
	else
		buf_fmt(text, "User: arn:aws:iam::%s:root", scope.account);
	buf_fmt(text, " is not authorized to perform: dynamodb:%s on resource: ", op);
	buf_bytes(text, arn);
	buf_fmt(text, " because no resource-based policy allows the dynamodb:%s action", op);
	return RESULT_ACCESS_DENIED;
}

struct api_arn_scope api_arn_own(const struct api_req *q)
{
	return (struct api_arn_scope){ q->region, q->r->account, q->caller, q->r->origin_check.like_local };
}

struct api_arn_scope api_arn_accepted(const struct api_req *q)
{
	return (struct api_arn_scope){ q->r->origin_check.any_key ? NULL : q->r->region, q->r->account, q->caller,
		                       q->r->origin_check.like_local };
}

const char *api_arn_stream_region(struct api_arn_scope scope)
{
	/* A region that is missing here does no harm, because KCL accepts its replacement. */
	static const char *const of_aws[] = {
		"af-south-1",    "ap-east-[12]",  "ap-northeast-[1-3]", "ap-south-[12]",  "ap-southeast-[1-7]",
		"ca-central-1",  "ca-west-1",     "cn-north-1",         "cn-northwest-1", "eu-central-[12]",
		"eu-north-1",    "eu-south-[12]", "eu-west-[1-3]",      "il-central-1",   "me-central-1",
		"me-south-1",    "mx-central-1",  "sa-east-1",          "us-east-[12]",   "us-gov-east-1",
		"us-gov-west-1", "us-west-[12]"
	};

	if (!scope.like_local)
		return scope.region;
	for (size_t i = 0; i < ARRAY_LEN(of_aws); i++)
		if (fnmatch(of_aws[i], scope.region, 0) == 0)
			return scope.region;
	return TABLE_LOCAL_REGION;
}

enum result api_arn_table(struct bytes v, const char *op, struct api_arn_scope scope, struct buf *text)
{
	struct arn a;

	if (!bytes_starts(v, BYTES_LIT("arn:")))
		return RESULT_OK; /* no ARN; whether it is a valid name is checked elsewhere */
	if (!split_arn(v, &a) || !bytes_is(a.service, "dynamodb"))
		return arn_error(text, RESULT_INVALID, "1 validation error detected: " FORMAT, BYTES_NONE, "");
	if (scope.region != NULL && !bytes_is(a.partition, "aws"))
		return arn_error(text, RESULT_INVALID, "1 validation error detected: Invalid AWS partition in '", v,
		                 "'");
	if (scope.region != NULL && !bytes_is(a.region, scope.region))
		return arn_error(text, RESULT_INVALID, "1 validation error detected: Invalid AWS region in '", v, "'");
	if (!bytes_starts(a.resource, BYTES_LIT("table/")))
		return arn_error(text, RESULT_INVALID, "1 validation error detected: Invalid resource type in '", v,
		                 "'");
	if (!table_name_ok(table_name_in(&a)))
		return arn_error(text, RESULT_INVALID, "1 validation error detected: " FORMAT, BYTES_NONE, "");
	return scope.region == NULL || bytes_is(a.account, scope.account) ? RESULT_OK
	                                                                  : access_denied(text, scope, op, v);
}

enum result api_arn_resource(struct bytes v, const char *op, struct api_arn_scope scope, struct buf *text)
{
	const char *invalid = strstr(op, "ResourcePolicy") != NULL
	                              ? DJSON_PREFIX "Invalid resource Arn: "
	                              : "Invalid TableArn: Invalid ResourceArn provided as input ";
	struct arn a;

	if (!bytes_starts(v, BYTES_LIT("arn:")))
		return arn_error(text, RESULT_INVALID, DJSON_PREFIX "ARNs must start with 'arn:': ", v, "");
	if (!split_arn(v, &a) || !bytes_is(a.service, "dynamodb") ||
	    (scope.region != NULL && !bytes_is(a.account, scope.account)))
		return access_denied(text, scope, op, v);
	if (!bytes_starts(a.resource, BYTES_LIT("table/")))
		return arn_error(text, RESULT_INVALID, DJSON_PREFIX "Provided Arn is not a DynamoDB resource arn: ", v,
		                 "");
	if (scope.region != NULL && (!bytes_is(a.region, scope.region) || !bytes_is(a.partition, "aws")))
		return arn_error(text, RESULT_INVALID, invalid, v, "");
	if (memchr(table_name_in(&a).p, '/', table_name_in(&a).n) != NULL)
		return arn_error(text, RESULT_INVALID,
		                 DJSON_PREFIX
		                 "Invalid resource arn provided, only table or stream is accepted. Provided "
		                 "resource arn: ",
		                 v, "");
	if (!table_name_ok(table_name_in(&a)))
		return arn_error(text, RESULT_INVALID, invalid, v, "");
	return RESULT_OK;
}

struct bytes api_table_name(struct bytes v)
{
	static const char start[] = "arn:", kind[] = ":table/";
	const uint8_t *at;
	size_t skip;

	if (!bytes_starts(v, bytes_str(start)))
		return v;
	at = memmem(v.p, v.n, kind, sizeof kind - 1);
	if (at == NULL)
		return v;
	skip = (size_t)(at - v.p) + sizeof kind - 1;
	return (struct bytes){ v.p + skip, v.n - skip };
}
