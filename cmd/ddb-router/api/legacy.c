#include "api/legacy.h"

#include <stdlib.h>

void legacy_free(struct legacy *l)
{
	if (l == NULL)
		return;
	for (size_t i = 0; i < LEGACY_MAPS; i++)
		free(l->map[i].entry);
	free(l->value);
	buf_fini(&l->bytes);
	buf_fini(&l->invalid);
	free(l);
}
