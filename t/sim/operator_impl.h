/* What the files of the operators share.  Each operator has one request at a time, and is told its outcome. */
#ifndef SIM_OPERATOR_IMPL_H
#define SIM_OPERATOR_IMPL_H

#include "control.h"
#include "proto/result.h"

#define OPERATORS_MAX 7
#define OPERATOR_TABLES 3 /* the main table and two scratch tables */

struct actor;

struct actor_role {
	void (*act)(struct actor *o); /* sends a request, or nothing */
	/* RESULT_UNKNOWN: no answer has come.  It may send the next request at once. */
	void (*hear)(struct actor *o, const struct msg_admin_done *m);
	bool (*is_done)(const struct actor *o, const char **why);
};

struct actor {
	struct sim *s;
	const struct actor_role *role;
	uint32_t index, turn; /* turn: which autoadmin it asks */
	uint64_t serial;      /* of its request, or of its pause */
	uint64_t pause_us;    /* between two acts, on average */
	const char *verb;     /* of the request that is under way; NULL: none is */

	/* operator_tables.c */
	unsigned table, groups; /* that the request is about; that it may create */
	unsigned goal;          /* the owner's next one */
	uint64_t child;         /* of its split; 0: not known yet */

	/* operator_nodes.c; step also operator_balance.c */
	struct machine *machine;
	unsigned zone; /* if the cluster shrinks, each zone has an operator */
	unsigned step;
	uint64_t until;
};

struct operators {
	struct actor v[OPERATORS_MAX];
	uint32_t n;
	int credit[OPERATOR_TABLES][2]; /* requests to delete [0] and to create [1] that may still be carried out */
	unsigned groups_left;           /* that scratch tables may get */
};

extern const struct actor_role operator_owner, operator_scratch, operator_nodes, operator_balance;

void operator_send(struct actor *o, const char *verb, const char *name, struct bytes body);
bool operator_may_begin(const struct sim *s); /* something new; while the cluster heals, what was begun is finished */
bool operator_is_refusal(unsigned result);    /* the request was certainly not carried out */

#endif
