/*
 * condvar: condition variables with a time limit.  The limit is measured by the monotonic clock.
 */
#ifndef COMMON_BASE_CONDVAR_H
#define COMMON_BASE_CONDVAR_H

#include <pthread.h>
#include <stdint.h>

void condvar_init(pthread_cond_t *c);
/* Like pthread_cond_wait, for at most us microseconds; may return without a signal, too.  False: the time is over. */
bool condvar_wait_us(pthread_cond_t *c, pthread_mutex_t *lock, uint64_t us);

#endif
