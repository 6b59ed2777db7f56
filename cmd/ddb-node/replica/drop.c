/*
 * Drops replicas.  The group is freed at once, but its store is dropped only when the DROPPED record is durable.
 * Otherwise a power cut could bring the group back without its store, and recovery would take that for lost data.
 */
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "item/item.h"
#include "replica/replica_impl.h"
#include "replica/rows/apply.h"

struct dropped {
	STAILQ_ENTRY(dropped) next;
	uint64_t end, group; /* end: of the DROPPED record */
};

uint64_t drop_group(struct node *n, struct group *g)
{
	struct dropped *d = mem_new(sizeof *d);

	d->group = g->id;
	split_orphan_children(n, g, UINT64_MAX);
	log_trim_dropped(n, g);
	change_log_drop(n, g);
	group_append(n, g, WAL_SEGMENT_DROPPED, 0, 0, BYTES_NONE);
	d->end = g->last_end;
	group_free(n, g);
	STAILQ_INSERT_TAIL(&n->dropped, d, next);
	log_info("group %llu: dropped", (unsigned long long)d->group);
	return d->end;
}

/* --- groups of a deleted table that stay for its stream ----------------------------------------------------------- */

static bool is_deleted(struct node *n, struct group *g)
{
	struct system_key key = system_row_indexes();
	struct image im = { 0 };
	bool is = image_get(n, g, system_row_view(&key), g->meta.applied, &im) && im.found &&
	          attr_has(im.item, "Deleted");

	buf_fini(&im.row);
	return is;
}

/*
 * Remove the items of a deleted table.  Each replica does this on its own, without an entry, because nobody reads or
 * compares them any more.  A power cut, a snapshot or a late commit may bring items back; they are then removed again.
 */
void drop_items(struct node *n, struct group *g)
{
	if (!apply_rests(g) || !is_deleted(n, g) || split_needs_checkpoint(n, g))
		return;
	g->archive_until = 0;
	if (g->change_log.emptied && g->meta.rows == 0)
		return;
	g->change_log.emptied = true;
	log_trim_dropped(n, g);
	n->store.ops->empty(n->store.ctx, g->id);
	group_recount(n, g);
	repair_begin(n, g);
}

/* --- groups that this node has left ------------------------------------------------------------------------------- */

/* Make room in the list: merge the two oldest promises into one with group 0, which stands for any group. */
static void fold_oldest_left(struct node *n)
{
	if (n->left[1].ballot > n->left[0].ballot)
		n->left[0].ballot = n->left[1].ballot;
	n->left[0].group = 0;
	n->nleft--;
	memmove(&n->left[1], &n->left[2], (n->nleft - 1) * sizeof *n->left);
}

static void add_left(struct node *n, uint64_t group, uint64_t ballot)
{
	if (n->nleft == REPLICA_LEFT_MAX)
		fold_oldest_left(n);
	MEM_PUSH(n->left, n->nleft, (struct msg_cover){ group, ballot });
}

uint64_t drop_left(const struct node *n, uint64_t group)
{
	for (size_t i = n->nleft; i > 0; i--)
		if (n->left[i - 1].group == group)
			return n->left[i - 1].ballot;
	return n->nleft > 0 && n->left[0].group == 0 ? n->left[0].ballot : 0;
}

void drop_returned(struct node *n, uint64_t group)
{
	for (size_t i = 0; i < n->nleft; i++)
		if (n->left[i].group == group) {
			n->nleft--;
			memmove(&n->left[i], &n->left[i + 1], (n->nleft - i) * sizeof *n->left);
			return;
		}
}

void drop_found(struct node *n, struct bytes list)
{
	struct bytes part;
	struct msg_cover c;

	n->nleft = 0;
	while (msg_list_next(&list, &part) && msg_get_cover(part, &c, MSG_VERSION))
		add_left(n, c.group, c.ballot);
}

uint64_t drop_leave(struct node *n, struct group *g)
{
	drop_returned(n, g->id); /* an earlier leave may have been cut short by a crash */
	add_left(n, g->id, g->px.promised);
	replica_record(n, false); /* the promise must be in the log before the DROPPED record */
	return drop_group(n, g);
}

/* --- stores ------------------------------------------------------------------------------------------------------- */

bool drop_is_pending(const struct node *n, uint64_t group)
{
	const struct dropped *d;

	STAILQ_FOREACH(d, &n->dropped, next)
		if (d->group == group)
			return true;
	return false;
}

void drop_durable(struct node *n)
{
	struct dropped *d;

	while ((d = STAILQ_FIRST(&n->dropped)) != NULL && d->end <= wal_durable(n->wal)) {
		n->store.ops->drop(n->store.ctx, d->group);
		STAILQ_REMOVE_HEAD(&n->dropped, next);
		free(d);
	}
}

void drop_fini(struct node *n)
{
	struct dropped *d;

	while ((d = STAILQ_FIRST(&n->dropped)) != NULL) {
		STAILQ_REMOVE_HEAD(&n->dropped, next);
		free(d);
	}
	free(n->left);
}
