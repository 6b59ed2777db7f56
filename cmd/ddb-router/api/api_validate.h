/* api_validate: checks the constraints of the API's model, and collects a request's validation errors. */
#ifndef ROUTER_API_API_VALIDATE_H
#define ROUTER_API_API_VALIDATE_H

#include "api/api_req.h"

#define API_VALUE_SHOWN_MAX 4096 /* bytes of a value that an error message quotes */

/* Check the constraints of all members of a parsed request.  Failures are collected for api_valid_or_refuse. */
void api_validate(struct api_req *q);
/*
 * Record a failed constraint: "Value 'x' at 'limit' failed to satisfy constraint: Member must ...".
 *   where  the member's path, as "tableName"
 *   value  is quoted, and truncated if it is long; p NULL: the value is null
 *   what   "Member must ..."
 */
void api_constraint(struct api_req *q, const char *where, struct bytes value, const char *what);
/* True if no error was recorded.  Otherwise this function refuses the request. */
bool api_valid_or_refuse(struct api_req *q);
/* Record any other ValidationException.  Only the first one is kept. */
void api_invalid(struct api_req *q, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/*
 * For op->validate: check the members of a nested object, then call `more` unless it is NULL.  where: the object's
 * path, as "tableCreationParameters."
 */
void api_validate_inner(struct api_req *q, const char *where, const uint16_t *list, void (*more)(struct api_req *q));
/* Report empty, overlong and duplicate names in AttributesToGet to api_invalid.  n <= API_NAMES_MAX. */
void api_names_check(struct api_req *q, const struct bytes *names, size_t n);
/* api_arn_table for this request.  If it returns false, api_valid_or_refuse will report only this error. */
bool api_arn_ok(struct api_req *q, struct bytes name_or_arn);

#endif
