/* repo_s3: a repository in an S3 bucket.  An object has the key PREFIX/NAME. */
#include <stdlib.h>
#include <string.h>

#include "aws/s3_xml.h"
#include "base/mem.h"
#include "base/opt.h"
#include "repo/repo_impl.h"
#include "repo/s3_http.h"
#include "repo/s3_versions.h"

/* Consecutive pages that are empty or repeated.  S3 returns empty pages while it steps over delete markers. */
#define IDLE_PAGES_MAX 1000
#define PAGES_MAX 100000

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
		s->http = s3_http_new(o, bucket, why);
	free(bucket);
	free(prefix);
	if (s->http != NULL) {
		s->repo.server = s3_http_server_hash(s->http);
		return &s->repo;
	}
	s3_close(&s->repo);
	return NULL;
}

static struct repo *s3_copy(const struct repo *r)
{
	const struct s3 *from = (const struct s3 *)r;
	struct s3 *s = mem_new(sizeof *s);

	s->prefix = mem_str(from->prefix);
	s->http = s3_http_copy(from->http);
	return &s->repo;
}

static enum repo_result send_request(struct s3 *s, const struct s3_http_request *r, struct buf *out)
{
	enum repo_result result = s3_http_do(s->http, r, out);

	if (result == REPO_FULL)
		s->repo.shared->full_as = s3_http_full_as(s->http);
	return result == REPO_OK ? REPO_OK : repo_fail(&s->repo, result, "%s", s3_http_why(s->http));
}

/* request: all but its key and query. */
static enum repo_result request_object(struct repo *r, const char *name, struct s3_http_request request,
                                       struct buf *out)
{
	struct s3 *s = (struct s3 *)r;
	char *key = mem_fmt("%s%s", s->prefix, name);
	enum repo_result result;

	request.key = key;
	request.query = "";
	result = send_request(s, &request, out);
	free(key);
	return result;
}

static enum repo_result s3_put(struct repo *r, const char *name, struct bytes data, enum repo_put_mode mode)
{
	const struct s3_http_request put = { .method = "PUT", .body = data, .overwrites = mode != REPO_IF_ABSENT };
	struct buf none = { 0 };
	enum repo_result result = request_object(r, name, put, &none);

	r->ignores_encryption |= result == REPO_OK && s3_http_ignored_encryption(((struct s3 *)r)->http);
	buf_fini(&none);
	return result == REPO_ABSENT ? REPO_FAILED : result;
}

static enum repo_result s3_get(struct repo *r, const char *name, uint64_t from, size_t n, struct buf *out)
{
	return request_object(r, name, (struct s3_http_request){ .method = "GET", .from = from, .n = n }, out);
}

/* A refusal is not an error: an operator who withholds the permission, or locks objects, wants the versions kept. */
static enum repo_result s3_purge(struct repo *r, const char *name)
{
	struct s3 *s = (struct s3 *)r;
	char *key = mem_fmt("%s%s", s->prefix, name);
	enum repo_result result = s3_versions_purge(s->http, key);

	free(key);
	if (result == REPO_UNAVAILABLE)
		return repo_fail(r, result, "%s", s3_http_why(s->http));
	if (result != REPO_OK)
		repo_note_kept(r, s3_http_why(s->http));
	return REPO_OK;
}

static enum repo_result s3_delete(struct repo *r, const char *name)
{
	struct buf none = { 0 };
	enum repo_result result = request_object(r, name, (struct s3_http_request){ .method = "DELETE" }, &none);

	buf_fini(&none);
	r->marked = result == REPO_OK && s3_http_made_delete_marker(((struct s3 *)r)->http);
	return result == REPO_ABSENT ? REPO_OK : result;
}

/* --- list */

struct object {
	char *key; /* percent-encoded */
	uint64_t bytes;
	uint64_t tag;
	bool cold;
};

/* One response to ListObjectsV2. */
struct page {
	struct object *objects, next;
	size_t n, cap;
	char *token;
	bool is_list, more, bad;
};

/*
 * Undo encoding-type=url, in place.  Some servers write a space as %20 and others as +; all write a plus as %2B.
 * False if the key has a zero byte.
 */
static bool url_decode(char *key)
{
	uint8_t *to = (uint8_t *)key;

	for (const uint8_t *from = to; *from != '\0'; from++, to++) {
		uint8_t c = *from == '+' ? ' ' : *from, coded;

		if (c == '%' && from[1] != '\0' && bytes_hex((struct bytes){ from + 1, 2 }, &coded, 1)) {
			c = coded;
			from += 2;
		}
		*to = c;
		if (c == '\0')
			return false;
	}
	*to = '\0';
	return true;
}

static void add_object(struct page *p)
{
	if (p->next.key == NULL) {
		p->bad = true;
		return;
	}
	MEM_GROW(p->objects, p->n, p->cap, 1024);
	p->objects[p->n++] = p->next;
	p->next = (struct object){ .key = NULL };
}

static bool is_object_element(const char *name)
{
	return strcmp(name, "Contents") == 0 || strcmp(name, "CommonPrefixes") == 0;
}

static void on_value(void *arg, const char *parent, const char *name, const char *text)
{
	struct page *p = arg;

	if (is_object_element(parent)) {
		if (strcmp(name, "Key") == 0 || strcmp(name, "Prefix") == 0) {
			free(p->next.key);
			p->next.key = mem_str(text);
		} else if (strcmp(name, "Size") == 0) {
			p->bad |= !opt_u64(text, &p->next.bytes);
		} else if (strcmp(name, "ETag") == 0) {
			p->next.tag = text[0] != '\0' ? bytes_fnv(BYTES_FNV, bytes_str(text)) : 0;
		} else if (strcmp(name, "StorageClass") == 0) {
			p->next.cold = strcmp(text, "GLACIER") == 0 || strcmp(text, "DEEP_ARCHIVE") == 0;
		}
	} else if (strcmp(parent, "ListBucketResult") == 0) {
		if (is_object_element(name)) {
			add_object(p);
		} else if (strcmp(name, "IsTruncated") == 0) {
			p->more = strcmp(text, "true") == 0;
		} else if (strcmp(name, "NextContinuationToken") == 0) {
			free(p->token);
			p->token = mem_str(text);
		}
	} else if (parent[0] == '\0') {
		p->is_list = strcmp(name, "ListBucketResult") == 0;
	}
}

static void page_fini(struct page *p)
{
	for (size_t i = 0; i < p->n; i++)
		free(p->objects[i].key);
	free(p->objects);
	free(p->next.key);
	free(p->token);
}

/* prefix: of the keys.  token: the continuation token of the previous page, or NULL for the first page. */
static enum repo_result read_page(struct s3 *s, const struct repo_listing *l, const char *prefix, const char *token,
                                  struct page *p)
{
	struct buf query = { 0 }, answer = { .max = S3_HTTP_PAGE_BYTES_MAX };
	enum repo_result result;

	if (token != NULL)
		s3_http_param(&query, "continuation-token", token);
	if (l->folders)
		s3_http_param(&query, "delimiter", "/");
	s3_http_param(&query, "encoding-type", "url");
	s3_http_param(&query, "list-type", "2");
	if (l->page > 0 && token == NULL)
		buf_fmt(&query, "&max-keys=%zu", l->page);
	s3_http_param(&query, "prefix", prefix);
	buf_u8(&query, 0);
	result = send_request(s,
	                      &(struct s3_http_request){ .method = "GET", .key = "", .query = (const char *)query.p },
	                      &answer);
	if (result == REPO_OK &&
	    (!s3_xml_read(buf_view(&answer), on_value, p) || !p->is_list || p->bad || (p->more && p->token == NULL)))
		result = repo_fail(&s->repo, REPO_FAILED, "s3: the response is not a list of objects");
	buf_fini(&query);
	buf_fini(&answer);
	return result;
}

/* Skip the keys that are not ours.  Returns false if the caller wants no more. */
static bool deliver_page(struct s3 *s, const struct repo_listing *l, const char *prefix, struct page *p)
{
	for (size_t i = 0; i < p->n; i++) {
		struct object *o = &p->objects[i];
		const char *name;

		if (!url_decode(o->key) || !bytes_starts(bytes_str(o->key), bytes_str(prefix)))
			continue;
		name = o->key + strlen(s->prefix);
		if (l->folders ? !repo_accepts_prefix(&s->repo, name) : !repo_accepts_name(&s->repo, name))
			continue;
		s->repo.tag = o->tag;
		s->repo.cold = o->cold;
		if (!l->each(l->arg, name, o->bytes))
			return false;
	}
	return true;
}

static enum repo_result s3_list(struct repo *r, const struct repo_listing *l)
{
	struct s3 *s = (struct s3 *)r;
	char *prefix = mem_fmt("%s%s", s->prefix, l->prefix), *token = NULL, *last_key = mem_str("");
	enum repo_result result = REPO_OK;
	bool more = true;

	for (unsigned pages = 0, idle = 0; more && result == REPO_OK; pages++, idle++) {
		struct page p = { .n = 0 };

		result = idle < IDLE_PAGES_MAX && pages < PAGES_MAX
		                 ? read_page(s, l, prefix, token, &p)
		                 : repo_fail(r, REPO_FAILED, "s3: the list of objects does not end");
		if (result == REPO_OK && p.n > 0 && strcmp(p.objects[p.n - 1].key, last_key) != 0) {
			free(last_key);
			last_key = mem_str(p.objects[p.n - 1].key);
			idle = 0;
		}
		more = result == REPO_OK && deliver_page(s, l, prefix, &p) && p.more;
		free(token);
		token = mem_str_or_null(p.token);
		page_fini(&p);
	}
	free(prefix);
	free(token);
	free(last_key);
	return result;
}

static void s3_about(struct repo *r, struct buf *out)
{
	s3_http_describe(((struct s3 *)r)->http, out);
}

const struct repo_kind repo_s3 = { "s3://", s3_open,   s3_copy, s3_close, s3_put,
	                           s3_get,  s3_delete, s3_list, s3_about, s3_purge };
