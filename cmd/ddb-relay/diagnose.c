#include "diagnose.h"

#include <string.h>

#include "client/client_error.h"
#include "proto/msg_compat.h"

/* The name comes from outside, and may have any length. */
static struct bytes shown(struct bytes region)
{
	return (struct bytes){ region.p, region.n < CLUSTER_NAME_MAX ? region.n : CLUSTER_NAME_MAX };
}

static enum result check_line(const char *self, struct bytes peer, const struct cluster_peer *line,
                              enum result if_unknown, struct buf *why)
{
	if (line == NULL) {
		buf_fmt(why, "region %.*s is not a peer of region %s; run `ddb region add %.*s URL` in %s",
		        BYTES_ARG(shown(peer)), self, BYTES_ARG(shown(peer)), self);
		return if_unknown;
	}
	if (line->cut) {
		buf_fmt(why, "region %s has cut its link to region %s; run `ddb region mend %s` in %s", self,
		        line->region, line->region, self);
		return RESULT_UNAVAILABLE;
	}
	return RESULT_OK;
}

enum result diagnose_callee(const char *self, struct bytes peer, const struct cluster_peer *line, struct buf *why)
{
	return check_line(self, peer, line, RESULT_INVALID, why);
}

enum result diagnose_caller(const char *self, struct bytes from, struct bytes to, const struct cluster_peer *line,
                            struct buf *why)
{
	if (bytes_is(to, self))
		return check_line(self, from, line, RESULT_NOT_PEER, why);
	buf_fmt(why,
	        "a call for region %.*s has reached region %s; correct the URL of that peer in the cluster file of "
	        "%.*s",
	        BYTES_ARG(shown(to)), self, BYTES_ARG(shown(from)));
	return RESULT_INVALID;
}

static enum result diagnose_silence(const char *self, const char *peer, const struct client_async_answer *a,
                                    struct buf *why)
{
	if (a->certificate)
		buf_fmt(why,
		        "the certificate of region %s is not trusted (%s); it must name the URL's host, and the option "
		        "cacert of that peer in the cluster file of %s must name its authority",
		        peer, a->why, self);
	else
		buf_fmt(why,
		        "region %s is unreachable (%s); check that it runs, and that the cluster file of %s has its "
		        "URL",
		        peer, a->why, self);
	return a->certificate ? RESULT_INTERNAL : RESULT_UNAVAILABLE; /* only the latter suggests that it is lost */
}

static enum result diagnose_error(const char *self, const char *peer, const char *key_id,
                                  const struct client_async_answer *a, struct buf *why)
{
	char type[CLIENT_TYPE_MAX], message[CLIENT_MESSAGE_MAX];

	client_error_read(a->status, a->body, type, message);
	if (strcmp(type, "UnknownOperationException") == 0) {
		buf_fmt(why, "the version of ddb in region %s (%s) is too old for global tables; upgrade that region",
		        peer, a->url);
		return RESULT_NOT_SUPPORTED;
	}
	if (client_error_says(bytes_str(message), CAUSE_WRONG_CLOCK)) {
		buf_fmt(why,
		        "the clocks of regions %s and %s are more than 15 minutes apart; synchronize them with NTP",
		        self, peer);
		return RESULT_ACCESS_DENIED;
	}
	if (client_error_says(bytes_str(message), CAUSE_WRONG_REGION)) {
		buf_fmt(why, "%s is not a router of region %s; correct the URL of that peer in the cluster file of %s",
		        a->url, peer, self);
		return RESULT_INVALID;
	}
	if (strcmp(type, "UnrecognizedClientException") == 0 || strcmp(type, "InvalidSignatureException") == 0) {
		buf_fmt(why,
		        "region %s refuses the access key %s of region %s; add that key to the file `credentials` of "
		        "%s, or give that peer the option profile in the cluster file of %s",
		        peer, key_id, self, peer, self);
		return RESULT_ACCESS_DENIED;
	}
	buf_fmt(why, "region %s (%s) has answered with an error: %s; check that URL, and the log of its router", peer,
	        a->url, message[0] != '\0' ? message : type);
	return a->status == 403 ? RESULT_ACCESS_DENIED : RESULT_UNAVAILABLE;
}

enum result diagnose_answer(const char *self, const char *peer, const char *key_id, const struct client_async_answer *a,
                            struct buf *why)
{
	struct msg_region_answer m;

	if (a->end != CLIENT_HTTP_ANSWERED)
		return diagnose_silence(self, peer, a, why);
	if (a->status != 200)
		return diagnose_error(self, peer, key_id, a, why);
	if (msg_get_region_answer(a->body, &m, MSG_COMPAT_REGIONS))
		return RESULT_OK;
	buf_fmt(why, "%s does not answer like ddb; correct the URL of the peer %s in the cluster file of %s", a->url,
	        peer, self);
	return RESULT_INVALID;
}

bool diagnose_is_unfit(const struct client_async_answer *a)
{
	struct msg_region_answer m;

	if (a->status != 200)
		return a->status >= 500;
	return !msg_get_region_answer(a->body, &m, MSG_COMPAT_REGIONS) || m.result == RESULT_UNAVAILABLE;
}
