/*
 * schema: reads the table's description that DescribeTable returns, and makes a request that creates such a table.
 *
 * The first line of a dump is that request, the body of a CreateTable, with three more members: DumpVersion, Items and
 * TimeToLiveSpecification.
 *	{"DumpVersion":1,"Items":"typed","TableName":"music","AttributeDefinitions":[..],"KeySchema":[..],..,
 *	 "TimeToLiveSpecification":{"AttributeName":"expires","Enabled":true}}
 * TimeToLiveSpecification has the form that UpdateTimeToLive takes.  A schema that was made of a template may also have
 * the PointInTimeRecoverySpecification of UpdateContinuousBackups, and StreamTags, the Tags of its stream.
 * Does not: send requests.
 */
#ifndef COMMON_REMOTE_SCHEMA_H
#define COMMON_REMOTE_SCHEMA_H

#include "data/key.h"
#include "json/json.h"

#define SCHEMA_DUMP_VERSION 1
#define SCHEMA_MESSAGE_MAX 256
#define SCHEMA_SYNC_TAGS "ddb-sync:" /* such a tag is about one table, so a copy does not get it */
#define SCHEMA_RECOVERY "PointInTimeRecoverySpecification"
#define SCHEMA_STREAM_TAGS "StreamTags"

struct schema {
	struct buf verbatim;   /* the description, JSON */
	struct buf text;       /* the same, after json_prune */
	struct key_schema key; /* n is 0 before reading; names owned */
	/* What table_settings_describe adds: */
	char *ttl;       /* the attribute of time to live; NULL: it is off */
	struct buf tags; /* an array; empty: not known */
	bool no_stream;  /* schema_line leaves the stream out */
	bool on_demand;  /* schema_line leaves provisioned capacity out */
	bool warm;       /* WarmThroughput is as the user set it; AWS raises it by itself */
};

/* Copy and read a TableDescription.  False: it has no valid key. */
bool schema_read(struct schema *s, struct bytes table);
void schema_fini(struct schema *s);

bool schema_is(const struct schema *s, const char *status); /* TableStatus */
bool schema_has_stream(struct bytes table);                 /* does this description have an enabled one? */
bool schema_is_provisioned(const struct schema *s);
uint64_t schema_units(struct bytes description, const char *name); /* of a table or an index; 0: on demand */
/* A parallel scan of Dynoxide ends its segment early if the item of ExclusiveStartKey was deleted. */
bool schema_may_segment(const struct schema *s);
/* The text of a member, without the quotes of a string; "" if there is no such member.  To be freed. */
char *schema_text(struct bytes object, const char *name);
uint64_t schema_number(struct bytes object, const char *name); /* 0 if there is no such member */
/* The type of an attribute that is in the key of the table or an index: ITEM_S, ITEM_N, ITEM_B; else ITEM_NONE. */
uint8_t schema_type(const struct schema *s, const char *attribute);

/*
 * The description of index i, from 0: local ones, global ones, then vector indexes.  *global: it cannot be read
 * consistently.  False: there is none.
 */
bool schema_index(const struct schema *s, size_t i, struct bytes *index, bool *global);
bool schema_find(const struct schema *s, const char *name, struct bytes *index, bool *global);
/*
 * The key attributes of an index, to be freed with schema_free_key: first the partition key's, then the sort
 * key's.
 */
bool schema_index_key(const struct schema *s, struct bytes index, struct key_schema *key);
void schema_free_key(struct key_schema *key);
bool schema_is_vector(struct bytes index);
/* Attribute i, from 0, of those in a vector index's SearchSchema that have this type; to be freed.  NULL: none. */
char *schema_search_attribute(struct bytes index, const char *type, size_t i);

/* The description of replica i of a global table, from 0; that of this region is not listed.  False: there is none. */
bool schema_replica(const struct schema *s, size_t i, struct bytes *replica);

/* Write the member TimeToLiveSpecification into an open object. */
void schema_put_ttl(struct json_write *w, const char *attribute, bool on);
/* The first line of a dump, with its newline. */
void schema_line(const struct schema *s, bool typed, struct buf *out);

/* The attribute of time to live in the first line of a dump, to be freed; NULL: it is off. */
char *schema_line_ttl(struct bytes line);

/* Is line the first line of a dump, or the body of a CreateTable?  *typed: it says that the items have types. */
bool schema_is_line(struct bytes line, bool *typed);

/*
 * Write the members of line that a CreateTable for another table name needs, into an open object.
 *   units     the member ProvisionedThroughput, if the caller writes it and BillingMode; global indexes without units
 *             get these
 *   own_warm  leave out WarmThroughput, because the caller writes it
 * False with a message: line is from a later version, or no object.
 */
bool schema_members(struct json_write *w, struct bytes line, const char *units, bool own_warm,
                    char message[SCHEMA_MESSAGE_MAX]);

/* "artist (S), song (S)"; if several are the partition key, "country (S), city (S) / year (N)" */
void schema_key_text(const struct key_schema *key, struct buf *out);
/* The key of an index in that form; of a vector index "text (768, COSINE), hash shop (S), filter year (N)" */
void schema_index_text(const struct schema *s, struct bytes index, struct buf *out);
const char *schema_index_kind(struct bytes index, bool global); /* "local", "global" or "vector" */
/* The attributes that an index has: "all", "keys", "year,title" */
void schema_projection_text(struct bytes index, struct buf *out);

#endif
