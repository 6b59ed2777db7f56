/* entropy: random bytes from the kernel, for keys, nonces and ids. */
#ifndef COMMON_OS_ENTROPY_H
#define COMMON_OS_ENTROPY_H

#include <stddef.h>
#include <stdint.h>

#define ENTROPY_BYTES_MAX 256 /* the kernel gives so many whole, whatever signals come */

/* Ends the process with a message if the kernel refuses. */
void entropy_fill(void *out, size_t n);
uint64_t entropy_u64(void *unused); /* the same, as a callback for modules that draw no numbers themselves */

#endif
