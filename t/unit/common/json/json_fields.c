/* Covers: common/json/json_fields.c, common/json/json_list.c */
#include "json/json_fields.h"

#include <stdlib.h>

#include "check.h"
#include "base/mem.h"
#include "json/json_list.h"

static void add_name(struct json_read *r, void *arg)
{
	char *name = NULL;

	json_fields_object(r, &(struct json_field){ "name", .text = &name }, 1);
	buf_str(arg, name);
	free(name);
}

TEST(members_are_read_by_name_and_type)
{
	char *text = NULL, *missing = NULL;
	uint64_t number = 0, mistyped = 9;
	struct buf names = { 0 };
	double real = 0;
	bool flag = false;
	const struct json_field m[] = {
		{ "t", .text = &text },          { "T", .text = &text },
		{ "missing", .text = &missing }, { "n", .number = &number },
		{ "r", .real = &real },          { "m", .number = &mistyped },
		{ "f", .flag = &flag },          { "l", .each = add_name, .arg = &names },
	};

	CHECK(json_fields_parse(BYTES_LIT("{\"t\":\"a\",\"T\":\"b\\n\",\"other\":{\"n\":1},\"n\":7,\"m\":[1],\"r\":0.5,"
	                                  "\"l\":[{\"name\":\"x\"},3,[{\"name\":\"z\"}],{}],\"f\":true}"),
	                        m, ARRAY_LEN(m)));
	CHECK_STR(text, "b\n");
	CHECK(missing == NULL && number == 7 && mistyped == 9 && real == 0.5 && flag);
	CHECK(bytes_is(buf_view(&names), "x-"));
	CHECK(json_fields_parse(BYTES_LIT("{\"n\":-1}"), m, ARRAY_LEN(m)) && number == 0);
	CHECK(!json_fields_parse(BYTES_LIT("{\"n\":8,\"l\":[{"), m, ARRAY_LEN(m)) && number == 8);
	CHECK(!json_fields_parse(BYTES_LIT("[]"), m, ARRAY_LEN(m)) && !json_fields_parse(BYTES_NONE, m, ARRAY_LEN(m)));
	free(text);
	buf_fini(&names);
}

TEST(a_list_is_whole_if_it_has_only_objects)
{
	static const struct {
		const char *text, *objects;
		bool whole;
	} cases[] = {
		{ "[]", "", true },
		{ " [\r\n\t] ", "", true },
		{ "[{}]", "{}", true },
		{ "[ {\"a\":\"]\"} , {\"b\":[{}]} ]", "{\"a\":\"]\"}{\"b\":[{}]}", true },
		{ "", "", false },
		{ "null", "", false },
		{ "{}", "", false },
		{ "]", "", false },
		{ "[", "", false },
		{ "[,{}]", "", false },
		{ "[{},]", "{}", false },
		{ "[{}{}]", "{}", false },
		{ "[{},1,{}]", "{}", false },
		{ "[{},{]", "{}", false },
		{ "[{}", "{}", false },
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		struct json_list l = json_list_of(bytes_str(cases[i].text));
		struct buf seen = { 0 };
		struct bytes object;

		while (json_list_next(&l, &object))
			buf_bytes(&seen, object);
		CHECK(!json_list_next(&l, &object));
		CHECK(bytes_is(buf_view(&seen), cases[i].objects) && l.whole == cases[i].whole);
		buf_fini(&seen);
	}
}

CHECK_MAIN(X(members_are_read_by_name_and_type) X(a_list_is_whole_if_it_has_only_objects))
