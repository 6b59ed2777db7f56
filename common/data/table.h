/*
 * table: the definition of a table.  In the catalogue, in messages and in caches it is an item (item.h).  Its
 * attributes are those of the API's TableDescription, and Id, Version and Schema (numbers), which only ddb has.
 *   TableName  TableStatus  TableArn  CreationDateTime  KeySchema  AttributeDefinitions  BillingMode
 *   ProvisionedThroughput  WarmThroughput  OnDemandThroughput
 *   TimeToLive, if it was ever set: a map of AttributeName (string), Enabled (boolean) and Changed (number: the time of
 *   the last change, milliseconds since 1970; only ddb has it)
 *   Recovery, if it was ever set: a map of Enabled (boolean), Days (number) and Since (number: when it was enabled,
 *   milliseconds since 1970): the settings of point-in-time recovery
 *   Restore, while the table is being filled from an archive: a map.  Clients cannot use the table meanwhile.  Its
 *   members are read by name, so a new one needs no format level
 *   Tags: a list of maps of Key and Value
 *   StreamTags, from FORMAT_LEVEL_STREAM_TAGS on, if a stream has tags: a list of maps of Stream (number: its label,
 *   milliseconds since 1970) and Tags
 *   ResourcePolicies: see table_policy.h
 *   ContributorInsights, if it was ever set: see cmd/ddb-router/op/table/op_insights.h
 * Other attributes of the item are passed through, so that those of later versions survive older processes.
 * Does not: read a clock, decide defaults, check the API's rules beyond the bounds here.
 */
#ifndef COMMON_DATA_TABLE_H
#define COMMON_DATA_TABLE_H

#include "data/key.h"
#include "item/item.h"
#include "item/item_build.h"

#define TABLE_STATUS "TableStatus"
#define TABLE_BILLING "BillingMode"
#define TABLE_STREAM_TAGS "StreamTags"
#define TABLE_STREAM_ENABLING "StreamEnabling" /* true until all partitions have begun the newest stream */
#define TABLE_INSIGHTS "ContributorInsights"   /* an attribute of a definition, or of a global index in it */
#define TABLE_DEFAULT_KEY "alias/aws/dynamodb" /* of KMS, if a request names none */
#define TABLE_NAME_MIN 3                       /* for users' tables; hidden names such as "#ledger" are longer anyway */
#define TABLE_NAME_MAX 255
#define TABLE_ARN_MAX 1024
#define TABLE_UNITS_MAX ((uint64_t)1 << 53)      /* of any throughput */
#define TABLE_TTL_MAX 255                        /* bytes of the attribute's name */
#define TABLE_DEFINITION_MAX ((size_t)256 << 10) /* bytes of the item */

enum table_status { TABLE_CREATING, TABLE_ACTIVE, TABLE_UPDATING, TABLE_DELETING };
enum table_billing { TABLE_PROVISIONED, TABLE_PAY_PER_REQUEST };

struct table {
	uint64_t id;       /* > 0, never reused */
	uint64_t version;  /* > 0, of this definition; grows with every change of it */
	uint32_t schema;   /* > 0; grows when the form of requests changes.  Nodes refuse older requests */
	struct bytes name; /* 1..TABLE_NAME_MAX of a-z A-Z 0-9 _ - ., after a # for a hidden table */
	enum table_status status;
	enum table_billing billing;
	struct key_schema key;            /* hash_n = 1, n = 1 or 2; of a hidden table up to the maxima of key.h */
	uint64_t created_ms;              /* since 1970 */
	uint64_t read_units, write_units; /* provisioned */
	uint64_t warm_read, warm_write;   /* WarmThroughput; 0: not set */
	/* OnDemandThroughput; 0: no limit */
	uint64_t max_read, max_write;
	struct bytes arn;
	struct bytes ttl; /* the time to live attribute; empty: items do not expire */
	bool recovery;    /* point-in-time recovery is enabled */
	bool restoring;
	struct bytes definition; /* the item that the other fields were read from; empty in a new one */
	bool owned;              /* table_fini frees definition */
};

/* Parse a definition, which may be invalid.  The views of t point into a copy of it.  False leaves t zeroed. */
bool table_init(struct table *t, struct bytes definition);
void table_fini(struct table *t);

/* These read one attribute of a definition without table_init, or add it to one that is being built. */
enum table_status table_status_of(struct bytes definition); /* ACTIVE if it has none */
bool table_is_on_demand(struct bytes definition);
struct item_iter table_tags(struct bytes definition, uint64_t stream); /* that stream's own; with 0 the table's */
void table_put_status(struct item_build *b, enum table_status s);
void table_put_billing(struct item_build *b, bool on_demand);

bool table_name_ok(struct bytes name);              /* as the API wants it: 3..255 characters */
const char *table_status_name(enum table_status s); /* "ACTIVE" */
const char *table_billing_name(bool on_demand);     /* "PAY_PER_REQUEST" */
bool table_name_like(struct bytes name);            /* not empty, and every character may be in a name */
#define TABLE_LOCAL_REGION "ddblocal"               /* in the ARNs of DynamoDB Local */
/* arn:aws:dynamodb:REGION:ACCOUNT:table/NAME, appended. */
void table_arn(struct buf *out, const char *region, const char *account, struct bytes name);

#endif
