#include "routes.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/version.h"
#include "door.h"
#include "home/home_region.h"
#include "owners.h"
#include "reading.h"
#include "respond.h"

#define PLAIN_TEXT "text/plain; charset=utf-8"
#define OP_BYTES_MAX 128
#define PARKED_MAX 256
#define NO_OWNERS "Only a running `ddb local` without -sharedDb has tables for each access key and region."

struct visit { /* a request under api/ */
	struct http_req *req;
	struct form query;
	struct site_owner as;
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
static bool check_query_is_used(const struct visit *v)
{
	const struct form_parameter *left = form_left(&v->query);

	if (left != NULL)
		respond_error(v->req, 400, "BadRequest", "This path has no parameter \"%.*s\".", BYTES_ARG(left->name));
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
	put_option(w, "--home", home != NULL && !home_exists(home) && r->site.home != NULL ? r->site.home : home);
	put_option(w, "--endpoint", r->given.endpoint);
	put_option(w, "--region", r->given.region);
	put_option(w, "--profile", r->given.profile);
	json_write_array_end(w);
	free(home);
}

static void serve_session(const struct routes *r, const struct visit *v)
{
	const struct site *s = &r->site;
	struct buf json = { 0 };
	struct json_write w = { .b = &json };

	if (!check_query_is_used(v))
		return;
	json_write_object(&w);
	json_put_str(&w, "version", version_text);
	json_put_str(&w, "endpoint", site_endpoint(s));
	json_put_str(&w, "region", s->place.region);
	json_put_string(&w, "access_key", site_key(s)->id);
	json_put_bool(&w, "read_only", r->read_only);
	put_options(r, &w);
	json_put_bool(&w, "cluster", s->why_not == NULL);
	json_put_optional(&w, "cluster_why", s->why_not);
	json_put_optional(&w, "home", s->why_not == NULL ? s->home : NULL);
	if (s->keys == SITE_SHARED || s->keys == SITE_SEPARATE)
		json_put_str(&w, "local", s->keys == SITE_SHARED ? "shared" : "separate");
	else
		json_put_null(&w, "local");
	json_write_object_end(&w);
	respond_json(v->req, 200, &json);
}

static void serve_owners(const struct routes *r, const struct visit *v)
{
	if (r->site.keys != SITE_SEPARATE)
		respond_error(v->req, 400, "BadRequest", NO_OWNERS);
	else if (check_query_is_used(v))
		proxy_list_owners(r->proxy, v->req, &r->site);
}

static void serve_call(const struct routes *r, const struct visit *v, struct bytes op)
{
	const struct httpmsg *m = http_msg(v->req);

	if (!text_is_word(op, "_.", OP_BYTES_MAX))
		respond_error(v->req, 400, "BadRequest",
		              "The name of an operation has only letters, digits, _ and dots.");
	else if (r->read_only && !reading_only(op, m->body))
		respond_error(v->req, 403, "ReadOnly",
		              "ddb web runs with --read-only, and this %.*s could change something.", BYTES_ARG(op));
	else if (check_query_is_used(v))
		proxy_call(r->proxy, v->req, &r->site, v->as, op);
}

static void serve_command(const struct routes *r, struct visit *v, const struct recipe *recipe)
{
	struct namespace_text room;
	struct bytes after = form_take(&v->query, "after"), ns = site_namespace(&r->site, v->as, &room);
	struct buf words = { 0 }, env = { 0 };
	const char *malformed = recipe_words(recipe, &v->query, r->site.home, ns, &words);

	buf_fmt(&env, HOME_REGION_OPTION "=%c", 0); /* the site has chosen the region */
	if (recipe->is_signed)
		site_put_env(&r->site, v->as, &env);
	if (malformed != NULL)
		respond_error(v->req, 400, "BadRequest",
		              "The value of \"%s\" is too long, or has a blank or another wrong character.", malformed);
	else if (check_query_is_used(v))
		feeds_answer(r->feeds, v->req,
		             &(struct feeds_request){ recipe, buf_view(&words), buf_view(&env), after });
	text_forget(&env);
	buf_fini(&words);
}

static void serve_path(const struct routes *r, struct visit *v, struct bytes path)
{
	const struct recipe *recipe = recipe_find(path);
	bool is_call = bytes_skip(&path, BYTES_LIT("call/"));

	if (is_call ? !bytes_is(http_msg(v->req)->method, "POST") : !is_get(v->req))
		respond_error(v->req, 405, "BadRequest", "This path needs the method %s.", is_call ? "POST" : "GET");
	else if (is_call)
		serve_call(r, v, path);
	else if (bytes_is(path, "session"))
		serve_session(r, v);
	else if (bytes_is(path, "owners"))
		serve_owners(r, v);
	else if (recipe == NULL)
		respond_error(v->req, 404, "NotFound", "ddb web has no such path.");
	else if (!recipe->is_signed && r->site.why_not != NULL)
		respond_error(v->req, 403, "NotOperator", "%s", r->site.why_not);
	else
		serve_command(r, v, recipe);
}

static void serve_api(const struct routes *r, struct http_req *req, struct bytes path)
{
	struct visit v = { .req = req };
	const char *wrong = form_init(&v.query, http_msg(req)->query, BYTES_NONE);
	struct bytes as = form_take(&v.query, "as");

	if (wrong != NULL)
		respond_error(req, 400, "BadRequest", "%s.", wrong);
	else if (as.n > 0 && r->site.keys != SITE_SEPARATE)
		respond_error(req, 400, "BadRequest", NO_OWNERS);
	else if (as.n > 0 && !owners_parse(as, &v.as))
		respond_error(req, 400, "BadRequest", "The owner must have the form ACCESS_KEY/REGION.");
	else
		serve_path(r, &v, path);
	form_fini(&v.query);
}

/* --- a fresh site */

static void run_survey(uv_work_t *work)
{
	struct routes *r = work->data;

	site_init(&r->next_site, r->client, r->given.home, &r->site);
}

static void on_surveyed(uv_work_t *work, int status)
{
	struct routes *r = work->data;

	(void)status;
	site_fini(&r->site);
	r->site = r->next_site;
	r->site_ms = clock_ms();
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
		uv_queue_work(r->loop, &r->survey, run_survey, on_surveyed);
}

void routes_handle(struct http_req *req, void *routes)
{
	struct routes *r = routes;
	struct bytes path;
	const char *refusal = door_check(http_msg(req), r->token, &path);

	http_msg(req)->accept = HTTPMSG_PLAIN; /* on loopback, compression only costs time */
	if (refusal != NULL)
		http_answer(req, 403, PLAIN_TEXT, bytes_str(refusal));
	else if (path.n == 0)
		add_slash(r, req);
	else if (!bytes_skip(&path, BYTES_LIT(DOOR_API)))
		serve_file(r, req, bytes_from(path, 1));
	else if (clock_ms() - r->site_ms >= ROUTES_SITE_MS)
		park_request(r, req, path);
	else
		serve_api(r, req, path);
}

void routes_init(struct routes *r, uv_loop_t *loop)
{
	char *threads = mem_fmt("%d", PROXY_THREADS + 1); /* calls that hang leave a thread for the survey */

	setenv("UV_THREADPOOL_SIZE", threads, 1);
	free(threads);
	r->loop = loop;
	r->survey.data = r;
	r->proxy = proxy_new(loop, r->client, r->given.timeout_ms);
	r->feeds = feeds_new(loop);
	site_init(&r->site, r->client, r->given.home, &(struct site){ 0 });
	r->site_ms = clock_ms();
}

void routes_fini(struct routes *r)
{
	site_fini(&r->site);
	feeds_free(r->feeds);
	proxy_free(r->proxy);
	free(r->parked);
}
