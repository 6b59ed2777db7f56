/* repo_s3: a repository in an S3 bucket.  An object has the key PREFIX/NAME. */
#include <stdlib.h>
#include <string.h>

#include "aws/s3_xml.h"
#include "base/mem.h"
#include "base/opt.h"
#include "repo/repo_impl.h"
#include "repo/s3_http.h"
#include "repo/s3_versions.h"

#define IDLE_PAGES_MAX 100 /* consecutive pages without a new name */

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

/* Without the quotes, with which Ceph matches no ETag.  One that could not be sent in a header counts as none. */
static struct repo_tag unquoted_etag(const char *etag)
{
	struct repo_tag tag = { "" };
	size_t n = 0;

	for (; etag != NULL && *etag != '\0'; etag++) {
		if (*etag <= ' ' || *etag > '~' || n == sizeof tag.text - 1)
			return (struct repo_tag){ "" };
		if (*etag != '"')
			tag.text[n++] = *etag;
	}
	return tag;
}

/* tag: of the object to replace, or empty for any; NULL: there must be none. */
static enum repo_result s3_store(struct repo *r, const char *name, const struct repo_tag *tag, struct bytes data)
{
	const struct s3_http_request put = { .method = "PUT",
		                             .body = data,
		                             .if_match = tag != NULL ? tag->text : NULL };
	struct buf none = { 0 };
	enum repo_result result = request_object(r, name, put, &none);

	buf_fini(&none);
	return result;
}

static enum repo_result s3_put(struct repo *r, const char *name, struct bytes data, enum repo_put_mode mode)
{
	enum repo_result result = s3_store(r, name, mode == REPO_UNIQUE ? &(struct repo_tag){ "" } : NULL, data);

	return result == REPO_ABSENT ? REPO_FAILED : result;
}

static enum repo_result s3_get(struct repo *r, const char *name, uint64_t from, size_t n, struct buf *out)
{
	enum repo_result result =
		request_object(r, name, (struct s3_http_request){ .method = "GET", .from = from, .n = n }, out);

	r->tag = unquoted_etag(s3_http_etag(((struct s3 *)r)->http));
	return result;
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

struct deleted {
	const struct s3 *s;
	bool (*each)(void *arg, const char *name);
	void *arg;
};

static bool on_deleted(void *arg, const char *key)
{
	const struct deleted *d = arg;
	const char *name = key + strlen(d->s->prefix);

	return !repo_accepts_name(&d->s->repo, name) || d->each(d->arg, name);
}

static enum repo_result s3_list_deleted(struct repo *r, const char *prefix, bool (*each)(void *arg, const char *name),
                                        void *arg)
{
	struct s3 *s = (struct s3 *)r;
	char *whole = mem_fmt("%s%s", s->prefix, prefix);
	enum repo_result result = s3_versions_deleted(s->http, whole, on_deleted, &(struct deleted){ s, each, arg });

	free(whole);
	return result == REPO_UNAVAILABLE ? repo_fail(r, result, "%s", s3_http_why(s->http)) : REPO_OK;
}

/* --- list */

struct object {
	char *name;
	uint64_t bytes;
	struct repo_tag tag;
	bool cold;
};

/* One response to ListObjectsV2. */
struct page {
	const struct s3 *s;
	struct object *objects;
	size_t n, cap;
	char *key, *token;
	uint64_t bytes;
	struct repo_tag tag;
	bool cold, is_list, more, bad, disorder;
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

/* A Contents element has ended.  Add its object if it belongs to the repository. */
static void add_object(struct page *p)
{
	size_t n = strlen(p->s->prefix);
	char *key = p->key;

	if (key == NULL) {
		p->bad = true;
	} else if (url_decode(key) && strncmp(key, p->s->prefix, n) == 0 && repo_accepts_name(&p->s->repo, key + n)) {
		MEM_GROW(p->objects, p->n, p->cap, 1024);
		p->objects[p->n++] = (struct object){ mem_str(key + n), p->bytes, p->tag, p->cold };
		p->disorder |= p->n > 1 && strcmp(p->objects[p->n - 2].name, p->objects[p->n - 1].name) >= 0;
	}
	free(p->key);
	p->key = NULL;
	p->tag.text[0] = '\0';
	p->cold = false;
}

static void on_value(void *arg, const char *parent, const char *name, const char *text)
{
	struct page *p = arg;

	if (strcmp(parent, "Contents") == 0) {
		if (strcmp(name, "Key") == 0) {
			free(p->key);
			p->key = mem_str(text);
		} else if (strcmp(name, "Size") == 0) {
			p->bad |= !opt_u64(text, &p->bytes);
		} else if (strcmp(name, "ETag") == 0) {
			p->tag = unquoted_etag(text);
		} else if (strcmp(name, "StorageClass") == 0) {
			p->cold = strcmp(text, "GLACIER") == 0 || strcmp(text, "DEEP_ARCHIVE") == 0;
		}
	} else if (strcmp(parent, "ListBucketResult") == 0) {
		if (strcmp(name, "Contents") == 0) {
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
		free(p->objects[i].name);
	free(p->objects);
	free(p->key);
	free(p->token);
}

static bool page_has(const struct page *p, const char *name)
{
	for (size_t i = 0; i < p->n; i++) {
		if (strcmp(p->objects[i].name, name) == 0)
			return true;
	}
	return false;
}

/* SeaweedFS lists the objects below "a/" before "a-b", because it sorts folders by their bare names. */
static enum repo_result out_of_order(struct s3 *s, const char *prefix)
{
	return repo_fail(&s->repo, REPO_FAILED,
	                 "s3: the server does not list what begins with \"%s%s\" in the order of the names; a prefix "
	                 "that names one folder, with the slash, may help",
	                 s->prefix, prefix);
}

/* token: the continuation token of the previous page, or NULL for the first page. */
static enum repo_result read_page(struct s3 *s, const struct repo_listing *l, const char *token, struct page *p)
{
	const char *prefix = l->prefix, *after = l->after;
	char *whole = mem_fmt("%s%s", s->prefix, prefix), *start = mem_fmt("%s%s", s->prefix, after);
	struct buf query = { 0 }, answer;
	enum repo_result result;

	buf_init(&answer, S3_HTTP_PAGE_BYTES_MAX);
	if (token != NULL)
		s3_http_param(&query, "continuation-token", token);
	s3_http_param(&query, "encoding-type", "url");
	s3_http_param(&query, "list-type", "2");
	if (l->page > 0 && token == NULL)
		buf_fmt(&query, "&max-keys=%zu", l->page);
	s3_http_param(&query, "prefix", whole);
	if (after[0] != '\0' && token == NULL)
		s3_http_param(&query, "start-after", start);
	buf_u8(&query, 0);
	result = send_request(s,
	                      &(struct s3_http_request){ .method = "GET", .key = "", .query = (const char *)query.p },
	                      &answer);
	if (result == REPO_OK &&
	    (!s3_xml_read(buf_view(&answer), on_value, p) || !p->is_list || p->bad || (p->more && p->token == NULL)))
		result = repo_fail(&s->repo, REPO_FAILED, "s3: the answer is not a list of objects");
	else if (result == REPO_OK && p->disorder && l->page == 0)
		result = out_of_order(s, prefix);
	buf_fini(&query);
	buf_fini(&answer);
	free(whole);
	free(start);
	return result;
}

static enum repo_result s3_list(struct repo *r, const struct repo_listing *l)
{
	const char *prefix = l->prefix, *after = l->after;
	struct s3 *s = (struct s3 *)r;
	struct page before = { .n = 0 };
	char *last = mem_str(after), *token = NULL;
	enum repo_result result = REPO_OK;
	bool more = true;

	for (unsigned idle = 0; more && result == REPO_OK; idle++) {
		struct page p = { .s = s };

		result = idle < IDLE_PAGES_MAX ? read_page(s, l, token, &p)
		                               : repo_fail(r, REPO_FAILED, "s3: the list of objects does not end");
		more = p.more;
		for (size_t i = 0; i < p.n && result == REPO_OK; i++) {
			if (l->page == 0 && strcmp(p.objects[i].name, last) <= 0) {
				/* Some servers send a page twice. */
				if (strcmp(p.objects[i].name, after) > 0 && !page_has(&before, p.objects[i].name))
					result = out_of_order(s, prefix);
				continue;
			}
			free(last);
			last = mem_str(p.objects[i].name);
			idle = 0;
			r->tag = p.objects[i].tag;
			r->cold = p.objects[i].cold;
			if (!l->each(l->arg, last, p.objects[i].bytes)) {
				more = false;
				break;
			}
		}
		free(token);
		token = p.token;
		p.token = NULL;
		page_fini(&before);
		before = p;
	}
	page_fini(&before);
	free(last);
	free(token);
	return result;
}

static void s3_about(struct repo *r, struct buf *out)
{
	s3_http_describe(((struct s3 *)r)->http, out);
}

const struct repo_kind repo_s3 = { "s3://", s3_open,   s3_copy, s3_close, s3_put,          s3_store,
	                           s3_get,  s3_delete, s3_list, s3_about, s3_list_deleted, s3_purge };
