/*
 * s3_versions: deletes the versions that a versioned bucket keeps of deleted objects.  In such a bucket a
 * DELETE only adds a delete marker, and frees no space.  After a failure s3_http_why has the reason.
 * Source: Amazon S3 API Reference, ListObjectVersions and DeleteObject.
 */
#ifndef ARCHIVE_REPO_S3_VERSIONS_H
#define ARCHIVE_REPO_S3_VERSIONS_H

#include "repo/s3_http.h"

/*
 * Delete all versions and delete markers of the key, but keep the current version if somebody has put the object again.
 * The newest marker is deleted last, so the object never reappears.
 */
enum repo_result s3_versions_purge(struct s3_http *h, const char *key);

/* One response to ListObjectVersions. */
struct s3_versions_page {
	struct s3_version {
		char *key, *id;
		bool latest, marker;
	} *v;
	size_t n;
	bool more;
};

/* Returns false if the XML is not such a response.  Call s3_versions_page_fini in either case. */
bool s3_versions_page_init(struct s3_versions_page *p, struct bytes xml);
void s3_versions_page_fini(struct s3_versions_page *p);

#endif
