/*
 * op_table_admin: the operations on tables between a client, and an autoadmin and a ddb-archive that are this file.  Autoadmin has one
 * table, "tab"; ddb-archive says what it was told to say.
 */
#ifndef T_OP_TABLE_ADMIN_H
#define T_OP_TABLE_ADMIN_H

#include <stdarg.h>

#include "t/unit/ddb-router/api_fixture.h"
#include "check.h"
#include "json/pjson.h"

#define ARN "arn:aws:dynamodb:us-east-1:000000000000:table/tab"

static struct {
	struct buf definition;
	uint64_t version;
	unsigned stale;                          /* so many updates find that somebody else was faster */
	unsigned updates, describes;
	bool (*others)(void);                    /* NULL, or answers one message that serve does not know; false: there is none */
	bool held; /* a job holds the table */
	bool away; /* it does not say which backups are in use */
} admin;

static inline void set(struct bytes change)
{
	struct item_build b;
	struct item_iter it;
	struct bytes name;
	struct value v, ignored;

	item_build_init(&b);
	item_build_item(&b);
	item_build_name(&b, BYTES_LIT("Version")), item_build_u64(&b, ++admin.version);
	for (it = item_iter(buf_view(&admin.definition)); admin.definition.n > 0 && item_next_pair(&it, &name, &v);)
		if (!bytes_is(name, "Version") && !item_get(change, name, &ignored))
			item_build_name(&b, name), item_build_raw(&b, v.raw);
	for (it = item_iter(change); item_next_pair(&it, &name, &v);)
		if (!bytes_is(name, "Version") && v.tag != ITEM_NULL)
			item_build_name(&b, name), item_build_raw(&b, v.raw);
	CHECK(item_build_close(&b));
	buf_clear(&admin.definition);
	buf_bytes(&admin.definition, item_build_view(&b));
	item_build_fini(&b);
}

static inline bool is_present(struct bytes change)
{
	struct value asked, now;

	return item_get(change, BYTES_LIT("Version"), &asked) && item_get(buf_view(&admin.definition), BYTES_LIT("Version"), &now) &&
	       item_value_eq(asked, now);
}

/* --- ddb-archive -------------------------------------------------------------------------------------------------- */

#define AGENT_VERBS_MAX 8

struct agent_verb {
	const char *verb;
	enum result result;
	const char *answer;                      /* an item in plain JSON, or of a list one on each line; of a refusal its text */
	bool more;
	bool dies;                               /* once, before it answers */
	struct bytes definition;                 /* if it is not empty, the answer has it as Definition */
	unsigned asked;
	char name[1100], body[4096];             /* of the last question; body is plain JSON, too */
	char defined[8192];                      /* the Definition of that question, which body lacks */
	uint32_t limit;
};

static struct agent_verb agent[AGENT_VERBS_MAX];

static inline struct agent_verb *agent_verb(struct bytes verb)
{
	struct agent_verb *a = agent;

	while (a < agent + AGENT_VERBS_MAX && a->verb != NULL && !bytes_is(verb, a->verb))
		a++;
	return a;
}

static inline struct agent_verb *agent_says(const char *verb, enum result result, const char *answer)
{
	struct agent_verb *a = agent_verb(bytes_str(verb));

	*a = (struct agent_verb){ .verb = verb, .result = result, .answer = answer };
	return a;
}

/* Append the item that text is in plain JSON; with this Definition, unless it is empty. */
static inline void agent_item(struct bytes text, struct bytes definition, struct buf *out)
{
	char message[PJSON_MESSAGE_MAX];
	struct item_build plain, b;
	struct item_iter it;
	struct json_read r;
	struct bytes name;
	struct value v;

	item_build_init(&plain);
	item_build_init(&b);
	json_read_init(&r, text, JSON_DEPTH_MAX);
	json_read_next(&r);
	if (!pjson_item(&r, &plain, message))
		CHECK_STR(message, "");
	item_build_item(&b);
	for (it = item_iter(item_build_view(&plain)); item_next_pair(&it, &name, &v);)
		item_build_name(&b, name), item_build_raw(&b, v.raw);
	if (definition.n > 0)
		item_build_name(&b, BYTES_LIT("Definition")), item_build_b(&b, definition);
	CHECK(item_build_close(&b));
	buf_bytes(out, item_build_view(&b));
	json_read_fini(&r);
	item_build_fini(&b);
	item_build_fini(&plain);
}

static inline void agent_print(struct bytes item, char *out, size_t room)
{
	struct buf text = { 0 };
	struct json_write w = { .b = &text };
	struct item_iter it = item_iter(item);
	struct bytes name;
	struct value v;

	json_write_object(&w);
	while (item_next_pair(&it, &name, &v))
		if (!bytes_is(name, "Definition"))
			json_write_key(&w, name), pjson_write_value(&w, v);
	json_write_object_end(&w);
	CHECK(text.n < room);
	snprintf(out, room, "%.*s", (int)text.n, (const char *)text.p);
	buf_fini(&text);
}

static inline void agent_hears(struct agent_verb *a, const struct msg_admin *m)
{
	struct value v;

	a->asked++;
	a->limit = m->limit;
	snprintf(a->name, sizeof a->name, "%.*s", (int)m->name.n, (const char *)m->name.p);
	a->body[0] = a->defined[0] = '\0';
	if (m->body.n == 0)
		return;
	CHECK(item_check(m->body));
	agent_print(m->body, a->body, sizeof a->body);
	if (!item_get(m->body, BYTES_LIT("Definition"), &v))
		return;
	CHECK(v.tag == ITEM_B && item_check(v.body));
	agent_print(v.body, a->defined, sizeof a->defined);
}

static inline void agent_answers(struct sent *s)
{
	struct buf out = { 0 }, body = { 0 };
	struct msg_admin_done done = { .result = RESULT_OK };
	struct agent_verb *a;
	struct msg_admin m;

	if (!msg_get_admin(buf_view(&s->body), &m, MSG_VERSION))
		abort();
	a = agent_verb(m.verb);
	if (a == agent + AGENT_VERBS_MAX || a->verb == NULL) {
		printf("ddb-archive does not expect %.*s\n", (int)m.verb.n, (const char *)m.verb.p);
		abort();
	}
	agent_hears(a, &m);
	if (a->dies) {
		a->dies = false;
		sent_end(s, NET_LOST, 0, NULL);
		return;
	}
	done.result = (uint16_t)a->result;
	done.more = a->more;
	if (a->result != RESULT_OK)
		done.text = bytes_str(a->answer);
	else if (strstr(a->verb, "-list") == NULL && a->answer[0] != '\0')
		agent_item(bytes_str(a->answer), a->definition, &body);
	else
		for (const char *p = a->answer; *p != '\0'; p += strcspn(p, "\n"), p += *p == '\n') {
			struct buf one = { 0 };

			agent_item((struct bytes){ (const uint8_t *)p, strcspn(p, "\n") }, a->definition, &one);
			buf_lenbytes(&body, buf_view(&one));
			buf_fini(&one);
		}
	done.body = buf_view(&body);
	msg_put_admin_done(&out, &done, MSG_VERSION);
	buf_fini(&body);
	sent_end(s, NET_ANSWERED, MSG_admin_done, &out);
}

/* --- answering ---------------------------------------------------------------------------------------------------- */

/* Everything that is asked of autoadmin, memds and ddb-archive is answered, and what follows from it. */
static inline void serve(void)
{
	struct sent *s;

	while (cluster.n > 0) {
		struct msg_admin_done done = { .result = RESULT_OK };
		struct buf out = { 0 };
		struct msg_admin m;

		if (memds_answers() || (admin.others != NULL && admin.others()))
			continue;
		s = sent_find(MSG_admin);
		if (s != NULL && s->peer == &cluster.archive) {
			agent_answers(s);
			continue;
		}
		if (s == NULL || !msg_get_admin(buf_view(&s->body), &m, MSG_VERSION))
			abort();
		if (bytes_is(m.verb, "restored-from")) {
			done.result = admin.away ? RESULT_UNAVAILABLE : RESULT_UNKNOWN_VERB;
		} else if (!bytes_is(m.name, "tab") && !bytes_is(m.verb, "create")) {
			done.result = RESULT_NO_TABLE;
			done.text = BYTES_LIT("Requested resource not found: Table: x not found");
		} else if (bytes_is(m.verb, "create")) {
			buf_clear(&admin.definition);
			set(m.body);
		} else if (bytes_is(m.verb, "update")) {
			admin.updates++;
			CHECK(is_present(m.body));
			if (admin.stale > 0) {
				admin.stale--;
				done.result = RESULT_STALE_SCHEMA;
				set(ITEM_EMPTY);
			} else {
				set(m.body);
			}
		} else {
			admin.describes++;
			done.more = admin.held;
		}
		if (done.result == RESULT_OK)
			done.body = buf_view(&admin.definition);
		msg_put_admin_done(&out, &done, MSG_VERSION);
		sent_end(s, NET_ANSWERED, MSG_admin_done, &out);
	}
}

/* The answer to a request has this status and holds each of the texts; the last one is NULL. */
static inline void told(struct fixture *f, const char *op, const char *body, int status, ...)
{
	struct http_req req;
	const char *text;
	va_list ap;

	ask(f, &req, op, body);
	serve();
	CHECK_INT(req.answers, 1);
	CHECK_INT(req.status, status);
	va_start(ap, status);
	while ((text = va_arg(ap, const char *)) != NULL)
		if (strstr(body_of(&req), text) == NULL)
			CHECK_STR(body_of(&req), text);
	va_end(ap);
	done(&req);
	uv_run(&f->loop, UV_RUN_NOWAIT);
}

static inline void refused(struct fixture *f, const char *op, const char *body, const char *type, const char *message)
{
	char quoted[2048], whole[128];

	snprintf(quoted, sizeof quoted, "\"message\":\"%s\"", message);
	snprintf(whole, sizeof whole, "#%s\"", type);
	told(f, op, body, 400, whole, quoted, NULL);
}

/* Set some attributes of the table; text is plain JSON. */
static inline void alter(const char *text)
{
	struct buf item = { 0 };

	agent_item(bytes_str(text), BYTES_NONE, &item);
	set(buf_view(&item));
	buf_fini(&item);
}

/* Makes the table of this request; it is ACTIVE then, as are its indexes, and the map knows all that autoadmin does. */
static inline void make(struct fixture *f, const char *body)
{
	struct item_build b;

	setup(f, 0);
	cluster.table_version = 1000;
	admin.version = 0;
	admin.stale = admin.updates = admin.describes = 0;
	memset(agent, 0, sizeof agent);
	told(f, "CreateTable", body, 200, "\"TableName\":\"tab\"", NULL);
	item_build_init(&b);
	item_build_item(&b);
	item_build_name(&b, BYTES_LIT("TableStatus")), item_build_s(&b, BYTES_LIT("ACTIVE"));
	item_build_name(&b, BYTES_LIT("TableArn")), item_build_s(&b, BYTES_LIT(ARN));
	item_build_close(&b);
	set(item_build_view(&b));
	item_build_fini(&b);
}

static inline void end(struct fixture *f)
{
	teardown(f);
	buf_fini(&admin.definition);
}

#endif
