#include "disk/run/share.h"

#include <stdlib.h>

#include "base/mem.h"
#include "store/system_row.h"

struct share *share_new(const struct share *of)
{
	struct share *s = mem_new(sizeof *s);

	*s = *of;
	s->refs = 1;
	s->low = bytes_copy(of->low);
	s->high = bytes_copy(of->high);
	return s;
}

struct share *share_hold(struct share *s)
{
	if (s != NULL)
		s->refs++;
	return s;
}

void share_drop(struct share *s)
{
	if (s == NULL || --s->refs > 0)
		return;
	free((void *)s->low.p);
	free((void *)s->high.p);
	free(s);
}

uint32_t share_space_of(const struct share *s, uint32_t space, struct bytes key)
{
	if (s == NULL)
		return space;
	if (system_row_is(key))
		return s->system_space;
	return bytes_within(key, s->low, s->high) ? space : 0;
}
