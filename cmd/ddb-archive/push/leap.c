#include "push/leap.h"

#include <sys/param.h>

#include "base/timestamp.h"

#define ANSWER_US_MAX 2000000u /* a slower answer would look like a leap */

static bool differ(uint64_t a, uint64_t b)
{
	return timestamp_is_ahead(a, b) || timestamp_is_ahead(b, a);
}

void leap_note(struct leap *l, uint64_t wall, uint64_t asked, uint64_t answered)
{
	uint64_t offset = wall - answered;

	if (wall <= answered || answered - asked > ANSWER_US_MAX)
		return;
	if (differ(offset, l->offset) && l->undone > 0 && !differ(offset, l->undone)) {
		if (offset > l->offset)
			l->wrong = (struct coverage_period){ l->from, wall };
		l->undone = 0;
	} else if (differ(offset, l->offset)) {
		l->undone = l->offset;
		l->from = MAX(l->newest, offset + l->at);
	}
	l->offset = offset;
	l->at = answered;
}

uint64_t leap_take_forward(struct leap *l)
{
	if (l->undone == 0 || l->offset < l->undone || (l->taken > 0 && !differ(l->offset, l->taken)))
		return 0;
	l->taken = l->offset;
	return l->offset - l->undone;
}
