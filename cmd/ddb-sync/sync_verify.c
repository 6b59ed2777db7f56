#include "sync_verify.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "sync_batch.h"
#include "sync_show.h"
#include "sync_suspects.h"

/* A repair is safe whether the item is wrong or only late, so it does not wait for the verdict. */
static int repair(struct sync *s, const struct sync_items *differing)
{
	struct sync_items keys = { 0 };
	int code;

	for (size_t i = 0; i < differing->n; i++)
		sync_items_add(&keys, (struct sync_item){ differing->v[i].table, .key = mem_str(differing->v[i].key) });
	code = sync_batch_copy(s, &keys);
	for (size_t i = 0; code == 0 && i < keys.n; i++) {
		if (keys.v[i].refusal != NULL)
			differing->v[i].late = true; /* it was reported as refused, and is not repaired */
		else
			sync_files_add_key(&s->files, &s->state, &keys.v[i]);
	}
	sync_items_fini(&keys);
	return code;
}

static int suspect(struct sync *s, struct sync_items *items, bool only_extra)
{
	struct sync_items differing = { 0 };
	int code;

	for (size_t i = 0; i < items->n; i++)
		if (only_extra ? !items->v[i].image[SYNC_SOURCE].exists : sync_item_differs(&items->v[i]))
			sync_items_take(&differing, &items->v[i]);
	code = s->read_only ? 0 : repair(s, &differing);
	sync_suspects_add(&s->suspects, &differing, sync_wall_ms());
	return code;
}

/* The scan of the source has compared the items that both sides have. */
int sync_verify_page(struct sync *s, struct sync_items *page)
{
	bool of_target = s->state.scan.side == SYNC_TARGET;
	int code = sync_batch_look(s, page, of_target ? SYNC_SOURCE : SYNC_TARGET, of_target);

	return code == 0 ? suspect(s, page, of_target) : code;
}

static int look_at_both(struct sync *s, struct sync_items *items)
{
	int code = sync_batch_look(s, items, SYNC_SOURCE, false);

	return code == 0 ? sync_batch_look(s, items, SYNC_TARGET, false) : code;
}

int sync_verify_keys(struct sync *s, struct sync_items *keys)
{
	int code = look_at_both(s, keys);

	return code == 0 ? suspect(s, keys, false) : code;
}

/* --- verdicts */

static int report(struct sync *s, const struct sync_item *item, bool decided)
{
	++*(decided ? &s->different : &s->undecided);
	item->table->repaired += !s->read_only;
	return sync_show_difference(s, item, decided ? sync_item_difference(item) : "undecided");
}

static int look_again(struct sync *s, struct sync_items *due)
{
	struct sync_image(*before)[SYNC_SIDES] = mem_new(due->n * sizeof *before);
	int code;

	for (size_t i = 0; i < due->n; i++)
		memcpy(before[i], due->v[i].image, sizeof before[i]);
	code = look_at_both(s, due);
	for (size_t i = 0; code == 0 && i < due->n; i++) {
		enum sync_verdict verdict = sync_suspect_judge(&due->v[i], before[i], sync_wall_ms());

		if (verdict == SYNC_LOOK_AGAIN)
			sync_items_take(&s->suspects, &due->v[i]);
		else if (verdict != SYNC_EQUAL)
			code = report(s, &due->v[i], verdict == SYNC_DIFFERENT);
	}
	sync_items_sort(&s->suspects);
	free(before);
	return code;
}

int sync_verify_judge(struct sync *s, uint64_t passed_ms)
{
	struct sync_items due = { 0 };
	int code = 0;

	sync_suspects_take_due(&s->suspects, passed_ms, sync_wall_ms(), &due);
	if (s->read_only && due.n > 0)
		code = look_again(s, &due);
	for (size_t i = 0; !s->read_only && code == 0 && i < due.n; i++)
		if (!due.v[i].late)
			code = report(s, &due.v[i], true);
	sync_items_fini(&due);
	return code;
}

int sync_verify_give_up(struct sync *s)
{
	int code = 0;

	for (size_t i = 0; code == 0 && i < s->suspects.n; i++)
		code = report(s, &s->suspects.v[i], false);
	sync_items_fini(&s->suspects);
	return code;
}
