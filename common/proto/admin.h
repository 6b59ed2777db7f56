/*
 * admin: the requests of the control plane, all from one table (admin.def).
 * Each verb ID has a constant ADMIN_ID, and a function that makes its request.  That takes the name and the body, if
 * the verb has them:
 *	admin_status()    admin_update(table, item)    admin_events(&(struct msg_events_ask){ .newest = 10 })
 * An OPTIONAL body may be BYTES_NONE, or NULL if it is a message.
 * If the answer is made of messages, admin_ID_answer(body, &message) decodes one; false: it is malformed.
 * Does not: send (calls/rpc_admin.h), check the attributes of an item.
 */
#ifndef COMMON_PROTO_ADMIN_H
#define COMMON_PROTO_ADMIN_H

#include "proto/msg.h"

#define ADMIN_ALL "all"                 /* the body of "archived" that asks for all tables */
#define ADMIN_FOLLOWS_ALL "follows all" /* the same from a process that archives them continuously */
#define ADMIN_LOSS "loss"               /* the name of an event that reports a loss of items */
#define ADMIN_JOB_FINAL "final"         /* job-poll offers the final backup of a table under this name */
#define ADMIN_JOBS_VERSION 10u          /* the protocol version from which the catalogue has the jobs */
#define ADMIN_JOB_FILL "fill"           /* the kind of job that restores or imports a table */
#define ADMIN_JOB_NAME_MAX 48
#define ADMIN_JOB_FAILURE_MAX 400    /* bytes */
#define ADMIN_REPORT_PARTITIONS 2048 /* the `limit` of "status" and "status-tables": about 1 MB */

enum admin_verb {
	ADMIN_UNKNOWN,
#define VERB(id, ...) ADMIN_##id,
#include "proto/admin.def"
	ADMIN_VERBS,
};

/* Of a body.  Each of the ITEMS or NAMES follows its length. */
enum admin_form { ADMIN_NONE, ADMIN_MSG, ADMIN_ITEM, ADMIN_ITEMS, ADMIN_NAMES, ADMIN_TEXT, ADMIN_JSON };

struct admin_info {
	const char *word;
	struct {
		enum admin_form form;
		unsigned type; /* of ADMIN_MSG */
	} body, answer;
	bool of_table;
	bool reads;    /* it changes nothing that a repetition could harm */
	bool standby;  /* an autoadmin that is not active answers, too */
	bool optional; /* the body may be empty */
};

/* The fields of the message `admin`.  A request borrows all that it points to. */
struct admin_request {
	enum admin_verb verb;
	struct bytes name, body, by;
	const void *message; /* not NULL: the body, yet to be encoded */
	uint32_t limit;
	uint64_t table;
};

const struct admin_info *admin_info(enum admin_verb verb);
enum admin_verb admin_find(struct bytes word); /* or ADMIN_UNKNOWN */
struct admin_request admin_limited(struct admin_request r, uint32_t limit);
void admin_put(struct buf *out, const struct admin_request *r); /* appends the message `admin` */

/* A column becomes a parameter after a comma.  ADMIN_PARAMETERS drops the first comma, or says `void`. */
#define ADMIN_TAKES_NONE
#define ADMIN_TAKES_NAME , struct bytes name
#define ADMIN_TAKES_TABLE , struct bytes name
#define ADMIN_TAKES_RAW(form) , struct bytes body
#define ADMIN_TAKES_ONE(type) , const struct msg_##type *message
#define ADMIN_FOURTH(a, b, c, d, ...) d
#define ADMIN_TAIL(nothing, ...) __VA_ARGS__
#define ADMIN_VOID(nothing) void
#define ADMIN_PARAMETERS(...) ADMIN_FOURTH(__VA_ARGS__, ADMIN_TAIL, ADMIN_TAIL, ADMIN_VOID, )(__VA_ARGS__)

/* The column `answer` becomes a macro, and the type for it. */
#define ADMIN_GIVES_NONE ADMIN_NO_READER,
#define ADMIN_GIVES_RAW(form) ADMIN_NO_READER,
#define ADMIN_GIVES_ONE(type) ADMIN_READER, type
#define ADMIN_GIVES_RUN ADMIN_GIVES_ONE
#define ADMIN_GIVES_LIST ADMIN_GIVES_ONE
#define ADMIN_APPLY(id, macro, type) macro(id, type)
#define ADMIN_ANSWER(...) ADMIN_APPLY(__VA_ARGS__)
#define ADMIN_NO_READER(id, type)
#define ADMIN_READER(id, type)                                                            \
	static inline bool admin_##id##_answer(struct bytes body, struct msg_##type *out) \
	{                                                                                 \
		return msg_get_##type(body, out, MSG_VERSION);                            \
	}

#define VERB(id, word, name, body, answer, ...)                                                   \
	struct admin_request admin_##id(ADMIN_PARAMETERS(ADMIN_TAKES_##name ADMIN_TAKES_##body)); \
	ADMIN_ANSWER(id, ADMIN_GIVES_##answer)
#include "proto/admin.def"

/* A large cluster answers this without its tables; cluster_state.h fetches them. */
static inline struct admin_request admin_report(void)
{
	return admin_limited(admin_status(), ADMIN_REPORT_PARTITIONS);
}

#endif
