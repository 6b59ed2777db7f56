#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/text.h"
#include "hosts/enrol.h"
#include "join/join_link.h"
#include "join/join_list.h"
#include "net/net_addr.h"
#include "proto/result.h"
#include "tls/cert.h"

#define ANSWER_MS 30000
#define REACH_MS 2000   /* for a host of a token to answer at all */
#define ADMIT_MS 60000  /* for a cluster that answers, or one that a shared secret waits for */
#define EXPLAIN_MS 5000 /* how often a wait is explained */
#define TEXT_BYTES_MAX 500

/* What one host has done, from the least telling to the most.  Only an answer with a proof is known to be genuine. */
enum outcome { UNREACHED, UNPROVEN, BUSY, ENDED };

struct attempt {
	struct enrol *e;
	struct tls_ctx *tls;
	enum outcome outcome; /* the most telling of this round */
	struct buf why;       /* of all hosts with that outcome */
	int code;             /* if it is UNPROVEN or ENDED */
	struct buf admitted;  /* the first msg_admitted of this round that admits this host; secret */
	size_t vacant;        /* hosts of this round that have proven to have no cluster; this one counts */
};

struct wait enrol_ask_wait(struct enrol *e, uint64_t usual_ms)
{
	uint64_t limit_ms = e->up.wait_ms != 0 ? e->up.wait_ms : e->foreground ? WAIT_FOREVER : usual_ms;
	struct wait w = wait_begin(limit_ms, WAIT_PACE(100, 1000));

	w.signals = &e->signals;
	return w;
}

static void note(struct attempt *a, const struct endpoint *host, enum outcome outcome, int code, struct bytes why)
{
	char *at = endpoint_text(host->host, host->port);

	if (outcome > a->outcome)
		buf_clear(&a->why);
	if (outcome >= a->outcome) {
		a->outcome = outcome;
		a->code = code;
		why.n = why.n < TEXT_BYTES_MAX ? why.n : TEXT_BYTES_MAX;
		if (a->why.n == 0 || outcome == UNREACHED)
			buf_fmt(&a->why, "%s%s: %.*s", a->why.n > 0 ? "; " : "", at, BYTES_ARG(why));
	}
	free(at);
}

/* The reason has been logged. */
static void end(struct attempt *a, int code)
{
	a->outcome = ENDED;
	a->code = code;
	buf_clear(&a->why);
}

static bool is_pinned(const struct join_token *t, struct bytes authority)
{
	uint8_t hash[CERT_HASH_BYTES];

	return !t->pinned || (cert_hash(authority, hash) && memcmp(hash, t->pin, sizeof t->pin) == 0);
}

static int code_of(unsigned result)
{
	switch (result) {
	case RESULT_ACCESS_DENIED:
	case RESULT_NO_GROUP:
		return DDB_EXIT_REFUSED;
	case RESULT_IN_USE:
	case RESULT_LIMIT:
		return DDB_EXIT_NEGATIVE;
	case RESULT_INVALID:
	case RESULT_NOT_SUPPORTED:
		return DDB_EXIT_USAGE;
	default:
		return DDB_EXIT_UNAVAILABLE;
	}
}

static void judge(struct attempt *a, const struct endpoint *host, const struct join_token_ends *ends,
                  const struct msg_admitted *m)
{
	const struct join_token *t = &a->e->token;
	bool proven = join_token_is_proven(t, ends, m->proof);
	int code = code_of(m->result);

	if (a->admitted.n > 0 && !(proven && m->result == RESULT_ACCESS_DENIED))
		return;
	if (m->result == RESULT_NO_GROUP && proven)
		a->vacant++;
	else if ((m->authority.n > 0 || m->result == RESULT_OK) && !is_pinned(t, m->authority))
		note(a, host, UNPROVEN, DDB_EXIT_REFUSED, BYTES_LIT("the token is for a different cluster"));
	else if (m->result == RESULT_OK && !proven)
		note(a, host, UNPROVEN, DDB_EXIT_REFUSED, BYTES_LIT("it cannot prove that it knows the token"));
	else if (m->result == RESULT_OK)
		msg_put_admitted(&a->admitted, m, MSG_VERSION);
	else
		note(a, host, code == DDB_EXIT_UNAVAILABLE ? BUSY : proven ? ENDED : UNPROVEN, code, m->text);
}

static bool send_request(struct join_link *l, struct bytes admit, bool encrypts)
{
	struct buf wrapped = { 0 };
	bool sent;

	if (!encrypts)
		return join_link_send(l, MSG_admit, admit, ANSWER_MS);
	msg_put_admit_encrypting(&wrapped, &(struct msg_admit_encrypting){ admit }, MSG_VERSION);
	sent = join_link_send(l, MSG_admit_encrypting, buf_view(&wrapped), ANSWER_MS);
	buf_fini(&wrapped);
	return sent;
}

static void exchange(struct attempt *a, struct join_link *l, const struct endpoint *host, const struct endpoint *self)
{
	const struct enrol *e = a->e;
	char *addr = join_list_addr(self, JOIN_LIST_NODE);
	uint8_t signature[JOIN_TOKEN_SIGNATURE_BYTES];
	struct join_token_ends ends;
	struct buf request = { 0 };
	struct msg_admitted m;
	struct bytes body;
	unsigned type;

	memcpy(ends.server, l->peer, sizeof ends.server);
	memcpy(ends.client, e->key, sizeof ends.client);
	join_token_sign(&e->token, &ends, signature);
	msg_put_admit(&request,
	              &(struct msg_admit){ .level = FORMAT_LEVEL_LAST,
	                                   .token = bytes_str(e->token.id),
	                                   .signature = { signature, sizeof signature },
	                                   .name = bytes_str(e->name != NULL ? e->name : ""),
	                                   .zone = bytes_str(e->zone),
	                                   .addr = bytes_str(addr) },
	              MSG_VERSION);
	if (!send_request(l, buf_view(&request), e->up.encryption.source.keys.n > 0) ||
	    !join_link_receive(l, JOIN_LINK_ANSWER_BYTES_MAX, ANSWER_MS, &type, &body))
		note(a, host, BUSY, 0, bytes_str(l->why));
	else if (type != MSG_admitted || !msg_get_admitted(body, &m, MSG_VERSION))
		note(a, host, UNPROVEN, DDB_EXIT_USAGE,
		     BYTES_LIT("its response comes from a different version of ddb"));
	else
		judge(a, host, &ends, &m);
	buf_fini(&request);
	free(addr);
}

static int check_given(const struct endpoint *given, const struct endpoint *routed)
{
	if (!enrol_home_is_loopback(given) || endpoint_is_loopback(routed->host))
		return 0;
	log_err("--addr %s: here that is a loopback address, which other machines cannot reach; try %s", given->host,
	        routed->host);
	return DDB_EXIT_USAGE;
}

/* Without --addr, this host's address is the one from which it reaches the cluster. */
static void ask_host(struct attempt *a, const struct endpoint *host)
{
	const struct endpoint *given = &a->e->addr;
	struct endpoint routed = { .port = JOIN_LIST_PORT };
	struct join_link l;
	int code;

	if (!join_link_dial(&l, a->tls, host) || !join_link_own_address(&l, routed.host))
		note(a, host, UNREACHED, 0, bytes_str(l.why));
	else if ((code = given->port == 0 ? enrol_home_await_addr(a->e, &routed, true) : check_given(given, &routed)) !=
	         0)
		end(a, code);
	else
		exchange(a, &l, host, given->port == 0 ? &routed : given);
	join_link_close(&l);
}

static bool is_self(const struct enrol *e, const struct endpoint *host)
{
	struct sockaddr_storage own, its;
	const char *why;
	socklen_t n = e->addr.port == host->port ? join_link_resolve(&e->addr, &own, &why) : 0;

	return n > 0 && join_link_resolve(host, &its, &why) == n && memcmp(&own, &its, n) == 0;
}

/*
 * A removed host can prove that it knows an earlier token.  So an admission counts only if no other host proves that
 * the token is no longer valid.  To the cluster the further requests are repetitions, which change nothing.
 */
static void ask_all(struct attempt *a)
{
	const struct join_token_addrs *hosts = &a->e->token.addrs;
	struct msg_admitted m;

	a->outcome = UNREACHED;
	a->vacant = 0;
	buf_clear(&a->why);
	for (size_t i = 0; i < hosts->n && a->outcome != ENDED && !signals_asked(&a->e->signals); i++)
		if (is_self(a->e, &hosts->v[i]))
			a->vacant++;
		else
			ask_host(a, &hosts->v[i]);
	if (a->vacant == hosts->n)
		buf_str(&a->why, "none of them is in a cluster");
	if (a->outcome != ENDED && !signals_asked(&a->e->signals) && a->admitted.n > 0 &&
	    msg_get_admitted(buf_view(&a->admitted), &m, MSG_VERSION))
		end(a, enrol_home_enter(a->e, &m));
	text_forget(&a->admitted);
}

static int ask_until_over(struct attempt *a)
{
	struct enrol *e = a->e;
	struct wait admit = enrol_ask_wait(e, ADMIT_MS),
		    reach = enrol_ask_wait(e, e->token.pinned ? REACH_MS : ADMIT_MS);
	uint64_t explain_at = clock_ms() + EXPLAIN_MS;
	bool answered = false;

	do {
		ask_all(a);
		if (a->outcome == ENDED || a->outcome == UNPROVEN) {
			if (a->why.n > 0)
				log_err("%.*s", BYTES_ARG(a->why));
			return a->code;
		}
		if (e->is_init && a->vacant == e->token.addrs.n)
			return ENROL_ASK_NOBODY;
		answered |= a->outcome == BUSY;
		if (clock_ms() >= explain_at) {
			log_info("waiting for the other hosts: %.*s", BYTES_ARG(a->why));
			explain_at = clock_ms() + EXPLAIN_MS;
		}
	} while (wait_more(answered ? &admit : &reach));
	if (signals_asked(&e->signals))
		return DDB_EXIT_INCOMPLETE;
	if (answered)
		log_err("not admitted: %.*s; it is safe to repeat the command", BYTES_ARG(a->why));
	else if (e->is_init)
		log_err("%.*s; a new cluster starts only when `ddb join` waits on all other hosts named in --via; run "
		        "`ddb join` on each of them",
		        BYTES_ARG(a->why));
	else
		log_err("no host of the cluster can be reached: %.*s; check that ddb runs there and that the port is "
		        "open, or name another host with --via",
		        BYTES_ARG(a->why));
	return DDB_EXIT_UNAVAILABLE;
}

/* --- while there is no cluster */

static void say_vacant(const struct attempt *a, int fd)
{
	const struct join_token *t = &a->e->token;
	const struct bytes verifier = { t->verifier, sizeof t->verifier };
	struct msg_admitted m = { RESULT_NO_GROUP, .text = BYTES_LIT("it waits to join with another secret") };
	uint8_t proof[JOIN_TOKEN_PROOF_BYTES];
	struct join_token_ends ends;
	struct buf answer = { 0 };
	struct msg_admit request;
	struct join_link l;
	struct bytes body;
	unsigned type;

	if (join_link_accept(&l, a->tls, fd) &&
	    join_link_receive(&l, JOIN_LINK_REQUEST_BYTES_MAX, JOIN_LINK_OPEN_MS, &type, &body) &&
	    join_link_get_admit(type, body, &request)) {
		memcpy(ends.server, a->e->key, sizeof ends.server);
		memcpy(ends.client, l.peer, sizeof ends.client);
		join_token_prove(verifier, &ends, proof);
		if (join_token_is_signed(verifier, &ends, request.signature))
			m.proof = (struct bytes){ proof, sizeof proof };
		msg_put_admitted(&answer, &m, MSG_VERSION);
		join_link_send(&l, MSG_admitted, buf_view(&answer), JOIN_LINK_OPEN_MS);
	}
	join_link_close(&l);
	buf_fini(&answer);
}

/*
 * Hosts that do not answer may have the cluster's data, so `ddb init --via` starts a new one only when all others have
 * said that they wait for it.  A child process says so here.  Returns its pid, or -1.
 */
static pid_t start_saying_vacant(const struct attempt *a)
{
	char *text = join_list_addr(&a->e->addr, JOIN_LIST_HOSTD);
	struct pollfd listener = { .fd = -1, .events = POLLIN };
	struct net_addr addr;
	struct stat file;
	pid_t pid;

	if (net_addr_init(&addr, text) == 0)
		listener.fd = net_addr_listen(&addr, &file);
	net_addr_fini(&addr);
	free(text);
	if (listener.fd < 0)
		return -1;
	pid = up_child_fork();
	while (pid == 0) {
		int fd = poll(&listener, 1, -1) > 0 ? accept4(listener.fd, NULL, NULL, SOCK_NONBLOCK) : -1;

		if (fd >= 0)
			say_vacant(a, fd);
	}
	close(listener.fd);
	return pid;
}

int enrol_ask(struct enrol *e)
{
	struct attempt a = { .e = e, .tls = join_link_ctx(e->home) };
	pid_t child = -1;
	int code;

	if (a.tls == NULL)
		return DDB_EXIT_IO;
	if (!e->is_init && !e->token.pinned && e->addr.port != 0)
		child = start_saying_vacant(&a);
	code = ask_until_over(&a);
	if (child > 0 && kill(child, SIGKILL) == 0)
		waitpid(child, NULL, 0);
	tls_ctx_free(a.tls);
	buf_fini(&a.why);
	return code;
}
