/*
 * djson: DynamoDB's JSON ({"S":"x"}) to the binary form of item.h, and back.
 * Source: Amazon DynamoDB API Reference, AttributeValue; messages in the words of the service.
 *
 * The service first deserialises the whole request, then validates it.  So a serialisation error ends the reading at
 * once, while a validation error is remembered (the first one) and the value is read to its end, as a later
 * serialisation or syntax error outranks it.
 * Does not: check key schemas or the 400 KB limit.
 */
#ifndef COMMON_JSON_DJSON_H
#define COMMON_JSON_DJSON_H

#include "item/item.h"
#include "item/item_build.h"
#include "json/json.h"

#define DJSON_MESSAGE_MAX 512
#define DJSON_PREFIX "One or more parameter values were invalid: "

/* The service has two wordings for bad numbers and for sets with a member twice.  Both refuse the same values. */
enum djson_words {
	DJSON_CURRENT,
	DJSON_OLDER, /* of Scan and PartiQL */
};

enum djson_result {
	DJSON_OK,
	DJSON_SYNTAX,        /* not JSON: see r->error; SerializationException */
	DJSON_SERIALIZATION, /* SerializationException: a wrong JSON type */
	DJSON_VALIDATION,    /* ValidationException */
};

struct djson_error {
	enum djson_result result;
	char message[DJSON_MESSAGE_MAX]; /* UTF-8, cut to fit; empty for OK and SYNTAX */
};

/*
 * Read an attribute map, or one AttributeValue, into b: as an item (djson_item: b is reset first) or as one value
 * (djson_value: b is reset first).  r->token is the value's first token, and afterwards its last, except after SYNTAX
 * and SERIALIZATION.  e->message is filled in.  On OK item_build_view(b) is the result.
 */
enum djson_result djson_item(struct json_read *r, struct item_build *b, struct djson_error *e);
enum djson_result djson_value(struct json_read *r, struct item_build *b, struct djson_error *e);
/* The two above use DJSON_CURRENT.  These let the caller choose the wording. */
enum djson_result djson_item_as(enum djson_words words, struct json_read *r, struct item_build *b,
                                struct djson_error *e);
enum djson_result djson_value_as(enum djson_words words, struct json_read *r, struct item_build *b,
                                 struct djson_error *e);
/*
 * djson_item for an item in a server's answer.  It may be one that item_refusal refuses, which an earlier version has
 * imported.
 */
enum djson_result djson_stored(struct json_read *r, struct item_build *b, struct djson_error *e);

/*
 * Fills in e for a JSON token where another was wanted: SERIALIZATION with the service's wording.  want is JSON_STRING,
 * JSON_TRUE (any boolean), JSON_ARRAY, JSON_OBJECT (a structure) or JSON_KEY (a map).  For the router's other members
 * too.
 */
enum djson_result djson_mismatch(struct djson_error *e, enum json_token got, enum json_token want);
/* The same where a number was wanted; type is what the service calls it, "Integer" or "Long". */
enum djson_result djson_mismatch_number(struct djson_error *e, enum json_token got, const char *type);

/* A boolean into out: true, false, or a string that says so; "yes", "no", "1" and "0" are such, in capitals, too. */
enum djson_result djson_bool(const struct json_read *r, bool *out, struct djson_error *e);

/*
 * For other members of requests: the next element of an array, or member of an object; false at its end, or at a syntax
 * error.
 */
bool djson_more(struct json_read *r);
/* after djson_more has returned false: OK at the end, else SYNTAX */
enum djson_result djson_ended(const struct json_read *r, struct djson_error *e);
enum djson_result djson_skip(struct json_read *r, struct djson_error *e); /* skip the value that begins here */

/* Write an item as an attribute map, one value as an AttributeValue. */
void djson_write_item(struct json_write *w, struct bytes item);
void djson_write_value(struct json_write *w, struct value v);

#endif
