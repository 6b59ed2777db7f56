#include "data/catalogue_rows.h"

#include <stdio.h>

#include "data/attr.h"

void catalogue_rows_begin(struct item_build *b, const char *pk, struct bytes sk)
{
	item_build_reset(b);
	item_build_item(b);
	attr_put_str(b, "pk", pk);
	attr_put_s(b, "sk", sk);
}

static void begin_numbered(struct item_build *b, const char *pk, int digits, uint32_t number)
{
	char sk[16];

	snprintf(sk, sizeof sk, "%0*u", digits, number);
	catalogue_rows_begin(b, pk, bytes_str(sk));
}

void catalogue_rows_counters(struct item_build *b, uint64_t table, uint64_t group, uint64_t incarnation,
                             uint64_t version)
{
	catalogue_rows_begin(b, "meta", BYTES_LIT("counters"));
	attr_put_u64(b, "table", table);
	attr_put_u64(b, "group", group);
	attr_put_u64(b, "incarnation", incarnation);
	attr_put_u64(b, "version", version);
}

void catalogue_rows_node(struct item_build *b, const struct catalogue_rows_node *n)
{
	begin_numbered(b, "node", 10, n->incarnation);
	attr_put_u64(b, "number", n->number);
	attr_put_str(b, "name", n->name);
	attr_put_str(b, "zone", n->zone);
	attr_put_str(b, "addr", n->addr);
	attr_put_u64(b, "attempt", n->attempt);
	attr_put_bool(b, "retired", n->retired);
}

void catalogue_rows_host(struct item_build *b, uint32_t number, struct bytes key)
{
	begin_numbered(b, "host", 10, number);
	item_build_name(b, BYTES_LIT("key")), item_build_b(b, key);
}

void catalogue_rows_table(struct item_build *b, struct bytes name, struct bytes definition, struct bytes partitions)
{
	catalogue_rows_begin(b, "table", name);
	item_build_name(b, BYTES_LIT("definition")), item_build_b(b, definition);
	item_build_name(b, BYTES_LIT("partitions")), item_build_b(b, partitions);
}

void catalogue_rows_event(struct item_build *b, uint64_t number, struct bytes json)
{
	begin_numbered(b, "event", 4, (uint32_t)(number % CATALOGUE_EVENTS_MAX));
	attr_put_u64(b, "number", number);
	attr_put_s(b, "event", json);
}
