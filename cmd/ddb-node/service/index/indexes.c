#include "service/index/indexes.h"

#include "base/log.h"
#include "data/attr.h"
#include "item/item.h"
#include "service/mutation.h"
#include "service/service_impl.h"
#include "store/system_row.h"

static bool read_definition(struct node *n, struct group *g, uint64_t upto, struct image *im)
{
	struct system_key key = system_row_indexes();

	return image_get(n, g, system_row_view(&key), upto, im) && im->found;
}

static struct service_group *load_indexes(struct node *n, struct group *g)
{
	struct service_group *s = service_group(g);
	struct image im = { 0 };

	if (s->indexes_known)
		return s;
	index_set_fini(&s->indexes);
	s->indexes = (struct index_set){ 0 };
	if (read_definition(n, g, OVERLAY_NEWEST, &im) && !index_set_init(&s->indexes, im.item))
		log_err("group %llu: the system row with its indexes is malformed", (unsigned long long)group_id(g));
	s->deleted = im.found && attr_has(im.item, "Deleted");
	s->closed = im.found && attr_has(im.item, "Fenced");
	s->indexes_slot = im.slot;
	s->indexes_known = true;
	buf_fini(&im.row);
	return s;
}

const struct index_set *indexes_of(struct node *n, struct group *g)
{
	return &load_indexes(n, g)->indexes;
}

bool indexes_deleted(struct node *n, struct group *g)
{
	return load_indexes(n, g)->deleted;
}

bool indexes_closed(struct node *n, struct group *g)
{
	return load_indexes(n, g)->closed;
}

uint64_t indexes_slot(struct node *n, struct group *g)
{
	return load_indexes(n, g)->indexes_slot;
}

struct indexes_state indexes_chosen(struct node *n, struct group *g)
{
	const struct index_set *newest = indexes_of(n, g);
	struct indexes_state state = { 0 };
	struct image im = { 0 };
	struct index_set chosen;

	if (indexes_slot(n, g) <= group_chosen(g))
		return (struct indexes_state){ newest->version, newest->region };
	if (read_definition(n, g, group_chosen(g), &im) && index_set_init(&chosen, im.item)) {
		state = (struct indexes_state){ chosen.version, chosen.region };
		index_set_fini(&chosen);
	}
	buf_fini(&im.row);
	return state;
}

enum result indexes_set(struct node *n, struct group *g, struct bytes definition)
{
	struct system_key key = system_row_indexes();
	/* The leader of a new group need not wait for its first entry: the group has no rows that it could miss. */
	bool may_propose = group_leads(g) || (group_is_leader(g) && group_chosen(g) == 0);
	enum result r = may_propose ? replica_room(n) : RESULT_NOT_READY;
	struct mutation c;
	uint64_t slot, region;
	bool global = attr_u64(definition, "Region", UINT32_MAX, &region) && region != 0;

	if (r != RESULT_OK)
		return r;
	if (global && replica_level(n) < FORMAT_LEVEL_GLOBAL_TABLES)
		return RESULT_NOT_READY;
	if (attr_has(definition, "VectorIndexes") && replica_level(n) < FORMAT_LEVEL_VECTOR_INDEXES)
		return RESULT_NOT_READY;
	mutation_begin(&c, n, g);
	mutation_row(&c, system_row_view(&key), definition);
	if (global)
		horizon_begin(&c);
	r = mutation_propose(&c, 0, &slot);
	mutation_fini(&c);
	return r;
}
