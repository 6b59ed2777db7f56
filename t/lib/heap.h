/* heap: counts the memory that a simulated process has.  The program must be linked with --wrap for the functions of heap.c. */
#ifndef LIB_HEAP_H
#define LIB_HEAP_H

#include <stdint.h>

/* From now on what is allocated and freed counts in *bytes; NULL: nowhere.  Returns the last such place. */
int64_t *heap_count(int64_t *bytes);

#endif
