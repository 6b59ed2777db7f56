#include "written.h"

void written_unknown(struct written *w, uint64_t n)
{
	if (w->unknown_last == 0 || w->unknown_last < w->acked)
		w->unknown_first = n;
	w->unknown_last = n;
}

bool written_allows(const struct written *w, uint64_t acked, uint64_t n)
{
	return acked == 0 || (n >= acked && n <= w->sent) || (n > 0 && n >= w->unknown_first && n <= w->unknown_last);
}
