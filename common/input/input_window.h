/*
 * input_window: the part of an input that is being read, with its line number.
 *
 * A reader looks at input_window_rest, calls input_window_more until the rest holds what it needs, and skips what it
 * has used.  Pointers into the rest are valid until the next input_window_more, even if that reads nothing.
 * Does not: log, know what the text means.
 */
#ifndef COMMON_INPUT_INPUT_WINDOW_H
#define COMMON_INPUT_INPUT_WINDOW_H

#include "input/input_decode.h"

#define INPUT_WINDOW_BYTES_MAX ((size_t)16 << 20) /* six times the largest item of 400 KB with every byte escaped */

struct input_window {
	struct input_decode source;
	struct buf buf;
	size_t max;                     /* INPUT_WINDOW_BYTES_MAX; tests make it less */
	size_t at;                      /* where the rest begins in buf */
	uint64_t line;                  /* the line in which the rest begins, from 1 */
	size_t column;                  /* how many bytes of that line were skipped */
	uint8_t newline;                /* '\n', or '\r' where only that ends lines; 0: not known yet */
	enum input_decode_result state; /* MORE until the input ends, fails or is stopped */
};

/* As input_decode_init. */
bool input_window_init(struct input_window *w, int fd, struct bytes text, const char *encoding);
void input_window_fini(struct input_window *w);

struct bytes input_window_rest(const struct input_window *w);
/*
 * Read more, and append it to the rest.  False: nothing came (see state), or the rest has INPUT_WINDOW_BYTES_MAX
 * already.
 */
bool input_window_more(struct input_window *w);
/* May more be appended to the rest? */
bool input_window_has_room(const struct input_window *w);
/*
 * For a reader that cannot tell where the next item begins: end the input here.  state is FAILED then, with this
 * message.
 */
void input_window_give_up(struct input_window *w, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/*
 * The next line of the rest, with its newline.  At the end of the input the newline may lack.  False: the line is not
 * whole yet.
 */
bool input_window_line(const struct input_window *w, struct bytes *line);
/* The same, but reads more until the line is whole, or has most bytes.  Returns at most that many. */
struct bytes input_window_want_line(struct input_window *w, size_t most);

void input_window_skip(struct input_window *w, size_t n);

/* The line, from 1, and column, from 0, of byte at of text; text begins where the rest begins. */
void input_window_locate(const struct input_window *w, struct bytes text, size_t at, uint64_t *line, size_t *column);
/* If the refused text, which begins where the rest begins, spans several lines, append their numbers to message. */
void input_window_tell_lines(const struct input_window *w, struct bytes text, char *message, size_t size);

#endif
