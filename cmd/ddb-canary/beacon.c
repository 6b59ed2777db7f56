#include "beacon.h"

#include <string.h>

#include "base/clock.h"
#include "base/log.h"

/* Returns the status of HTTP, and frees the body. */
static int call(struct regions_clients *c, unsigned region, uint64_t timeout_ms, const char *op, struct buf *body,
                struct client_answer *a)
{
	struct client *client;
	int status = 0;

	regions_client(c, region, timeout_ms, &client);
	if (client != NULL)
		status = client_call(client, op, buf_view(body), a);
	if (client != NULL && status != 200)
		log_debug("%s: %s: %s %s", c->regions->v[region].name, op, a->type, a->message);
	buf_fini(body);
	return status;
}

static bool has_table(struct regions_clients *c, const char *table, unsigned region, uint64_t timeout_ms)
{
	struct client_answer a = { 0 };
	struct buf body = { 0 };
	int status;

	buf_fmt(&body, "{\"TableName\":\"%s\"}", table);
	status = call(c, region, timeout_ms, "DescribeTable", &body, &a);
	client_answer_fini(&a);
	return status == 200;
}

static void add_replica(struct regions_clients *c, const char *table, unsigned at, unsigned region, uint64_t timeout_ms)
{
	const char *name = c->regions->v[region].name;
	struct client_answer a = { 0 };
	struct buf body = { 0 };

	buf_fmt(&body, "{\"TableName\":\"%s\",\"ReplicaUpdates\":[{\"Create\":{\"RegionName\":\"%s\"}}]}", table, name);
	if (call(c, at, timeout_ms, "UpdateTable", &body, &a) == 200)
		log_info("adding a replica of the table %s in %s", table, name);
	client_answer_fini(&a);
}

/*
 * Only the preferred region creates the table, because a table of that name in another one could not become a replica.
 */
static void provide_table(struct regions_clients *c, struct probe *p, unsigned region, uint64_t timeout_ms)
{
	struct client *client = NULL;

	for (unsigned at = 0; at < c->regions->n; at++)
		if (has_table(c, p->table, at, timeout_ms)) {
			if (at != region)
				add_replica(c, p->table, at, region, timeout_ms);
			return;
		}
	if (region == 0)
		regions_client(c, region, timeout_ms, &client);
	if (client != NULL)
		probe_table(p, client);
}

bool beacon_write(struct regions_clients *c, struct probe *p, unsigned region, uint64_t timeout_ms)
{
	struct client_answer a = { 0 };
	struct buf body = { 0 };
	int status;

	buf_fmt(&body, "{\"TableName\":\"%s\",\"Item\":{\"id\":{\"S\":\"%s/beacon\"},\"n\":{\"N\":\"%llu\"}}}",
	        p->table, p->zone, (unsigned long long)clock_wall_us());
	status = call(c, region, timeout_ms, "PutItem", &body, &a);
	if (strcmp(a.type, "ResourceNotFoundException") == 0)
		provide_table(c, p, region, timeout_ms);
	client_answer_fini(&a);
	return status == 200;
}

bool beacon_read(struct regions_clients *c, const struct probe *from, unsigned region, uint64_t timeout_ms,
                 uint64_t *written)
{
	struct client_answer a = { 0 };
	struct buf body = { 0 };
	size_t at = 0;
	int status;

	buf_fmt(&body, "{\"TableName\":\"%s\",\"Key\":{\"id\":{\"S\":\"%s/beacon\"}},\"ConsistentRead\":true}",
	        from->table, from->zone);
	status = call(c, region, timeout_ms, "GetItem", &body, &a);
	*written = probe_number(buf_view(&a.body), &at);
	client_answer_fini(&a);
	return status == 200;
}
