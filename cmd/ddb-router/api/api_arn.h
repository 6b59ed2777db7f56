/* api_arn: checks the ARNs of tables and other resources. */
#ifndef ROUTER_API_API_ARN_H
#define ROUTER_API_API_ARN_H

#include "api/api_req.h"

/* The name inside an ARN (arn:aws:dynamodb:REGION:ACCOUNT:table/NAME), or the name itself. */
struct bytes api_table_name(struct bytes name_or_arn);
/*
 * Is this the ARN of a table in this cluster?  api_arn_table takes plain names as well; api_arn_resource
 * does not.
 *   op      "PutItem"
 *   region  NULL: ARNs of any region and account are taken (--any-key)
 * RESULT_OK, or another result with what to say appended to text.
 */
enum result api_arn_table(struct bytes name_or_arn, const char *op, const char *region, struct buf *text);
enum result api_arn_resource(struct bytes arn, const char *op, const char *region, struct buf *text);
const char *api_arn_region(const struct api_req *q); /* for these two */

#endif
