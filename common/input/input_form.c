#include "input/input_form.h"

#include <stdio.h>
#include <string.h>

/* What a member's value looks like. */
enum look {
	LOOK_SCALAR,
	LOOK_NULL,
	LOOK_TYPED, /* {"S": ..}, of any type */
	LOOK_OBJECT,
	LOOK_OBJECTS, /* a list that is empty or begins with an object */
	LOOK_LIST,
};

/* What was found among the members of an object. */
struct seen {
	size_t members, scalars, typed, objects_lists;
	bool key;                 /* a member with the name of the table's key and a valid key type */
	bool table;               /* a list with the table's name */
	bool items, only_of_scan; /* "Items", and nothing that scan does not print */
	struct bytes inside;      /* a member whose name is used only for wrappers of items */
	struct bytes first;       /* list of objects */
	const char *refuse;
};

static bool is_type(struct bytes name)
{
	static const char *const types[] = { "S", "N", "B", "SS", "NS", "BS", "L", "M", "BOOL", "NULL", NULL };

	return name.n > 0 && name.n <= 4 && bytes_listed(name, types);
}

/* Is this a member that accompanies "Items" in the output of scan and query, or of the SDKs? */
static bool is_of_scan(struct bytes name)
{
	static const char *const names[] = { "Items",
		                             "Count",
		                             "ScannedCount",
		                             "ConsumedCapacity",
		                             "LastEvaluatedKey",
		                             "NextToken",
		                             "ResponseMetadata",
		                             "$metadata",
		                             NULL };

	return name.n > 0 && (name.p[0] < 'a' || name.p[0] > 'z') && bytes_listed(name, names);
}

/* Classify the value that r->token begins.  Afterwards r is at the value's end, or at an error. */
static enum look classify_value(struct json_read *r)
{
	unsigned outside = r->depth - (r->token == JSON_OBJECT || r->token == JSON_ARRAY);
	enum look what;

	if (r->token == JSON_OBJECT) {
		what = json_read_next(r) == JSON_KEY && is_type(r->str) ? LOOK_TYPED : LOOK_OBJECT;
		if (r->token == JSON_KEY) {
			json_read_next(r);
			json_read_skip(r);
			if (json_read_next(r) != JSON_OBJECT_END && r->token != JSON_ERROR)
				what = LOOK_OBJECT;
		}
	} else if (r->token == JSON_ARRAY) {
		json_read_next(r);
		what = r->token == JSON_OBJECT || r->token == JSON_ARRAY_END ? LOOK_OBJECTS : LOOK_LIST;
	} else {
		return r->token == JSON_NULL ? LOOK_NULL : LOOK_SCALAR;
	}
	while (r->token != JSON_ERROR && r->depth > outside)
		json_read_next(r);
	return what;
}

static void record_member(struct seen *s, struct bytes name, enum look what, const struct input_form_hints *hints)
{
	static const char *const around[] = { "Item",      "PutRequest", "RequestItems", "UnprocessedItems",
		                              "Responses", NULL };

	s->members++;
	s->scalars += what == LOOK_SCALAR;
	s->typed += what == LOOK_TYPED;
	s->only_of_scan = s->only_of_scan && is_of_scan(name);
	s->items |= what == LOOK_OBJECTS && bytes_is(name, "Items");
	s->key |= hints->key.n > 0 && bytes_eq(name, hints->key) && (what == LOOK_SCALAR || what == LOOK_TYPED);
	if (what == LOOK_OBJECTS) {
		s->table |= hints->table != NULL && bytes_is(name, hints->table);
		if (s->objects_lists++ == 0)
			s->first = name;
	}
	if (what == LOOK_OBJECT && bytes_listed(name, around))
		s->inside = name;
	if (what == LOOK_OBJECT && bytes_is(name, "DeleteRequest"))
		s->refuse = "a DeleteRequest cannot be loaded; use ddb del to delete items";
	if ((what == LOOK_OBJECT || what == LOOK_TYPED) && bytes_is(name, "NewImage"))
		s->refuse = "a line of an incremental export, which has changes, not items: export the whole table";
}

static struct input_form around(struct bytes member)
{
	return (struct input_form){ .kind = INPUT_FORM_AROUND, .member = member };
}

static struct input_form none(const char *message)
{
	struct input_form f = { .kind = INPUT_FORM_NONE };

	snprintf(f.message, sizeof f.message, "%s", message);
	return f;
}

static struct input_form decide(const struct seen *s, const struct input_form_hints *hints)
{
	struct input_form item = { .kind = hints->typed || (s->typed > 0 && s->scalars == 0) ? INPUT_FORM_TYPED
		                                                                             : INPUT_FORM_PLAIN };

	if (s->key)
		return item;
	if (s->items && s->only_of_scan)
		return around(BYTES_LIT("Items"));
	if (s->scalars > 0 || s->typed == s->members)
		return item;
	if (s->refuse != NULL)
		return none(s->refuse);
	if (s->inside.n > 0)
		return around(s->inside);
	if ((hints->for_keys && !s->table) || s->objects_lists == 0 || s->objects_lists < s->members)
		return item;
	if (s->table)
		return around(bytes_str(hints->table));
	if (s->objects_lists == 1)
		return around(s->first);
	return none("the input has lists for several tables, but none for this table");
}

struct input_form input_form_of(struct json_read *r, struct bytes object, const struct input_form_hints *hints)
{
	struct seen s = { .only_of_scan = true };

	json_read_reset(r, object);
	json_read_next(r);
	while (json_read_next(r) == JSON_KEY) {
		struct bytes name = r->str;

		json_read_next(r);
		if (r->token != JSON_ERROR)
			record_member(&s, name, classify_value(r), hints);
	}
	return decide(&s, hints);
}

enum input_form_kind input_form_glance(struct json_read *r, struct bytes object)
{
	struct bytes name;

	json_read_reset(r, object);
	if (json_read_next(r) != JSON_OBJECT || json_read_next(r) != JSON_KEY)
		return INPUT_FORM_NONE;
	name = r->str;
	switch (json_read_next(r)) {
	case JSON_STRING:
	case JSON_NUMBER:
	case JSON_TRUE:
	case JSON_FALSE:
		return is_of_scan(name) ? INPUT_FORM_NONE : INPUT_FORM_PLAIN;
	case JSON_OBJECT:
		return json_read_next(r) == JSON_KEY && is_type(r->str) ? INPUT_FORM_TYPED : INPUT_FORM_NONE;
	default:
		return INPUT_FORM_NONE;
	}
}
