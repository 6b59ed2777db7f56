/* api_arn: checks the ARNs of tables and other resources. */
#ifndef ROUTER_API_API_ARN_H
#define ROUTER_API_API_ARN_H

#include "api/api_req.h"

/* The name inside an ARN (arn:aws:dynamodb:REGION:ACCOUNT:table/NAME), or the name itself. */
struct bytes api_table_name(struct bytes name_or_arn);
/*
 * Check that this is the ARN of a table in this cluster.  api_arn_table also accepts plain names.
 *   op      the operation's name, for messages
 *   region  NULL: accept any region and account (--any-key)
 * Returns RESULT_OK, or an error whose message is appended to text.
 */
enum result api_arn_table(struct bytes name_or_arn, const char *op, const char *region, struct buf *text);
enum result api_arn_resource(struct bytes arn, const char *op, const char *region, struct buf *text);
const char *api_arn_region(const struct api_req *q); /* the `region` argument for this request */

#endif
