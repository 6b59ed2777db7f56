#include "service/global/horizon.h"

#include "base/log.h"
#include "service/mutation.h"
#include "store/system_row.h"

#define ROW_BYTES 16

/* A malformed row counts as zeros.  Then no tombstone goes, until the relay names the horizon again. */
static struct horizon load(struct node *n, struct group *g)
{
	struct system_key key = system_row_horizon();
	struct image im = { 0 };
	bool good = image_get(n, g, system_row_view(&key), OVERLAY_NEWEST, &im);
	struct horizon h = { .exists = !good || im.found, .slot = im.slot };

	if (good && im.found && im.item.n == ROW_BYTES) {
		h.time = load_u64(im.item.p);
		h.swept = load_u64(im.item.p + 8);
	} else if (h.exists) {
		log_err("group %llu: an internal row of the global table is malformed; tombstones are kept until the "
		        "relay rewrites that row",
		        (unsigned long long)group_id(g));
	}
	buf_fini(&im.row);
	return h;
}

struct horizon horizon_of(struct node *n, struct group *g)
{
	struct service_group *s = service_group(g);

	if (!s->horizon_known)
		s->horizon = load(n, g);
	s->horizon_known = true;
	return s->horizon;
}

void horizon_begin(struct mutation *c)
{
	if (!horizon_of(c->n, c->g).exists)
		horizon_put(c, &(struct horizon){ .swept = group_clock(c->g) });
}

void horizon_put(struct mutation *c, const struct horizon *h)
{
	struct system_key key = system_row_horizon();
	uint8_t row[ROW_BYTES];

	store_u64(row, h->time);
	store_u64(row + 8, h->swept);
	mutation_row(c, system_row_view(&key), (struct bytes){ row, sizeof row });
}

void horizon_delete(struct mutation *c)
{
	struct system_key key = system_row_horizon();

	mutation_row(c, system_row_view(&key), BYTES_NONE);
}
