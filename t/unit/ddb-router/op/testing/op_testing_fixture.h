/* op_testing_fixture: a router that accepts any key, and plain POSTs to its door for tests. */
#ifndef T_OP_TESTING_FIXTURE_H
#define T_OP_TESTING_FIXTURE_H

#include <assert.h>

#include "cmd/ddb-router/op/testing/op_testing.h"
#include "t/unit/ddb-router/api_fixture.h"

static inline void testing_setup(struct fixture *f)
{
	setup(f, 0);
	f->r.origin_check.any_key = true;
	f->r.api->testing = op_testing_enter;
}

/* The query is not parsed as HTTP, so it may be anything. */
static inline void testing_reset(struct fixture *f, struct http_req *req, struct bytes query, struct bytes body)
{
	struct buf text = { 0 };
	size_t at = 0, used;

	*req = (struct http_req){ .status = 0 };
	httpmsg_init(&req->m);
	buf_fmt(&text, "POST /_ddb/reset HTTP/1.1\r\nHost: localhost\r\nContent-Length: %zu\r\n\r\n", body.n);
	buf_bytes(&text, body);
	while (httpmsg_feed(&req->m, (struct bytes){ text.p + at, text.n - at }, &used) != HTTPMSG_DONE)
		at += used;
	req->m.query = query;
	buf_fini(&text);
	api_handle(req, f->r.api);
}

#endif
