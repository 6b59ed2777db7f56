#include "item/item.h"
#include "replica/replica_impl.h"
#include "store/system_row.h"

/* Call it when im->found is known.  time 0: the row has no version. */
static void set_item_version(struct image *im, uint64_t time, uint32_t region)
{
	if (time == 0)
		im->item_version = (struct item_version){ .time = im->found ? ITEM_VERSION_OLDEST : 0 };
	else
		im->item_version = (struct item_version){ time, region, !im->found };
}

bool image_of_row(struct bytes row, struct image *im)
{
	struct cur c = cur_of(row);
	struct item_head h;

	if (!item_head_get(&c, &h))
		return false;
	im->found = !(h.flags & ITEM_HEAD_TOMBSTONE);
	im->locked = h.lock.n > 0;
	im->version = im->found ? h.slot : h.time_us;
	im->time = h.time_us;
	im->item = cur_rest(&c);
	if (im->locked) {
		if (!tx_lock_get(h.lock, &im->lock))
			return false;
		im->found = im->lock.exists;
	}
	set_item_version(im, h.version_us, h.region);
	return true;
}

bool image_of_overlay(const struct overlay_version *v, struct image *im)
{
	im->found = !v->deleted;
	im->locked = v->lock.n > 0;
	im->slot = v->slot;
	im->version = v->deleted ? v->timestamp : v->slot;
	im->time = v->timestamp;
	im->item = v->image;
	set_item_version(im, v->item_version.time, v->item_version.region);
	return !im->locked || tx_lock_get(v->lock, &im->lock);
}

static void set_absent(const struct group *g, struct image *im)
{
	im->found = im->locked = false;
	im->slot = 0;
	im->version = im->time = g->deleted_clock;
	set_item_version(im, 0, 0);
	buf_clear(&im->row);
}

static bool read_image(struct node *n, struct group *g, struct bytes key, uint64_t upto, struct image *im)
{
	struct overlay_version v;
	struct bytes row;
	int found;

	if (overlay_get(g->overlay, key, upto, &v))
		return image_of_overlay(&v, im);
	set_absent(g, im);
	if (resident_is(key)) {
		row = resident_get(&g->resident, key);
		return row.n == 0 || image_of_row(row, im);
	}
	attempt_reads(n, g);
	found = n->store.ops->get(n->store.ctx, g->id, key, &im->row);
	return found == 0 || (found > 0 && image_of_row(buf_view(&im->row), im));
}

/* The overlay and the store may still have keys that the group has lost by a split. */
bool image_get(struct node *n, struct group *g, struct bytes key, uint64_t upto, struct image *im)
{
	if (system_row_is(key) || group_in_range(g, key))
		return read_image(n, g, key, upto, im);
	set_absent(g, im);
	return true;
}

void image_prefetch(struct node *n, struct group *g, struct bytes key, uint64_t upto)
{
	struct image im = { 0 };

	read_image(n, g, key, upto, &im);
	buf_fini(&im.row);
}

bool image_before(struct node *n, struct group *g, struct bytes key, uint64_t slot, struct image *im)
{
	return read_image(n, g, key, slot - 1, im);
}
