/*
 * input_decimal: numbers in cells, with a decimal point, as 1234.5, or a decimal comma, as 1.234,5 and 1 234,5.
 * Does not: know rows or files.
 */
#ifndef COMMON_INPUT_INPUT_DECIMAL_H
#define COMMON_INPUT_INPUT_DECIMAL_H

#include "item/num.h"

/*
 * What a cell reveals about the number format of its file.  The values are bits, so that those of many cells can be
 * ORed.
 */
enum input_decimal {
	INPUT_DECIMAL_NONE = 0,   /* 12, 1 200, 1,200, or no number */
	INPUT_DECIMAL_POINT = 1,  /* 12.5, 0.125, 1234.567, 1,200.5 */
	INPUT_DECIMAL_COMMA = 2,  /* 12,5, 1.200,00, 1.200.000 */
	INPUT_DECIMAL_EITHER = 4, /* 1.200: it is 1.2 one way, and 1200 the other */
};

enum input_decimal input_decimal_of(struct bytes cell);

/*
 * As num_parse, but the sign may be U+2212, as some locales write it.
 *   mark     the decimal one, '.' or ','
 *   grouped  the other mark, blanks or apostrophes may separate thousands
 */
enum num_result input_decimal_parse(struct num *out, struct bytes cell, uint8_t mark, bool grouped);

#endif
