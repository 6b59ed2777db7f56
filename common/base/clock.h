/*
 * clock: monotonic and wall time.  Modules that decide do not call it: they get the time as an argument.
 */
#ifndef COMMON_BASE_CLOCK_H
#define COMMON_BASE_CLOCK_H

#include <stdint.h>

/* Time since boot, suspend included (CLOCK_BOOTTIME): never goes back, comparable between processes of one boot. */
uint64_t clock_ms(void);
uint64_t clock_us(void);

uint64_t clock_cpu_ms(void);  /* CPU time of this thread */
uint64_t clock_wall_us(void); /* since 1970 (UTC); may jump */

#define CLOCK_BOOT_ID_MAX 37
/*
 * The kernel's boot id, 36 characters; "" if it cannot be read.  Monotonic times of different boots cannot be compared.
 */
void clock_boot_id(char out[CLOCK_BOOT_ID_MAX]);

#endif
