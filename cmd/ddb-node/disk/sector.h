/*
 * sector: tells a bad sector from a passing error, and from a disk that fails as a whole.
 * A failed read is damage if and only if it fails again, while the disk still delivers another file of the directory.
 * Only the errors of system calls count, so a wrong key is never damage.  Any thread may call these functions.
 * Does not: log, or change a file.
 */
#ifndef NODE_DISK_SECTOR_H
#define NODE_DISK_SECTOR_H

#include <stdint.h>

#define SECTOR_BYTES 4096u
#define SECTOR_WHOLE_FILE UINT64_MAX

enum sector_verdict {
	SECTOR_READABLE, /* the error has passed: read again */
	SECTOR_BAD,      /* damage, like a bad checksum */
	SECTOR_UNKNOWN,  /* the whole disk fails, or the error is of another kind: give nothing up */
};

bool sector_is_media_error(int error); /* EIO, and what file systems return for bad checksums and bad metadata */
/* Opening the file, or reading n bytes of it at `at`, has failed.  Waits for the disk, and preserves errno. */
enum sector_verdict sector_judge(const char *file, uint64_t at, uint64_t n);

#endif
