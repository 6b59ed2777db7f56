/* api_validate: checks the constraints of the API's model, and collects a request's validation errors. */
#ifndef ROUTER_API_API_VALIDATE_H
#define ROUTER_API_API_VALIDATE_H

#include "api/api_req.h"

#define API_VALUE_SHOWN_MAX 4096 /* bytes of a value that an error message quotes */

/* Check the constraints of all members of a parsed request.  Failures are collected for api_settled. */
void api_validate(struct api_req *q);
/*
 * One more failed constraint: "Value 'x' at 'limit' failed to satisfy constraint: Member must ...".
 *   where  "tableName"; value  BYTES_NONE with p NULL: null; cut if long; what  "Member must ..."
 */
void api_constraint(struct api_req *q, const char *where, struct bytes value, const char *what);
/* False after answering, if constraints failed or a value was invalid. */
bool api_settled(struct api_req *q);
/* the first one counts */
void api_invalid(struct api_req *q, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* For op->test: their constraints, and those that more checks, which may be NULL.  where: "tableCreationParameters." */
void api_test_inner(struct api_req *q, const char *where, const uint8_t *list, void (*more)(struct api_req *q));
/*
 * Check AttributesToGet, n <= API_NAMES_MAX: a name that is empty, too long, or there twice is reported to api_invalid.
 */
void api_names_check(struct api_req *q, const struct bytes *names, size_t n);
/* api_arn_table for this request; false: api_settled will refuse, with that alone. */
bool api_arn_ok(struct api_req *q, struct bytes name_or_arn);

#endif
