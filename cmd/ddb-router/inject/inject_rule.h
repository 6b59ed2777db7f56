/*
 * inject_rule: the rules of ddb-fault(1): what they say as JSON, and which requests they hit.
 * Does not: do I/O, read a clock.  Each rule has a generator of its own, so its hits depend only on its seed and on the
 * requests that it has matched.
 */
#ifndef ROUTER_INJECT_INJECT_RULE_H
#define ROUTER_INJECT_INJECT_RULE_H

#include "api/api_op.h"
#include "data/index.h"
#include "data/namespace.h"
#include "proto/msg.h"

#define INJECT_RULES_MAX MSG_PAST_VIEWS /* of all namespaces */
#define INJECT_DELAY_MS_MAX 120000
#define INJECT_STALE_MS_MAX 3600000
#define INJECT_SHARE_ALL 1000000

enum inject_kind {
	INJECT_DELAY,
	INJECT_ERROR,
	INJECT_UNAVAILABLE,
	INJECT_THROTTLE,
	INJECT_CONFLICT,
	INJECT_UNPROCESSED,
	INJECT_STALE,
	INJECT_LOSE_ANSWER,
	INJECT_KINDS,
};

struct inject_rule {
	uint64_t id;
	enum inject_kind kind;
	char ns[NAMESPACE_MAX + 1];
	char table[TABLE_NAME_MAX + 1], index[INDEX_NAME_MAX + 1]; /* plain names; empty: any */
	const struct api_op *op;                                   /* NULL: all operations on items */
	uint32_t share;                                            /* in millionths */
	uint64_t count;                                            /* of hits, after which it rests; 0: no limit */
	uint64_t ms;                                               /* of a delay, or the age of stale reads */
	uint64_t seed, prng;
	uint64_t matched, hits;
	/* For messages.def, past_view: a number that no other rule has, and an id that no earlier router has used. */
	uint8_t view;
	uint64_t added_us;
};

struct inject_rules {                           /* zeroed is empty */
	struct inject_rule v[INJECT_RULES_MAX]; /* the oldest first */
	size_t n;
	uint64_t last_id;
};

/* A request, or a part of one, as rules see it. */
struct inject_target {
	struct bytes ns;
	const struct api_op *op; /* that the client has called */
	const struct bytes *table;
	size_t tables;
	struct bytes index; /* that is read; empty: none */
	bool only_reads;    /* a PartiQL SELECT */
};

const char *inject_kind_name(enum inject_kind kind);    /* "lose-answer" */
bool inject_rule_is_for_items(const struct api_op *op); /* is it among those that a rule without an operation hits? */

/*
 * Read a rule from the well-formed object that r->token starts.  False, with a message in why, if it is malformed or
 * could never hit a request.
 */
bool inject_rule_read(struct inject_rule *out, struct json_read *r, const struct api_op_table *ops, struct buf *why);
void inject_rule_write(struct json_write *w, const struct inject_rule *rule);
bool inject_rule_number(const struct json_read *r, uint64_t *out); /* is r->token a whole number, below 2^53? */
bool inject_rule_is_spent(const struct inject_rule *rule);
bool inject_rule_names(const struct inject_rule *rule, struct bytes table);

/* Pointers to rules are valid until one is removed. */
struct inject_rule *inject_rules_add(struct inject_rules *s, const struct inject_rule *rule,
                                     struct bytes ns);                      /* NULL: full */
struct inject_rule *inject_rules_find(struct inject_rules *s, uint64_t id); /* NULL: none */
void inject_rules_remove(struct inject_rules *s, struct inject_rule *rule);
/* Offer t to the rules of this kind, the oldest first, until one hits it.  Returns that rule, or NULL. */
const struct inject_rule *inject_rules_fire(struct inject_rules *s, enum inject_kind kind,
                                            const struct inject_target *t);

#endif
