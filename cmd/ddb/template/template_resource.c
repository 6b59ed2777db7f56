#include "template/template_resource.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "template/template_scaling.h"
#include "template/template_table.h"

#define TABLE "AWS::DynamoDB::Table"
#define GLOBAL_TABLE "AWS::DynamoDB::GlobalTable"
#define SIMPLE_TABLE "AWS::Serverless::SimpleTable"
#define REPLICAS_MAX 64        /* of a table; AWS has fewer regions */
#define SETTINGS_BYTES_MAX 400 /* of their names in a message */

struct resource {
	struct template_tree *tree;
	struct template_table *out;
	const struct template_node *replica; /* of a global table; may be NULL */
};

bool template_resource_is_of_amplify(const struct template_node *type)
{
	return template_node_says(type, "Custom::AmplifyDynamoDBTable") ||
	       template_node_says(type, "Custom::ImportedAmplifyDynamoDBTable");
}

bool template_resource_is_table(const struct template_node *type)
{
	return template_node_says(type, TABLE) || template_node_says(type, GLOBAL_TABLE) ||
	       template_node_says(type, SIMPLE_TABLE) || template_resource_is_of_amplify(type);
}

/* A map of the values that are not NULL; NULL if both are. */
static const struct template_node *pair(struct resource *r, const char *first, const struct template_node *a,
                                        const char *second, const struct template_node *b)
{
	return template_node_with(r->tree, template_node_with(r->tree, NULL, first, a), second, b);
}

static const struct template_node *list_of(struct resource *r, const struct template_node *one)
{
	struct buf members = { 0 };

	template_node_add(r->tree, &members, NULL, one);
	return template_node_close(r->tree, one, TEMPLATE_LIST, &members);
}

/* The element of a list that has this text under key; an unknown if that cannot be decided; or NULL. */
static const struct template_node *element(struct resource *r, const struct template_node *list, const char *key,
                                           const char *text)
{
	const struct template_node *doubts = template_node_doubts(r->tree, list, NULL);

	for (size_t i = 0;
	     i < template_node_count(list) && template_node_spend(r->tree, list, sizeof *list->v + strlen(text)); i++) {
		const struct template_node *value = template_node_get(list->v[i].value, key);

		if (template_node_says(value, text))
			return list->v[i].value;
		doubts = template_node_doubts(r->tree, doubts, value);
	}
	return doubts;
}

/* --- Amplify, which writes the properties of AWS::DynamoDB::Table as JavaScript does: keySchema, sseEnabled */

static const struct template_node *capital_key(struct template_tree *t, const struct template_node *key)
{
	char *text = mem_str(key->text);
	size_t n = strncmp(text, "sse", 3) == 0 || strncmp(text, "kms", 3) == 0 ? 3 : 1;

	for (size_t i = 0; i < n; i++)
		text[i] = (char)toupper((unsigned char)text[i]);
	key = template_node_string(t, key, text);
	free(text);
	return key;
}

/* A property that is there in both spellings was overridden by the one with the capital. */
static const struct template_node *capitals(void *arg, const struct template_node *node)
{
	struct template_tree *t = arg;
	struct buf renamed = { 0 }, kept = { 0 };

	if ((node->kind != TEMPLATE_LIST && node->kind != TEMPLATE_MAP) || !template_node_enter(t, node))
		return node;
	for (size_t i = 0; node->kind == TEMPLATE_MAP && i < node->n && t->error == NULL; i++) {
		const struct template_node *key = node->v[i].key;

		template_node_add(t, islower((unsigned char)key->text[0]) ? &renamed : &kept, capital_key(t, key),
		                  capitals(t, node->v[i].value));
	}
	if (node->kind == TEMPLATE_LIST)
		node = template_node_each(t, node, capitals, t);
	else
		node = template_node_merge(t, template_node_close(t, node, TEMPLATE_MAP, &kept),
		                           template_node_close(t, node, TEMPLATE_MAP, &renamed));
	template_node_leave(t);
	return node;
}

const struct template_node *template_resource_rename(struct template_tree *t, const struct template_node *type,
                                                     const struct template_node *properties)
{
	/* These tell Amplify's function how to deploy the table. */
	static const char *const others[] = { "ServiceToken", "ServiceTimeout", "IsImported",
		                              "AllowDestructiveGraphqlSchemaUpdates", "ReplaceTableUponGsiUpdate" };

	if (!template_resource_is_of_amplify(type))
		return properties;
	properties = capitals(t, properties);
	for (size_t i = 0; i < ARRAY_LEN(others); i++)
		properties = template_node_without(t, properties, others[i]);
	return properties;
}

/* --- AWS::Serverless::SimpleTable */

static const struct template_node *simple_table(struct resource *r, const struct template_node *p)
{
	static const char *const types[][2] = { { "String", "S" }, { "Number", "N" }, { "Binary", "B" } };
	const struct template_node *key = template_node_get(p, "PrimaryKey"), *tags = template_node_get(p, "Tags");
	const struct template_node *name = key != NULL ? template_node_get(key, "Name")
	                                               : template_node_string(r->tree, p, "id");
	const struct template_node *type = key != NULL ? template_node_get(key, "Type")
	                                               : template_node_string(r->tree, p, "String");
	struct buf list = { 0 };
	size_t k = 0;

	while (k < ARRAY_LEN(types) && !template_node_says(type, types[k][0]))
		k++;
	if (k < ARRAY_LEN(types))
		type = template_node_string(r->tree, type, types[k][1]);
	else if (!template_node_is(type, TEMPLATE_UNKNOWN))
		type = template_node_unknown(r->tree, key != NULL ? key : p,
		                             "the Type of PrimaryKey must be String, Number or Binary");
	p = template_node_without(r->tree, p, "PrimaryKey");
	p = template_node_with(r->tree, p, "AttributeDefinitions",
	                       list_of(r, pair(r, "AttributeName", name, "AttributeType", type)));
	p = template_node_with(r->tree, p, "KeySchema",
	                       list_of(r, pair(r, "AttributeName", name, "KeyType",
	                                       template_node_string(r->tree, p, "HASH"))));
	if (!template_node_is(tags, TEMPLATE_MAP))
		return p;
	for (size_t i = 0; i < tags->n && r->tree->error == NULL; i++)
		if (tags->v[i].value->kind != TEMPLATE_NULL)
			template_node_add(r->tree, &list, NULL,
			                  pair(r, "Key", tags->v[i].key, "Value", tags->v[i].value));
	return template_node_with(r->tree, p, "Tags", template_node_close(r->tree, tags, TEMPLATE_LIST, &list));
}

/* --- AWS::DynamoDB::GlobalTable */

static void add_target(struct resource *r, const struct template_node *at, const struct template_node *index,
                       bool write, const struct template_node *scaling)
{
	static const char tracking[] = "TargetTrackingScalingPolicyConfiguration";
	const struct template_node *policy = template_node_get(scaling, tracking);
	struct template_target *target;

	scaling = template_node_without(r->tree, template_node_without(r->tree, scaling, "SeedCapacity"), tracking);
	target = template_scaling_add(r->tree, at, index, write, scaling, r->out);
	if (target != NULL && policy != NULL)
		template_scaling_set_policy(r->tree, template_node_string(r->tree, policy, tracking), NULL, policy,
		                            target, r->out);
}

/* The initial units of a table, or of the index of that name.  If they scale, a target is added. */
static const struct template_node *units(struct resource *r, const struct template_node *settings,
                                         const struct template_node *index, bool write)
{
	const char *scaled = write ? "WriteCapacityAutoScalingSettings" : "ReadCapacityAutoScalingSettings";
	const struct template_node *n = template_node_get(settings, write ? "WriteCapacityUnits" : "ReadCapacityUnits"),
				   *scaling = template_node_get(settings, scaled);

	if (scaling != NULL && settings->kind == TEMPLATE_MAP)
		add_target(r, template_node_string(r->tree, scaling, scaled), index, write, scaling);
	if (n != NULL || scaling == NULL)
		return n;
	n = template_node_get(scaling, "SeedCapacity");
	return n != NULL ? n : template_node_get(scaling, "MinCapacity");
}

/* Merge a table or an index with its replica's settings, and convert its throughput to the form of CreateTable. */
static const struct template_node *with_replica(struct resource *r, const struct template_node *p,
                                                const struct template_node *replica)
{
	static const char *const settings[] = { "ReadProvisionedThroughputSettings",
		                                "WriteProvisionedThroughputSettings", "ReadOnDemandThroughputSettings",
		                                "WriteOnDemandThroughputSettings" };
	const struct template_node *of[ARRAY_LEN(settings)], *reads, *writes;

	if (p->kind != TEMPLATE_MAP || template_node_is(replica, TEMPLATE_UNKNOWN))
		return p->kind != TEMPLATE_MAP ? p : replica;
	if (template_node_is(replica, TEMPLATE_MAP))
		p = template_node_merge(r->tree, p, replica);
	for (size_t i = 0; i < ARRAY_LEN(settings); i++) {
		of[i] = template_node_get(p, settings[i]);
		p = template_node_without(r->tree, p, settings[i]);
	}
	reads = units(r, of[0], template_node_get(p, "IndexName"), false);
	writes = units(r, of[1], template_node_get(p, "IndexName"), true);
	p = template_node_with(r->tree, p, "ProvisionedThroughput",
	                       pair(r, "ReadCapacityUnits", reads, "WriteCapacityUnits", writes));
	reads = template_node_get(of[2], "MaxReadRequestUnits");
	writes = template_node_get(of[3], "MaxWriteRequestUnits");
	return template_node_with(r->tree, p, "OnDemandThroughput",
	                          pair(r, "MaxReadRequestUnits", reads, "MaxWriteRequestUnits", writes));
}

static const struct template_node *global_index(void *arg, const struct template_node *index)
{
	struct resource *r = arg;
	const struct template_node *name = template_node_get(index, "IndexName");

	return with_replica(r, index,
	                    element(r, template_node_get(r->replica, "GlobalSecondaryIndexes"), "IndexName",
	                            name != NULL ? name->text : ""));
}

/* To be freed; NULL: it has none. */
static char *settings_of(struct template_tree *t, const struct template_node *replica)
{
	struct buf names = { .max = SETTINGS_BYTES_MAX };
	char *text;

	for (size_t i = 0; i < replica->n && template_node_spend(t, replica, sizeof *replica->v); i++)
		if (!template_node_says(replica->v[i].key, "Region") && replica->v[i].value->kind != TEMPLATE_NULL)
			buf_fmt(&names, "%s%.100s", names.n > 0 ? ", " : "", replica->v[i].key->text);
	text = names.n > 0 ? mem_fmt("%.*s%s", BYTES_ARG(names), names.over ? ", ..." : "") : NULL;
	buf_fini(&names);
	return text;
}

void template_resource_add_replica(struct template_tree *t, const struct template_node *replica,
                                   struct template_table *out)
{
	const struct template_node *region = template_node_get(replica, "Region");

	if (replica->kind == TEMPLATE_NULL ||
	    !template_node_spend(t, replica, SETTINGS_BYTES_MAX + template_node_text(region).n))
		return;
	if (!template_node_is_text(region)) {
		template_node_remark(&out->notes, replica, "a replica is left out: its Region cannot be resolved");
		template_node_report(&out->notes, template_node_is(region, TEMPLATE_UNKNOWN) ? region->text : "");
		return;
	}
	for (size_t i = 0; i < out->replicas_n; i++)
		if (template_node_says(region, out->replicas[i].region))
			return;
	if (out->replicas_n == REPLICAS_MAX)
		template_node_fail(t, replica, "more than %d replicas", REPLICAS_MAX);
	else
		MEM_PUSH(out->replicas, out->replicas_n,
		         (struct template_replica){ mem_str(region->text), settings_of(t, replica) });
}

static const struct template_node *global_table(struct resource *r, const struct template_node *p, const char *region)
{
	const struct template_node *replicas = template_node_get(p, "Replicas"),
				   *indexes = template_node_get(p, "GlobalSecondaryIndexes");

	r->replica = template_node_count(replicas) == 1 ? replicas->v[0].value : element(r, replicas, "Region", region);
	for (size_t i = 0; r->replica == NULL && i < template_node_count(replicas); i++)
		r->replica = replicas->v[i].value->kind != TEMPLATE_NULL ? replicas->v[i].value : NULL;
	for (size_t i = 0; i < template_node_count(replicas); i++)
		template_resource_add_replica(r->tree, replicas->v[i].value, r->out);
	if (replicas != NULL && replicas->kind != TEMPLATE_LIST && replicas->kind != TEMPLATE_UNKNOWN)
		template_node_remark(&r->out->notes, replicas, "Replicas is left out: it is not a list");
	if (template_node_is(indexes, TEMPLATE_LIST))
		p = template_node_with(r->tree, p, "GlobalSecondaryIndexes",
		                       template_node_each(r->tree, indexes, global_index, r));
	return with_replica(r, template_node_without(r->tree, p, "Replicas"),
	                    template_node_without(r->tree, r->replica, "Region"));
}

/* --- AWS::DynamoDB::Table */

/*
 * CloudFormation tolerates capacity units in an on-demand table, which lets one template serve both modes.  CreateTable
 * does not.
 */
static const struct template_node *without_units(void *arg, const struct template_node *p)
{
	struct resource *r = arg;
	const struct template_node *units = template_node_get(p, "ProvisionedThroughput");

	if (units != NULL && p->kind == TEMPLATE_MAP)
		template_node_remark(&r->out->notes, units,
		                     "ProvisionedThroughput is left out: the table is on demand");
	return template_node_without(r->tree, p, "ProvisionedThroughput");
}

/* Move the Tags of that property to StreamTags.  The table can be made without them, so they need not resolve. */
static const struct template_node *with_stream_tags(struct resource *r, const struct template_node *p, const char *name)
{
	const struct template_node *specification = template_node_get(p, name);
	const struct template_node *tags = template_node_get(specification, "Tags");

	if (tags == NULL || specification->kind != TEMPLATE_MAP)
		return p;
	if (specification->n > 1)
		p = template_node_with(r->tree, p, name, template_node_without(r->tree, specification, "Tags"));
	else
		p = template_node_without(r->tree, p, name);
	if (template_table_check_tags(r->tree, tags, &r->out->notes))
		return template_node_with(r->tree, p, "StreamTags", tags);
	template_node_remark(&r->out->notes, tags, "the tags of the stream are left out");
	return p;
}

static const struct template_node *table(struct resource *r, const struct template_node *p)
{
	const struct template_node *stream = template_node_get(p, "StreamSpecification"),
				   *sse = template_node_get(p, "SSESpecification");
	const struct template_node *indexes = template_node_get(p, "GlobalSecondaryIndexes");

	if (stream != NULL && template_node_get(stream, "StreamEnabled") == NULL)
		p = template_node_with(r->tree, p, "StreamSpecification",
		                       template_node_with(r->tree, stream, "StreamEnabled",
		                                          template_node_string(r->tree, stream, "true")));
	sse = template_node_with(r->tree, sse, "Enabled", template_node_get(sse, "SSEEnabled"));
	/* which can only be KMS */
	sse = template_node_without(r->tree, template_node_without(r->tree, sse, "SSEEnabled"), "SSEType");
	p = template_node_with(r->tree, p, "SSESpecification", sse);
	if (!template_node_says(template_node_get(p, "BillingMode"), "PAY_PER_REQUEST"))
		return p;
	if (template_node_is(indexes, TEMPLATE_LIST))
		p = template_node_with(r->tree, p, "GlobalSecondaryIndexes",
		                       template_node_each(r->tree, indexes, without_units, r));
	return without_units(r, p);
}

const struct template_node *template_resource_table(struct template_tree *t, const struct template_node *type,
                                                    const struct template_node *properties, const char *region,
                                                    struct template_table *out)
{
	struct resource r = { t, out, NULL };

	if (properties->kind != TEMPLATE_MAP)
		return properties;
	if (template_node_says(type, SIMPLE_TABLE))
		properties = simple_table(&r, properties);
	else if (template_node_says(type, GLOBAL_TABLE))
		properties = global_table(&r, properties, region);
	properties = with_stream_tags(&r, table(&r, properties), "StreamSpecification");
	return with_stream_tags(&r, properties, "ReplicaStreamSpecification");
}
