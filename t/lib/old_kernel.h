/* old_kernel: a seccomp filter that refuses the system calls of Linux 5.1 and later. */
#ifndef T_LIB_OLD_KERNEL_H
#define T_LIB_OLD_KERNEL_H

#include <errno.h>
#include <stdint.h>
#include <sys/prctl.h>

/* For this process and its later children.  False with errno: there is no seccomp. */
static inline bool old_kernel_begin(unsigned error)
{
	/* The kernel's numbers, because musl comes without its headers. */
	enum { LOAD = 0x20, IF_AT_LEAST = 0x35, IF_EQUAL = 0x15, RETURN = 0x06, FAIL = 0x50000, ALLOW = 0x7fff0000, FILTER = 2 };
	enum { FIRST_NEW = 424, CLONE3 = 435, FACCESSAT2 = 439 };
	const struct {
		uint16_t code;
		uint8_t skip_if_so, skip_if_not;
		uint32_t value;
	} steps[] = {
		{ LOAD, 0, 0, 0 },
		{ IF_AT_LEAST, 0, 4, FIRST_NEW },
		{ IF_EQUAL, 2, 0, CLONE3 },              /* glibc itself cannot run if these two give EPERM */
		{ IF_EQUAL, 1, 0, FACCESSAT2 },
		{ RETURN, 0, 0, FAIL | error },
		{ RETURN, 0, 0, FAIL | ENOSYS },
		{ RETURN, 0, 0, ALLOW },
	};
	const struct {
		unsigned short n;
		const void *steps;
	} program = { sizeof steps / sizeof *steps, steps };

	return prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) == 0 && prctl(PR_SET_SECCOMP, (long)FILTER, &program) == 0;
}

#endif
