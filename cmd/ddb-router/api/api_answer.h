/* api_answer: ends a request with an answer or an error. */
#ifndef ROUTER_API_API_ANSWER_H
#define ROUTER_API_API_ANSWER_H

#include "api/api_req.h"

/* Begin the answer, an open object; api_end closes and sends it.  No other request may run between the two. */
struct json_write *api_begin(struct api_req *q);
void api_end(struct api_req *q);
/* Answer 200 with a body that the operation has built itself. */
void api_answer_json(struct api_req *q, struct bytes body);
void api_answer_nothing(struct api_req *q); /* 200 without a body, not even {} */
/* writes a member; us: microseconds since 1970 */
void api_answer_time(struct json_write *w, const char *name, uint64_t us);

/* End the request with an error.  fmt NULL: use the message from result.def. */
void api_refuse(struct api_req *q, enum result result, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* The same with a ready text, as from a node.  An empty one selects the gate's message, or that of result.def. */
void api_fail(struct api_req *q, enum result result, struct bytes text);
/* The same with a member "Item", for ReturnValuesOnConditionCheckFailure. */
void api_fail_item(struct api_req *q, enum result result, struct bytes item);
/* Begin an error of any type, with status 400 and "Message".  The caller may add members before api_end_error. */
struct json_write *api_begin_error(struct api_req *q, const char *type, struct bytes message);
/* The same for a result that has status 400. */
struct json_write *api_begin_refusal(struct api_req *q, enum result result, const char *message);
void api_end_error(struct api_req *q);
/* End the request with an error of the namespace "com.amazon.coral.service#", such as "SerializationException". */
void api_error(struct api_req *q, int status, const char *type, const char *message);
void api_refuse_rate(struct api_req *q); /* throttle an operation that is not on items */

#endif
