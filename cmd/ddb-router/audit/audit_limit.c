#include "audit/audit_limit.h"

bool audit_limit_admits(struct audit_limit *l, uint64_t hash, uint64_t now_ms)
{
	uint64_t *recent = &l->recent[hash % AUDIT_LIMIT_RECENT];
	uint64_t used_ms = l->full_at_ms > now_ms ? l->full_at_ms - now_ms : 0;
	uint64_t lines = *recent == hash ? AUDIT_LIMIT_BURST / 2 : AUDIT_LIMIT_BURST;

	if (used_ms + AUDIT_LIMIT_LINE_MS > lines * AUDIT_LIMIT_LINE_MS)
		return false;
	l->full_at_ms = now_ms + used_ms + AUDIT_LIMIT_LINE_MS;
	*recent = hash;
	return true;
}
