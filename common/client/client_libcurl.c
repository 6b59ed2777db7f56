#include "client/client_libcurl.h"

#include <dlfcn.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/log.h"
#include "base/mem.h"
#include "os/privilege.h"

#define LIBRARY "libcurl.so.4"
#define CACERT_BYTES_MAX (4u << 20)
#define VERSION_MIN CURL_VERSION_BITS(7, 76, 0)

static bool find_functions(struct client_libcurl *lib)
{
	const struct {
		const char *name;
		void *to;
	} names[] = {
		{ "curl_global_init", &lib->global_init },
		{ "curl_easy_init", &lib->init },
		{ "curl_easy_setopt", &lib->setopt },
		{ "curl_easy_perform", &lib->perform },
		{ "curl_easy_getinfo", &lib->getinfo },
		{ "curl_version_info", &lib->version_info },
		{ "curl_easy_strerror", &lib->strerror },
		{ "curl_easy_cleanup", &lib->cleanup },
		{ "curl_slist_append", &lib->append },
		{ "curl_slist_free_all", &lib->free_all },
		{ "curl_multi_init", &lib->multi_init },
		{ "curl_multi_setopt", &lib->multi_setopt },
		{ "curl_multi_add_handle", &lib->multi_add },
		{ "curl_multi_remove_handle", &lib->multi_remove },
		{ "curl_multi_assign", &lib->multi_assign },
		{ "curl_multi_socket_action", &lib->multi_act },
		{ "curl_multi_info_read", &lib->multi_info },
		{ "curl_multi_cleanup", &lib->multi_cleanup },
		{ "curl_easy_reset", &lib->reset },
		{ "curl_getdate", &lib->getdate },
		{ "curl_url", &lib->url },
		{ "curl_url_set", &lib->url_set },
		{ "curl_url_get", &lib->url_get },
		{ "curl_url_cleanup", &lib->url_cleanup },
		{ "curl_free", &lib->free },
	};
	void *library = dlopen(LIBRARY, RTLD_NOW | RTLD_LOCAL);

	if (library == NULL)
		return false;
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		void *p = dlsym(library, names[i].name);

		if (p == NULL)
			return false;
		memcpy(names[i].to, &p, sizeof p);
	}
	return true;
}

/* Before libcurl 7.84, two threads must not be in curl_global_init at once. */
static const curl_version_info_data *set_up(const struct client_libcurl *lib)
{
	static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
	const curl_version_info_data *found;

	pthread_mutex_lock(&mutex);
	found = lib->global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK ? lib->version_info(CURLVERSION_NOW) : NULL;
	pthread_mutex_unlock(&mutex);
	return found;
}

bool client_libcurl_load(struct client_libcurl *lib)
{
	const curl_version_info_data *found;

	if (!find_functions(lib)) {
		log_err("%s.  " CLIENT_LIBCURL_ADVICE, dlerror());
		return false;
	}
	found = set_up(lib);
	if (found == NULL) {
		log_err("cannot initialize libcurl");
		return false;
	}
	if (found->version_num < VERSION_MIN) {
		log_err("this is libcurl %s.  " CLIENT_LIBCURL_ADVICE, found->version);
		return false;
	}
	return true;
}

/* libcurl opens the file when it connects.  Root acts as the owner of a home then, so its own file is read now. */
static void lend_cacert(const struct client_libcurl *lib, CURL *easy, const char *path)
{
#if LIBCURL_VERSION_NUM >= CURL_VERSION_BITS(7, 77, 0)
	struct buf pem = { .max = CACERT_BYTES_MAX };

	if (privilege_is_callers(path) && access(path, R_OK) != 0 && privilege_read(path, &pem) == 0) {
		lib->setopt(easy, CURLOPT_CAINFO, NULL);
		lib->setopt(easy, CURLOPT_CAINFO_BLOB, &(struct curl_blob){ pem.p, pem.n, CURL_BLOB_COPY });
	}
	buf_fini(&pem);
#else
	(void)lib, (void)easy, (void)path;
#endif
}

void client_libcurl_prepare(const struct client_libcurl *lib, CURL *easy, const char *url, const char *cacert)
{
	lib->setopt(easy, CURLOPT_URL, url);
	lib->setopt(easy, CURLOPT_PROTOCOLS, (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS));
	lib->setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
	lib->setopt(easy, CURLOPT_NOSIGNAL, 1L);
	if (cacert != NULL)
		lib->setopt(easy, CURLOPT_CAINFO, cacert);
	lend_cacert(lib, easy, cacert);
}

struct curl_slist *client_libcurl_headers(const struct client_libcurl *lib, const struct httpmsg_header *v, size_t n)
{
	struct curl_slist *list = lib->append(NULL, "Expect:");

	for (size_t i = 0; i < n; i++) {
		char *line = mem_fmt("%.*s: %.*s", BYTES_ARG(v[i].name), BYTES_ARG(v[i].value));

		list = lib->append(list, line);
		free(line);
	}
	return list;
}

/*
 * An older libcurl lets OpenSSL write to the socket, which raises SIGPIPE if the server has closed the connection.  The
 * process must not ignore that signal: see base/out.h.
 */
static sigset_t hold_sigpipe(void)
{
	sigset_t only, before;

	sigemptyset(&only);
	sigaddset(&only, SIGPIPE);
	pthread_sigmask(SIG_BLOCK, &only, &before);
	return before;
}

static void drop_sigpipe(const sigset_t *before)
{
	sigset_t only;

	sigemptyset(&only);
	sigaddset(&only, SIGPIPE);
	sigtimedwait(&only, NULL, &(struct timespec){ 0 });
	pthread_sigmask(SIG_SETMASK, before, NULL);
}

CURLcode client_libcurl_perform(const struct client_libcurl *lib, CURL *easy)
{
	sigset_t signals = hold_sigpipe();
	CURLcode code = lib->perform(easy);

	drop_sigpipe(&signals);
	return code;
}

void client_libcurl_cleanup(const struct client_libcurl *lib, CURL *easy)
{
	sigset_t signals = hold_sigpipe();

	lib->cleanup(easy);
	drop_sigpipe(&signals);
}

bool client_libcurl_blames_certificate(CURLcode code)
{
	return code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE ||
	       code == CURLE_SSL_CERTPROBLEM;
}
