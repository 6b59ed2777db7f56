/*
 * Each file system has a range of 2^31 lock offsets, which its device number selects, and each offset stands for 1 KB.
 * A node that needs 300 MB holds a read lock on the first 307,200 offsets of that range.  A node that finds 280 MB free
 * asks the kernel whether anybody else has locked offset 286,720.  So one system call compares the free space with the
 * largest headroom, however many nodes there are.
 */
#include "disk/headroom.h"

#include <fcntl.h>
#include <sys/param.h>
#include <unistd.h>

#define RANGE_BITS 31 /* Linux has device numbers of 32 bits, and an offset has 63 */

static off_t kb_of(uint64_t bytes)
{
	return (off_t)MIN(bytes >> 10, ((uint64_t)1 << RANGE_BITS) - 1);
}

void headroom_open(struct headroom *h, const char *home, dev_t device)
{
	*h = (struct headroom){ .fd = open(home, O_RDONLY | O_DIRECTORY | O_CLOEXEC),
		                .base = (off_t)(uint32_t)device << RANGE_BITS };
}

void headroom_close(struct headroom *h)
{
	if (h->fd >= 0)
		close(h->fd);
}

/* Only the difference is locked or unlocked, so the others never see less than both the old and the new headroom. */
void headroom_set(struct headroom *h, uint64_t bytes)
{
	off_t kb = kb_of(bytes), low = MIN(kb, h->kb), high = MAX(kb, h->kb);
	struct flock change = { .l_type = kb > h->kb ? F_RDLCK : F_UNLCK,
		                .l_start = h->base + low,
		                .l_len = high - low };

	if (kb != h->kb && fcntl(h->fd, F_OFD_SETLK, &change) == 0)
		h->kb = kb;
}

bool headroom_of_others_exceeds(const struct headroom *h, uint64_t free_bytes)
{
	struct flock probe = { .l_type = F_WRLCK, .l_start = h->base + kb_of(free_bytes), .l_len = 1 };

	return fcntl(h->fd, F_OFD_GETLK, &probe) == 0 && probe.l_type != F_UNLCK;
}
