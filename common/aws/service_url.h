/*
 * service_url: the URL of an endpoint, in its parts.
 * Does not: do I/O, or know which service is there.
 */
#ifndef COMMON_AWS_SERVICE_URL_H
#define COMMON_AWS_SERVICE_URL_H

#define SERVICE_URL_BYTES_MAX 1024

struct service_url {
	char *url;         /* scheme://host[:port], and the path if there is one */
	char *path;        /* "/" without one */
	char *host, *port; /* host without brackets */
	char *authority;   /* the Host header: host[:port] as in the URL */
	bool https;
};

/* False: url is no http or https URL without user and query.  Call service_url_fini in either case. */
bool service_url_init(struct service_url *e, const char *url);
void service_url_fini(struct service_url *e); /* a zeroed one is fine */

bool service_url_is_same(const char *url, const char *other); /* in host and port.  False if one is NULL */

#endif
