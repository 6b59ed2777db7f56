/*
 * mem: allocation that cannot fail, and arrays.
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

/* Make room for one more element in an array that has n, and room for cap.  The room begins at `least`, and doubles. */
#define MEM_GROW(array, n, cap, least)                                        \
	do {                                                                  \
		if ((n) == (cap)) {                                           \
			(cap) = (cap) > 0 ? 2 * (cap) : (least);              \
			(array) = mem_resize(array, (cap) * sizeof *(array)); \
		}                                                             \
	} while (0)

/* Free the n pointers of an array, and then the array. */
#define MEM_FREE_ALL(array, n)                      \
	do {                                        \
		for (size_t i_ = 0; i_ < (n); i_++) \
			free((array)[i_]);          \
		free(array);                        \
	} while (0)

/*
 * Binary search.  is_before is an expression in the variable i, true for some first indexes below n and false for the
 * others.  i becomes the first index for which it is false, or n.
 */
#define ARRAY_BISECT(i, n, is_before)                    \
	do {                                             \
		size_t low_ = 0, high_ = (n);            \
		while (low_ < high_) {                   \
			(i) = low_ + (high_ - low_) / 2; \
			if (is_before)                   \
				low_ = (i) + 1;          \
			else                             \
				high_ = (i);             \
		}                                        \
		(i) = low_;                              \
	} while (0)

/* The ascending order of an array of numbers or of pointers to strings, for qsort and bsearch. */
int mem_order_u32(const void *a, const void *b);
int mem_order_u64(const void *a, const void *b);
int mem_order_str(const void *a, const void *b);

void *mem_new(size_t n);  /* n zeroed bytes; n = 0 gives a unique pointer */
void *mem_huge(size_t n); /* Huge pages, for large data with random access.  n: a multiple of MEM_HUGE.  Not zeroed. */
void *mem_resize(void *p, size_t n);     /* like realloc; new bytes are not zeroed */
void *mem_copy(const void *p, size_t n); /* n bytes of p, followed by one 0 byte that is not counted */
char *mem_str(const char *s);            /* a copy of s */
char *mem_str_or_null(const char *s);    /* the same, or NULL for NULL */
char *mem_fmt(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
char *mem_vfmt(const char *fmt, va_list ap) __attribute__((format(printf, 1, 0)));

/*
 * Keep up to n bytes of freed memory in the process.  If buffers are allocated and freed thousands of times a second,
 * returning their pages to the kernel costs a page fault for each page every time.
 */
void mem_keep(size_t n);
void mem_trim(void); /* returns the freed memory to the kernel now */

#endif
