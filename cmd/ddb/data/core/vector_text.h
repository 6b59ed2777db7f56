/*
 * vector_text: reads a vector as people have it, and writes it as the API wants it.
 *
 *	[0.5, -1, 2e-3]      0.5,-1,2e-3      0.5 -1 2e-3      [[ 0.5 -1.  0.002]]      (0.5, -1, 0.002)
 *	"0.5";"-1"           [{"N":"0.5"},{"N":"-1"}]          {"L":[{"N":"0.5"},{"N":"-1"}]}
 *
 * Numbers are separated by white space, a comma, or both.  In a text with a semicolon, that replaces the comma, so a
 * decimal comma is refused and not misread.  Any number of brackets may enclose the whole.
 * Does not: read files, know how many dimensions an index has.
 */
#ifndef DDB_DATA_CORE_VECTOR_TEXT_H
#define DDB_DATA_CORE_VECTOR_TEXT_H

#include "json/json.h"

#define VECTOR_TEXT_MESSAGE_MAX 160

/*
 * Write the numbers of text, rounded to 32-bit floats, as a list of {"N":..}.  Returns how many they are.  0 with a
 * message: text is no vector; then do not use what was written.
 */
size_t vector_text_write(struct json_write *w, struct bytes text, char message[VECTOR_TEXT_MESSAGE_MAX]);

#endif
