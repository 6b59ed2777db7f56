/* api_arn: checks the ARNs of tables and other resources. */
#ifndef ROUTER_API_API_ARN_H
#define ROUTER_API_API_ARN_H

#include "api/api_req.h"

/* The region and the account of ARNs. */
struct api_arn_scope {
	const char *region, *account;
	const struct caller *caller; /* whom a refusal names; NULL: root */
	bool like_local;
};

struct api_arn_scope api_arn_own(const struct api_req *q);      /* of the ARNs in the answer */
struct api_arn_scope api_arn_accepted(const struct api_req *q); /* with --any-key its region is NULL */

/*
 * The region in the ARNs of streams.  KCL's adapter accepts only AWS's regions and that of DynamoDB Local.  So with
 * --like-local the latter replaces a made-up region.
 */
const char *api_arn_stream_region(struct api_arn_scope scope);

/* The name inside an ARN (arn:aws:dynamodb:REGION:ACCOUNT:table/NAME), or the name itself. */
struct bytes api_table_name(struct bytes name_or_arn);
/*
 * Check that this is the ARN of a table in this cluster.  api_arn_table also accepts plain names.
 *   op     the operation's name, for messages
 *   scope  if its region is NULL, any region and account is accepted
 * Returns RESULT_OK, or an error whose message is appended to text.
 */
enum result api_arn_table(struct bytes name_or_arn, const char *op, struct api_arn_scope scope, struct buf *text);
enum result api_arn_resource(struct bytes arn, const char *op, struct api_arn_scope scope, struct buf *text);

#endif
