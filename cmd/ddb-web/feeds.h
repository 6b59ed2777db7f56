/*
 * feeds: the commands that run for pages, and the answers with their output.  A report is a feed whose requests wait
 * for its end.  Requests with the same words and environment share a command.
 */
#ifndef WEB_FEEDS_H
#define WEB_FEEDS_H

#include "http/http.h"
#include "allowed.h"

#define FEEDS_MAX 16        /* and as many reports */
#define FEEDS_IDLE_MS 10000 /* a feed that nobody has polled for so long is ended */
#define FEEDS_REPORT_MS 60000

struct feeds;

struct feeds_request {
	const struct allowed_command *command;
	struct bytes words, env; /* as in runner_opts */
	struct bytes after;      /* the cursor of an earlier answer, or empty */
};

struct feeds *feeds_new(uv_loop_t *loop);
void feeds_answer(struct feeds *all, struct http_req *req, const struct feeds_request *q); /* at once, or later */
void feeds_stop(struct feeds *all); /* kills the commands, and leaves the loop when they have ended */
void feeds_free(struct feeds *all); /* after that */

#endif
