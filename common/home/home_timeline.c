#include "home/home_timeline.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "base/mem.h"
#include "home/home.h"

void home_timeline_first(const struct cluster *c, char id[HOME_TIMELINE_BYTES])
{
	for (size_t i = 0; i < sizeof c->id; i++)
		snprintf(id + 2 * i, 3, "%02x", c->id[i]);
}

void home_timeline_get(const char *home, const struct cluster *c, char id[HOME_TIMELINE_BYTES])
{
	char line[HOME_TIMELINE_BYTES + 2];

	home_timeline_first(c, id);
	if (home_read_line(home, HOME_TIMELINE, line, sizeof line) &&
	    strspn(line, "0123456789abcdef") == HOME_TIMELINE_BYTES - 1)
		memcpy(id, line, HOME_TIMELINE_BYTES - 1);
}

bool home_timeline_is_first(const struct cluster *c, const char *id)
{
	char first[HOME_TIMELINE_BYTES];

	home_timeline_first(c, first);
	return strcmp(id, first) == 0;
}

int home_timeline_set(const char *home, const char *id)
{
	char *path = mem_fmt("%s/" HOME_TIMELINE, home), *line = mem_fmt("%s\n", id);
	int result = file_replace(path, bytes_str(line), FILE_DURABLE | FILE_TURNS);

	free(line);
	free(path);
	return result;
}
