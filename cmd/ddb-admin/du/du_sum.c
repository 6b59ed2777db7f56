#include "du/du_sum.h"

#include <sys/param.h>

#include "base/mem.h"

/* Moves up to `bytes` of the part to another kind. */
static void carve(struct du_disk *d, struct msg_usage_part *p, unsigned kind, uint64_t bytes)
{
	bytes = MIN(bytes, p->bytes);
	d->kind[kind].bytes += bytes;
	p->bytes -= bytes;
}

/* What both the archive and a member lack counts for the archive. */
static void divide_part(struct du_disk *d, struct msg_usage_part *p, const struct msg_usage_told *told)
{
	if (p->kind == HOME_USAGE_TABLES) {
		carve(d, p, DU_STREAMS, told->streams);
		carve(d, p, HOME_USAGE_OBSOLETE, told->obsolete);
	} else if (p->kind == HOME_USAGE_LOG) {
		carve(d, p, HOME_USAGE_PREALLOCATED, p->bytes - MIN(p->bytes, told->log));
		carve(d, p, DU_UNARCHIVED, told->unarchived);
		carve(d, p, DU_LAGGING, told->lagging - MIN(told->lagging, told->unarchived));
	}
}

static struct du_node *node_named(const struct du_sum *s, struct bytes name)
{
	for (size_t i = 0; i < s->nodes; i++)
		if (bytes_is(name, s->node[i].name))
			return &s->node[i];
	return NULL;
}

static void add_part(const struct du_sum *s, struct du_disk *d, struct msg_usage_part p)
{
	struct du_node *node = node_named(s, p.node);
	struct du_share *share;

	d->total += p.bytes;
	if (p.kind >= HOME_USAGE_KINDS) /* of a later version */
		p.kind = HOME_USAGE_STATE;
	if (node == NULL && p.node.n > 0) /* it was removed, or this is a copy */
		p.kind = HOME_USAGE_SET_ASIDE;
	if (node != NULL)
		node->measured = true;
	if (node != NULL && node->answered)
		divide_part(d, &p, &node->told);
	share = &d->kind[p.kind];
	share->bytes += p.bytes;
	if (p.largest_bytes > share->largest_bytes) {
		share->largest = p.largest;
		share->largest_bytes = p.largest_bytes;
	}
}

void du_sum_home(struct du_sum *s, const char *host, struct msg_usage_home home)
{
	struct du_disk disk = { .host = host };
	size_t first = s->disks;
	struct msg_usage_part p;
	struct bytes one;

	while (msg_list_next(&home.disks, &one) && msg_get_usage_disk(one, &disk.fs, MSG_VERSION))
		MEM_PUSH(s->disk, s->disks, disk);
	while (msg_list_next(&home.parts, &one) && msg_get_usage_part(one, &p, MSG_VERSION))
		if (p.disk < s->disks - first)
			add_part(s, &s->disk[first + p.disk], p);
}
