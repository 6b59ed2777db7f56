#include "home/canaries.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"

#define PREFIX "canary-"
#define FRESH_S 10 /* a canary whose file is older is dead or stopped */
#define FILE_BYTES_MAX 65536

static char *path_of_zone(const char *home, const char *zone)
{
	return mem_fmt("%s/run/" PREFIX "%s", home, zone);
}

void canaries_note(const char *home, const struct canaries_one *c)
{
	char *path = path_of_zone(home, c->zone);
	struct buf text = { 0 };

	buf_fmt(&text, "%" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 "\n%s\n", c->at, c->sent, c->failed, c->wrong,
	        c->why);
	file_replace(path, buf_view(&text), 0);
	buf_fini(&text);
	free(path);
}

void canaries_leave(const char *home, const char *zone)
{
	char *path = path_of_zone(home, zone);

	unlink(path);
	free(path);
}

char *canaries_addr(const char *home, const char *zone)
{
	return mem_fmt("unix:%s/run/canary.%s", home, zone);
}

static bool read_one(const char *home, const char *zone, struct canaries_one *out)
{
	char *path = path_of_zone(home, zone);
	struct buf text;
	int n = 0;
	bool good;

	*out = (struct canaries_one){ .at = 0 };
	snprintf(out->zone, sizeof out->zone, "%s", zone);
	buf_init(&text, FILE_BYTES_MAX);
	good = file_read(path, &text) == 0;
	buf_u8(&text, 0);
	good = good && !text.over &&
	       sscanf((char *)text.p, "%" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 "%n", &out->at, &out->sent,
	              &out->failed, &out->wrong, &n) == 4 &&
	       text.p[n] == '\n';
	if (good)
		snprintf(out->why, sizeof out->why, "%.*s", (int)strcspn((char *)text.p + n + 1, "\n"),
		         (char *)text.p + n + 1);
	buf_fini(&text);
	free(path);
	return good;
}

void canaries_read(const char *home, uint64_t now, struct canaries *out)
{
	char *path = mem_fmt("%s/run", home);
	DIR *d = opendir(path);
	struct dirent *e;

	*out = (struct canaries){ NULL, 0 };
	while (d != NULL && (e = readdir(d)) != NULL) {
		struct canaries_one c;

		if (strncmp(e->d_name, PREFIX, strlen(PREFIX)) != 0 || file_has_ending(e->d_name, ".new") ||
		    !read_one(home, e->d_name + strlen(PREFIX), &c) || c.at + FRESH_S < now)
			continue;
		MEM_PUSH(out->v, out->n, c);
	}
	if (d != NULL)
		closedir(d);
	free(path);
}

void canaries_fini(struct canaries *c)
{
	free(c->v);
	*c = (struct canaries){ NULL, 0 };
}

static const struct canaries_one *find(const struct canaries *c, const char *zone)
{
	for (size_t i = 0; i < c->n; i++)
		if (strcmp(c->v[i].zone, zone) == 0)
			return &c->v[i];
	return NULL;
}

struct canaries_one canaries_since(const struct canaries *then, const struct canaries *now)
{
	static const struct canaries_one nothing;
	struct canaries_one sum = { .at = 0 };

	for (size_t i = 0; i < now->n; i++) {
		const struct canaries_one *c = &now->v[i], *was = find(then, c->zone);

		if (was == NULL)
			continue;
		if (c->sent < was->sent) /* the canary was restarted */
			was = &nothing;
		sum.sent += c->sent - was->sent;
		sum.failed += c->failed - was->failed;
		sum.wrong += c->wrong - was->wrong;
		if (c->wrong > was->wrong || (c->failed > was->failed && sum.wrong == 0))
			memcpy(sum.why, c->why, sizeof sum.why);
	}
	return sum;
}
