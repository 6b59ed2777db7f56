#include "repo/s3_versions.h"

#include <stdlib.h>
#include <string.h>

#include "aws/s3_xml.h"
#include "base/mem.h"

#define PURGE_PAGES_MAX 100 /* for one key; the next run deletes the rest */

/* --- a page */

struct reading {
	struct s3_versions_page *p;
	size_t cap;
	struct s3_version next;
	bool is_list, bad, tells_latest;
};

static void replace_string(char **s, const char *text)
{
	free(*s);
	*s = mem_str(text);
}

/* Reject a version without IsLatest: we must not mistake it for an old one. */
static void add_version(struct reading *r, bool marker)
{
	struct s3_versions_page *p = r->p;

	if (r->next.key == NULL || r->next.id == NULL || r->next.id[0] == '\0' || !r->tells_latest) {
		r->bad = true;
		return;
	}
	MEM_GROW(p->v, p->n, r->cap, 16);
	r->next.marker = marker;
	p->v[p->n++] = r->next;
	r->next = (struct s3_version){ .key = NULL };
	r->tells_latest = false;
}

static bool is_entry(const char *name)
{
	return strcmp(name, "Version") == 0 || strcmp(name, "DeleteMarker") == 0;
}

static void on_version_value(void *arg, const char *parent, const char *name, const char *text)
{
	struct reading *r = arg;

	if (is_entry(parent)) {
		if (strcmp(name, "Key") == 0) {
			replace_string(&r->next.key, text);
		} else if (strcmp(name, "VersionId") == 0) {
			replace_string(&r->next.id, text);
		} else if (strcmp(name, "IsLatest") == 0) {
			r->next.latest = strcmp(text, "false") != 0;
			r->tells_latest = true;
		}
	} else if (strcmp(parent, "ListVersionsResult") == 0) {
		if (is_entry(name))
			add_version(r, strcmp(name, "DeleteMarker") == 0);
		else if (strcmp(name, "IsTruncated") == 0)
			r->p->more = strcmp(text, "true") == 0;
	} else if (parent[0] == '\0') {
		r->is_list = strcmp(name, "ListVersionsResult") == 0;
	}
}

bool s3_versions_page_init(struct s3_versions_page *p, struct bytes xml)
{
	struct reading r = { .p = p };
	bool fine;

	*p = (struct s3_versions_page){ .n = 0 };
	fine = s3_xml_read(xml, on_version_value, &r) && r.is_list && !r.bad;
	free(r.next.key);
	free(r.next.id);
	return fine;
}

void s3_versions_page_fini(struct s3_versions_page *p)
{
	for (size_t i = 0; i < p->n; i++) {
		free(p->v[i].key);
		free(p->v[i].id);
	}
	free(p->v);
}

/* --- requests */

/* Call s3_versions_page_fini whatever the result. */
static enum repo_result read_versions_page(struct s3_http *h, const char *prefix, struct s3_versions_page *p)
{
	struct buf query = { 0 }, answer = { .max = S3_HTTP_PAGE_BYTES_MAX };
	enum repo_result result;

	*p = (struct s3_versions_page){ .n = 0 };
	s3_http_param(&query, "prefix", prefix);
	s3_http_param(&query, "versions", "");
	buf_u8(&query, 0);
	result = s3_http_do(h,
	                    &(struct s3_http_request){
				    .method = "GET", .key = "", .query = (const char *)query.p, .optional = true },
	                    &answer);
	if (result == REPO_OK && !s3_versions_page_init(p, buf_view(&answer)))
		result = s3_http_fail(h, "the answer is not a list of versions");
	buf_fini(&query);
	buf_fini(&answer);
	return result;
}

static enum repo_result delete_version(struct s3_http *h, const struct s3_version *v)
{
	struct buf query = { 0 }, none = { 0 };
	enum repo_result result;

	s3_http_param(&query, "versionId", v->id);
	buf_u8(&query, 0);
	result = s3_http_do(h,
	                    &(struct s3_http_request){ .method = "DELETE",
	                                               .key = v->key,
	                                               .query = (const char *)query.p,
	                                               .optional = true },
	                    &none);
	buf_fini(&query);
	buf_fini(&none);
	return result == REPO_ABSENT ? REPO_OK : result;
}

/* *done: the page had all versions of the key.  They are listed before those of longer keys. */
static enum repo_result purge_page(struct s3_http *h, const char *key, const struct s3_versions_page *p, bool *done)
{
	const struct s3_version *marker = NULL;
	enum repo_result result = REPO_OK;

	*done = !p->more;
	for (size_t i = 0; i < p->n && result == REPO_OK; i++) {
		if (strcmp(p->v[i].key, key) != 0)
			*done = true;
		else if (!p->v[i].latest)
			result = delete_version(h, &p->v[i]);
		else if (p->v[i].marker)
			marker = &p->v[i];
	}
	return result == REPO_OK && *done && marker != NULL ? delete_version(h, marker) : result;
}

enum repo_result s3_versions_purge(struct s3_http *h, const char *key)
{
	enum repo_result result = REPO_OK;
	bool done = false;

	for (unsigned i = 0; !done && result == REPO_OK; i++) {
		struct s3_versions_page p;

		if (i == PURGE_PAGES_MAX)
			return s3_http_fail(h, "the list of an object's versions does not end");
		result = read_versions_page(h, key, &p);
		if (result == REPO_OK)
			result = purge_page(h, key, &p, &done);
		s3_versions_page_fini(&p);
	}
	return result;
}
