/*
 * trace_json: finds what a trace shows in the JSON of any request and of any answer.
 * The text may be anything; what cannot be read counts as absent.  Views are valid until _fini.
 * Does not: look into items.
 */
#ifndef ROUTER_TRACE_TRACE_JSON_H
#define ROUTER_TRACE_TRACE_JSON_H

#include "json/json.h"

struct trace_json_request {
	uint32_t writes;        /* the puts, updates and deletions of a batch or a transaction */
	struct bytes statement; /* the first */
	struct json_read json;  /* private */
};

/* Calls table for each name or ARN of a table that the request has. */
void trace_json_request_init(struct trace_json_request *r, struct bytes text,
                             void (*table)(void *arg, struct bytes name), void *arg);
void trace_json_request_fini(struct trace_json_request *r);

struct trace_json_answer {
	uint32_t items, scanned, unprocessed;
	struct bytes message;  /* of an error */
	struct json_read json; /* private */
};

void trace_json_answer_init(struct trace_json_answer *a, struct bytes text);
void trace_json_answer_fini(struct trace_json_answer *a);

#endif
