#include "input/input_guess.h"

#include "base/text.h"
#include "input/input_decimal.h"
#include "input/input_dialect.h"

void input_guess_init(struct input_guess *g)
{
	*g = (struct input_guess){ .console = false };
	json_read_init(&g->json, BYTES_LIT(""), JSON_DEPTH_MAX);
}

void input_guess_fini(struct input_guess *g)
{
	json_read_fini(&g->json);
	buf_fini(&g->text);
}

/* --- scalars ------------------------------------------------------------------------------------------------------ */

static bool has_unsigned_exponent(struct bytes cell)
{
	for (size_t i = 0; i + 1 < cell.n; i++)
		if ((cell.p[i] == 'e' || cell.p[i] == 'E') && text_is_digit(cell.p[i + 1]))
			return true;
	return false;
}

static bool is_canonical(struct bytes cell)
{
	char text[NUM_PRINT_MAX];
	struct num n;

	if (num_parse(&n, cell) != NUM_OK)
		return false;
	num_print(text, &n);
	return bytes_is(cell, text);
}

static bool looks_like_number(const struct input_guess *g, struct bytes cell)
{
	struct bytes digits = cell;
	size_t whole;
	struct num n;

	if (g->console && !g->comma && !bytes_contains(cell, BYTES_LIT("e")) && !bytes_contains(cell, BYTES_LIT("E")))
		return is_canonical(cell);
	if (!bytes_skip(&digits, BYTES_LIT("-")))
		bytes_skip(&digits, BYTES_LIT("\u2212"));
	whole = text_count_digits(digits);
	if (whole == 0 || (whole > 1 && digits.p[0] == '0') || !text_is_digit(cell.p[cell.n - 1]) ||
	    has_unsigned_exponent(cell))
		return false;
	return input_decimal_parse(&n, cell, '.', g->grouped) == NUM_OK ||
	       (g->comma && input_decimal_parse(&n, cell, ',', true) == NUM_OK);
}

static bool is_word(const struct input_guess *g, struct bytes cell, const char *word)
{
	return g->console ? bytes_is(cell, word) : text_eq_any_case(cell, bytes_str(word));
}

static uint8_t guess_scalar(const struct input_guess *g, struct bytes cell)
{
	if (is_word(g, cell, "true") || is_word(g, cell, "false"))
		return ITEM_TRUE;
	if (bytes_is(cell, "null"))
		return ITEM_NULL;
	return looks_like_number(g, cell) ? ITEM_N : ITEM_S;
}

/* --- lists, maps and sets ----------------------------------------------------------------------------------------- */

bool input_guess_is_typed(struct input_guess *g, struct bytes cell)
{
	return input_dialect_rewrite(&g->json, cell, &g->text) == INPUT_DIALECT_API && g->json.deepest > 1;
}

struct bytes input_guess_set_as_list(struct input_guess *g, struct bytes cell)
{
	if (cell.n < 2 || cell.p[0] != '{' || cell.p[cell.n - 1] != '}')
		return cell;
	buf_set(&g->text, BYTES_LIT("["));
	buf_put(&g->text, cell.p + 1, cell.n - 2);
	buf_u8(&g->text, ']');
	return buf_view(&g->text);
}

static uint8_t guess_set(struct input_guess *g, struct bytes cell)
{
	struct json_read *r = &g->json;
	enum json_token first;

	json_read_reset(r, input_guess_set_as_list(g, cell));
	json_read_next(r);
	first = json_read_next(r);
	if (cell.p[0] != '{' || (first != JSON_STRING && first != JSON_NUMBER))
		return ITEM_S;
	while (json_read_next(r) == first)
		continue;
	if (r->token != JSON_ARRAY_END || json_read_next(r) != JSON_END)
		return ITEM_S;
	return first == JSON_STRING ? ITEM_SS : ITEM_NS;
}

static uint8_t guess_container(struct input_guess *g, struct bytes cell, struct input_guess_tally *t)
{
	uint8_t document = cell.p[0] == '[' ? ITEM_L : ITEM_M;
	uint8_t tag = input_guess_is_typed(g, cell) ? document : guess_set(g, cell);

	t->console |= tag != ITEM_S;
	json_read_reset(&g->json, cell);
	if (tag == ITEM_S && (!g->console || cell.n == 2) && json_read_finish(&g->json))
		tag = document;
	t->json |= tag != ITEM_S && bytes_contains(cell, BYTES_LIT("\""));
	return tag;
}

/* --- columns ------------------------------------------------------------------------------------------------------ */

uint8_t input_guess_cell(struct input_guess *g, struct bytes cell, struct input_guess_tally *t)
{
	bool bracket = cell.n > 0 && (cell.p[0] == '[' || cell.p[0] == '{');
	uint8_t tag = bracket ? guess_container(g, cell, t) : guess_scalar(g, cell);

	if (tag == ITEM_S) {
		t->strings++;
		t->codes |= cell.n > 0 && text_count_digits(cell) == cell.n;
		return tag;
	}
	t->numbers += tag == ITEM_N;
	t->others += tag != ITEM_N;
	if (t->tag == ITEM_NONE || t->tag == ITEM_NULL)
		t->tag = tag;
	return tag;
}

bool input_guess_is_text(const struct input_guess_tally *t)
{
	uint64_t typed = t->others + (t->codes ? 0 : t->numbers);

	return !t->json && (typed == 0 || typed < t->strings);
}
