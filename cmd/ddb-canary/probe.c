#include "probe.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"

#define EVENTUAL_US 1000000u /* an eventual read shows a write by then */

/* A request under way. */
struct request {
	struct probe *p;
	struct client *c;
	struct buf body;
	struct client_answer answer;
	struct buf *why;
};

void probe_init(struct probe *p, const char *table, const char *zone, const char *region)
{
	*p = (struct probe){ .table = table, .global = region != NULL, .number = clock_wall_us() };
	snprintf(p->zone, sizeof p->zone, "%s%s%s", zone, region != NULL ? "@" : "", region != NULL ? region : "");
	pthread_mutex_init(&p->lock, NULL);
}

void probe_fini(struct probe *p)
{
	pthread_mutex_destroy(&p->lock);
}

static int send_probe(struct request *a, const char *op)
{
	return client_call(a->c, op, buf_view(&a->body), &a->answer);
}

int probe_table(struct probe *p, struct client *c)
{
	struct request a = { .p = p, .c = c };
	int code = 0, status;

	buf_fmt(&a.body,
	        "{\"TableName\":\"%s\",\"KeySchema\":[{\"AttributeName\":\"id\",\"KeyType\":\"HASH\"}],"
	        "\"AttributeDefinitions\":[{\"AttributeName\":\"id\",\"AttributeType\":\"S\"}],\"BillingMode\":\"PAY_"
	        "PER_REQUEST\"}",
	        p->table);
	status = send_probe(&a, "CreateTable");
	if (status != 200 && strcmp(a.answer.type, "ResourceInUseException") != 0)
		code = client_fail(c, &a.answer);
	buf_fini(&a.body);
	client_answer_fini(&a.answer);
	return code;
}

/* --- numbers ------------------------------------------------------------------------------------------------------ */

static uint64_t next_number(struct probe *p, struct written *k)
{
	uint64_t n;

	pthread_mutex_lock(&p->lock);
	n = k->sent = ++p->number;
	pthread_mutex_unlock(&p->lock);
	return n;
}

static void acknowledge(struct probe *p, struct written *k, uint64_t n)
{
	pthread_mutex_lock(&p->lock);
	k->acked = n;
	k->acked_us = clock_us();
	if (k != &p->pair && k != &p->key[p->newest]) {
		p->before = p->newest;
		p->newest = (unsigned)(k - p->key);
	}
	pthread_mutex_unlock(&p->lock);
}

static void note_unknown(struct probe *p, struct written *k, uint64_t n)
{
	pthread_mutex_lock(&p->lock);
	written_unknown(k, n);
	pthread_mutex_unlock(&p->lock);
}

static struct written read_key(struct probe *p, const struct written *k)
{
	struct written now;

	pthread_mutex_lock(&p->lock);
	now = *k;
	pthread_mutex_unlock(&p->lock);
	return now;
}

static unsigned read_index(struct probe *p, const unsigned *of)
{
	unsigned i;

	pthread_mutex_lock(&p->lock);
	i = *of;
	pthread_mutex_unlock(&p->lock);
	return i;
}

uint64_t probe_acked(struct probe *p, unsigned i)
{
	return read_key(p, i < PROBE_KEYS ? &p->key[i] : &p->pair).acked;
}

uint64_t probe_number(struct bytes json, size_t *at)
{
	static const char before[] = "\"n\":{\"N\":\"";
	const uint8_t *p = *at < json.n ? memmem(json.p + *at, json.n - *at, before, sizeof before - 1) : NULL;
	uint64_t n = 0;

	if (p == NULL)
		return 0;
	for (p += sizeof before - 1; p < json.p + json.n && *p >= '0' && *p <= '9'; p++)
		n = n * 10 + (uint64_t)(*p - '0');
	*at = (size_t)(p - json.p);
	return n;
}

/* --- verdicts ----------------------------------------------------------------------------------------------------- */

static enum tally_verdict failure(const struct request *a)
{
	buf_fmt(a->why, "%s%s%s", a->answer.type, a->answer.type[0] != '\0' ? ": " : "", a->answer.message);
	return a->answer.status >= 400 && a->answer.status < 500 ? TALLY_REFUSED : TALLY_FAILED;
}

/* Is n a number that the key may have had since `was`? */
static enum tally_verdict check_number(const struct request *a, const struct written *k, struct written was, uint64_t n)
{
	struct written now = read_key(a->p, k);

	if (written_allows(&now, was.acked, n))
		return TALLY_OK;
	buf_fmt(a->why, "the item has the number %llu, but %llu was acknowledged before", (unsigned long long)n,
	        (unsigned long long)was.acked);
	return TALLY_WRONG;
}

/* --- requests ----------------------------------------------------------------------------------------------------- */

static enum tally_verdict send_write(struct request *a, const char *op, struct written *k, uint64_t n)
{
	if (send_probe(a, op) == 200) {
		acknowledge(a->p, k, n);
		return TALLY_OK;
	}
	if (a->answer.unknown)
		note_unknown(a->p, k, n);
	return failure(a);
}

static enum tally_verdict put(struct request *a, uint64_t sequence)
{
	unsigned i = (unsigned)(sequence % PROBE_KEYS);
	uint64_t n = next_number(a->p, &a->p->key[i]);

	buf_fmt(&a->body, "{\"TableName\":\"%s\",\"Item\":{\"id\":{\"S\":\"%s/%u\"},\"n\":{\"N\":\"%llu\"}}}",
	        a->p->table, a->p->zone, i, (unsigned long long)n);
	return send_write(a, "PutItem", &a->p->key[i], n);
}

static enum tally_verdict get(struct request *a, unsigned i, bool consistent)
{
	struct written was = read_key(a->p, &a->p->key[i]);
	size_t at = 0;

	if (!consistent && clock_us() < was.acked_us + EVENTUAL_US)
		was.acked = 0;
	buf_fmt(&a->body, "{\"TableName\":\"%s\",\"Key\":{\"id\":{\"S\":\"%s/%u\"}},\"ConsistentRead\":%s}",
	        a->p->table, a->p->zone, i, consistent ? "true" : "false");
	return send_probe(a, "GetItem") != 200
	               ? failure(a)
	               : check_number(a, &a->p->key[i], was, probe_number(buf_view(&a->answer.body), &at));
}

static enum tally_verdict condition(struct request *a, unsigned i)
{
	struct written was = read_key(a->p, &a->p->key[i]);

	buf_fmt(&a->body,
	        "{\"TableName\":\"%s\",\"Item\":{\"id\":{\"S\":\"%s/"
	        "%u\"}},\"ConditionExpression\":\"attribute_not_exists(id)\"}",
	        a->p->table, a->p->zone, i);
	if (send_probe(a, "PutItem") != 200)
		return strcmp(a->answer.type, "ConditionalCheckFailedException") == 0 ? TALLY_OK : failure(a);
	if (was.acked == 0)
		return TALLY_OK;
	buf_str(a->why, "a conditional put of a new item replaced an existing one");
	return TALLY_WRONG;
}

static enum tally_verdict query(struct request *a, unsigned i)
{
	struct written was = read_key(a->p, &a->p->key[i]);
	size_t at = 0;

	buf_fmt(&a->body,
	        "{\"TableName\":\"%s\",\"KeyConditionExpression\":\"id = "
	        ":id\",\"ExpressionAttributeValues\":{\":id\":{\"S\":\"%s/%u\"}},"
	        "\"ConsistentRead\":true}",
	        a->p->table, a->p->zone, i);
	return send_probe(a, "Query") != 200
	               ? failure(a)
	               : check_number(a, &a->p->key[i], was, probe_number(buf_view(&a->answer.body), &at));
}

static enum tally_verdict write_pair(struct request *a)
{
	uint64_t n = next_number(a->p, &a->p->pair);

	buf_str(&a->body, "{\"TransactItems\":[");
	for (char half = 'a'; half <= 'b'; half++)
		buf_fmt(&a->body,
		        "%s{\"Put\":{\"TableName\":\"%s\",\"Item\":{\"id\":{\"S\":\"%s/%c\"},\"n\":{\"N\":\"%llu\"}}}}",
		        half == 'a' ? "" : ",", a->p->table, a->p->zone, half, (unsigned long long)n);
	buf_str(&a->body, "]}");
	return send_write(a, "TransactWriteItems", &a->p->pair, n);
}

static enum tally_verdict read_pair(struct request *a)
{
	struct written was = read_key(a->p, &a->p->pair);
	uint64_t first, second;
	size_t at = 0;

	buf_str(&a->body, "{\"TransactItems\":[");
	for (char half = 'a'; half <= 'b'; half++)
		buf_fmt(&a->body, "%s{\"Get\":{\"TableName\":\"%s\",\"Key\":{\"id\":{\"S\":\"%s/%c\"}}}}",
		        half == 'a' ? "" : ",", a->p->table, a->p->zone, half);
	buf_str(&a->body, "]}");
	if (send_probe(a, "TransactGetItems") != 200)
		return failure(a);
	first = probe_number(buf_view(&a->answer.body), &at);
	second = probe_number(buf_view(&a->answer.body), &at);
	if (first == second)
		return check_number(a, &a->p->pair, was, first);
	buf_fmt(a->why, "two items that one transaction wrote have the numbers %llu and %llu",
	        (unsigned long long)first, (unsigned long long)second);
	return TALLY_WRONG;
}

static enum tally_verdict send_request(struct request *a, enum tally_op op, uint64_t sequence)
{
	switch (op) {
	case TALLY_PUT:
		return put(a, sequence);
	case TALLY_GET:
		return get(a, read_index(a->p, &a->p->newest), true);
	case TALLY_CONDITION:
		return condition(a, read_index(a->p, &a->p->newest));
	case TALLY_EVENTUAL:
		return get(a, read_index(a->p, &a->p->before), false);
	case TALLY_QUERY:
		return query(a, read_index(a->p, &a->p->newest));
	default:
		return sequence % 2 == 0 ? write_pair(a) : read_pair(a);
	}
}

enum tally_verdict probe_send(struct probe *p, struct client *c, enum tally_op op, uint64_t sequence, struct buf *why,
                              bool *connected)
{
	struct request a = { .p = p, .c = c, .why = why };
	enum tally_verdict v = send_request(&a, op, sequence);

	*connected = a.answer.status != 0 || a.answer.connected;
	if (v == TALLY_REFUSED && !p->global && strcmp(a.answer.type, "ResourceNotFoundException") == 0)
		probe_table(p, c);
	buf_fini(&a.body);
	client_answer_fini(&a.answer);
	return v;
}
