/* The linker puts these functions in place of the C library's (--wrap). */
#include "t/lib/heap.h"

#include <malloc.h>
#include <stdarg.h>

void *__real_malloc(size_t n), *__wrap_malloc(size_t n);
void *__real_calloc(size_t many, size_t n), *__wrap_calloc(size_t many, size_t n);
void *__real_realloc(void *p, size_t n), *__wrap_realloc(void *p, size_t n);
void __real_free(void *p), __wrap_free(void *p);
int __real_vasprintf(char **out, const char *fmt, va_list ap),
	__wrap_vasprintf(char **out, const char *fmt, va_list ap);

static int64_t *counted;

int64_t *heap_count(int64_t *bytes)
{
	int64_t *last = counted;

	counted = bytes;
	return last;
}

static void *count(void *p, int sign)
{
	if (counted != NULL && p != NULL)
		*counted += sign * (int64_t)malloc_usable_size(p);
	return p;
}

void *__wrap_malloc(size_t n)
{
	return count(__real_malloc(n), 1);
}

void *__wrap_calloc(size_t many, size_t n)
{
	return count(__real_calloc(many, n), 1);
}

void *__wrap_realloc(void *p, size_t n)
{
	return count(__real_realloc(count(p, -1), n), 1);
}

void __wrap_free(void *p)
{
	__real_free(count(p, -1));
}

int __wrap_vasprintf(char **out, const char *fmt, va_list ap)
{
	int n = __real_vasprintf(out, fmt, ap);

	if (n >= 0)
		count(*out, 1);
	return n;
}
