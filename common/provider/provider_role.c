#include "provider/provider_role.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/mem.h"
#include "provider/provider_http.h"

#define ECS_AGENT "169.254.170.2"
#define METADATA_SERVICE "http://169.254.169.254"
#define ROLES "/latest/meta-data/iam/security-credentials/"

/* value NULL: without the header. */
static enum provider_result ask(struct provider_http *a, const char *method, const char *url, const char *name,
                                const char *value)
{
	struct httpmsg_header header = { bytes_str(name), value != NULL ? bytes_str(value) : BYTES_NONE };

	return provider_http_send(a, (struct provider_http_request){ method, url, &header, value != NULL, NULL, true });
}

/* --- container */

bool provider_role_is_agent(const char *url)
{
	static const char *const hosts[] = { "localhost", "[::1]", ECS_AGENT, "169.254.170.23", "[fd00:ec2::23]" };
	char *scheme = NULL, *host = NULL;
	struct in_addr v4;
	struct client_libcurl lib;
	bool is = false;
	CURLU *u;

	if (!client_libcurl_load(&lib))
		return false;
	u = lib.url();
	if (u != NULL && lib.url_set(u, CURLUPART_URL, url, 0) == CURLUE_OK &&
	    lib.url_get(u, CURLUPART_SCHEME, &scheme, 0) == CURLUE_OK &&
	    lib.url_get(u, CURLUPART_HOST, &host, 0) == CURLUE_OK) {
		is = inet_pton(AF_INET, host, &v4) == 1 && ntohl(v4.s_addr) >> 24 == 127;
		for (size_t i = 0; i < ARRAY_LEN(hosts); i++)
			is |= strcasecmp(host, hosts[i]) == 0;
		is = strcmp(scheme, "https") == 0 || (is && strcmp(scheme, "http") == 0);
	}
	lib.free(scheme);
	lib.free(host);
	lib.url_cleanup(u);
	return is;
}

static enum provider_result read_containers_token(struct provider_http *a)
{
	const char *path = profile_env("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"),
		   *token = profile_env("AWS_CONTAINER_AUTHORIZATION_TOKEN");

	if (path != NULL)
		return provider_http_read_token(a, path);
	if (token == NULL)
		return PROVIDER_OK;
	buf_str(&a->token, token);
	return provider_http_make_line(&a->token)
	               ? PROVIDER_OK
	               : provider_http_fail(a, PROVIDER_REFUSED,
	                                    "AWS_CONTAINER_AUTHORIZATION_TOKEN: the token must be one line of text");
}

static enum provider_result container(struct provider_http *a)
{
	const char *relative = profile_env("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"),
		   *full = profile_env("AWS_CONTAINER_CREDENTIALS_FULL_URI");
	enum provider_result result = PROVIDER_REFUSED;
	char *url;

	if (relative == NULL && full == NULL)
		return provider_http_fail(
			a, result,
			"neither AWS_CONTAINER_CREDENTIALS_RELATIVE_URI nor AWS_CONTAINER_CREDENTIALS_FULL_URI is set");
	url = relative != NULL ? mem_fmt("http://" ECS_AGENT "%s", relative) : mem_str(full);
	if (!provider_role_is_agent(url))
		provider_http_fail(a, result,
		                   "%.200s: the URL must begin with https://, or name a loopback address or the agent "
		                   "of ECS or EKS",
		                   url);
	else if (read_containers_token(a) == PROVIDER_OK)
		result = ask(a, "GET", url, "Authorization", (const char *)a->token.p);
	free(url);
	return result;
}

/* --- instance */

static enum provider_result call_metadata(struct provider_http *a, struct bytes service, const char *path)
{
	char *url = mem_fmt("%.*s%s", BYTES_ARG(service), path);
	enum provider_result result = a->token.n == 0 ? ask(a, "PUT", url, "X-aws-ec2-metadata-token-ttl-seconds", "60")
	                                              : ask(a, "GET", url, "X-aws-ec2-metadata-token",
	                                                    (const char *)a->token.p);

	free(url);
	return result;
}

/* Three requests: a session token, the name of the instance's role, and the role's credentials. */
static enum provider_result fetch_instance_role(struct provider_http *a, struct bytes service)
{
	enum provider_result result = call_metadata(a, service, "/latest/api/token");
	struct buf path = { 0 };

	if (result != PROVIDER_OK)
		return result;
	buf_bytes(&a->token, buf_view(&a->answer));
	if (!provider_http_make_line(&a->token))
		return provider_http_fail(a, PROVIDER_UNAVAILABLE, "the metadata service gave no token");
	result = call_metadata(a, service, ROLES);
	if (result != PROVIDER_OK)
		return result;
	if (!provider_http_make_line(&a->answer))
		return provider_http_fail(a, PROVIDER_REFUSED,
		                          "the metadata service names no role; attach one to the instance");
	buf_fmt(&path, ROLES "%s", (const char *)a->answer.p);
	buf_u8(&path, 0);
	result = call_metadata(a, service, (const char *)path.p);
	buf_fini(&path);
	return result;
}

static enum provider_result instance(struct provider_http *a, const char *profile)
{
	const char *disabled = profile_env("AWS_EC2_METADATA_DISABLED");
	enum provider_result result;
	struct bytes service;
	char *given;

	if (disabled != NULL && strcasecmp(disabled, "true") == 0)
		return provider_http_fail(
			a, PROVIDER_REFUSED,
			"AWS_EC2_METADATA_DISABLED is true, as `ddb env` sets it; unset it where this program or "
			"`ddb up` is started");
	given = profile_env_or("AWS_EC2_METADATA_SERVICE_ENDPOINT", profile, "ec2_metadata_service_endpoint");
	service = bytes_str(given != NULL ? given : METADATA_SERVICE);
	service.n -= service.n > 0 && service.p[service.n - 1] == '/';
	result = fetch_instance_role(a, service);
	free(given);
	return result;
}

enum provider_result provider_role_fetch(const char *kind, const char *profile, const char *cacert,
                                         struct provider_grant *out, char *error)
{
	struct provider_http a;
	enum provider_result result = provider_http_open(&a, kind, cacert, error);

	if (result == PROVIDER_OK && strcmp(kind, "container") == 0)
		result = container(&a);
	else if (result == PROVIDER_OK && strcmp(kind, "instance") == 0)
		result = instance(&a, profile);
	else if (result == PROVIDER_OK)
		result = provider_http_fail(&a, PROVIDER_REFUSED,
		                            "the role must be web-identity, container or instance");
	return provider_http_close(&a, result, PROVIDER_GRANT_METADATA, out);
}
