/*
 * layout: lines of labels and text, wrapped for a terminal.  Control characters are escaped, so the result may go to
 * out_coloured.
 *
 * A command stays fit to be pasted into a shell.  One in `backquotes` moves to the next line as a whole.  One that is
 * longer than a line continues after && or a backslash.  Only a single word of a command can exceed the line.
 */
#ifndef COMMON_CLI_LAYOUT_H
#define COMMON_CLI_LAYOUT_H

#include "base/bytes.h"

#define LAYOUT_COLUMNS 80

enum layout_colour {
	LAYOUT_PLAIN,
	LAYOUT_BOLD = 1,
	LAYOUT_FAINT = 2,
	LAYOUT_RED = 31,
	LAYOUT_GREEN = 32,
	LAYOUT_YELLOW = 33
};

struct layout {
	struct buf *out;
	bool wraps, colours;
	size_t column; /* private */
};

struct layout layout_for_output(struct buf *out); /* plain lines, unless standard output is a terminal */

/* The label is padded to so many columns. */
void layout_label(struct layout *p, enum layout_colour colour, const char *label, size_t columns);
void layout_text(struct layout *p, const char *text); /* ends the line; further lines begin where the text does */
/* Appends a line for standard output, whose text may wrap behind its label. */
void layout_line(struct buf *out, const char *label, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
void layout_command(struct layout *p, size_t indent, const char *command); /* on lines of its own */

#endif
