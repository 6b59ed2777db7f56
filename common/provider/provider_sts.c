#include "provider/provider_sts.h"

#include <stdlib.h>
#include <strings.h>

#include "aws/service_url.h"
#include "aws/sigv4.h"
#include "base/mem.h"
#include "base/text.h"
#include "provider/provider_http.h"
#include "provider/service_config.h"

/* ddb takes no web identity, so the token is never shown to a router. */
char *provider_sts_url(const struct provider_opts *o, bool web_identity)
{
	struct service_config c = { provider_profile(o), o->named_only };
	char *url;

	if (o->router_is_sts && !web_identity) {
		url = service_config_from(&c, SERVICE_STS, SERVICE_FROM_OWN_VARIABLE);
		if (url == NULL)
			url = service_config_from(&c, SERVICE_STS, SERVICE_FROM_SERVICES);
		return url != NULL ? url : mem_str(o->router);
	}
	url = service_config_url(&c, SERVICE_STS, o->router);
	return url != NULL ? url : service_host_url(SERVICE_STS, o->region, service_config_variant(&c));
}

static void put_field(struct buf *form, const char *name, const char *value)
{
	if (value == NULL)
		return;
	buf_fmt(form, "&%s=", name);
	sigv4_encode(form, bytes_str(value), false);
}

static enum provider_result send_signed(struct provider_http *h, const struct service_url *at, const char *region,
                                        const struct cred_key *key, const char *form, int64_t now_s)
{
	char date[SIGV4_DATE_BYTES], hash[SIGV4_HASH_BYTES];
	struct httpmsg_header headers[5] = {
		{ BYTES_LIT("Host"), bytes_str(at->authority) },
		{ BYTES_LIT("Content-Type"), BYTES_LIT("application/x-www-form-urlencoded") },
		{ BYTES_LIT("X-Amz-Date"), { (const uint8_t *)date, sizeof date - 1 } },
		{ BYTES_LIT("X-Amz-Security-Token"), key->token },
	};
	size_t n = key->token.n > 0 ? 4 : 3;
	struct sigv4_req sign = { BYTES_LIT("POST"), bytes_str(at->path), BYTES_NONE, headers, n, BYTES_NONE };
	struct sigv4 *sigv4 = sigv4_new();
	struct buf auth = { 0 };
	enum provider_result result;

	sigv4_date(now_s, date);
	sigv4_hash(bytes_str(form), hash);
	sign.body_hash = bytes_str(hash);
	sigv4_sign(sigv4, &sign, key, (struct sigv4_scope){ bytes_str(region), BYTES_LIT("sts") }, now_s, &auth);
	headers[n++] = (struct httpmsg_header){ BYTES_LIT("Authorization"), buf_view(&auth) };
	result = provider_http_send(h, (struct provider_http_request){ "POST", at->url, headers, n, form, !at->https });
	buf_fini(&auth);
	sigv4_free(sigv4);
	return result;
}

/* A refusal may be due to our clock.  Then the request is signed once more, by the server's. */
static enum provider_result send_in_time(struct provider_http *h, const struct service_url *at, const char *region,
                                         const struct cred_key *key, const char *form, uint64_t wall_us)
{
	int64_t now_s = (int64_t)(wall_us / 1000000);
	enum provider_result result;

	if (strcasecmp(at->host, "sts.amazonaws.com") == 0) /* the global endpoint */
		region = "us-east-1";
	result = send_signed(h, at, region, key, form, now_s);
	if (result == PROVIDER_REFUSED && h->date_s >= 0 && llabs(h->date_s - now_s) >= SIGV4_CLOCK_WRONG_S)
		result = send_signed(h, at, region, key, form, h->date_s);
	return result;
}

static enum provider_result call_sts(struct provider_http *h, const struct provider_opts *o,
                                     const struct provider_sts_role *role, const struct service_url *at,
                                     uint64_t wall_us)
{
	struct buf form = { 0 };
	enum provider_result result;

	buf_fmt(&form, "Action=AssumeRole%s&Version=2011-06-15", role->key == NULL ? "WithWebIdentity" : "");
	put_field(&form, "RoleArn", role->arn);
	put_field(&form, "RoleSessionName",
	          role->session != NULL ? role->session
	          : o->session != NULL  ? o->session
	                                : "ddb");
	put_field(&form, "DurationSeconds", role->duration_s);
	if (role->key != NULL)
		put_field(&form, "ExternalId", role->external_id);
	else
		put_field(&form, "WebIdentityToken", (const char *)h->token.p);
	buf_u8(&form, 0);
	if (role->key != NULL)
		result = send_in_time(h, at, o->region, role->key, (const char *)form.p, wall_us);
	else
		result = provider_http_send(h, (struct provider_http_request){ .method = "POST",
		                                                               .url = at->url,
		                                                               .form = (const char *)form.p });
	text_forget(&form);
	return result;
}

enum provider_result provider_sts_assume(const struct provider_opts *o, const struct provider_sts_role *role,
                                         uint64_t wall_us, struct provider_grant *out, char *error)
{
	char *url = provider_sts_url(o, role->key == NULL);
	struct service_url at = { 0 };
	struct provider_http h;
	enum provider_result result = provider_http_open(&h, role->key != NULL ? role->arn : "web-identity", o->cacert,
	                                                 error);

	if (result == PROVIDER_OK && !service_url_init(&at, url))
		result = provider_http_fail(&h, PROVIDER_REFUSED,
		                            "the endpoint of STS, \"%.200s\", is not of the form https://host", url);
	if (result == PROVIDER_OK && role->key == NULL)
		result = provider_http_read_token(&h, role->token_file);
	if (result == PROVIDER_OK)
		result = call_sts(&h, o, role, &at, wall_us);
	service_url_fini(&at);
	free(url);
	return provider_http_close(&h, result, PROVIDER_GRANT_STS, out);
}
