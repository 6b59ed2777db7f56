/*
 * audit_file: appends to the two files of the audit log in HOME/log, and rotates them.
 * Any number of processes may append at once.  They wait only for one that rotates a file or ends a torn line.  A file
 * is opened for each append, so it may be moved or removed at any time.
 * The file of changes is synced.  Does not: log.
 */
#ifndef COMMON_AUDIT_AUDIT_FILE_H
#define COMMON_AUDIT_AUDIT_FILE_H

#include "base/bytes.h"

#define AUDIT_FILE_ALL "audit.jsonl"
#define AUDIT_FILE_CHANGES "audit-changes.jsonl" /* has the changes once more, so that no flood rotates them away */
#define AUDIT_FILE_BYTES_MAX (16 << 20)          /* a file that has reached this becomes NAME.1 */
#define AUDIT_FILE_KEPT 3                        /* NAME.1 to NAME.3 */

/*
 * lines: whole ones.  Returns 0; or -1 with errno, and then none of them is in the file, if that can be helped.  After
 * EMFILE and ENFILE that is certain.
 */
int audit_file_append(const char *home, const char *name, struct bytes lines);

#endif
