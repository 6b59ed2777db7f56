#include "data/core/vector_text.h"

#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "data/vector.h"
#include "json/json_list.h"
#include "json/json_member.h"

#define WORD_SHOWN_MAX 40

static bool is_enclosed(struct bytes text, char open, char close)
{
	return text.n >= 2 && text.p[0] == open && text.p[text.n - 1] == close;
}

/* Take the next word from *rest, and the separator after it. */
static struct bytes take_word(struct bytes *rest, uint8_t separator)
{
	struct bytes word = { rest->p, 0 };

	for (bool quoted = false; word.n < rest->n; word.n++) {
		quoted ^= word.p[word.n] == '"';
		if (!quoted && (text_is_space(word.p[word.n]) || word.p[word.n] == separator))
			break;
	}
	*rest = text_trim_space((struct bytes){ rest->p + word.n, rest->n - word.n });
	if (rest->n > 0 && rest->p[0] == separator)
		*rest = text_trim_space((struct bytes){ rest->p + 1, rest->n - 1 });
	return is_enclosed(word, '"', '"') ? (struct bytes){ word.p + 1, word.n - 2 } : word;
}

/* If text is a list in DynamoDB JSON, append its elements to out as words, the numbers without their type. */
static bool untype(struct bytes text, struct buf *out)
{
	struct bytes element;
	struct json_read r;
	struct json_list l = json_list_of(json_member(text, "L", &element) ? element : text);
	bool ok;

	json_read_init(&r, text, JSON_DEPTH_MAX);
	ok = json_read_finish(&r);
	json_read_fini(&r);
	while (ok && json_list_next(&l, &element)) {
		struct bytes number;

		buf_bytes(out, json_member(element, "N", &number) ? number : element);
		buf_str(out, " ");
	}
	return l.whole && !out->over;
}

/* Returns what is wrong with the word, or NULL.  It may have more digits than the API takes. */
static const char *write_number(struct json_write *w, struct bytes word)
{
	char digits[32], *text;
	struct num n;
	float f;

	if (num_parse(&n, word) == NUM_MALFORMED)
		return "is not a number";
	text = mem_copy(word.p, word.n);
	f = strtof(text, NULL);
	free(text);
	if (!isfinite(f))
		return "is too large for a 32-bit float";
	snprintf(digits, sizeof digits, "%.*g", FLT_DECIMAL_DIG, (double)f);
	json_write_object(w);
	json_put_str(w, "N", digits);
	json_write_object_end(w);
	return NULL;
}

static size_t write_words(struct json_write *w, struct bytes text, char message[VECTOR_TEXT_MESSAGE_MAX])
{
	uint8_t separator = text.n > 0 && memchr(text.p, ';', text.n) != NULL ? ';' : ',';
	size_t n = 0;

	for (text = text_trim_space(text); is_enclosed(text, '[', ']') || is_enclosed(text, '(', ')');)
		text = text_trim_space((struct bytes){ text.p + 1, text.n - 2 });
	json_write_array(w);
	while (text.n > 0) {
		struct bytes word = take_word(&text, separator);
		const char *wrong = write_number(w, word);

		if (++n > VECTOR_DIMENSIONS_MAX) {
			snprintf(message, VECTOR_TEXT_MESSAGE_MAX, "it has more than %d numbers",
			         VECTOR_DIMENSIONS_MAX);
			return 0;
		}
		if (wrong != NULL) {
			snprintf(message, VECTOR_TEXT_MESSAGE_MAX, "element %zu, \"%.*s\", %s", n,
			         (int)(word.n < WORD_SHOWN_MAX ? word.n : WORD_SHOWN_MAX), (const char *)word.p, wrong);
			return 0;
		}
	}
	json_write_array_end(w);
	if (n == 0)
		snprintf(message, VECTOR_TEXT_MESSAGE_MAX, "it has no numbers");
	return n;
}

size_t vector_text_write(struct json_write *w, struct bytes text, char message[VECTOR_TEXT_MESSAGE_MAX])
{
	struct buf plain = { 0 };
	size_t n = 0;

	if (untype(text, &plain))
		n = write_words(w, buf_view(&plain), message);
	else if (is_enclosed(text_trim_space(text), '{', '}'))
		snprintf(message, VECTOR_TEXT_MESSAGE_MAX, "it is an object: pick its vector, as with jq .embedding");
	else
		n = write_words(w, text, message);
	buf_fini(&plain);
	return n;
}
