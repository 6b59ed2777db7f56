/* net over tls: whom a process believes, what both sides say when they do not, and garbage. */
#include "net/net.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <sys/socket.h>

#include "net_world.h"
#include "tls/tls.h"

static const uint8_t other_cluster[16] = { 9 };
static const char *const both[] = { "node/3/there", "router" };

/* A world whose two processes have certificates of their own, and whose log can be read. */
struct trust {
	struct world *w;
	char here[80], there[80], log[80];
	struct buf ca, key;
	int terminal;                                    /* what standard error was */
};

static void trust_init(struct trust *t)
{
	*t = (struct trust){ 0 };
	t->w = world_new();
	snprintf(t->here, sizeof t->here, "%s/here", t->w->dir);
	snprintf(t->there, sizeof t->there, "%s/there", t->w->dir);
	snprintf(t->log, sizeof t->log, "%s/log", t->w->dir);
	assert(mkdir(t->here, 0700) == 0 && mkdir(t->there, 0700) == 0);
	snprintf(t->w->addr, sizeof t->w->addr, "tls:%s:7000", own_host());
	put_certificates(t->here, here_id.cluster, own_host(), both, 2, &t->ca, &t->key);
	put_certificates(t->there, here_id.cluster, own_host(), both, 2, &t->ca, &t->key);
	t->terminal = dup(2);
	assert(freopen(t->log, "we", stderr) != NULL);
}

static void connect_world(struct trust *t, enum net_role expected)
{
	struct world *w = t->w;

	net_free(w->here);
	net_free(w->there);
	w->here_id.tls = t->here;
	w->there_id.tls = t->there;
	w->here = net_new(&w->loop, &w->here_id);
	w->there = net_new(&w->loop, &w->there_id);
	w->server = net_listen(w->there, w->addr, on_request, w);
	CHECK(w->server != NULL);
	w->peer = net_dial(w->here, w->addr, on_up, w);
	CHECK(w->peer != NULL);
	net_expect(w->peer, expected);
}

static bool has_said(const struct trust *t, const char *text)
{
	struct buf log = { 0 };
	bool found;

	CHECK_INT(file_read(t->log, &log), 0);
	buf_u8(&log, 0);
	found = strstr((const char *)log.p, text) != NULL;
	buf_fini(&log);
	return found;
}

static void trust_fini(struct trust *t)
{
	dup2(t->terminal, 2);
	close(t->terminal);
	world_free(t->w);
	buf_fini(&t->ca);
	buf_fini(&t->key);
}

/* Both sides name the cause; the connection never comes up. */
static void expect_refusal(struct trust *t, enum net_role expected, const char *dialled, const char *listening)
{
	connect_world(t, expected);
	WAIT(t->w, has_said(t, dialled) && has_said(t, listening));
	CHECK(t->w->ups == 0 && t->w->got == 0);
	CHECK(t->w->there->bad + t->w->there->refused >= 1);
	trust_fini(t);
}

TEST(a_node_is_known_by_its_certificate)
{
	struct trust t;

	trust_init(&t);
	t.w->here_id = (struct net_identity){ { 1, 2, 3 }, NET_NODE, 12, "node-there", NULL, NULL };
	connect_world(&t, NET_NODE);
	WAIT(t.w, t.w->ups == 1);
	CHECK(ask(t.w, 1, 5000));
	WAIT(t.w, t.w->ended == 1);
	CHECK(t.w->got_number == 3 && t.w->got_incarnation == 12);
	trust_fini(&t);
}

TEST(a_certificate_of_another_cluster_is_refused)
{
	struct buf ca = { 0 }, key = { 0 };
	struct trust t;

	trust_init(&t);
	put_certificates(t.here, other_cluster, own_host(), both, 2, &ca, &key);
	/* It knows the right authority, so that the listening side is the one that refuses. */
	char path[100];
	snprintf(path, sizeof path, "%s/ca.pem", t.here);
	CHECK_INT(file_replace(path, buf_view(&t.ca), 0), 0);
	expect_refusal(&t, NET_NODE, "rejects this host's certificate, which belongs to another cluster",
	               "its certificate belongs to another cluster");
	buf_fini(&ca);
	buf_fini(&key);
}

TEST(a_server_of_another_cluster_is_refused)
{
	struct buf ca = { 0 }, key = { 0 };
	struct trust t;

	trust_init(&t);
	put_certificates(t.there, other_cluster, own_host(), both, 2, &ca, &key);
	expect_refusal(&t, NET_NODE, "cannot connect: its certificate belongs to another cluster",
	               "rejects this host's certificate, which belongs to another cluster");
	buf_fini(&ca);
	buf_fini(&key);
}

/* One authority for two clusters is a mistake that only the names in the certificates show. */
TEST(a_certificate_of_the_same_authority_for_another_cluster_is_refused)
{
	struct buf pem = { 0 }, why = { 0 }, ca = { 0 }, key = { 0 };
	const char *host = own_host();

	cert_authority(here_id.cluster, 10, &ca, &key);
	CHECK(!cert_issue(buf_view(&ca), buf_view(&key), other_cluster, &(struct cert_host){ &host, 1, both, 2, BYTES_NONE }, 5, &pem, &why));
	CHECK(bytes_is(buf_view(&why), "this is another cluster's authority") && pem.n == 0);
	buf_fini(&why);
	buf_fini(&ca);
	buf_fini(&key);
}

static void put_expired(struct trust *t, const char *dir)
{
	struct buf pem = { 0 }, why = { 0 };
	const char *host = own_host();
	char path[100];

	CHECK(cert_issue(buf_view(&t->ca), buf_view(&t->key), here_id.cluster, &(struct cert_host){ &host, 1, both, 2, BYTES_NONE }, 0, &pem, &why));
	snprintf(path, sizeof path, "%s/host.pem", dir);
	CHECK_INT(file_replace(path, buf_view(&pem), 0), 0);
	buf_fini(&pem);
}

TEST(an_expired_certificate_is_refused)
{
	struct trust t;

	trust_init(&t);
	put_expired(&t, t.here);
	expect_refusal(&t, NET_NODE, "rejects this host's certificate, which has expired", "its certificate expired at 20");
	trust_init(&t);
	put_expired(&t, t.there);
	expect_refusal(&t, NET_NODE, "cannot connect: its certificate expired at 20", "rejects this host's certificate, which has expired");
}

TEST(a_certificate_of_the_wrong_role_is_refused)
{
	static const char *const router[] = { "router" }, *const other[] = { "node/2/elsewhere" };
	struct trust t;

	trust_init(&t);
	put_certificates(t.here, here_id.cluster, own_host(), other, 1, &t.ca, &t.key);
	expect_refusal(&t, NET_NODE, "refused: the certificate is not for a router", "refused here at 127.");
	trust_init(&t);
	put_certificates(t.there, here_id.cluster, own_host(), router, 1, &t.ca, &t.key);
	expect_refusal(&t, NET_NODE, "cannot connect: the certificate is not for a node of this name",
	               "it refuses this process: the certificate is not for a node of this name");
	trust_init(&t);
	put_certificates(t.there, here_id.cluster, own_host(), other, 1, &t.ca, &t.key);
	expect_refusal(&t, NET_NODE, "cannot connect: the certificate is not for a node of this name", "it refuses this process");
}

TEST(a_certificate_of_another_host_is_refused)
{
	struct trust t;

	trust_init(&t);
	put_certificates(t.there, here_id.cluster, "b.example", both, 2, &t.ca, &t.key);
	expect_refusal(&t, NET_NODE, "cannot connect: its certificate is for another host",
	               "it rejects this host's certificate, which is for another host");
}

TEST(a_renewed_certificate_counts_from_the_next_connection_on)
{
	static const char *const router[] = { "router" };
	struct trust t;

	trust_init(&t);
	put_certificates(t.there, here_id.cluster, own_host(), router, 1, &t.ca, &t.key);
	connect_world(&t, NET_NODE);
	WAIT(t.w, has_said(&t, "cannot connect: the certificate is not for a node"));
	put_certificates(t.there, here_id.cluster, own_host(), both, 2, &t.ca, &t.key);
	WAIT(t.w, t.w->ups == 1);
	CHECK(has_said(&t, "loaded a new certificate"));
	trust_fini(&t);
}

TEST(without_certificates_tls_is_refused)
{
	struct trust t;
	char path[100];

	trust_init(&t);
	snprintf(path, sizeof path, "%s/host.pem", t.here);
	CHECK_INT(unlink(path), 0);
	net_free(t.w->here);
	t.w->here_id.tls = t.here;
	t.w->here = net_new(&t.w->loop, &t.w->here_id);
	CHECK(net_dial(t.w->here, t.w->addr, NULL, NULL) == NULL);
	CHECK(has_said(&t, "here/host.pem: No such file or directory; create it with `ddb cert host`"));
	trust_fini(&t);
}

/* --- strangers */

static int raw_connect(void)
{
	struct sockaddr_in in = { .sin_family = AF_INET, .sin_port = htons(7000) };
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	assert(inet_pton(AF_INET, own_host(), &in.sin_addr) == 1 && connect(fd, (struct sockaddr *)&in, sizeof in) == 0);
	return fd;
}

TEST(garbage_is_dropped_and_counted)
{
	const struct bytes garbage[] = { BYTES_LIT("GET / HTTP/1.1\r\nHost: here\r\n\r\n"), BYTES_LIT("\x16\x02\x01\x01\x05hello") };
	struct trust t;

	trust_init(&t);
	connect_world(&t, NET_NODE);
	WAIT(t.w, t.w->ups == 1);
	for (size_t i = 0; i < sizeof garbage / sizeof *garbage; i++) {
		int fd = raw_connect();

		CHECK_INT(send(fd, garbage[i].p, garbage[i].n, MSG_NOSIGNAL), (long)garbage[i].n);
		WAIT(t.w, t.w->there->bad == i + 1 && t.w->there->conns.n == 1);
		close(fd);
	}
	CHECK(has_said(&t, "dropped a client at 127."));
	CHECK(ask(t.w, 1, 5000));
	WAIT(t.w, t.w->ended == 1);
	CHECK_INT(t.w->calls[1].outcome, NET_ANSWERED);
	trust_fini(&t);
}

/* Its first record says that more is to come. */
TEST(a_handshake_has_a_deadline)
{
	struct trust t;
	int fd;

	trust_init(&t);
	connect_world(&t, NET_NODE);
	WAIT(t.w, t.w->ups == 1);
	fd = raw_connect();
	CHECK_INT(send(fd, "\x16\x03\x01\x10\x01", 5, MSG_NOSIGNAL), 5);
	WAIT(t.w, t.w->there->bad == 1 && t.w->there->conns.n == 1);
	CHECK(has_said(&t, ": no greeting"));
	close(fd);
	trust_fini(&t);
}

/* The server holds requests back when 8 MiB of answers wait; what it had decrypted by then must not be forgotten. */
TEST(requests_that_were_held_back_are_answered)
{
	struct trust t;

	trust_init(&t);
	t.w->answer_bytes = 64 << 10;
	connect_world(&t, NET_NODE);
	WAIT(t.w, t.w->ups == 1);
	for (int i = 0; i < 1000; i++)
		CHECK(ask(t.w, i, PATIENCE_MS));
	WAIT(t.w, t.w->ended == 1000);
	for (int i = 0; i < 1000; i++)
		CHECK_INT(t.w->calls[i].outcome, NET_ANSWERED);
	trust_fini(&t);
}

CHECK_MAIN(
	X(a_node_is_known_by_its_certificate) X(a_certificate_of_another_cluster_is_refused)
	X(a_server_of_another_cluster_is_refused) X(a_certificate_of_the_same_authority_for_another_cluster_is_refused)
	X(an_expired_certificate_is_refused) X(a_certificate_of_the_wrong_role_is_refused)
	X(a_certificate_of_another_host_is_refused) X(a_renewed_certificate_counts_from_the_next_connection_on)
	X(without_certificates_tls_is_refused) X(garbage_is_dropped_and_counted)
	X(a_handshake_has_a_deadline)
	X(requests_that_were_held_back_are_answered))
