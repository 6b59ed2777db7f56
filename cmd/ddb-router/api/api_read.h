/* api_read: reads single JSON values of a request. */
#ifndef ROUTER_API_API_READ_H
#define ROUTER_API_API_READ_H

#include "api/api_req.h"

/*
 * Read a value of the wanted JSON type, or return DJSON_SERIALIZATION.  null leaves *out unchanged and sets *given to
 * false.  type: see djson_mismatch_number.
 */
enum djson_result api_read_string(struct json_read *r, struct bytes *out, bool *given, struct djson_error *e);
enum djson_result api_read_int(struct json_read *r, const char *type, int64_t *out, bool *given, struct djson_error *e);
enum djson_result api_read_bool(struct json_read *r, bool *out, bool *given, struct djson_error *e);
enum djson_result api_read_time(struct json_read *r, int64_t *us, bool *given, struct djson_error *e);
/*
 * Read ExpressionAttributeNames or ExpressionAttributeValues into s.  The values are encoded into `values`.  s points
 * into that buffer and into the request.
 */
enum djson_result api_read_names(struct api_req *q, struct json_read *r, struct expr_subst *s, struct djson_error *e);
enum djson_result api_read_values(struct api_req *q, struct json_read *r, struct expr_subst *s, struct buf *values,
                                  struct djson_error *e);

enum djson_result api_read_syntax_error(struct djson_error *e); /* sets e to DJSON_SYNTAX, and returns that */

#endif
