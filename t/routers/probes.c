/*
 * Each router has items of its own, which only its probes write.  So no conflict excuses a failure, unless a lock was
 * left.  In the texts ' stands for a quote, and @ for the name of the router's host.
 */
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "routers.h"

#define SETUP_US (20 * SEC)
#define STALE_US (1100 * MS) /* a second, as the nodes measure it */
#define READS 3              /* in a row: a partition that is rarely read is read at its leader */

#define KEYS                                                                                           \
	"'KeySchema':[{'AttributeName':'pk','KeyType':'HASH'},{'AttributeName':'sk','KeyType':'RANGE'}]," \
	"'AttributeDefinitions':[{'AttributeName':'pk','AttributeType':'S'},{'AttributeName':'sk','AttributeType':'S'}]"
#define CREATE(table) "{'TableName':'" table "','BillingMode':'PAY_PER_REQUEST'," KEYS "}"
#define DESCRIBE(table) "{'TableName':'" table "'}"
#define OWN_TABLE TABLE "2" /* the load never scans it */
#define KEY(pk) "{'pk':{'S':'" pk "-@'},'sk':{'S':'0'}}"
#define PUT(pk) "{'Put':{'TableName':'" OWN_TABLE "','Item':" KEY(pk) "}}"
#define TRANSACTION "{'TransactItems':[" PUT("t1") "," PUT("t2") "," PUT("t3") "]}"
#define COUNTER "{'TableName':'" OWN_TABLE "','Key':" KEY("counter")

static struct counter {
	unsigned long added, added_before; /* acknowledged: in all, and before the last one */
	uint64_t added_at;
} counters[ROUTERS];

static void call(struct sdk *s, const char *operation, const char *text, enum need need)
{
	char *body = mem_str(text);

	for (char *c = body; *c != '\0'; c++)
		*c = *c == '\'' ? '"' : *c == '@' ? (char)('a' + s->router->index) : *c;
	sdk_call(s, operation, bytes_str(body), need, NEVER);
	free(body);
}

/* Returns whether it had to succeed.  A good answer has the text `sign`. */
static bool probe(struct sdk *s, const char *operation, const char *body, enum need need, const char *sign)
{
	uint64_t from = world.now;

	call(s, operation, body, need);
	return liveness_judge(s, need, from, s->status == 200 && sdk_says(s, sign));
}

static void send_batches(struct sdk *s)
{
	probe(s, "BatchWriteItem",
	      "{'RequestItems':{'" OWN_TABLE "':[{'PutRequest':{'Item':" KEY("b1") "}},{'DeleteRequest':{'Key':" KEY("b2") "}}]}}",
	      NEED_ITEMS, "\"UnprocessedItems\":{}");
	probe(s, "BatchGetItem", "{'RequestItems':{'" OWN_TABLE "':{'Keys':[" KEY("b1") "," KEY("b2") "]}}}", NEED_ITEMS,
	      "\"UnprocessedKeys\":{}");
}

static void create_table(struct sdk *s)
{
	char *body = mem_fmt("{'TableName':'new-@-%llu','ProvisionedThroughput':{'ReadCapacityUnits':1,'WriteCapacityUnits':1}," KEYS "}",
	                     (unsigned long long)world.now);

	probe(s, "CreateTable", body, NEED_TABLES, "");
	free(body);
}

static unsigned long number_in(struct bytes answer)
{
	static const char mark[] = "\"N\":\"";
	const char *at = memmem(answer.p, answer.n, mark, strlen(mark));

	return at != NULL ? strtoul(at + strlen(mark), NULL, 10) : 0;
}

static void read_and_add(struct sdk *s)
{
	struct counter *c = &counters[s->router->index];
	unsigned long least = world.now - c->added_at > STALE_US ? c->added : c->added_before;

	for (int i = 0; i < READS && probe(s, "GetItem", COUNTER "}", NEED_ITEMS, ""); i++) {
		world.count.fresh_due++;
		if (number_in(s->body) < least)
			world_fail("fresh: %s reaches a quorum, and an eventually consistent read has %lu of %lu old writes",
			           s->router->process[ROUTER]->name, number_in(s->body), least);
	}
	if (least < c->added)
		return;
	probe(s, "UpdateItem", COUNTER ",'UpdateExpression':'ADD n :one','ExpressionAttributeValues':{':one':{'N':'1'}}}",
	      NEED_ITEMS, "");
	if (s->status == 200)
		*c = (struct counter){ c->added + 1, c->added, world.now };
}

void probes_send(struct sdk *s, bool transactions)
{
	uint64_t roll = world_below(transactions ? 100 : 70);

	if (roll < 25)
		read_and_add(s);
	else if (roll < 35)
		send_batches(s);
	else if (roll < 40)
		create_table(s);
	else if (roll < 70)
		probe(s, "DescribeTable", DESCRIBE(TABLE), NEED_TABLES, "");
	else
		probe(s, "TransactWriteItems", TRANSACTION, NEED_LOCKS, "");
}

static void repeat_until(struct sdk *s, const char *operation, const char *body, const char *sign)
{
	for (;; process_sleep(world.now + 100 * MS)) {
		call(s, operation, body, NEED_TABLES);
		if (s->status == 200 && sdk_says(s, sign))
			return;
		if (world.now > SETUP_US)
			world_fail("setup: %s: %d %.*s", operation, s->status, BYTES_ARG(s->body));
	}
}

/* The first transaction has the ledger created. */
void probes_set_up(struct sdk *s, bool transactions)
{
	repeat_until(s, "CreateTable", CREATE(TABLE), "");
	repeat_until(s, "CreateTable", CREATE(OWN_TABLE), "");
	repeat_until(s, "DescribeTable", DESCRIBE(TABLE), "ACTIVE");
	repeat_until(s, "DescribeTable", DESCRIBE(OWN_TABLE), "ACTIVE");
	if (transactions)
		repeat_until(s, "TransactWriteItems", TRANSACTION, "");
}
