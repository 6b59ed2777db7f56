/*
 * audit_line: one entry of the audit log, as a line of JSON.  ddb-audit(5) has the members.
 * Any text may come from a client.  It is cut, and whatever is not printable ASCII becomes "?", so no text can end the
 * line or its string, or reach a terminal as a control character.
 */
#ifndef COMMON_AUDIT_AUDIT_LINE_H
#define COMMON_AUDIT_AUDIT_LINE_H

#include "base/bytes.h"

#define AUDIT_LINE_TEXT_MAX 640 /* of one text; the longest ARN of an index fits */

enum audit_kind {
	AUDIT_CHANGE,  /* of anything but items; it has taken place, or may have */
	AUDIT_SESSION, /* AssumeRole has given one out */
	AUDIT_REFUSAL, /* by authentication or a policy, or of a change for another reason */
	AUDIT_REQUEST, /* any other */
	AUDIT_GAP,     /* lines are missing */
};

/* What is empty or 0 is left out of the line. */
struct audit_line {
	enum audit_kind kind;
	struct bytes key, caller, source;
	struct bytes operation;
	struct bytes action;    /* that a policy has refused */
	struct bytes resources; /* a list, made with buf_lenbytes */
	struct bytes outcome;   /* "ok", or the type of the error */
	struct bytes detail;
	uint64_t count; /* of a gap */
};

void audit_line_put(struct buf *out, const struct audit_line *line, uint64_t wall_us); /* appends, with the newline */

#endif
