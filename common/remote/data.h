/*
 * data: what the commands for tables and items share: the connection, requests, the table's keys, output.
 *
 *	struct data d = DATA_INIT;
 *	const struct opt opts[] = { ..., DATA_OPTS(d), OPT_END };
 *	...
 *	code = data_open(&d, table);
 *	...                                              -- d.w writes d.body
 *	data_begin(&d);  ...members...
 *	code = data_call(&d, "GetItem");                 -- d.answer.body
 * out:
 *	return data_close(&d, code);
 *
 * Functions that return int return 0, or an exit code after logging why.
 * Does not: know expressions, pages or files of items.
 */
#ifndef COMMON_REMOTE_DATA_H
#define COMMON_REMOTE_DATA_H

#include "client/client.h"
#include "item/item_build.h"
#include "json/json.h"
#include "remote/schema.h"

#define DATA_BODY_BYTES_MAX ((size_t)16 << 20) /* DynamoDB's limit on a request */
#define DATA_DEPTH_MAX 128                     /* of answers: 32 levels of typed JSON, and their envelope */

struct data {
	struct client_opts where;
	bool typed;
	bool eventual;    /* a description may come from the routing map, if the catalogue does not answer */
	bool key_checked; /* data_open has warned of an unexpected key, if need be: once a command is enough */
	const char *table;
	struct client *client;
	struct client_answer answer;
	struct schema schema; /* after data_describe */
	struct buf body, out; /* body: of a request; out: text for standard output, not yet written */
	struct json_write w;
	struct item_build build;
	/* If set, it appends what is logged in place of the message of a ValidationException. */
	void (*reword)(const void *arg, struct bytes message, struct buf *out);
	const void *reword_arg;
};

#define DATA_INIT                                                                \
	{                                                                        \
		.where = CLIENT_OPTS_INIT, .body = {.max = DATA_BODY_BYTES_MAX } \
	}

#define DATA_OPTS(d) CLIENT_OPTS((d).where)
#define DATA_TYPED(d) \
	OPT_FLAG(0, "typed", "use DynamoDB JSON, which keeps all types: {\"n\":{\"N\":\"1\"}}", &(d).typed)

int data_open(struct data *d, const char *table); /* table may be NULL */
/*
 * Writes d->out and frees all.  Returns code; but if that is 0 and d->out could not be written, an exit code for that.
 */
int data_close(struct data *d, int code);

/* Fill d->schema, with one DescribeTable; later calls do nothing. */
int data_describe(struct data *d);
/* As data_try, for an operation that describes the table.  It obeys d->eventual. */
int data_try_description(struct data *d, const char *op);

/* Begin a request's body: "{", and TableName if d has a table. */
void data_begin(struct data *d);
void data_begin_bare(struct data *d); /* without TableName */
/* End the request and send it. data_try returns the HTTP status instead and logs nothing. */
int data_call(struct data *d, const char *op);
int data_try(struct data *d, const char *op);
/* Log the error in d->answer, with the table's name if the error is about the table.  Returns the exit code. */
int data_fail(const struct data *d);
int data_fail_with(struct data *d, struct client_answer *a); /* the same for a, which it swaps with d->answer */
/* After a write that must not count twice has succeeded: warn if it may have.  The command has the option --once. */
void data_warn_if_repeated(const struct data *d);

/*
 * Write "Key" and the item's key from operands: text[0] is the partition key, text[1] the sort key. n must match the
 * table's schema.
 */
int data_put_key(struct data *d, char **text, size_t n);
/* Parse one key attribute into d->build: text is the string itself, a number, or base64. */
int data_key_value(struct data *d, const struct key_part *part, const char *text, struct value *out);
/* The same, but it adds the value to b, and logs nothing.  Returns NULL, or why not: "is not a number". */
const char *data_key_parse(struct item_build *b, const struct key_part *part, struct bytes text);

void data_put_json(struct data *d, struct bytes json); /* append a part of an answer to d->out, as a line */

int data_flush(struct data *d);                            /* writes d->out to standard output, with out.h */
int data_write(int fd, const char *name, struct buf *out); /* the same to any descriptor; empties out */
bool data_decode(struct data *d, struct bytes raw);        /* an item of an answer, into d->build; false: malformed */

#endif
