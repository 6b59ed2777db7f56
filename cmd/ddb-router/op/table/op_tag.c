/* Source: the API reference, and "Tagging restrictions in DynamoDB" of the guide; the messages are DynamoDB's. */
#include "api/api_admin.h"
#include "api/api_answer.h"
#include "op/table/op_tag.h"

#include <stdlib.h>

#include "base/mem.h"
#include "data/attr.h"
#include "op/table/op_table.h"
#include "op/table/op_table_settings.h"

#define KEY_MAX 128 /* characters */
#define VALUE_MAX 256

const uint16_t op_tag_members[] = { API_RESOURCE_ARN | API_REQUIRED, API_TAGS | API_REQUIRED, API_NO_MEMBER };
const uint16_t op_tag_remove_members[] = { API_RESOURCE_ARN | API_REQUIRED, API_TAG_KEYS | API_REQUIRED,
	                                   API_NO_MEMBER };
const uint16_t op_tag_list_members[] = { API_RESOURCE_ARN | API_REQUIRED, API_NEXT_TOKEN, API_NO_MEMBER };

/* --- what a tag may be -------------------------------------------------------------------------------------------- */

static bool is_ascii_ok(uint32_t c)
{
	return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || c == ' ' || c == '+' ||
	       c == '-' || c == '=' || c == '.' || c == '_' || c == ':' || c == '/' || c == '@';
}

/*
 * DynamoDB allows letters and digits of any script.  ddb has no Unicode tables, so it accepts every character outside
 * the blocks of symbols and pictographs.
 */
static bool is_ok(uint32_t c)
{
	return c < 0x80 ? is_ascii_ok(c) : !(c >= 0x2010 && c < 0x2c00) && !(c >= 0x1f000 && c < 0x1fb00);
}

static uint32_t next_char(const uint8_t **p, const uint8_t *end)
{
	uint32_t c = *(*p)++;
	unsigned more = c < 0x80 ? 0 : c < 0xe0 ? 1 : c < 0xf0 ? 2 : 3;

	c &= 0x7fu >> (more > 0 ? more + 1 : 0);
	for (; more > 0 && *p < end; more--)
		c = c << 6 | (*(*p)++ & 0x3fu);
	return c;
}

static bool is_valid(struct bytes s, size_t min, size_t max)
{
	size_t n = 0;

	if (s.p == NULL)
		return false;
	for (const uint8_t *p = s.p, *end = s.p + s.n; p < end; n++)
		if (!is_ok(next_char(&p, end)))
			return false;
	return n >= min && n <= max;
}

static void append_quoted(struct buf *err, const char *what, struct bytes s)
{
	buf_str(err, what);
	buf_bytes(err, s.p != NULL ? s : BYTES_LIT("null"));
}

static void check_tag(const struct op_table_spec *s, size_t i, bool values, struct buf *err)
{
	struct bytes key = s->tag[i].a;

	if (!is_valid(key, 1, KEY_MAX)) {
		append_quoted(err, "The Tag Key provided is invalid, Key: ", key);
	} else if (bytes_starts(key, BYTES_LIT("aws:"))) {
		append_quoted(err, "Tag Key cannot be prefixed with aws:, Key: ", key);
	} else if (values && !is_valid(s->tag[i].b, 0, VALUE_MAX)) {
		append_quoted(err, "The Tag Value provided is invalid, Value: ", s->tag[i].b);
	} else {
		for (size_t j = 0; j < i && values; j++)
			if (bytes_eq(s->tag[j].a, key)) {
				append_quoted(err, "Duplicate Tag Keys provided as input: Duplicate Tag Key found ",
				              key);
				break;
			}
	}
}

void op_tag_validate(const struct op_table_spec *s, bool values, struct buf *err)
{
	if (s->tags == 0)
		buf_str(err, values ? "Atleast one Tag needs to be provided as Input."
		                    : "Atleast one Tag Key needs to be provided as Input.");
	else if (s->tags > OP_TABLE_TAGS_MAX)
		buf_str(err, "Number of Tags exceed the current limit for the provided ResourceArn");
	for (size_t i = 0; err->n == 0 && i < s->tags; i++)
		check_tag(s, i, values, err);
}

/* --- changing ----------------------------------------------------------------------------------------------------- */

static bool is_in_request(const struct op_table_spec *s, struct bytes key)
{
	for (size_t i = 0; i < s->tags; i++)
		if (bytes_eq(s->tag[i].a, key))
			return true;
	return false;
}

static void put_tag(struct item_build *b, struct bytes key, struct bytes value)
{
	item_build_open(b, ITEM_M);
	attr_put_s(b, "Key", key);
	attr_put_s(b, "Value", value);
	item_build_close(b);
}

/* Keep the old tags that the request does not name, then add the request's tags, if they have values. */
static enum result change_tags(struct api_req *q, struct bytes old)
{
	const struct op_table_spec *s = op_table_spec_of(q);
	bool values = q->m[API_TAGS].given;
	struct item_build *b = &q->item;
	struct value list, tag, key;
	size_t n = values ? s->tags : 0;

	op_table_settings_begin(b, old);
	attr_put_open(b, "Tags", ITEM_L);
	if (item_get(old, BYTES_LIT("Tags"), &list) && list.tag == ITEM_L)
		for (struct item_iter it = item_iter(list.body); item_next_value(&it, &tag);) {
			if (tag.tag != ITEM_M || !item_get(tag.body, BYTES_LIT("Key"), &key) ||
			    is_in_request(s, key.body))
				continue;
			item_build_raw(b, tag.raw);
			n++;
		}
	for (size_t i = 0; values && i < s->tags; i++)
		put_tag(b, s->tag[i].a, s->tag[i].b);
	item_build_close(b);
	item_build_close(b);
	if (n <= OP_TABLE_TAGS_MAX)
		return RESULT_OK;
	buf_str(&q->failed, "Number of Tags exceed the current limit for the provided ResourceArn");
	return RESULT_INVALID;
}

static void on_tags_changed(struct api_req *q, struct bytes definition)
{
	(void)definition;
	api_answer_nothing(q);
}

static void edit_tags(struct api_req *q, bool values)
{
	struct bytes name;

	if (!op_table_resource(q, &name))
		return;
	op_tag_validate(op_table_spec_of(q), values, &q->failed);
	if (q->failed.n > 0)
		api_fail(q, RESULT_INVALID, buf_view(&q->failed));
	else
		op_table_edit(q, name, change_tags, on_tags_changed);
}

void op_tag(struct api_req *q)
{
	edit_tags(q, true);
}

void op_tag_remove(struct api_req *q)
{
	edit_tags(q, false);
}

/* --- listing ------------------------------------------------------------------------------------------------------ */

static void write_tag(struct json_write *w, struct bytes tag)
{
	static const char *const names[] = { "Key", "Value" };
	struct value v;

	json_write_object(w);
	for (size_t i = 0; i < 2; i++) {
		if (!item_get(tag, bytes_str(names[i]), &v))
			continue;
		json_put_string(w, names[i], v.body);
	}
	json_write_object_end(w);
}

static void answer_tags(struct api_req *q, enum result result, const struct msg_admin_done *m)
{
	struct json_write *w;
	struct item_iter it;
	struct value list, tag;

	if (!op_table_definition_ok(q, result, m))
		return;
	w = api_begin(q);
	json_put_array(w, "Tags");
	if (item_get(m->body, BYTES_LIT("Tags"), &list) && list.tag == ITEM_L)
		for (it = item_iter(list.body); item_next_value(&it, &tag);)
			write_tag(w, tag.body);
	json_write_array_end(w);
	api_end(q);
}

void op_tag_list(struct api_req *q)
{
	struct bytes name;

	if (!op_table_resource(q, &name))
		return;
	/* All tags of a table fit on one page, so no valid token exists. */
	if (q->m[API_NEXT_TOKEN].given)
		api_refuse(q, RESULT_INVALID, "Invalid NextToken");
	else
		api_admin_describe(q, name, answer_tags, answer_tags);
}
