/* api_impl: the state of the api, which only the modules of api/ may see. */
#ifndef ROUTER_API_API_IMPL_H
#define ROUTER_API_API_IMPL_H

#include "api/api_req.h"
#include "route/consumers.h"
#include "route/recent.h"
#include "route/traffic.h"
#include "aws/cred.h"
#include "aws/sigv4.h"

#define API_POOL_MAX 256                      /* idle requests kept with their memory */
#define API_KEEP_BYTES_MAX ((size_t)64 << 10) /* a request with larger buffers is freed, not pooled */

enum api_class { API_2XX, API_4XX, API_5XX, API_CLASSES };

struct api_op_metrics {
	struct metrics_count answered[API_CLASSES];
	struct metrics_hist us;
	char label[80], labels[API_CLASSES][80];
};

struct auth;
struct gate_values;
struct auth_refusal;
struct callers;

struct api {
	struct router *r;
	struct cred *keys; /* root's */
	struct callers *callers;
	struct sigv4 *sigv4;
	struct api_req *pool;
	unsigned pooled, inflight, inflight_max;
	struct buf out, scratch; /* out: the answer; scratch: see api_scratch */
	struct json_write w;
	const char *error; /* the type of the error in out */
	struct api_op_table ops;
	struct api_op_metrics *op_metrics; /* one for each row of ops */
	enum iam_action *actions;          /* likewise */
	struct gate_values *values;
	struct traffic *traffic;
	struct consumers *consumers;
	struct recent recent;
	void (*ready)(struct http_req *http, bool leaving);
	bool (*sts)(struct api *a, struct http_req *http, const struct auth *auth, const struct auth_refusal *refusal);
	void (*forward)(struct http_req *http, const struct auth *auth);
	void (*relay_call)(struct http_req *http, struct bytes body);
	bool (*testing)(struct api *a, struct http_req *http);
	bool leaving;         /* api_drain was called */
	bool stranger_logged; /* a refusal by auth_check_origin has been logged */
	/* requests refused early: not authentic, over --inflight, unknown operation */
	struct metrics_count refused, overloaded, unknown;
	struct metrics_count denied, denied_logged; /* needs that policies do not allow; in the mode "log" */
};

/* Answer before a struct api_req exists. */
void api_answer_error(struct api *a, struct http_req *http, int status, const char *space, const char *type,
                      const char *message);
void api_answer_text(struct http_req *http, int status, struct bytes text);
struct api_req *api_req_new(struct api *a); /* from the pool, if that has one */
void api_req_free(struct api_req *q);       /* frees a request of the pool */
/* Count a request that was answered with this status, and release it. */
void api_ended(struct api_req *q, int status);

#define API_SPACE_SERVICE "com.amazon.coral.service#"
#define API_SPACE_VALIDATE "com.amazon.coral.validate#"
#define API_SPACE_DYNAMODB "com.amazonaws.dynamodb.v20120810#"
#define API_SPACE_AVAILABILITY "com.amazon.coral.availability#"
#define API_SPACE_STREAMS "com.amazonaws.dynamodb.streams.v20120810#"

#endif
