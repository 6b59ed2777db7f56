#include "data/dump/change.h"

#include <stdio.h>

#include "json/djson.h"
#include "json/json_member.h"
#include "remote/data.h"

static bool refuse(char *message, const char *why)
{
	snprintf(message, CHANGE_MESSAGE_MAX, "%s", why);
	return false;
}

bool change_read(struct bytes record, struct item_build *b, bool *gone, char message[CHANGE_MESSAGE_MAX])
{
	struct djson_error e = { .result = DJSON_OK };
	struct bytes name, change, image;
	struct json_read r;

	*gone = false;
	if (!json_member(record, "eventName", &name) || !json_member(record, "dynamodb", &change))
		return refuse(message, "not a stream record, as `ddb tail` prints it without --plain");
	*gone = bytes_is(name, "\"REMOVE\"");
	if (!json_member(change, *gone ? "Keys" : "NewImage", &image))
		return refuse(message, "no new image: the stream's view must be NEW_IMAGE or NEW_AND_OLD_IMAGES");
	json_read_init(&r, image, DATA_DEPTH_MAX);
	json_read_next(&r);
	e.result = djson_item(&r, b, &e);
	json_read_fini(&r);
	return e.result == DJSON_OK || refuse(message, e.message[0] != '\0' ? e.message : "malformed item");
}
