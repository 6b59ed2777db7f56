#include "sync_verify.h"

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "core/sync_suspects.h"
#include "sync_batch.h"
#include "sync_show.h"

static int keep_replaced(struct sync *s, struct sync_table *t, struct buf *lines)
{
	int code = lines->n > 0 ? sync_files_keep_replaced(&s->files, t, buf_view(lines)) : 0;

	if (code == 0 && lines->n > 0 && !t->has_replaced) {
		log_warn("%s: items of the target differ from the source; %s.%s" SYNC_REPLACED
		         " has the target's versions from before the repair",
		         t->name[SYNC_TARGET], s->files.path, t->name[SYNC_TARGET]);
		t->has_replaced = true;
	}
	buf_clear(lines);
	return code;
}

/* The application may have begun to use the target too early.  Then these items exist nowhere else. */
static int save_target_items(struct sync *s, const struct sync_items *differing)
{
	struct sync_items items = { 0 };
	struct buf lines = { 0 };
	int code;

	for (size_t i = 0; i < differing->n; i++) {
		const struct sync_item *item = &differing->v[i];

		if (item->image[SYNC_TARGET].exists && !item->image[SYNC_TARGET].expired)
			sync_items_add(&items,
			               (struct sync_item){ item->table, mem_str(item->key), .bytes = item->bytes });
	}
	code = sync_batch_fetch(s, &items);
	for (size_t i = 0; code == 0 && i < items.n; i++) {
		if (items.v[i].json != NULL)
			buf_fmt(&lines, "%s\n", items.v[i].json);
		if (i + 1 == items.n || items.v[i + 1].table != items.v[i].table || lines.n >= SYNC_TURN_BYTES)
			code = keep_replaced(s, items.v[i].table, &lines);
	}
	buf_fini(&lines);
	sync_items_fini(&items);
	return code;
}

/* A repair is safe whether the item is wrong or only late, so it does not wait for the verdict. */
static int repair(struct sync *s, const struct sync_items *differing)
{
	struct sync_items keys = { 0 };
	int code = s->saves_replaced ? save_target_items(s, differing) : 0;

	if (code != 0)
		return code;
	for (size_t i = 0; i < differing->n; i++)
		sync_items_add(&keys, (struct sync_item){ differing->v[i].table, mem_str(differing->v[i].key),
		                                          .bytes = differing->v[i].bytes });
	code = sync_batch_copy(s, &keys);
	for (size_t i = 0; code == 0 && i < keys.n; i++)
		if (keys.v[i].refusal != NULL)
			differing->v[i].late = true; /* it was reported as refused, and is not repaired */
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

int sync_verify_look(struct sync *s, struct sync_items *items)
{
	int code = sync_batch_look(s, items, SYNC_SOURCE, false);

	return code == 0 ? sync_batch_look(s, items, SYNC_TARGET, false) : code;
}

/* --- verdicts */

static int report(struct sync *s, const struct sync_item *item, bool decided)
{
	++*(decided ? &s->different : &s->undecided);
	item->table->repaired += !s->read_only;
	return sync_show_difference(s, item, decided ? sync_item_difference(item) : "undecided");
}

int sync_verify_repair(struct sync *s, struct sync_items *wrong)
{
	int code = repair(s, wrong);

	for (size_t i = 0; code == 0 && i < wrong->n; i++)
		if (!wrong->v[i].late)
			code = report(s, &wrong->v[i], true);
	return code;
}

static int look_again(struct sync *s, struct sync_items *due)
{
	struct sync_image(*before)[SYNC_SIDES] = mem_new(due->n * sizeof *before);
	int code;

	for (size_t i = 0; i < due->n; i++)
		memcpy(before[i], due->v[i].image, sizeof before[i]);
	code = sync_verify_look(s, due);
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
