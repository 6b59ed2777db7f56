/*
 * s3_versions: what a versioned bucket keeps of deleted objects.  There a DELETE only adds a delete marker, and frees
 * nothing.
 * Source: Amazon S3 API Reference, ListObjectVersions and DeleteObject.
 * Whatever is not REPO_OK has its reason in s3_http_why.
 */
#ifndef ARCHIVE_REPO_S3_VERSIONS_H
#define ARCHIVE_REPO_S3_VERSIONS_H

#include "repo/s3_http.h"

/*
 * Delete all versions and delete markers of the key, except its current version if somebody has put the object again.
 * The newest marker goes last, so that the object never comes back.
 */
enum repo_result s3_versions_purge(struct s3_http *h, const char *key);

/*
 * The keys with this prefix whose newest version is a delete marker, in order, until each returns false.  each may use
 * h.
 */
enum repo_result s3_versions_deleted(struct s3_http *h, const char *prefix, bool (*each)(void *arg, const char *key),
                                     void *arg);

/* One answer to ListObjectVersions. */
struct s3_versions_page {
	struct s3_version {
		char *key, *id;
		bool latest, marker;
	} * v;
	size_t n;
	bool more;
};

/* False: the text is no such list.  s3_versions_page_fini in either case. */
bool s3_versions_page_init(struct s3_versions_page *p, struct bytes xml);
void s3_versions_page_fini(struct s3_versions_page *p);

#endif
