/*
 * Each file system has a range of 2^31 lock offsets, which its device number selects, and each offset stands for 1 KB.
 * A node that needs 300 MB holds a read lock on the first 307,200 offsets of that range.  A node that finds 280 MB free
 * asks the kernel whether anybody else has locked offset 286,720.  So one system call compares the free space with the
 * largest claim, however many nodes there are.
 */
#include "disk/claim.h"

#include <fcntl.h>
#include <sys/param.h>
#include <unistd.h>

#define RANGE_BITS 31 /* Linux has device numbers of 32 bits, and an offset has 63 */

static off_t kb_of(uint64_t bytes)
{
	return (off_t)MIN(bytes >> 10, ((uint64_t)1 << RANGE_BITS) - 1);
}

void claim_open(struct claim *c, const char *home, dev_t device)
{
	*c = (struct claim){ .fd = open(home, O_RDONLY | O_DIRECTORY | O_CLOEXEC),
		             .base = (off_t)(uint32_t)device << RANGE_BITS };
}

void claim_close(struct claim *c)
{
	if (c->fd >= 0)
		close(c->fd);
}

/* Only the difference is locked or unlocked, so the others never see less than both the old and the new claim. */
void claim_set(struct claim *c, uint64_t bytes)
{
	off_t kb = kb_of(bytes), low = MIN(kb, c->kb), high = MAX(kb, c->kb);
	struct flock change = { .l_type = kb > c->kb ? F_RDLCK : F_UNLCK,
		                .l_start = c->base + low,
		                .l_len = high - low };

	if (kb != c->kb && fcntl(c->fd, F_OFD_SETLK, &change) == 0)
		c->kb = kb;
}

bool claim_of_others_exceeds(const struct claim *c, uint64_t free_bytes)
{
	struct flock probe = { .l_type = F_WRLCK, .l_start = c->base + kb_of(free_bytes), .l_len = 1 };

	return fcntl(c->fd, F_OFD_GETLK, &probe) == 0 && probe.l_type != F_UNLCK;
}
