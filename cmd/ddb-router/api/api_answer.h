/* api_answer: ends a request with an answer or an error. */
#ifndef ROUTER_API_API_ANSWER_H
#define ROUTER_API_API_ANSWER_H

#include "api/api_req.h"

/* Begin the answer, an open object; api_end closes and sends it.  No other request may run between the two. */
struct json_write *api_begin(struct api_req *q);
void api_end(struct api_req *q);
/* 200 with a whole answer that the operation has collected */
void api_answer_json(struct api_req *q, struct bytes body);
void api_answer_nothing(struct api_req *q);                                /* 200 without a body, not even {} */
void api_answer_time(struct json_write *w, const char *name, uint64_t us); /* a member; us since 1970 */

/* Refuse.  fmt NULL: the message that result.def has. */
void api_refuse(struct api_req *q, enum result result, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
/* A refusal of a node or of autoadmin, with its text, which may be empty. */
void api_fail(struct api_req *q, enum result result, struct bytes text);
/* The same with "Item": an item to be shown (ReturnValuesOnConditionCheckFailure). */
void api_fail_item(struct api_req *q, enum result result, struct bytes item);
/* Begin another error, with status 400 and "Message"; the caller may add members before api_end_error. */
struct json_write *api_begin_error(struct api_req *q, const char *type, struct bytes message);
void api_end_error(struct api_req *q);
/* Errors of the types "com.amazon.coral.service#", such as "SerializationException". */
void api_error(struct api_req *q, int status, const char *type, const char *message);

#endif
