#include "routes.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/version.h"
#include "guard.h"
#include "home/home_region.h"
#include "owners.h"
#include "read_only.h"
#include "respond.h"

#define PLAIN_TEXT "text/plain; charset=utf-8"
#define OP_BYTES_MAX 128
#define PARKED_MAX 256
#define NO_OWNERS "Only a running `ddb local` without -sharedDb has tables for each access key and region."

struct api_request { /* a request under api/ */
	struct http_req *req;
	struct form query;
	struct upstream_owner as;
};

/* --- files */

static bool is_get(struct http_req *req)
{
	return bytes_is(http_msg(req)->method, "GET") || bytes_is(http_msg(req)->method, "HEAD");
}

static const char *media_type(struct bytes path)
{
	if (bytes_ends(path, BYTES_LIT(".js")))
		return "text/javascript; charset=utf-8";
	if (bytes_ends(path, BYTES_LIT(".css")))
		return "text/css; charset=utf-8";
	return bytes_ends(path, BYTES_LIT(".svg")) ? "image/svg+xml" : "text/html; charset=utf-8";
}

static void serve_file(const struct routes *r, struct http_req *req, struct bytes path)
{
	const struct embedded_file *f = r->page;

	if (path.n == 0)
		path = BYTES_LIT("index.html");
	while (f->path != NULL && !bytes_is(path, f->path))
		f++;
	if (f->path == NULL)
		http_answer(req, 404, PLAIN_TEXT, BYTES_LIT("The page has no such file.\n"));
	else if (!is_get(req))
		http_answer(req, 405, PLAIN_TEXT, BYTES_LIT("A file of the page needs the method GET.\n"));
	else
		http_answer(req, 200, media_type(path), f->text);
}

/* Without the slash, the page's relative addresses would lose the token. */
static void add_slash(const struct routes *r, struct http_req *req)
{
	char *location = mem_fmt("/%s/", r->token);

	http_answer_redirect(req, bytes_str(location));
	free(location);
}

/* --- api/ */

/* False after refusing the request: a filter that is ignored would show the wrong things. */
static bool check_query_is_used(const struct api_request *q)
{
	const struct form_parameter *left = form_left(&q->query);

	if (left != NULL)
		respond_error(q->req, 400, "BadRequest", "This path has no parameter \"%.*s\".", BYTES_ARG(left->name));
	return left == NULL;
}

static void put_option(struct json_write *w, const char *option, const char *value)
{
	if (value != NULL) {
		json_write_str(w, option);
		json_write_str(w, value);
	}
}

/* A cluster in memory has another home after each start. */
static void put_options(const struct routes *r, struct json_write *w)
{
	char *home = r->given.home != NULL ? home_path(r->given.home) : NULL;

	json_put_array(w, "options");
	put_option(w, "--home",
	           home != NULL && !home_exists(home) && r->upstream.home != NULL ? r->upstream.home : home);
	put_option(w, "--endpoint", r->given.endpoint);
	put_option(w, "--region", r->given.region);
	put_option(w, "--profile", r->given.profile);
	json_write_array_end(w);
	free(home);
}

static void serve_session(const struct routes *r, const struct api_request *q)
{
	const struct upstream *u = &r->upstream;
	struct namespace_text room;
	struct buf json = { 0 };
	struct json_write w = { .b = &json };

	if (!check_query_is_used(q))
		return;
	json_write_object(&w);
	json_put_str(&w, "version", version_text);
	json_put_str(&w, "endpoint", upstream_endpoint(u));
	json_put_str(&w, "region", u->place.region);
	json_put_string(&w, "access_key", upstream_key(u)->id);
	json_put_bool(&w, "read_only", r->read_only);
	put_options(r, &w);
	json_put_bool(&w, "cluster", u->why_not == NULL);
	json_put_optional(&w, "cluster_why", u->why_not);
	json_put_optional(&w, "home", u->why_not == NULL ? u->home : NULL);
	if (u->keys == UPSTREAM_SHARED || u->keys == UPSTREAM_SEPARATE)
		json_put_str(&w, "local", u->keys == UPSTREAM_SHARED ? "shared" : "separate");
	else
		json_put_null(&w, "local");
	json_put_string(&w, "namespace", upstream_namespace(u, q->as, &room));
	json_write_object_end(&w);
	respond_json(q->req, 200, &json);
}

static void serve_owners(const struct routes *r, const struct api_request *q)
{
	if (r->upstream.keys != UPSTREAM_SEPARATE)
		respond_error(q->req, 400, "BadRequest", NO_OWNERS);
	else if (check_query_is_used(q))
		proxy_list_owners(r->proxy, q->req, &r->upstream);
}

static void serve_call(const struct routes *r, const struct api_request *q, struct bytes op)
{
	const struct httpmsg *m = http_msg(q->req);

	if (!text_is_word(op, "_.", OP_BYTES_MAX))
		respond_error(q->req, 400, "BadRequest",
		              "The name of an operation has only letters, digits, _ and dots.");
	else if (r->read_only && !read_only_allows(op, m->body))
		respond_error(q->req, 403, "ReadOnly",
		              "ddb web runs with --read-only, and this %.*s could change something.", BYTES_ARG(op));
	else if (check_query_is_used(q))
		proxy_call(r->proxy, q->req, &r->upstream, q->as, op);
}

static void serve_command(const struct routes *r, struct api_request *q, const struct allowed_command *command)
{
	struct namespace_text room;
	struct bytes after = form_take(&q->query, "after"), ns = upstream_namespace(&r->upstream, q->as, &room);
	struct buf words = { 0 }, env = { 0 };
	const char *malformed = allowed_words(command, &q->query, r->upstream.home, ns, &words);

	buf_fmt(&env, HOME_REGION_OPTION "=%c", 0); /* the upstream has chosen the region */
	if (command->is_signed)
		upstream_put_env(&r->upstream, q->as, &env);
	if (malformed != NULL)
		respond_error(q->req, 400, "BadRequest",
		              "The value of \"%s\" is too long, or has a blank or another wrong character.", malformed);
	else if (check_query_is_used(q))
		feeds_answer(r->feeds, q->req,
		             &(struct feeds_request){ command, buf_view(&words), buf_view(&env), after });
	text_forget(&env);
	buf_fini(&words);
}

static void serve_path(const struct routes *r, struct api_request *q, struct bytes path)
{
	const struct allowed_command *command = allowed_find(path);
	bool is_call = bytes_skip(&path, BYTES_LIT("call/"));

	if (is_call ? !bytes_is(http_msg(q->req)->method, "POST") : !is_get(q->req))
		respond_error(q->req, 405, "BadRequest", "This path needs the method %s.", is_call ? "POST" : "GET");
	else if (is_call)
		serve_call(r, q, path);
	else if (bytes_is(path, "session"))
		serve_session(r, q);
	else if (bytes_is(path, "owners"))
		serve_owners(r, q);
	else if (command == NULL)
		respond_error(q->req, 404, "NotFound", "ddb web has no such path.");
	else if (!command->is_signed && r->upstream.why_not != NULL)
		respond_error(q->req, 403, "NotOperator", "%s", r->upstream.why_not);
	else
		serve_command(r, q, command);
}

static void serve_api(const struct routes *r, struct http_req *req, struct bytes path)
{
	struct api_request q = { .req = req };
	const char *wrong = form_init(&q.query, http_msg(req)->query, BYTES_NONE);
	struct bytes as = form_take(&q.query, "as");

	if (wrong != NULL)
		respond_error(req, 400, "BadRequest", "%s.", wrong);
	else if (as.n > 0 && r->upstream.keys != UPSTREAM_SEPARATE)
		respond_error(req, 400, "BadRequest", NO_OWNERS);
	else if (as.n > 0 && !owners_parse(as, &q.as))
		respond_error(req, 400, "BadRequest", "The owner must have the form ACCESS_KEY/REGION.");
	else
		serve_path(r, &q, path);
	form_fini(&q.query);
}

/* --- a fresh upstream */

static void run_refresh(uv_work_t *work)
{
	struct routes *r = work->data;

	upstream_init(&r->next_upstream, r->client, r->given.home, &r->upstream);
}

static void on_refreshed(uv_work_t *work, int status)
{
	struct routes *r = work->data;

	(void)status;
	upstream_fini(&r->upstream);
	r->upstream = r->next_upstream;
	r->upstream_ms = clock_ms();
	for (size_t i = 0; i < r->parked_n; i++)
		serve_api(r, r->parked[i].req, r->parked[i].path);
	r->parked_n = 0;
}

static void park_request(struct routes *r, struct http_req *req, struct bytes path)
{
	if (r->parked_n == PARKED_MAX) {
		respond_error(req, 503, "Busy",
		              "Too many requests wait for the home or for the source of the access key.");
		return;
	}
	MEM_PUSH(r->parked, r->parked_n, (struct routes_parked){ req, path });
	if (r->parked_n == 1)
		uv_queue_work(r->loop, &r->refresh, run_refresh, on_refreshed);
}

void routes_handle(struct http_req *req, void *routes)
{
	struct routes *r = routes;
	struct bytes path;
	const char *refusal = guard_check(http_msg(req), r->token, &path);

	http_msg(req)->accept = HTTPMSG_PLAIN; /* on loopback, compression only costs time */
	if (refusal != NULL)
		http_answer(req, 403, PLAIN_TEXT, bytes_str(refusal));
	else if (path.n == 0)
		add_slash(r, req);
	else if (!bytes_skip(&path, BYTES_LIT(GUARD_API)))
		serve_file(r, req, bytes_from(path, 1));
	else if (clock_ms() - r->upstream_ms >= ROUTES_UPSTREAM_MS)
		park_request(r, req, path);
	else
		serve_api(r, req, path);
}

void routes_init(struct routes *r, uv_loop_t *loop)
{
	char *threads = mem_fmt("%d", PROXY_THREADS + 1); /* calls that hang leave a thread for the refresh */

	setenv("UV_THREADPOOL_SIZE", threads, 1);
	free(threads);
	r->loop = loop;
	r->refresh.data = r;
	r->proxy = proxy_new(loop, r->client, r->given.timeout_ms);
	r->feeds = feeds_new(loop);
	upstream_init(&r->upstream, r->client, r->given.home, &(struct upstream){ 0 });
	r->upstream_ms = clock_ms();
}

void routes_fini(struct routes *r)
{
	upstream_fini(&r->upstream);
	feeds_free(r->feeds);
	proxy_free(r->proxy);
	free(r->parked);
}
