#include "export/export_ion.h"

#include <openssl/evp.h>
#include <stdlib.h>

#include "base/mem.h"
#include "base/text.h"

/* Write quoted text.  Ion's escapes are a superset of JSON's. */
static void put_text(struct buf *out, struct bytes s, uint8_t quote)
{
	buf_u8(out, quote);
	for (size_t i = 0; i < s.n; i++) {
		uint8_t c = s.p[i];

		if (c == quote || c == '\\')
			buf_u8(out, '\\'), buf_u8(out, c);
		else if (c == '\n')
			buf_str(out, "\\n");
		else if (c < ' ' || c == 0x7f)
			buf_fmt(out, "\\x%02x", c);
		else
			buf_u8(out, c);
	}
	buf_u8(out, quote);
}

/*
 * Can the name go without quotes?  It may have letters, digits, _ and $, but must not be an Ion keyword or a symbol id
 * such as $10.
 */
static bool is_plain(struct bytes name)
{
	static const char *const words[] = { "null", "true", "false", "nan" };

	return text_is_word(name, "_$", SIZE_MAX) && !text_is_digit(name.p[0]) &&
	       !bytes_among(name, words, ARRAY_LEN(words)) &&
	       !(name.p[0] == '$' && name.n > 1 && text_is_digit(name.p[1]));
}

static void put_name(struct buf *out, struct bytes name)
{
	if (is_plain(name))
		buf_bytes(out, name);
	else
		put_text(out, name, '\'');
}

/* Always write a decimal, even for an integer: 103.  or 6d2 or 0.5 */
static void put_number(struct buf *out, struct num n)
{
	int exponent = n.exponent;
	char text[NUM_PRINT_MAX];

	if (exponent > 0)
		n.exponent = 0;
	num_print(text, &n);
	buf_str(out, text);
	if (exponent > 0)
		buf_fmt(out, "d%d", exponent);
	else if (exponent == 0)
		buf_u8(out, '.');
}

static void put_blob(struct buf *out, struct bytes v)
{
	uint8_t *room;

	buf_str(out, "{{");
	room = buf_room(out, 4 * (v.n / 3 + 1) + 1);
	if (room != NULL)
		out->n += (size_t)EVP_EncodeBlock(room, v.p, (int)v.n);
	buf_str(out, "}}");
}

static void put_element(struct buf *out, uint8_t tag, struct bytes element)
{
	struct num n;

	if (tag == ITEM_SS)
		put_text(out, element, '"');
	else if (tag == ITEM_BS)
		put_blob(out, element);
	else if (num_decode(element, &n))
		put_number(out, n);
}

static void put_set(struct buf *out, struct value v)
{
	struct item_iter it = item_iter(v.body);
	struct bytes element;
	const char *comma = "";

	buf_fmt(out, "$dynamodb_%s::[", item_type_name(v.tag));
	for (; item_next_element(&it, &element); comma = ",") {
		buf_str(out, comma);
		put_element(out, v.tag, element);
	}
	buf_u8(out, ']');
}

static void put_value(struct buf *out, struct value v)
{
	struct item_iter it;
	struct value inner;
	struct num n;
	const char *comma = "";

	switch (v.tag) {
	case ITEM_S:
		put_text(out, v.body, '"');
		break;
	case ITEM_N:
		if (item_value_num(v, &n))
			put_number(out, n);
		break;
	case ITEM_B:
		put_blob(out, v.body);
		break;
	case ITEM_TRUE:
	case ITEM_FALSE:
		buf_str(out, v.tag == ITEM_TRUE ? "true" : "false");
		break;
	case ITEM_L:
		buf_u8(out, '[');
		for (it = item_iter(v.body); item_next_value(&it, &inner); comma = ",") {
			buf_str(out, comma);
			put_value(out, inner); /* at most ITEM_DEPTH_MAX deep */
		}
		buf_u8(out, ']');
		break;
	case ITEM_M:
		export_ion_item(out, v.body);
		break;
	case ITEM_NULL:
		buf_str(out, "null");
		break;
	default:
		put_set(out, v);
	}
}

void export_ion_item(struct buf *out, struct bytes item)
{
	struct item_iter it = item_iter(item);
	const char *comma = "";
	struct bytes name;
	struct value v;

	buf_u8(out, '{');
	for (; item_next_pair(&it, &name, &v); comma = ",") {
		buf_str(out, comma);
		put_name(out, name);
		buf_u8(out, ':');
		put_value(out, v);
	}
	buf_u8(out, '}');
}
