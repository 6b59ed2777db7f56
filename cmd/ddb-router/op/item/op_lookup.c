#include "op/item/op_lookup.h"

#include "api/api_namespace.h"
#include "auth/gate.h"

static void on_looked_up(void *arg, enum result result, struct route_table *found)
{
	struct op_lookup *l = arg;

	l->result = result == RESULT_OK && !route_serves(found) ? RESULT_NO_TABLE : result;
	if (l->result == RESULT_OK) {
		l->route = route_hold(found);
		api_count_table(l->q, found);
		l->result = gate_use(l->q, found);
	}
	l->done(l->q);
}

void op_lookup_start(struct op_lookup *l, struct api_req *q, struct bytes name, void (*done)(struct api_req *q))
{
	struct route_table *cached = api_namespace_cached(q, name);

	*l = (struct op_lookup){ .q = q, .done = done, .refresh_due = cached != NULL && route_serves(cached) };
	if (l->refresh_due)
		on_looked_up(l, RESULT_OK, cached);
	else
		api_namespace_fetch(q, name, BYTES_NONE, on_looked_up, l);
}

void op_lookup_refresh(struct op_lookup *l, struct bytes key)
{
	if (l->refresh_due)
		route_refresh(l->q->r, l->route, key);
	l->refresh_due = false;
}

void op_lookup_fini(struct op_lookup *l)
{
	op_lookup_refresh(l, BYTES_NONE); /* if the request was refused before its keys were known */
	route_release(l->route);
}
