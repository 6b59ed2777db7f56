/*
 * json_list: steps through the objects of a JSON list.  It holds no memory, so a loop may be left at any point.
 *
 *   for (struct json_list l = json_list_in(answer, "Tags"); json_list_next(&l, &tag);)
 *           use(tag);
 */
#ifndef COMMON_JSON_JSON_LIST_H
#define COMMON_JSON_JSON_LIST_H

#include "base/bytes.h"

struct json_list {
	bool whole; /* json_list_next has come to the end of a list that has only objects */

	/* private */
	struct bytes rest;
	bool begun;
};

struct json_list json_list_of(struct bytes text);
struct json_list json_list_in(struct bytes object, const char *name); /* of a member, which may be missing */
/* The verbatim text of the next element.  False at the end, and at anything that is no well-formed object. */
bool json_list_next(struct json_list *l, struct bytes *object);

#endif
