/* api_words: DynamoDB's error messages whose wording or order depends on the operation. */
#ifndef ROUTER_API_API_WORDS_H
#define ROUTER_API_API_WORDS_H

#include "api/api_req.h"

#define API_ONE_ERROR "1 validation error detected: "
#define API_OLD_OR_NONE "ReturnValues can only be ALL_OLD or NONE"

/*
 * Which of DynamoDB's two wordings applies, judging by what has been parsed so far.  A request that is nested too
 * deeply gets the older wording.
 */
enum djson_words api_words(const struct api_req *q);
/*
 * Refuse because of an error that can be found without the table.  PutItem, UpdateItem and DeleteItem prefix the text
 * with API_ONE_ERROR.
 */
void api_words_refuse(struct api_req *q, struct bytes text);

enum api_length { API_LENGTH_CHARACTERS, API_LENGTH_UTF16 };

size_t api_words_length(struct bytes name, enum api_length unit); /* name is UTF-8 */
/* how many bytes of v a message quotes: at most max, and whole characters */
int api_words_shown(struct bytes v, size_t max);

/*
 *   api_words_counted  does api_words_refuse put API_ONE_ERROR before the text?
 *   api_words_order    the members whose constraints are listed together, even beside a bad table name; NULL: the usual
 *                      order holds
 *   api_words_first    a message that outranks all that was found in the request, or NULL
 */
bool api_words_counted(const struct api_req *q);
const uint16_t *api_words_order(const struct api_req *q);
const char *api_words_first(const struct api_req *q);

#endif
