#include "disk/run/run_outline.h"

#include <string.h>
#include <sys/param.h>

#include "data/key.h"
#include "disk/run/run.h"
#include "store/block.h"

#define OUTLINE_BYTES_MAX (1u << 20)     /* further ranges are left out */
#define WIDE (UINT32_MAX / 1024)         /* between the first four bytes of two hashes */
#define KIND_BYTES (RUN_SPACE_BYTES + 2) /* of a system row's key, up to its kind */

static void add_range(struct run_outline *o, struct bytes until)
{
	struct bytes last = { o->last, o->last_n };
	struct buf from = { 0 };

	if (last.n == RUN_OUTLINE_KEY_BYTES) {
		key_after(&from, last);
	} else {
		buf_bytes(&from, last);
		buf_u8(&from, 0);
	}
	block_add(&o->ranges, buf_view(&from), until);
	buf_fini(&from);
}

/* A partition cannot serve without some of its system rows, so the ranges between their kinds count as wide. */
void run_outline_add(struct run_outline *o, struct bytes key, bool is_system)
{
	uint8_t head[RUN_OUTLINE_KEY_BYTES] = { 0 };
	bool wide;

	key.n = MIN(key.n, sizeof head);
	memcpy(head, key.p, key.n);
	wide = load_be64(head) - load_be64(o->last) > WIDE ||
	       ((is_system || o->last_is_system) && memcmp(head, o->last, KIND_BYTES) != 0);
	if (wide && o->last_n > 0 && o->ranges.n < OUTLINE_BYTES_MAX)
		add_range(o, key);
	memcpy(o->last, head, sizeof head);
	o->last_n = key.n;
	o->last_is_system = is_system;
}

void run_outline_narrow(struct bytes ranges, struct holes **lost)
{
	struct hole empty;

	while (block_next(&ranges, &empty.from, &empty.until))
		if (empty.from.n >= RUN_SPACE_BYTES && empty.until.n >= RUN_SPACE_BYTES)
			holes_remove(lost, empty);
}
