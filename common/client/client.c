#include "client/client.h"

#include <assert.h>
#include <libdeflate.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "aws/service_host.h"
#include "aws/sigv4.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "client/client_curl.h"
#include "client/client_error.h"
#include "client/client_find.h"
#include "client/client_http.h"
#include "home/home.h"
#include "home/home_nearby.h"

#define ATTEMPT_MS_MAX 15000 /* a router gives up after 10 s */
#define REFUSED_MS_MAX 3000  /* how long to retry while the connection is refused */
#define PAUSE_MS 50          /* the longest pause before the second attempt; doubled each time */
#define PAUSE_MS_MAX 5000
#define HEADERS 7
#define TARGET_MAX 256

struct connection { /* at most one of them is not NULL */
	struct client_http *http;
	struct client_curl *curl;
};

struct client {
	struct client_place place;
	struct connection to[CLIENT_FIND_SERVICES]; /* beside place.at */
	enum service service;                       /* whose endpoint the last call went to */
	uint64_t timeout_ms;
	int64_t ahead_s; /* the server's clock, of ours */
	bool once;       /* no second attempt */
	bool eventual;
	struct bytes owner_id, owner_region;
	bool is_first; /* it was not opened beside another, so it gives the warnings */
	struct sigv4 *sigv4;
	struct client_http_answer raw;
	struct buf auth;
};

static bool prepare(struct connection *to, const struct service_url *at, const char *cacert)
{
	if (at->url == NULL)
		return true;
	if (at->https)
		to->curl = client_curl_new(at->url, cacert);
	else
		to->http = client_http_new(at->host, at->port);
	return to->curl != NULL || to->http != NULL;
}

int client_open(const struct client_opts *o, struct client **out)
{
	return client_open_beside(NULL, o, out);
}

int client_open_beside(const struct client *first, const struct client_opts *o, struct client **out)
{
	struct client *c = mem_new(sizeof *c);
	int code = first != NULL ? client_find_beside(&first->place, o->endpoint, &c->place)
	                         : client_find(o, &c->place);

	for (size_t i = 0; code == 0 && i < ARRAY_LEN(c->to); i++)
		if (!prepare(&c->to[i], &c->place.at[i], c->place.cacert))
			code = DDB_EXIT_IO;
	if (code != 0)
		goto bad;
	c->timeout_ms = o->timeout_ms;
	c->is_first = first == NULL;
	c->sigv4 = sigv4_new();
	buf_init(&c->raw.body, CLIENT_HTTP_ANSWER_MAX);
	*out = c;
	return 0;
bad:
	client_close(c);
	*out = NULL;
	return code;
}

void client_close(struct client *c)
{
	if (c == NULL)
		return;
	for (size_t i = 0; i < ARRAY_LEN(c->to); i++) {
		client_http_free(c->to[i].http);
		client_curl_free(c->to[i].curl);
	}
	sigv4_free(c->sigv4);
	buf_fini(&c->raw.body);
	buf_fini(&c->auth);
	client_find_fini(&c->place);
	free(c);
}

const char *client_endpoint(const struct client *c)
{
	return c->place.at[SERVICE_DYNAMODB].url;
}

const char *client_region(const struct client *c)
{
	return c->place.region;
}

bool client_is_by_default(const struct client *c)
{
	return c->place.by_default;
}

const char *client_home(const struct client *c)
{
	return c->place.home;
}

const struct cred_key *client_key(const struct client *c)
{
	return cred_first(c->place.cred);
}

bool client_is_aws(const struct client *c)
{
	return service_host_is_aws(c->place.at[SERVICE_DYNAMODB].host);
}

const struct client_place *client_place(const struct client *c)
{
	return &c->place;
}

void client_once(struct client *c)
{
	c->once = true;
}

void client_set_timeout(struct client *c, uint64_t ms)
{
	c->timeout_ms = ms;
}

void client_set_eventual(struct client *c, bool on)
{
	c->eventual = on;
}

void client_set_owner(struct client *c, struct bytes key_id, struct bytes region)
{
	c->owner_id = key_id;
	c->owner_region = region;
}

void client_answer_fini(struct client_answer *a)
{
	buf_fini(&a->body);
	*a = (struct client_answer){ 0 };
}

/* --- one attempt */

static uint64_t server_us(const struct client *c)
{
	return (uint64_t)((int64_t)clock_wall_us() + c->ahead_s * 1000000);
}

static enum client_http_end attempt(struct client *c, const char *target, struct bytes body, uint64_t deadline_ms,
                                    bool *tls)
{
	struct cred_key key = *cred_first(c->place.cred);
	const struct service_url *at = &c->place.at[c->service];
	const struct connection *to = &c->to[c->service];
	int64_t now_s = (int64_t)(server_us(c) / 1000000);
	struct service_protocol protocol = service_host_protocol(target);
	struct sigv4_scope scope = { bytes_str(c->place.region), bytes_str(protocol.signing_name) };
	char date[SIGV4_DATE_BYTES], hash[SIGV4_HASH_BYTES];
	struct httpmsg_header headers[HEADERS] = {
		{ BYTES_LIT("Host"), bytes_str(at->authority) },
		{ BYTES_LIT("Content-Type"), bytes_str(protocol.content_type) },
		{ BYTES_LIT("X-Amz-Date"), { (const uint8_t *)date, sizeof date - 1 } },
		{ BYTES_LIT("X-Amz-Target"), bytes_str(target) },
	};
	size_t n = 4;
	struct client_http_request r = { "POST", at->path, headers, 0, body, deadline_ms };
	struct sigv4_req sign = { BYTES_LIT("POST"), bytes_str(at->path), BYTES_NONE, headers, 0, BYTES_NONE };

	if (c->owner_id.n > 0) {
		key = (struct cred_key){ .id = c->owner_id, .secret = key.secret };
		scope.region = c->owner_region;
	}
	sigv4_date(now_s, date);
	sigv4_hash(body, hash);
	if (key.token.n > 0)
		headers[n++] = (struct httpmsg_header){ BYTES_LIT("X-Amz-Security-Token"), key.token };
	sign.headers_n = n;
	sign.body_hash = bytes_str(hash);
	buf_clear(&c->auth);
	sigv4_sign(c->sigv4, &sign, &key, scope, now_s, &c->auth);
	headers[n++] = (struct httpmsg_header){ BYTES_LIT("Authorization"), buf_view(&c->auth) };
	if (c->eventual) /* not signed, so a proxy may drop it */
		headers[n++] = (struct httpmsg_header){ BYTES_LIT("X-Ddb-Describe"), BYTES_LIT("eventual") };
	r.headers_n = n;
	*tls = false;
	return to->curl != NULL ? client_curl_do(to->curl, &r, &c->raw, tls) : client_http_do(to->http, &r, &c->raw);
}

static void copy_text(char *to, size_t size, struct bytes from)
{
	size_t n = from.n < size ? from.n : size - 1;

	if (n > 0)
		memcpy(to, from.p, n);
	to[n] = '\0';
}

/* Set *a from the outcome of one attempt. */
static void fill_answer(struct client *c, enum client_http_end end, bool tls, struct client_answer *a)
{
	struct buf keep = a->body;
	uint32_t crc = libdeflate_crc32(0, c->raw.body.p, c->raw.body.n);

	a->type[0] = a->message[0] = '\0';
	a->refused_tls = tls;
	a->connected = end != CLIENT_HTTP_UNSENT;
	a->unknown = end == CLIENT_HTTP_LOST;
	a->status = end == CLIENT_HTTP_ANSWERED ? c->raw.status : 0;
	if (end == CLIENT_HTTP_ANSWERED && c->raw.has_crc && c->raw.crc != crc) {
		a->status = 0;
		a->unknown = true;
		copy_text(a->message, sizeof a->message, BYTES_LIT("the response was damaged in transit"));
		return;
	}
	if (end != CLIENT_HTTP_ANSWERED) {
		copy_text(a->message, sizeof a->message, bytes_str(c->raw.why));
		return;
	}
	a->body = c->raw.body; /* swapped: each keeps its memory */
	c->raw.body = keep;
	c->raw.body.max = CLIENT_HTTP_ANSWER_MAX;
	if (a->status != 200)
		client_error_read_answer(&c->raw, a);
	a->unknown = a->status >= 500 && strcmp(a->type, "ServiceUnavailable") != 0;
}

/* --- refused signatures.  The server has carried out nothing, so another attempt is safe after client_once, too. */

struct remedies {
	bool clock, key;  /* tried in this call */
	bool key_is_late; /* the source of a new key is unavailable for now */
};

int64_t client_server_ahead_s(const struct client *c)
{
	return c->raw.date_s > 0 ? c->raw.date_s - (int64_t)(clock_wall_us() / 1000000) : 0;
}

static bool correct_clock(struct client *c)
{
	int64_t ahead_s = client_server_ahead_s(c);

	if (c->raw.date_s < 0 || llabs(ahead_s - c->ahead_s) < SIGV4_CLOCK_WRONG_S)
		return false;
	if (c->is_first && llabs(ahead_s) >= SIGV4_CLOCK_WRONG_S)
		log_warn("the clock of this machine is %lld s %s that of %s; requests are now signed with the server's "
		         "time",
		         llabs(ahead_s), ahead_s > 0 ? "behind" : "ahead of", c->place.at[c->service].url);
	c->ahead_s = ahead_s;
	return true;
}

static void renew_key_if_due(struct client *c)
{
	char why[CRED_ERROR_MAX];
	bool changed;

	provider_update(c->place.provider, server_us(c), &c->place.cred, false, &changed, why);
}

/* True: the next attempt will be signed otherwise.  If there is no new key, the refusal gets the reason. */
static bool try_remedy(struct client *c, struct remedies *tried, struct client_answer *a)
{
	size_t n = strlen(a->message);
	char why[CRED_ERROR_MAX];
	enum provider_result result;

	tried->key_is_late = false;
	if (!client_error_blames_key(a))
		return false;
	if (!tried->clock && correct_clock(c)) {
		tried->clock = true;
		return true;
	}
	if (tried->key)
		return false;
	result = provider_update(c->place.provider, server_us(c), &c->place.cred, true, &tried->key, why);
	if (result != PROVIDER_OK && !tried->key) {
		snprintf(a->message + n, sizeof a->message - n, "; there is no new key: %s", why);
		tried->key_is_late = result == PROVIDER_UNAVAILABLE;
	}
	return tried->key;
}

/* --- retries */

bool client_throttled(const struct client_answer *a)
{
	return client_error_is_throttling(a);
}

static bool may_retry(const struct client *c, const struct client_answer *a, bool key_is_late)
{
	if (c->once || a->refused_tls)
		return false;
	return client_throttled(a) ||
	       (a->attempts < CLIENT_ATTEMPTS_MAX && (a->status == 0 || a->status >= 500 || key_is_late));
}

/*
 * The home of the stopped cluster that should answer at this endpoint, or NULL; to be freed.  After `ddb env`, DDB_HOME
 * names it.
 */
static char *stopped_home(const struct client *c)
{
	char *home = NULL;
	pid_t pid;

	if (c->place.home != NULL)
		home = mem_str(c->place.home);
	else if (home_named(NULL) != NULL && strcmp(c->place.at[c->service].host, "127.0.0.1") == 0)
		home = home_path(NULL);
	if (home != NULL && !home_running(home, &pid) && home_exists(home))
		return home;
	free(home);
	return NULL;
}

/* The connection is refused.  Is it useless to retry? */
static bool is_hopeless(const struct client *c, uint64_t waited_ms)
{
	char *home = stopped_home(c);
	bool stopped = home != NULL;

	free(home);
	return stopped || waited_ms > REFUSED_MS_MAX;
}

static bool is_read(const char *target)
{
	static const char *const verbs[] = { "BatchGet", "Describe", "Get",    "List",
		                             "Query",    "Scan",     "Search", "TransactGet" };
	const char *dot = strrchr(target, '.'), *op = dot != NULL ? dot + 1 : target;

	for (size_t i = 0; i < ARRAY_LEN(verbs); i++)
		if (strncmp(op, verbs[i], strlen(verbs[i])) == 0)
			return true;
	return false;
}

/* The timeout may cut the last attempt short.  That must not hide the reason that the server gave before. */
static void keep_reason(struct client_answer *a, struct bytes reason)
{
	size_t n = strlen(a->message);

	if (a->status == 0 && reason.n > 0)
		snprintf(a->message + n, sizeof a->message - n, "; an earlier attempt got %.*s", BYTES_ARG(reason));
}

static void voice_doubt(struct client *c, const struct client_answer *a)
{
	if (c->place.doubt == NULL || !client_error_blames_key(a))
		return;
	log_warn("%s", c->place.doubt);
	free(c->place.doubt);
	c->place.doubt = NULL;
}

int client_call(struct client *c, const char *op, struct bytes body, struct client_answer *a)
{
	char target[TARGET_MAX];
	struct buf reason = { 0 };
	struct remedies tried = { 0 };
	enum service service;
	uint64_t start, end;

	renew_key_if_due(c);
	start = clock_ms();
	end = start + c->timeout_ms;
	snprintf(target, sizeof target, "%s%s", strchr(op, '.') != NULL ? "" : "DynamoDB_20120810.", op);
	service = service_host_of_target(target);
	c->service = c->place.at[service].url != NULL ? service : SERVICE_DYNAMODB;
	a->of_streams = service == SERVICE_STREAMS;
	a->repeated = false;
	for (a->attempts = 1;; a->attempts++) {
		uint64_t now = clock_ms(), began = now, wait;
		bool tls;
		enum client_http_end how = attempt(c, target, body,
		                                   end < now + ATTEMPT_MS_MAX ? end : now + ATTEMPT_MS_MAX, &tls);

		fill_answer(c, how, tls, a);
		a->unknown = (a->unknown && !is_read(op)) || (a->repeated && a->status != 200);
		if (try_remedy(c, &tried, a)) {
			end += clock_ms() - began;
			continue;
		}
		if (a->status == 200 || !may_retry(c, a, tried.key_is_late))
			break;
		now = clock_ms();
		if (c->raw.refused && a->status == 0 && is_hopeless(c, now - start))
			break;
		wait = wait_jitter(wait_backoff(PAUSE_MS, PAUSE_MS_MAX, a->attempts - 1));
		/* An attempt that the timeout cuts short would leave it unknown whether a write has happened. */
		if (now + wait + (a->status != 0 ? now - began : 0) >= end)
			break;
		log_debug("%s: attempt %u: %s %s; again in %u ms", op, a->attempts, a->type, a->message,
		          (unsigned)wait);
		if (a->status != 0) {
			buf_clear(&reason);
			client_error_join(&reason, a->type, a->message);
		}
		wait_sleep_ms(wait);
		a->repeated = a->unknown;
	}
	keep_reason(a, buf_view(&reason));
	voice_doubt(c, a);
	buf_fini(&reason);
	return a->status;
}

/* A repeated write may be rejected with one of these errors because its first attempt was carried out. */
static bool may_have_met_itself(const struct client_answer *a)
{
	static const char *const types[] = { "ConditionalCheckFailedException", "DuplicateItemException",
		                             "TableAlreadyExistsException", "TableInUseException",
		                             "ValidationException" };

	for (size_t i = 0; a->repeated && i < ARRAY_LEN(types); i++)
		if (strcmp(a->type, types[i]) == 0)
			return true;
	return false;
}

int client_exit(const struct client_answer *a)
{
	static const struct {
		const char *type;
		int code;
	} types[] = {
		{ "AccessDeniedException", DDB_EXIT_REFUSED },
		{ "BackupInUseException", DDB_EXIT_NEGATIVE },
		{ "BackupNotFoundException", DDB_EXIT_NEGATIVE },
		{ "ConditionalCheckFailedException", DDB_EXIT_NEGATIVE },
		{ "ContinuousBackupsUnavailableException", DDB_EXIT_UNAVAILABLE },
		{ "DuplicateItemException", DDB_EXIT_NEGATIVE },
		{ "IncompleteSignatureException", DDB_EXIT_REFUSED },
		{ "LimitExceededException", DDB_EXIT_UNAVAILABLE },
		{ "MissingAuthenticationTokenException", DDB_EXIT_REFUSED },
		{ "PolicyNotFoundException", DDB_EXIT_NEGATIVE },
		{ "ResourceInUseException", DDB_EXIT_NEGATIVE },
		{ "ResourceNotFoundException", DDB_EXIT_NEGATIVE },
		{ "TableAlreadyExistsException", DDB_EXIT_NEGATIVE },
		{ "TableInUseException", DDB_EXIT_NEGATIVE },
		{ "TableNotFoundException", DDB_EXIT_NEGATIVE },
		{ "TransactionCanceledException", DDB_EXIT_NEGATIVE },
		{ "TransactionConflictException", DDB_EXIT_UNAVAILABLE },
	};

	if (a->status == 200)
		return DDB_EXIT_DONE;
	if (a->refused_tls || a->status == 401 || a->status == 403 || client_error_blames_key(a))
		return DDB_EXIT_REFUSED;
	if (a->status == 0 || a->status >= 500 || client_throttled(a) || may_have_met_itself(a))
		return DDB_EXIT_UNAVAILABLE;
	for (size_t i = 0; i < ARRAY_LEN(types); i++)
		if (strcmp(a->type, types[i].type) == 0)
			return types[i].code;
	return DDB_EXIT_USAGE;
}

int client_fail(const struct client *c, const struct client_answer *a)
{
	char *home = a->status == 0 && c->raw.refused ? stopped_home(c) : NULL;
	struct buf text = { 0 };

	client_error_join(&text, a->status == 0 ? c->place.at[c->service].url : a->type, a->message);
	if (home == NULL || c->place.home == NULL)
		log_err("%.*s%s", BYTES_ARG(text), a->unknown ? " (a write may have happened)" : "");
	if (home != NULL)
		home_say_away(home);
	else if (c->place.by_default && c->place.home == NULL && (a->status == 0 || client_error_blames_key(a)))
		home_nearby_mention(NULL); /* the made-up key of an application has gone to another server */
	buf_fini(&text);
	free(home);
	return client_exit(a);
}
