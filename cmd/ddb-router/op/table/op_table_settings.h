/*
 * op_table_settings: reads the settings of a table from its definition, and writes them.  Beside the attributes in
 * common/data/table.h, it has
 *   ProvisionedThroughput              also LastIncreaseDateTime, LastDecreaseDateTime, NumberOfDecreasesToday (on the
 *                                      day of that)
 *   LastUpdateToPayPerRequestDateTime  when BillingMode became PAY_PER_REQUEST, if it ever changed
 *   OnDemandThroughput, DeletionProtectionEnabled, TableClass, Tags    as in the API
 *   TableClassDateTime                 when TableClass changed
 *   StreamSpecification                while a stream is enabled; LatestStreamLabel also afterwards
 *   SSEDescription                     while a key was asked for
 * Times are milliseconds since 1970 here, and seconds with three decimals there.  Does not: read a clock.
 */
#ifndef ROUTER_OP_TABLE_OP_TABLE_SETTINGS_H
#define ROUTER_OP_TABLE_OP_TABLE_SETTINGS_H

#include "api/api_arn.h"
#include "data/attr.h"
#include "data/warm.h"
#include "op/table/op_table_spec.h"

struct op_table_settings {
	bool on_demand;
	uint64_t read, write, warm_read, warm_write;
	uint64_t max_read, max_write;        /* OnDemandThroughput; 0: none */
	uint64_t increased_ms, decreased_ms; /* 0: never */
	uint64_t decreases;                  /* on the day (UTC) of now_ms */
};

/* Point-in-time recovery. */
struct op_table_pitr {
	bool enabled;
	uint64_t days;
	uint64_t since; /* when it was enabled, in microseconds since 1970 */
};

struct op_table_pitr op_table_settings_pitr(struct bytes definition);
bool op_table_settings_protected(struct bytes definition); /* DeletionProtectionEnabled */
struct op_table_settings op_table_settings_of(struct bytes definition, uint64_t now_ms);
/* The settings of a global index.  map: its entry in the definition. */
struct op_table_settings op_table_settings_of_index(struct bytes definition, struct bytes map, uint64_t now_ms);

/*
 * Reset b and begin an item for autoadmin's verb `update`.  It has the Version of old, so it changes only that version.
 */
void op_table_settings_begin(struct item_build *b, struct bytes old);
/* Attributes for an open item. */
void op_table_settings_put_throughput(struct item_build *b, const struct op_table_settings *t);
void op_table_settings_put_warm(struct item_build *b, const struct op_table_settings *t);
void op_table_settings_put_limits(struct item_build *b, const struct op_table_settings *t);
void op_table_settings_put_stream(struct item_build *b, const struct op_table_spec *s, uint64_t now_ms);
void op_table_settings_put_sse(struct item_build *b, const struct op_table_spec *s, struct api_arn_scope scope);

#endif
