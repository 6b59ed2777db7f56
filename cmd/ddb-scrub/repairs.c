#include "repairs.h"

#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "base/mem.h"
#include "base/wait.h"
#include "data/attr.h"
#include "finding.h"
#include "partition.h"

struct confirming {
	struct scrub *s;
	const struct units *units;
	bool *damaged; /* for each of them */
	struct wait wait;
};

/* A node keeps the file under a second name for as long as it lacks rows. */
static bool await_repair(struct confirming *c, struct bytes node, struct bytes file)
{
	char *store = mem_fmt("%s/node-%.*s/store", c->s->home, BYTES_ARG(node));
	char *path = mem_fmt("/%.*s", BYTES_ARG(file));
	const char *name = strrchr(path, '/') + 1;
	char *aside = mem_fmt("%s.damaged", name);
	bool stays;

	while ((stays = file_exists(store, name) || file_exists(store, aside)) && !scrub_must_stop(c->s) &&
	       wait_more(&c->wait))
		;
	free(store);
	free(path);
	free(aside);
	return !stays;
}

static void confirm_finding(void *arg, struct bytes item, bool open)
{
	struct bytes file = attr_string(item, "file");
	struct confirming *c = arg;

	if (!open || !bytes_is(attr_string(item, "verdict"), judge_name(JUDGE_MEDIA)))
		return;
	if (file.n > 0 && await_repair(c, attr_string(item, "node"), file))
		finding_close_saved(c->s, item);
	for (size_t i = 0; file.n == 0 && i < c->units->n; i++)
		c->damaged[i] |= c->units->v[i].table != NULL && c->units->v[i].group == attr_number(item, "partition");
}

int repairs_confirm(struct scrub *s, const struct units *units, uint64_t wait_ms, size_t *found)
{
	struct confirming c = { s, units, mem_new(units->n * sizeof *c.damaged), wait_begin(wait_ms, WAIT_CLUSTER) };
	int code = 0;

	finding_each(s, false, NULL, confirm_finding, &c);
	for (size_t i = 0; i < units->n; i++)
		if (c.damaged[i] && !scrub_must_stop(s)) {
			uint64_t bytes;
			size_t n;
			int checked = partition_check(s, &units->v[i], s->level == SCRUB_REFERENCE, true, &n, &bytes);

			*found += n;
			code = code != 0 ? code : checked;
		}
	free(c.damaged);
	return code;
}
