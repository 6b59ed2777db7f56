/*
 * s3_page: parses one response to a listing of a bucket.
 * Source: Amazon S3 API Reference, ListObjectsV2 and ListObjectVersions.  Does not: do I/O.
 */
#ifndef ARCHIVE_REPO_S3_PAGE_H
#define ARCHIVE_REPO_S3_PAGE_H

#include "base/bytes.h"

#define S3_PAGE_BYTES_MAX ((size_t)16 << 20) /* a page has up to 1,000 entries */

enum s3_page_kind { S3_PAGE_OBJECTS, S3_PAGE_VERSIONS };

struct s3_page_entry {
	char *key; /* of an object, or the prefix of a folder */
	uint64_t bytes;
	uint64_t tag; /* a hash of the ETag; 0: there is none */
	bool is_cold; /* it must be restored before it can be read */

	/* Only for versions: */
	char *version; /* its id, which is not empty */
	bool is_old;   /* the server says that it is not the current one */
	bool is_marker;
};

struct s3_page {
	struct s3_page_entry *v;
	size_t n;
	bool more;   /* the listing has another page */
	char *token; /* of a page of objects: asks for that page */
};

/* Returns false if the XML is not a page of this kind.  Call s3_page_fini in either case. */
bool s3_page_init(struct s3_page *p, enum s3_page_kind kind, struct bytes xml);
void s3_page_fini(struct s3_page *p);

/* Undo encoding-type=url, in place.  Returns false if the key has a zero byte. */
bool s3_page_decode_key(char *key);

#endif
