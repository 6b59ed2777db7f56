#include "inject/inject.h"

#include <stdlib.h>
#include <sys/queue.h>

#include "api/api_answer.h"
#include "base/clock.h"
#include "base/mem.h"
#include "net/net_timer.h"
#include "trace/trace.h"

#define TOKENS 16384 /* slots for the tokens of committed transactions; a newer one may displace an older one */

struct inject_req {
	struct net_timer delay; /* must be first */
	LIST_ENTRY(inject_req) next;
	uint64_t delayed_by; /* the rule's id */
	struct api_req *q;   /* the client's request, which owns this */
	void (*next_stage)(struct api_req *q);
	struct inject_target target;
	struct bytes table[API_TABLES_MAX]; /* owned, like target.index */
};

struct inject {
	struct router *r;
	void (*describe)(struct api_req *q);
	struct inject_rules rules;
	LIST_HEAD(, inject_req) delayed;
	size_t ndelayed;
	bool stopped;
	uint64_t committed[TOKENS]; /* by token_hash */
};

static const struct inject_rule *fire(struct api_req *q, enum inject_kind kind, const struct inject_target *t)
{
	const struct inject_rule *rule = inject_rules_fire(&q->r->inject->rules, kind, t);

	if (rule != NULL)
		trace_fault(q, inject_kind_name(kind));
	return rule;
}

/* --- a request as a whole ----------------------------------------------------------------------------------------- */

void inject_name(struct api_req *q, struct bytes table, struct bytes index, bool only_reads)
{
	struct inject_target *t = &q->inject->target;

	t->only_reads = only_reads;
	if (t->tables == 0 && index.n > 0)
		t->index = bytes_copy(index);
	if (t->tables < API_TABLES_MAX)
		q->inject->table[t->tables++] = bytes_copy(table);
}

const struct inject_rule *inject_hits(struct api_req *q, enum inject_kind kind)
{
	return fire(q, kind, &q->inject->target);
}

static void run_or_refuse(struct api_req *q)
{
	if (inject_hits(q, INJECT_ERROR) != NULL)
		api_refuse(q, RESULT_INTERNAL, NULL);
	else if (inject_hits(q, INJECT_UNAVAILABLE) != NULL)
		api_refuse(q, RESULT_UNAVAILABLE, NULL);
	else if (!inject_rule_is_for_items(q->op) && inject_hits(q, INJECT_THROTTLE) != NULL)
		api_refuse_rate(q);
	else
		q->inject->next_stage(q);
}

/* The request runs even if its client has left: a timeout does not take a write back from DynamoDB either. */
static void on_delay_over(struct net_timer *timer)
{
	struct inject_req *i = (struct inject_req *)timer;

	LIST_REMOVE(i, next);
	i->q->r->inject->ndelayed--;
	i->q->deadline_ms = clock_ms() + ROUTER_DEADLINE_MS;
	run_or_refuse(i->q);
}

static void delay(struct inject *in, struct inject_req *i, const struct inject_rule *rule)
{
	if (in->ndelayed == INJECT_DELAYED_MAX) {
		api_refuse(i->q, RESULT_OVERLOADED, "Faults delay %d requests already; see ddb-fault(1)",
		           INJECT_DELAYED_MAX);
		return;
	}
	i->delayed_by = rule->id;
	LIST_INSERT_HEAD(&in->delayed, i, next);
	in->ndelayed++;
	/* The clock's last millisecond has begun already. */
	net_set_timer(in->r->net, &i->delay, clock_ms() + rule->ms + 1, on_delay_over);
}

/* rule: an id; 0: all.  The requests go on from the loop, because they may answer, and so may our caller. */
static void end_delays(struct inject *in, uint64_t rule)
{
	struct inject_req *i;

	LIST_FOREACH(i, &in->delayed, next)
		if (rule == 0 || i->delayed_by == rule)
			net_set_timer(in->r->net, &i->delay, clock_ms(), on_delay_over);
}

void inject_enter(struct api_req *q, void (*next_stage)(struct api_req *q))
{
	struct inject *in = q->r->inject;
	const struct inject_rule *rule;

	if (in->rules.n == 0) {
		next_stage(q);
		return;
	}
	q->inject = mem_new(sizeof *q->inject);
	q->inject->q = q;
	q->inject->next_stage = next_stage;
	q->inject->target = (struct inject_target){ .ns = q->ns, .op = q->op, .table = q->inject->table };
	in->describe(q);
	rule = in->stopped ? NULL : inject_hits(q, INJECT_DELAY);
	if (rule != NULL)
		delay(in, q->inject, rule);
	else
		run_or_refuse(q);
}

static uint64_t token_hash(const struct api_req *q)
{
	return bytes_fnv(bytes_fnv(BYTES_FNV, q->ns), q->m[API_CLIENT_REQUEST_TOKEN].s);
}

bool inject_is_repeated(const struct api_req *q)
{
	return q->m[API_CLIENT_REQUEST_TOKEN].given && q->r->inject->committed[token_hash(q) % TOKENS] == token_hash(q);
}

bool inject_loses_answer(struct api_req *q)
{
	if (q->m[API_CLIENT_REQUEST_TOKEN].given)
		q->r->inject->committed[token_hash(q) % TOKENS] = token_hash(q);
	return inject_hits(q, INJECT_LOSE_ANSWER) != NULL;
}

void inject_end(struct api_req *q)
{
	struct inject_req *i = q->inject;

	q->inject = NULL;
	q->stale = 0;
	if (q->on_outcome != NULL) /* i was only borrowed, and may have ended with the outer request */
		return;
	for (size_t k = 0; k < i->target.tables; k++)
		free((void *)i->table[k].p);
	free((void *)i->target.index.p);
	free(i);
}

/* --- its parts ---------------------------------------------------------------------------------------------------- */

const struct inject_rule *inject_hits_table(struct api_req *q, enum inject_kind kind, struct bytes table)
{
	struct inject_target part = q->inject->target;

	part.table = &table;
	part.tables = 1;
	return fire(q, kind, &part);
}

uint8_t inject_stale(struct api_req *q, struct bytes table)
{
	const struct inject_rule *rule = inject_hits_table(q, INJECT_STALE, table);

	return rule != NULL ? MSG_READ_PAST + rule->view : 0;
}

enum result inject_admit(struct api_req *q, bool write)
{
	if (inject_hits_table(q, INJECT_THROTTLE, q->table_name) != NULL)
		return RESULT_THROTTLED;
	if (write && inject_hits_table(q, INJECT_CONFLICT, q->table_name) != NULL)
		return RESULT_CONFLICT;
	if (!write && !api_true(q, API_CONSISTENT_READ, false))
		q->stale = inject_stale(q, q->table_name);
	return RESULT_OK;
}

/* --- lifetime ----------------------------------------------------------------------------------------------------- */

void inject_open(struct router *r, void (*describe)(struct api_req *q))
{
	if (r->inject != NULL)
		return;
	r->inject = mem_new(sizeof *r->inject);
	r->inject->r = r;
	r->inject->describe = describe;
}

void inject_stop(struct inject *in)
{
	if (in == NULL)
		return;
	in->stopped = true;
	end_delays(in, 0);
}

void inject_free(struct inject *in)
{
	free(in);
}

struct inject_rules *inject_rules_of(struct inject *in)
{
	return &in->rules;
}

void inject_remove(struct inject *in, struct inject_rule *rule)
{
	end_delays(in, rule->id);
	inject_rules_remove(&in->rules, rule);
}
