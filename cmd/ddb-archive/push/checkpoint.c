#include "push/checkpoint.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/mem.h"
#include "format/latest.h"

#define KIND "chains"
/* In the order in which they are stored. */
#define NUMBERS_OF(c)                                                                                 \
	{ &(c).group,    &(c).next,           &(c).whole,         &(c).number, &(c).time, &(c).quiet, \
	  &(c).snapshot, &(c).snapshot_bytes, &(c).snapshot_time, &(c).bytes,  &(c).first }

void checkpoint_encode(struct buf *out, const struct checkpoint *k)
{
	buf_varint(out, k->table);
	buf_varint(out, k->version);
	buf_varint(out, k->published);
	buf_varint(out, k->floor);
	for (const struct chain *c = k->chain; c < k->chain + k->chains; c++) {
		const uint64_t *numbers[] = NUMBERS_OF(*c);

		for (size_t i = 0; i < ARRAY_LEN(numbers); i++)
			buf_varint(out, *numbers[i]);
		buf_u8(out, c->begins);
		buf_lenbytes(out, (struct bytes){ c->before, sizeof c->before });
	}
}

bool checkpoint_decode(struct bytes raw, struct checkpoint *out)
{
	struct cur in = cur_of(raw);

	*out = (struct checkpoint){ .table = cur_varint(&in) };
	out->version = cur_varint(&in);
	out->published = cur_varint(&in);
	out->floor = cur_varint(&in);
	do {
		struct chain c = { .table = out->table, .assumed = true };
		uint64_t *numbers[] = NUMBERS_OF(c);
		struct bytes before;
		unsigned begins;

		for (size_t i = 0; i < ARRAY_LEN(numbers); i++)
			*numbers[i] = cur_varint(&in);
		begins = cur_u8(&in);
		before = cur_lenbytes(&in);
		if (in.bad || c.next == 0 || begins > 1 || before.n != sizeof c.before)
			return false;
		c.begins = begins;
		memcpy(c.before, before.p, before.n);
		MEM_PUSH(out->chain, out->chains, c);
	} while (!cur_done(&in));
	return true;
}

int checkpoint_put(struct archive *a, struct bytes all)
{
	struct item_build head;
	struct buf raw = { 0 };
	int code;

	item_build_init(&head);
	item_build_item(&head);
	item_build_close(&head);
	object_make(&head, all, &raw);
	code = latest_put(a, KIND, clock_wall_us(), buf_view(&raw));
	item_build_fini(&head);
	buf_fini(&raw);
	return code;
}

int checkpoint_get(struct archive *a, struct buf *all)
{
	struct buf raw = { 0 };
	struct bytes head;
	int code = latest_get(a, KIND, &raw);

	if (code != 0 || !object_open(buf_view(&raw), &head, all))
		buf_clear(all);
	buf_fini(&raw);
	return code == DDB_EXIT_NEGATIVE ? 0 : code;
}

struct later {
	size_t skip; /* GROUP/ */
	bool segment;
	uint64_t snapshot; /* the newest that is complete */
};

static bool note_later(void *arg, const char *name, uint64_t bytes)
{
	struct later *l = arg;
	uint64_t slot = 0, *number = &slot;

	(void)bytes;
	name += l->skip;
	l->segment = bytes_starts(bytes_str(name), BYTES_LIT("log/"));
	if (bytes_starts(bytes_str(name), BYTES_LIT("snap/"))) {
		name = archive_numbers(name + strlen("snap/"), &number, 1);
		if (name != NULL && strcmp(name, "/end") == 0)
			l->snapshot = slot;
	}
	return !l->segment;
}

/* The last segment is never merged, and is deleted only after a later snapshot. */
int checkpoint_confirm(struct archive *a, struct chain *c)
{
	char *dir = archive_group(a, c->table, c->group), *prefix = mem_fmt("%s/", dir);
	char *after = mem_fmt("%s/log/%016" PRIx64, dir, c->next - 1);
	struct later l = { .skip = strlen(prefix) };
	enum repo_result r = repo_list(a->repo, prefix, after, note_later, &l);
	int code = r == REPO_OK ? 0 : archive_failed(a, prefix, r);

	c->assumed = code != 0 || l.segment || l.snapshot != c->snapshot;
	free(after);
	free(prefix);
	free(dir);
	return code;
}
