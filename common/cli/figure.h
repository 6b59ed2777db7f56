/*
 * figure: a quantity in at most six characters, for people.  The text is returned by value, so figure_us(t).text is
 * valid until the end of the full expression.
 */
#ifndef COMMON_CLI_FIGURE_H
#define COMMON_CLI_FIGURE_H

#include <stdint.h>

struct figure {
	char text[24];
};

struct figure figure_bytes(uint64_t bytes); /* "246", "1.5K", "12G", as `ls -h` prints it */
struct figure figure_seconds(uint64_t s);   /* "12s", "5m", "3h", "8d" */
struct figure figure_us(uint64_t us);       /* "0.25ms", "1.5ms", "40ms", "1.2s" */
struct figure figure_rate(double n);        /* "0", "0.02", "1.5", "1200", "34k", "1.2M" */

#endif
