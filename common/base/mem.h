/*
 * mem: allocation that cannot fail.
 * Running out of memory ends the process with a message.  This holds because every size chosen by an outsider is capped
 * before it gets here.
 */
#ifndef COMMON_BASE_MEM_H
#define COMMON_BASE_MEM_H

#include <stdarg.h>
#include <stddef.h>

#define MEM_HUGE ((size_t)2 << 20)

#define ARRAY_LEN(a) (sizeof(a) / sizeof *(a))

/* Append a value to an array of n elements from mem_resize, or NULL.  The value must not refer to the array or to n. */
#define MEM_PUSH(array, n, ...)                                           \
	do {                                                              \
		(array) = mem_resize(array, ((n) + 1) * sizeof *(array)); \
		(array)[(n)++] = __VA_ARGS__;                             \
	} while (0)

void *mem_new(size_t n);  /* n zeroed bytes; n = 0 gives a unique pointer */
void *mem_huge(size_t n); /* Huge pages, for large data with random access.  n: a multiple of MEM_HUGE.  Not zeroed. */
void *mem_resize(void *p, size_t n);     /* like realloc; new bytes are not zeroed */
void *mem_copy(const void *p, size_t n); /* n bytes of p, followed by one 0 byte that is not counted */
char *mem_str(const char *s);            /* a copy of s */
char *mem_fmt(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
char *mem_vfmt(const char *fmt, va_list ap) __attribute__((format(printf, 1, 0)));

/*
 * Keep up to n bytes of freed memory in the process.  If buffers are allocated and freed thousands of times a second,
 * returning their pages to the kernel costs a page fault for each page every time.
 */
void mem_keep(size_t n);
void mem_trim(void); /* returns the freed memory to the kernel now */

#endif
