/* trace_line: one request as a line of `ddb trace`, for people or as JSON.  Does no I/O. */
#ifndef DDB_TESTING_TRACE_LINE_H
#define DDB_TESTING_TRACE_LINE_H

#include "proto/msg.h"

void trace_line_heading(struct buf *out);
void trace_line_text(struct buf *out, const struct msg_traced *m); /* control characters are escaped */
void trace_line_json(struct buf *out, const struct msg_traced *m);

#endif
