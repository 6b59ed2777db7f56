/*
 * client_libcurl: the functions of libcurl, loaded at run time.  Loading it and its libraries takes longer than a
 * request to a local router, and most processes never need it.
 * The library may be older than the headers that ddb was built with.  Both may be as old as 7.76.
 */
#ifndef COMMON_CLIENT_CLIENT_LIBCURL_H
#define COMMON_CLIENT_CLIENT_LIBCURL_H

#define CURL_DISABLE_DEPRECATION /* the successor of CURLOPT_PROTOCOLS needs 7.85 */
#include <curl/curl.h>

#include "http/httpmsg.h"

#define CLIENT_LIBCURL_ADVICE \
	"HTTPS, S3 and regions need libcurl 7.76 or later; install the package libcurl4 (apt) or libcurl (dnf, apk)"

/* The types come from curl's own declarations, so that a change there is a compiler error here. */
struct client_libcurl {
	typeof(&curl_global_init) global_init;
	typeof(&curl_easy_init) init;
	CURLcode (*setopt)(CURL *, CURLoption, ...);
	typeof(&curl_easy_perform) perform;
	CURLcode (*getinfo)(CURL *, CURLINFO, ...);
	typeof(&curl_version_info) version_info;
	typeof(&curl_easy_strerror) strerror;
	typeof(&curl_easy_reset) reset;
	typeof(&curl_easy_cleanup) cleanup;
	typeof(&curl_getdate) getdate;
	typeof(&curl_url) url;
	typeof(&curl_url_set) url_set;
	typeof(&curl_url_get) url_get;
	typeof(&curl_url_cleanup) url_cleanup;
	typeof(&curl_free) free;
	typeof(&curl_slist_append) append;
	typeof(&curl_slist_free_all) free_all;
	typeof(&curl_multi_init) multi_init;
	CURLMcode (*multi_setopt)(CURLM *, CURLMoption, ...);
	typeof(&curl_multi_add_handle) multi_add;
	typeof(&curl_multi_remove_handle) multi_remove;
	typeof(&curl_multi_assign) multi_assign;
	typeof(&curl_multi_socket_action) multi_act;
	typeof(&curl_multi_info_read) multi_info;
	typeof(&curl_multi_cleanup) multi_cleanup;
};

/*
 * False after logging why.  The library stays loaded, because OpenSSL calls functions of it when the process ends.  So
 * only the first call of a process is slow.  Any thread may call this.
 */
bool client_libcurl_load(struct client_libcurl *lib);
/* What every request needs: HTTP/1.1 or HTTPS alone, and no signals.  cacert: NULL for the system's authorities. */
void client_libcurl_prepare(const struct client_libcurl *lib, CURL *easy, const char *url, const char *cacert);
/* A list for CURLOPT_HTTPHEADER, to be freed with free_all.  It also keeps libcurl from waiting for a 100. */
struct curl_slist *client_libcurl_headers(const struct client_libcurl *lib, const struct httpmsg_header *v, size_t n);
/* As lib->perform and lib->cleanup, but a closed connection raises no SIGPIPE. */
CURLcode client_libcurl_perform(const struct client_libcurl *lib, CURL *easy);
void client_libcurl_cleanup(const struct client_libcurl *lib, CURL *easy);
bool client_libcurl_blames_certificate(CURLcode code);

#endif
