/*
 * file: small files that are read and replaced as a whole.
 */
#ifndef COMMON_BASE_FILE_H
#define COMMON_BASE_FILE_H

#include "base/bytes.h"

/* appends.  0, or -1 with errno, saying nothing; EFBIG: more than out takes */
int file_read(const char *path, struct buf *out);
/* the same for a file that people write, into an empty out; see text_decode */
int file_read_text(const char *path, struct buf *out);
/*
 * Writes PATH.new and renames it, so that path has the old text or the new one.  durable: also after a power cut, in
 * which a file may otherwise become empty.  0, or -1 after saying why.
 */
int file_replace(const char *path, struct bytes text, bool durable);
int file_replace_secret(const char *path, struct bytes text); /* the same, durable; only its owner can read the file */

#endif
