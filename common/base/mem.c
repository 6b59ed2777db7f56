#include "base/mem.h"

#include <malloc.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#define CACHED_BYTES_MAX 1024

static void *or_die(void *p)
{
	if (p == NULL) {
		fputs("out of memory\n", stderr);
		_Exit(9);
	}
	return p;
}

/*
 * glibc's calloc does not use the thread cache for small blocks.  A plain memset will not do here, because the compiler
 * would merge malloc and memset into calloc.
 */
void *mem_new(size_t n)
{
	void *p;

	if (n > CACHED_BYTES_MAX)
		return or_die(calloc(1, n));
	p = or_die(malloc(n > 0 ? n : 1));
	explicit_bzero(p, n);
	return p;
}

/* With 4 KB pages, random reads would spend most of their time on TLB misses. */
void *mem_huge(size_t n)
{
	void *p = or_die(aligned_alloc(MEM_HUGE, n));

	madvise(p, n, MADV_HUGEPAGE); /* ordinary pages will do if the kernel has no huge ones */
	return p;
}

void *mem_resize(void *p, size_t n)
{
	return or_die(realloc(p, n > 0 ? n : 1));
}

void *mem_copy(const void *p, size_t n)
{
	char *q = or_die(malloc(n + 1));

	if (n > 0)
		memcpy(q, p, n);
	q[n] = '\0';
	return q;
}

char *mem_str(const char *s)
{
	return mem_copy(s, strlen(s));
}

char *mem_str_or_null(const char *s)
{
	return s != NULL ? mem_str(s) : NULL;
}

char *mem_vfmt(const char *fmt, va_list ap)
{
	char *s;

	return or_die(vasprintf(&s, fmt, ap) >= 0 ? s : NULL);
}

char *mem_fmt(const char *fmt, ...)
{
	va_list ap;
	char *s;

	va_start(ap, fmt);
	s = mem_vfmt(fmt, ap);
	va_end(ap);
	return s;
}

#ifdef __GLIBC__
void mem_keep(size_t n)
{
	mallopt(M_MMAP_THRESHOLD, 32 << 20); /* a larger block is returned to the kernel at once */
	mallopt(M_TRIM_THRESHOLD, (int)n);
}

void mem_trim(void)
{
	malloc_trim(0);
}
#else /* musl's malloc has no settings, and returns memory by itself */
void mem_keep(size_t n)
{
	(void)n;
}

void mem_trim(void)
{
}
#endif

int mem_order_u32(const void *a, const void *b)
{
	uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return (x > y) - (x < y);
}

int mem_order_u64(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

int mem_order_str(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}
