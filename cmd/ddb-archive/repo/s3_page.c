#include "repo/s3_page.h"

#include <stdlib.h>
#include <string.h>

#include "aws/s3_xml.h"
#include "base/mem.h"
#include "base/opt.h"

static const struct elements {
	const char *root, *entry[2];
} elements[] = {
	[S3_PAGE_OBJECTS] = { "ListBucketResult", { "Contents", "CommonPrefixes" } },
	[S3_PAGE_VERSIONS] = { "ListVersionsResult", { "Version", "DeleteMarker" } },
};

struct reading {
	struct s3_page *p;
	enum s3_page_kind kind;
	size_t cap;
	struct s3_page_entry next;
	bool tells_age; /* the next entry has IsLatest */
	bool is_list, bad;
};

static void replace_string(char **s, const char *text)
{
	free(*s);
	*s = mem_str(text);
}

static void set_field(struct reading *r, const char *name, const char *text)
{
	struct s3_page_entry *e = &r->next;

	if (strcmp(name, "Key") == 0 || strcmp(name, "Prefix") == 0) {
		replace_string(&e->key, text);
	} else if (strcmp(name, "Size") == 0 && r->kind == S3_PAGE_OBJECTS) {
		r->bad |= !opt_u64(text, &e->bytes);
	} else if (strcmp(name, "ETag") == 0 && text[0] != '\0') {
		e->tag = bytes_fnv(BYTES_FNV, bytes_str(text));
	} else if (strcmp(name, "StorageClass") == 0) {
		e->is_cold = strcmp(text, "GLACIER") == 0 || strcmp(text, "DEEP_ARCHIVE") == 0;
	} else if (strcmp(name, "VersionId") == 0 && text[0] != '\0') {
		replace_string(&e->version, text);
	} else if (strcmp(name, "IsLatest") == 0) {
		e->is_old = strcmp(text, "false") == 0;
		r->tells_age = true;
	}
}

static void add_entry(struct reading *r, const char *name)
{
	struct s3_page *p = r->p;

	r->bad |= r->next.key == NULL || (r->kind == S3_PAGE_VERSIONS && (r->next.version == NULL || !r->tells_age));
	r->next.is_marker = strcmp(name, "DeleteMarker") == 0;
	MEM_GROW(p->v, p->n, r->cap, 16);
	p->v[p->n++] = r->next;
	r->next = (struct s3_page_entry){ .key = NULL };
	r->tells_age = false;
}

static void on_value(void *arg, const char *parent, const char *name, const char *text)
{
	struct reading *r = arg;
	const struct elements *e = &elements[r->kind];

	if (r->bad)
		return;
	if (bytes_among(bytes_str(parent), e->entry, ARRAY_LEN(e->entry))) {
		set_field(r, name, text);
	} else if (strcmp(parent, e->root) == 0) {
		if (bytes_among(bytes_str(name), e->entry, ARRAY_LEN(e->entry)))
			add_entry(r, name);
		else if (strcmp(name, "IsTruncated") == 0)
			r->p->more = strcmp(text, "true") == 0;
		else if (strcmp(name, "NextContinuationToken") == 0)
			replace_string(&r->p->token, text);
	} else if (parent[0] == '\0') {
		r->is_list = strcmp(name, e->root) == 0;
	}
}

bool s3_page_init(struct s3_page *p, enum s3_page_kind kind, struct bytes xml)
{
	struct reading r = { .p = p, .kind = kind };
	bool fine;

	*p = (struct s3_page){ .n = 0 };
	fine = s3_xml_read(xml, on_value, &r) && r.is_list && !r.bad;
	free(r.next.key);
	free(r.next.version);
	return fine && (kind == S3_PAGE_VERSIONS || !p->more || p->token != NULL);
}

void s3_page_fini(struct s3_page *p)
{
	for (size_t i = 0; i < p->n; i++) {
		free(p->v[i].key);
		free(p->v[i].version);
	}
	free(p->v);
	free(p->token);
}

/* Some servers write a space as %20 and others as +; all write a plus as %2B. */
bool s3_page_decode_key(char *key)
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
