/* The daemon that serves the setting metrics-listen. */
#include <stdlib.h>

#include "base/file.h"
#include "home/home_region.h"
#include "up/up.h"

/* All regions of a home have the flags of the first, and only one process can listen at an address. */
static bool is_for_this_region(const struct up *u)
{
	char *first = home_region_first(u->home);
	bool is_first = file_is_same(first, u->home);

	free(first);
	return is_first && u->role != UP_LEVEL_ONLY;
}

void up_exporter_add(struct up *u)
{
	const char *listen = settings_state_text(&u->settings, SETTING_METRICS_LISTEN);

	if (listen != NULL && is_for_this_region(u))
		up_child_text(up_child_add(u, UP_MEMDS, "exporter", "ddb-exporter"), "--listen", listen);
}
