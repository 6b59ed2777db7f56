#include "input/input_decimal.h"

#include <string.h>

#define MINUS BYTES_LIT("\xe2\x88\x92")

static struct bytes without_sign(struct bytes cell)
{
	size_t n = bytes_starts(cell, MINUS) ? MINUS.n : cell.n > 0 && (cell.p[0] == '-' || cell.p[0] == '+');

	return n > 0 ? (struct bytes){ cell.p + n, cell.n - n } : cell;
}

/* The bytes of a separator of thousands that text begins with, or 0.  No-break spaces come in two widths. */
static size_t separator_at(struct bytes text, uint8_t mark)
{
	if (text.p[0] == (mark == '.' ? ',' : '.') || text.p[0] == ' ' || text.p[0] == '\'')
		return 1;
	return bytes_starts(text, BYTES_LIT("\xc2\xa0")) ? 2 : bytes_starts(text, BYTES_LIT("\xe2\x80\xaf")) ? 3 : 0;
}

enum num_result input_decimal_parse(struct num *out, struct bytes cell, uint8_t mark, bool grouped)
{
	struct bytes digits = without_sign(cell);
	uint8_t plain[NUM_TEXT_MAX];
	size_t n = 0, since = 0, groups = 0; /* digits since the last separator; separators */
	bool fraction = false, letters = false, ok = digits.n > 0 && cell.n <= sizeof plain;

	if (digits.n < cell.n)
		plain[n++] = cell.p[0] == '+' ? '+' : '-';
	for (size_t i = 0; i < digits.n && ok; i++) {
		size_t separator = separator_at((struct bytes){ digits.p + i, digits.n - i }, mark);

		if (separator > 0) {
			ok = grouped && !fraction &&
			     (groups > 0 ? since == 3 : since >= 1 && since <= 3 && digits.p[0] != '0');
			groups++;
			since = 0;
			i += separator - 1;
		} else if (digits.p[i] == mark) {
			ok = !fraction && (groups == 0 || since == 3);
			fraction = true;
			plain[n++] = '.';
		} else {
			since++;
			letters |= !fraction && (digits.p[i] < '0' || digits.p[i] > '9');
			plain[n++] = digits.p[i];
		}
	}
	/* The point of 1.5E7 separates no thousands. */
	return ok && (groups == 0 || (!letters && (fraction || since == 3)))
	               ? num_parse(out, (struct bytes){ plain, n })
	               : NUM_MALFORMED;
}

/* One to three digits, mark, and three digits: mark may separate thousands. */
static bool may_be_thousands(struct bytes cell, uint8_t mark)
{
	cell = without_sign(cell);
	if (cell.n < 5 || cell.n > 7 || cell.p[0] == '0')
		return false;
	for (size_t i = 0; i < cell.n; i++)
		if (i == cell.n - 4 ? cell.p[i] != mark : cell.p[i] < '0' || cell.p[i] > '9')
			return false;
	return true;
}

enum input_decimal input_decimal_of(struct bytes cell)
{
	bool point = cell.n > 0 && memchr(cell.p, '.', cell.n) != NULL,
	     comma = cell.n > 0 && memchr(cell.p, ',', cell.n) != NULL;
	struct num n;

	if ((!point && !comma) || may_be_thousands(cell, ','))
		return INPUT_DECIMAL_NONE;
	if (may_be_thousands(cell, '.'))
		return INPUT_DECIMAL_EITHER;
	if (input_decimal_parse(&n, cell, '.', true) == NUM_OK)
		return INPUT_DECIMAL_POINT;
	return input_decimal_parse(&n, cell, ',', true) == NUM_OK ? INPUT_DECIMAL_COMMA : INPUT_DECIMAL_NONE;
}
