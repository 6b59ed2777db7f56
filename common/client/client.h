/*
 * client: requests to a DynamoDB endpoint, for every command that needs data.
 *
 *	struct client_opts o = CLIENT_OPTS_INIT;
 *	const struct opt opts[] = { CLIENT_OPTS(o), ..., OPT_END };
 *	...
 *	code = client_open(&o, &client);
 *	if (code != 0)
 *		return code;
 *	if (client_call(client, "GetItem", buf_view(&body), &answer) != 200)
 *		code = client_fail(client, &answer);
 *	client_answer_fini(&answer);
 *	client_close(client);
 *
 * client_find.h says how endpoint, region and access key are found.  A key is renewed before a call when that is due,
 * and once in a call whose key is refused.  Streams and vector search may have endpoints of their own: client_call
 * chooses by the operation.
 *
 * A client sends one request at a time, on one persistent connection to each endpoint.  For https it loads libcurl at
 * run time.  For http it needs neither libcurl nor a TLS context (OpenSSL is always linked, and signs the requests), so
 * it opens in about three milliseconds.
 * Does not: know what is in the bodies.
 */
#ifndef COMMON_CLIENT_CLIENT_H
#define COMMON_CLIENT_CLIENT_H

#include <stdint.h>

#include "aws/cred.h"
#include "aws/service_url.h"
#include "base/bytes.h"
#include "base/opt.h"

#define CLIENT_TYPE_MAX 96
#define CLIENT_MESSAGE_MAX 2100 /* the API's own bound is 2 KB */
#define CLIENT_ATTEMPTS_MAX 10
#define CLIENT_URL_MAX SERVICE_URL_BYTES_MAX

struct client_opts {
	const char *home, *endpoint, *region, *profile;
	const char *cacert;  /* the authorities for https; NULL: AWS_CA_BUNDLE, the profile's, or the system's */
	uint64_t timeout_ms; /* of a call, retries included */
	/*
	 * For a process that talks to two servers.  Endpoint, region and profile come only from these options, the
	 * named home, or the section of the named profile ("default" if none is named); never from the environment or
	 * ~/.ddb.  If they name no server, it is AWS, and then a region is required.  A key in the environment is still
	 * used if neither a profile nor a home is named.
	 */
	bool named_only;
};

#define CLIENT_OPTS_INIT { .timeout_ms = 30000 }

/* clang-format off */
#define CLIENT_OPTS(o) CLIENT_OPTS_TIMEOUT(o, "time limit of each request, including retries (default: 30s)")
/* For a command whose --timeout has another meaning or default. */
#define CLIENT_OPTS_TIMEOUT(o, help) \
	OPT_LAST(0, "home", "DIR", "the cluster's home directory (default: $DDB_HOME or ~/.ddb)", &(o).home), \
	OPT_LAST(0, "endpoint", "URL", "send requests to this server", &(o).endpoint), \
	OPT_LAST(0, "region", "NAME", "region to sign requests for", &(o).region), \
	OPT_LAST(0, "profile", "NAME", "profile in ~/.aws that supplies the key, region and endpoint", &(o).profile), \
	OPT_MS(0, "timeout", "TIME", help, &(o).timeout_ms, 1, 86400000)
/* clang-format on */

struct client;

/* 0, or an exit code after logging why. */
int client_open(const struct client_opts *o, struct client **out);
/* The same with the options of `first`, which may be NULL.  The two share a provider, so it is asked once for both. */
int client_open_beside(const struct client *first, const struct client_opts *o, struct client **out);
void client_close(struct client *c); /* NULL is harmless */

const char *client_endpoint(const struct client *c); /* "http://127.0.0.1:8000" */
const char *client_region(const struct client *c);
const char *client_home(const struct client *c);                 /* in which the router was found, or NULL */
const struct cred_key *client_key(const struct client *c);       /* valid until the next call */
bool client_is_by_default(const struct client *c);               /* has the user named no server? */
bool client_is_aws(const struct client *c);                      /* is the server DynamoDB itself? */
const struct client_place *client_place(const struct client *c); /* all that client_find.h has found */

int64_t client_server_ahead_s(const struct client *c); /* its clock, of ours, just after a call; 0 if it has not said */

void client_once(struct client *c);                     /* disable retries */
void client_set_timeout(struct client *c, uint64_t ms); /* of the next calls */
/*
 * While this is on, a ddb router whose catalogue does not answer may describe a table from its routing map.  The
 * request says so in a header, which other servers ignore.
 */
void client_set_eventual(struct client *c, bool on);
/* For a server that checks no signatures: the next calls name this key and region.  Not copied; empty: c's own. */
void client_set_owner(struct client *c, struct bytes key_id, struct bytes region);

/* Start with a zeroed answer.  It may be reused for many calls, which reuses its memory. */
struct client_answer {
	int status;      /* of HTTP; 0: no answer */
	struct buf body; /* JSON, if status is 200 */
	/* otherwise: */
	char type[CLIENT_TYPE_MAX];       /* "ValidationException": __type without its namespace; or "" */
	char message[CLIENT_MESSAGE_MAX]; /* from the API, or what happened to the connection */
	bool unknown;                     /* a write may have been carried out */
	bool connected;                   /* the last attempt had a connection, so a server runs */
	bool refused_tls;                 /* the certificate is not trusted, or a proxy forbids the connection */
	bool of_streams;                  /* the operation is one of DynamoDB Streams */
	unsigned attempts;
	bool repeated; /* a write was sent again after an attempt that may have been carried out; also with 200 */
};

void client_answer_fini(struct client_answer *a);

/*
 * Send one signed request, and retry with exponential backoff and full jitter, within timeout_ms.  After 5xx or a lost
 * connection there are at most CLIENT_ATTEMPTS_MAX attempts.  A throttled request has as many as fit, because a table
 * with few capacity units may need 20 s for the next page.  If the server refuses the time of a signature, the
 * client goes by the server's clock from then on.  Redirects are not followed.
 *   op    "GetItem"; with a dot ("DynamoDBStreams_20120810.ListStreams") it is the whole X-Amz-Target
 *   body  JSON
 * Returns a->status.
 */
int client_call(struct client *c, const char *op, struct bytes body, struct client_answer *a);

bool client_throttled(const struct client_answer *a); /* refused for now: the same request may succeed later */
/* The exit code that fits this answer. */
int client_exit(const struct client_answer *a);
/* Log what went wrong, in one line, and return client_exit. */
int client_fail(const struct client *c, const struct client_answer *a);

#endif
