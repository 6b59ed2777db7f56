/*
 * audit_writer: the thread that writes the audit log, so that no request waits for the disk.  It starts with the first
 * line.  Lines that find the queue full, or that cannot be written, are counted, and a later line says how many.
 * A lack of descriptors only delays lines.
 */
#ifndef ROUTER_AUDIT_AUDIT_WRITER_H
#define ROUTER_AUDIT_AUDIT_WRITER_H

#include "audit/audit_line.h"

#define AUDIT_WRITER_BYTES_MAX ((size_t)4 << 20) /* that wait; changes have as many again for themselves */
#define AUDIT_WRITER_PAUSE_MS 20                 /* between two writes, unless a change waits */
#define AUDIT_WRITER_CLOSE_MS 1000

struct audit_writer;

struct audit_writer *audit_writer_open(const char *home);
/* Writes what waits.  If that takes longer than AUDIT_WRITER_CLOSE_MS, the thread and its memory are abandoned. */
void audit_writer_close(struct audit_writer *w);
void audit_writer_put(struct audit_writer *w, enum audit_kind kind, struct bytes line);
uint64_t audit_writer_lost(const struct audit_writer *w);   /* lines, since it was opened */
bool audit_writer_is_failing(const struct audit_writer *w); /* lines are lost, and the log does not say so yet */
void audit_writer_retry(struct audit_writer *w);            /* tries to say so, although no line waits */
/* Had an earlier writer of this home ended without writing all its lines? */
bool audit_writer_follows_crash(const struct audit_writer *w);

#endif
