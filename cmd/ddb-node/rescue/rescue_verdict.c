#include "rescue/rescue_verdict.h"

/* A group that has an entry as late as the commit has its locks, if there were any. */
bool rescue_verdict_may_lack(const struct rescue_verdict_tx *t, uint64_t time_us)
{
	return t->commit == 0 || time_us < t->commit;
}

/* The commit timestamp is a microsecond after the latest lock.  If no log has that lock, a participant is missing. */
enum rescue_verdict rescue_verdict_judge(const struct rescue_verdict_tx *t, bool may_lack, uint64_t logs_begin_us,
                                         uint64_t newest_us)
{
	if (!t->committed)
		return t->open ? RESCUE_VERDICT_CANCELLED : RESCUE_VERDICT_PAST;
	if (may_lack && t->commit > t->prepared + 1 && t->commit > logs_begin_us)
		return RESCUE_VERDICT_TORN;
	if (may_lack && (t->open || t->prepared + RESCUE_VERDICT_RECENT_US >= newest_us))
		return RESCUE_VERDICT_UNPROVEN;
	return t->open ? RESCUE_VERDICT_WHOLE : RESCUE_VERDICT_PAST;
}

enum rescue_verdict_fit rescue_verdict_fit(const struct bytes *end, struct bytes low)
{
	int order = bytes_cmp(low, end != NULL ? *end : BYTES_NONE);

	if (order < 0 || (end != NULL && end->n == 0))
		return RESCUE_VERDICT_OVERLAP;
	return order > 0 ? RESCUE_VERDICT_GAP : RESCUE_VERDICT_ADJACENT;
}
