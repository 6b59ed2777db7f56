/* repo_s3: a repository in an S3 bucket.  An object has the key PREFIX/NAME. */
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "repo/repo_impl.h"
#include "repo/s3_http.h"
#include "repo/s3_page.h"

/* Consecutive pages that are empty or repeated.  S3 returns empty pages while it steps over delete markers. */
#define IDLE_PAGES_MAX 1000
#define PAGES_MAX 100000
#define PURGE_PAGES_MAX 100 /* of the versions of one key; the next run deletes the rest */

struct s3 {
	struct repo repo;
	char *prefix; /* "" or "backups/ddb/" */
	struct s3_http *http;
};

static void s3_close(struct repo *r)
{
	struct s3 *s = (struct s3 *)r;

	s3_http_free(s->http);
	free(s->prefix);
	free(s);
}

static struct repo *s3_open(const struct repo_options *o, const char *path, struct buf *why)
{
	size_t n = strcspn(path, "/");
	const char *rest = path + n + (path[n] == '/');
	size_t rest_n = strlen(rest);
	char *bucket = mem_copy(path, n), *prefix = mem_copy(rest, rest_n - (rest_n > 0 && rest[rest_n - 1] == '/'));
	struct s3 *s = mem_new(sizeof *s);

	s->prefix = mem_fmt("%s%s", prefix, prefix[0] != '\0' ? "/" : "");
	if (rest_n > 0 && !repo_is_name(prefix))
		buf_fmt(why, "s3://%.200s: invalid prefix", path);
	else
		s->http = s3_http_new(&s->repo, o, bucket, why);
	free(bucket);
	free(prefix);
	if (s->http != NULL)
		return &s->repo;
	s3_close(&s->repo);
	return NULL;
}

static struct repo *s3_copy(const struct repo *r)
{
	const struct s3 *from = (const struct s3 *)r;
	struct s3 *s = mem_new(sizeof *s);

	s->prefix = mem_str(from->prefix);
	s->http = s3_http_copy(&s->repo, from->http);
	return &s->repo;
}

/* request: all but its key. */
static enum repo_result request_object(struct repo *r, const char *name, struct s3_http_request request)
{
	struct s3 *s = (struct s3 *)r;
	char *key = mem_fmt("%s%s", s->prefix, name);
	enum repo_result result;

	request.key = key;
	result = s3_http_do(s->http, &request);
	free(key);
	return result;
}

static enum repo_result s3_put(struct repo *r, const char *name, struct bytes data, enum repo_put_mode mode)
{
	enum repo_result result = request_object(
		r, name, (struct s3_http_request){ "PUT", .body = data, .if_absent = mode == REPO_IF_ABSENT });

	return result == REPO_ABSENT ? REPO_FAILED : result;
}

static enum repo_result s3_get(struct repo *r, const char *name, uint64_t from, size_t n, struct buf *out)
{
	return request_object(r, name, (struct s3_http_request){ "GET", .from = from, .n = n, .out = out });
}

static enum repo_result s3_delete(struct repo *r, const char *name)
{
	enum repo_result result = request_object(r, name, (struct s3_http_request){ .method = "DELETE" });

	return result == REPO_ABSENT ? REPO_OK : result;
}

/* --- list */

/* Frees the query.  Call s3_page_fini whatever the result. */
static enum repo_result read_page(struct s3 *s, enum s3_page_kind kind, struct buf *query, struct s3_page *p)
{
	struct buf xml = { .max = S3_PAGE_BYTES_MAX };
	const struct s3_http_request list = { "GET", "", buf_view(query), .out = &xml,
		                              .optional = kind == S3_PAGE_VERSIONS };
	enum repo_result result = s3_http_do(s->http, &list);

	if (!s3_page_init(p, kind, buf_view(&xml)) && result == REPO_OK)
		result = repo_fail(&s->repo, REPO_FAILED, "s3: the response is not a list of %s",
		                   kind == S3_PAGE_VERSIONS ? "versions" : "objects");
	buf_fini(query);
	buf_fini(&xml);
	return result;
}

/* prefix: of the keys.  token: the continuation token of the previous page, or NULL for the first page. */
static struct buf objects_query(const struct repo_listing *l, const char *prefix, const char *token)
{
	struct buf query = { 0 };

	if (token != NULL)
		s3_http_param(&query, "continuation-token", token);
	if (l->folders)
		s3_http_param(&query, "delimiter", "/");
	s3_http_param(&query, "encoding-type", "url");
	s3_http_param(&query, "list-type", "2");
	if (l->page > 0 && token == NULL)
		buf_fmt(&query, "&max-keys=%zu", l->page);
	s3_http_param(&query, "prefix", prefix);
	return query;
}

/* Skip the keys that are not ours.  Returns false if the caller wants no more. */
static bool deliver_page(struct s3 *s, const struct repo_listing *l, const char *prefix, struct s3_page *p)
{
	for (struct s3_page_entry *e = p->v; e < p->v + p->n; e++) {
		const char *name;

		if (!s3_page_decode_key(e->key) || !bytes_starts(bytes_str(e->key), bytes_str(prefix)))
			continue;
		name = e->key + strlen(s->prefix);
		if (l->folders ? !repo_accepts_prefix(&s->repo, name) : !repo_accepts_name(&s->repo, name))
			continue;
		s->repo.tag = e->tag;
		s->repo.cold = e->is_cold;
		if (!l->each(l->arg, name, e->bytes))
			return false;
	}
	return true;
}

static enum repo_result s3_list(struct repo *r, const struct repo_listing *l)
{
	struct s3 *s = (struct s3 *)r;
	char *prefix = mem_fmt("%s%s", s->prefix, l->prefix), *token = NULL;
	enum repo_result result = REPO_OK;
	uint64_t last_key = 0; /* a hash */
	bool more = true;

	for (unsigned pages = 0, idle = 0; more && pages < PAGES_MAX && idle < IDLE_PAGES_MAX; pages++, idle++) {
		struct buf query = objects_query(l, prefix, token);
		struct s3_page p;
		uint64_t key;

		result = read_page(s, S3_PAGE_OBJECTS, &query, &p);
		key = result == REPO_OK && p.n > 0 ? bytes_fnv(BYTES_FNV, bytes_str(p.v[p.n - 1].key)) : last_key;
		idle = key != last_key ? 0 : idle;
		last_key = key;
		more = result == REPO_OK && deliver_page(s, l, prefix, &p) && p.more;
		free(token);
		token = mem_str_or_null(p.token);
		s3_page_fini(&p);
	}
	free(prefix);
	free(token);
	return more ? repo_fail(r, REPO_FAILED, "s3: the list of objects does not end") : result;
}

/* --- versions */

static enum repo_result delete_version(struct s3 *s, const struct s3_page_entry *e)
{
	struct buf query = { 0 };
	enum repo_result result;

	s3_http_param(&query, "versionId", e->version);
	result = s3_http_do(s->http, &(struct s3_http_request){ "DELETE", e->key, buf_view(&query), .optional = true });
	buf_fini(&query);
	return result == REPO_ABSENT ? REPO_OK : result;
}

/*
 * Delete the versions of the key that the first page shows; they are listed before those of longer keys.  *done: there
 * are no more.  The newest marker is deleted last, so the object never reappears.
 */
static enum repo_result purge_page(struct s3 *s, const char *key, bool *done)
{
	const struct s3_page_entry *marker = NULL;
	struct buf query = { 0 };
	enum repo_result result;
	struct s3_page p;

	s3_http_param(&query, "prefix", key);
	s3_http_param(&query, "versions", "");
	result = read_page(s, S3_PAGE_VERSIONS, &query, &p);
	*done = !p.more;
	for (size_t i = 0; i < p.n && result == REPO_OK; i++) {
		if (strcmp(p.v[i].key, key) != 0)
			*done = true;
		else if (p.v[i].is_old)
			result = delete_version(s, &p.v[i]);
		else if (p.v[i].is_marker)
			marker = &p.v[i];
	}
	if (result == REPO_OK && *done && marker != NULL)
		result = delete_version(s, marker);
	s3_page_fini(&p);
	return result;
}

/*
 * In a versioned bucket a DELETE only adds a delete marker, and frees no space.  A rejection is not an error: an
 * operator who withholds the permission, or locks objects, wants the versions kept.
 */
static enum repo_result s3_purge(struct repo *r, const char *name)
{
	struct s3 *s = (struct s3 *)r;
	char *key = mem_fmt("%s%s", s->prefix, name);
	enum repo_result result = REPO_OK;
	bool done = false;

	for (unsigned i = 0; !done && result == REPO_OK; i++)
		result = i < PURGE_PAGES_MAX ? purge_page(s, key, &done)
		                             : repo_fail(r, REPO_FAILED, "%s: the list of versions does not end", key);
	free(key);
	if (result != REPO_OK && result != REPO_UNAVAILABLE)
		repo_note_kept(r);
	return result == REPO_UNAVAILABLE ? result : REPO_OK;
}

static void s3_about(struct repo *r, struct buf *out)
{
	s3_http_describe(((struct s3 *)r)->http, out);
}

const struct repo_kind repo_s3 = { "s3://", s3_open,   s3_copy, s3_close, s3_put,
	                           s3_get,  s3_delete, s3_list, s3_about, s3_purge };
