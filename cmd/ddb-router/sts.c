#include "sts.h"

#include <string.h>

#include "api/api_req.h"

#define XMLNS " xmlns=\"https://sts.amazonaws.com/doc/2011-06-15/\""

/* The value of Action among the parameters "a=b&c=d", as it was sent; empty if there is none. */
static struct bytes find_action(struct bytes parameters)
{
	const struct bytes name = BYTES_LIT("Action=");

	while (parameters.n > 0) {
		const uint8_t *end = memchr(parameters.p, '&', parameters.n);
		struct bytes one = { parameters.p, end != NULL ? (size_t)(end - parameters.p) : parameters.n };
		size_t used = one.n + (end != NULL);

		if (bytes_starts(one, name))
			return (struct bytes){ one.p + name.n, one.n - name.n };
		parameters = (struct bytes){ parameters.p + used, parameters.n - used };
	}
	return BYTES_NONE;
}

/* text is printable ASCII. */
static void refuse(struct http_req *http, int status, const char *code, const char *text)
{
	struct buf out = { 0 };

	buf_fmt(&out, "<ErrorResponse" XMLNS "><Error><Type>Sender</Type><Code>%s</Code><Message>", code);
	for (; *text != '\0'; text++) {
		if (strchr("<>&", *text) != NULL)
			buf_fmt(&out, "&#%d;", *text);
		else
			buf_u8(&out, (uint8_t)*text);
	}
	buf_str(&out, "</Message></Error></ErrorResponse>\n");
	http_answer(http, status, "text/xml", buf_view(&out));
	buf_fini(&out);
}

void sts_answer(struct http_req *http, enum sigv4_result signature, const char *why)
{
	const struct httpmsg *m = http_msg(http);
	struct bytes action = find_action(m->body.n > 0 ? m->body : m->query);

	if (signature == SIGV4_UNKNOWN_KEY)
		refuse(http, 403, "InvalidClientTokenId", why);
	else if (signature == SIGV4_INCOMPLETE || signature == SIGV4_MISSING)
		refuse(http, 400, "IncompleteSignature", why);
	else if (signature != SIGV4_OK)
		refuse(http, 403, "SignatureDoesNotMatch", why);
	else if (action.n == 0)
		refuse(http, 400, "MissingAction", "The request has no parameter Action");
	else if (!bytes_is(action, "GetCallerIdentity"))
		refuse(http, 400, "InvalidAction", "GetCallerIdentity is the only action of STS that ddb has");
	else
		http_answer(http, 200, "text/xml",
		            BYTES_LIT("<GetCallerIdentityResponse" XMLNS "><GetCallerIdentityResult>"
		                      "<Arn>arn:aws:iam::" CLUSTER_ACCOUNT ":root</Arn>"
		                      "<UserId>" CLUSTER_ACCOUNT "</UserId>"
		                      "<Account>" CLUSTER_ACCOUNT "</Account>"
		                      "</GetCallerIdentityResult></GetCallerIdentityResponse>\n"));
}
