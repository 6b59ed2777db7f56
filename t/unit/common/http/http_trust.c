/* The HTTP server behind TLS, and before a signer that is not ours (curl). */
#include "http_fixture.h"

/* --- TLS ---------------------------------------------------------------------------------------------------------- */

/* A self-signed certificate for name, and its key; encrypted, unless password is NULL. */
static void certificate(const char *cert, const char *key, const char *name, char *password)
{
	EVP_PKEY *pkey = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
	X509 *x = X509_new();
	FILE *out;

	X509_gmtime_adj(X509_getm_notBefore(x), -60);
	X509_gmtime_adj(X509_getm_notAfter(x), 3600);
	X509_set_pubkey(x, pkey);
	X509_NAME_add_entry_by_txt(X509_get_subject_name(x), "CN", MBSTRING_ASC, (const unsigned char *)name, -1, -1,
	                           0);
	X509_set_issuer_name(x, X509_get_subject_name(x));
	CHECK(X509_sign(x, pkey, EVP_sha256()) > 0);
	out = fopen(cert, "w");
	CHECK(out != NULL && PEM_write_X509(out, x) == 1);
	fclose(out);
	out = fopen(key, "w");
	CHECK(out != NULL && PEM_write_PrivateKey(out, pkey, password != NULL ? EVP_aes_128_cbc() : NULL, NULL, 0, NULL, password) == 1);
	fclose(out);
	X509_free(x);
	EVP_PKEY_free(pkey);
}

static SSL *https_dial(SSL_CTX *ctx, int port)
{
	SSL *ssl = SSL_new(ctx);

	SSL_set_fd(ssl, dial(port));
	if (SSL_connect(ssl) != 1) {
		close(SSL_get_fd(ssl));
		SSL_free(ssl);
		return NULL;
	}
	return ssl;
}

static void https_hang_up(SSL *ssl)
{
	SSL_shutdown(ssl);
	close(SSL_get_fd(ssl));
	SSL_free(ssl);
}

/* Ask for n bytes and read head and body. */
static void https_ask(SSL *ssl, size_t n)
{
	char request[100], text[4096];
	size_t have = 0, want;
	int got;

	snprintf(request, sizeof request, "GET /big?%zu HTTP/1.1\r\nHost: a\r\n\r\n", n);
	CHECK(SSL_write(ssl, request, (int)strlen(request)) == (int)strlen(request));
	while (have < 4 || memcmp(text + have - 4, "\r\n\r\n", 4) != 0) {
		CHECK(SSL_read(ssl, text + have, 1) == 1);
		if (++have == sizeof text)
			return;
	}
	CHECK(memcmp(text, "HTTP/1.1 200 ", 13) == 0);
	for (want = n; want > 0; want -= (size_t)got)
		if ((got = SSL_read(ssl, text, (int)(want < sizeof text ? want : sizeof text))) <= 0)
			break;
	CHECK_INT(want, 0);
}

static void peer_name(SSL *ssl, char out[64])
{
	X509 *x = SSL_get1_peer_certificate(ssl);

	X509_NAME_get_text_by_NID(X509_get_subject_name(x), NID_commonName, out, 64);
	X509_free(x);
}

TEST(tls_behind_the_same_interface)
{
	char cert[] = "/tmp/ddb-http-cert-XXXXXX", key[] = "/tmp/ddb-http-key-XXXXXX", name[64];
	struct fixture f = { .options = { .tls_cert = cert, .tls_key = key, .head_ms = 300 } };
	SSL_CTX *ctx = SSL_CTX_new(TLS_client_method()), *old = SSL_CTX_new(TLS_client_method());
	static const unsigned char protocols[] = "\x02h2\x08http/1.1";
	const unsigned char *chosen;
	unsigned chosen_n;
	SSL *ssl;
	int fd;

	close(mkstemp(cert));
	close(mkstemp(key));
	certificate(cert, key, "first", NULL);
	SSL_CTX_set_alpn_protos(ctx, protocols, sizeof protocols - 1);
	SSL_CTX_set_min_proto_version(old, TLS1_VERSION);
	SSL_CTX_set_max_proto_version(old, TLS1_1_VERSION);
	SSL_CTX_set_cipher_list(old, "ALL:@SECLEVEL=0");
	setup(&f);
	ssl = https_dial(ctx, http_port(f.server));
	CHECK(ssl != NULL);
	SSL_get0_alpn_selected(ssl, &chosen, &chosen_n);
	CHECK(chosen_n == 8 && memcmp(chosen, "http/1.1", 8) == 0);
	peer_name(ssl, name);
	CHECK_STR(name, "first");
	for (int i = 0; i < 20; i++)
		https_ask(ssl, 10);
	https_ask(ssl, 5000000);
	https_ask(ssl, 0);
	CHECK(https_dial(old, http_port(f.server)) == NULL);
	/* Plain HTTP to a TLS port, and one who never shakes hands. */
	fd = dial(http_port(f.server));
	CHECK(puts_to(fd, GET_("/echo")));
	while (recv(fd, name, sizeof name, 0) > 0)
		;
	close(fd);
	fd = dial(http_port(f.server));
	CHECK(puts_to(fd, "\x16\x03\x01") && at_end(fd));
	close(fd);
	/* New files are taken on request; the old ones stay when the new ones are bad. */
	certificate(cert, key, "second", NULL);
	f.reload_rc = 1;
	order(&f, &f.reload);
	pthread_mutex_lock(&f.lock);
	while (f.reload_rc == 1)
		pthread_cond_wait(&f.changed, &f.lock);
	pthread_mutex_unlock(&f.lock);
	CHECK_INT(f.reload_rc, 0);
	https_ask(ssl, 10);
	https_hang_up(ssl);
	ssl = https_dial(ctx, http_port(f.server));
	peer_name(ssl, name);
	CHECK_STR(name, "second");
	https_hang_up(ssl);
	teardown(&f);
	SSL_CTX_free(ctx);
	SSL_CTX_free(old);
	unlink(cert);
	unlink(key);
}

/* A client that has asked says that it sends no more, and waits for its answers. */
TEST(half_of_a_connection_may_be_closed)
{
	char cert[] = "/tmp/ddb-http-cert-XXXXXX", key[] = "/tmp/ddb-http-key-XXXXXX", text[4096];
	struct fixture f = { .options = { .tls_cert = cert, .tls_key = key } };
	static const int versions[] = { TLS1_2_VERSION, TLS1_3_VERSION };

	close(mkstemp(cert));
	close(mkstemp(key));
	certificate(cert, key, "half", NULL);
	setup(&f);
	for (size_t i = 0; i < sizeof versions / sizeof *versions; i++) {
		static const char ask[] = POST("/later", "5") "hello" POST("/later", "5") "world";
		SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
		size_t n = 0;
		SSL *ssl;
		int got;

		SSL_CTX_set_max_proto_version(ctx, versions[i]);
		ssl = https_dial(ctx, http_port(f.server));
		CHECK(SSL_write(ssl, ask, sizeof ask - 1) == sizeof ask - 1);
		CHECK_INT(SSL_shutdown(ssl), 0);
		while ((got = SSL_read(ssl, text + n, (int)(sizeof text - 1 - n))) > 0)
			n += (size_t)got;
		text[n] = '\0';
		CHECK(strstr(text, "hello") != NULL && strstr(text, "world") != NULL);
		CHECK_INT(SSL_get_error(ssl, got), SSL_ERROR_ZERO_RETURN);       /* and the server said that this is all */
		close(SSL_get_fd(ssl));
		SSL_free(ssl);
		SSL_CTX_free(ctx);
	}
	teardown(&f);
	unlink(cert);
	unlink(key);
}

static void write_line(const char *path, const char *line)
{
	FILE *out = fopen(path, "w");

	CHECK(out != NULL && fputs(line, out) >= 0 && fclose(out) == 0);
}

TEST(an_encrypted_key_wants_its_password_in_a_file)
{
	char cert[] = "/tmp/ddb-http-cert-XXXXXX", key[] = "/tmp/ddb-http-key-XXXXXX", password[] = "/tmp/ddb-http-word-XXXXXX";
	char right[] = "correct horse";
	struct tls_ctx *c;

	close(mkstemp(cert));
	close(mkstemp(key));
	close(mkstemp(password));
	certificate(cert, key, "secret", right);
	CHECK(tls_ctx_new(cert, key, NULL) == NULL);
	CHECK(tls_ctx_new(cert, key, password) == NULL);         /* empty */
	CHECK(tls_ctx_new(cert, key, "/nonexistent") == NULL);
	write_line(password, "wrong\n");
	CHECK(tls_ctx_new(cert, key, password) == NULL);
	write_line(password, "correct horse\r\nmore\n");
	c = tls_ctx_new(cert, key, password);
	CHECK(c != NULL);
	CHECK_INT(tls_ctx_reload(c), 0);
	write_line(password, "wrong\n");
	CHECK_INT(tls_ctx_reload(c), -1);
	tls_ctx_free(c);
	certificate(cert, key, "plain", NULL);
	c = tls_ctx_new(cert, key, password);                    /* nobody asks for it */
	CHECK(c != NULL);
	tls_ctx_free(c);
	unlink(cert);
	unlink(key);
	unlink(password);
}

/* --- an independent signer ---------------------------------------------------------------------------------------- */

TEST(curl_signs_what_we_verify)
{
	static const struct {
		const char *options, *want;
	} cases[] = {
		{ "--user AKIACURL:s3cr3t/+ -d '{}'", "200" },
		{ "--user AKIACURL:s3cr3t/+ --data-binary @/dev/null -H 'Content-Type: application/json'", "200" },
		{ "--user ASIACURL:s3cr3t/+ -H 'X-Amz-Security-Token: abc//def==' -d ''", "200" },
		{ "--user AKIACURL:wrong -d '{}'", "400" },
		{ "--user AKIANOBODY:s3cr3t/+ -d '{}'", "400" },
	};
	char path[] = "/tmp/ddb-http-keys-XXXXXX", error[CRED_ERROR_MAX] = "";
	struct fixture f = { 0 };
	FILE *out;

	if (system("curl --version >/dev/null 2>&1") != 0) {
		printf("# no curl: skipped\n");
		return;
	}
	close(mkstemp(path));
	out = fopen(path, "w");
	fputs("[default]\naws_access_key_id = AKIACURL\naws_secret_access_key = s3cr3t/+\n"
	      "[brief]\naws_access_key_id = ASIACURL\naws_secret_access_key = s3cr3t/+\naws_session_token = abc//def==\n", out);
	fclose(out);
	f.sigv4 = sigv4_new();
	f.keys = cred_open(path, true, error);
	CHECK_STR(error, "");
	setup(&f);
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		char cmd[512], got[16] = "";
		FILE *curl;

		snprintf(cmd, sizeof cmd,
		         "curl -s -m 10 -o /dev/null -w '%%{http_code}' --aws-sigv4 aws:amz:us-east-1:dynamodb "
		         "-H 'X-Amz-Target: DynamoDB_20120810.ListTables' %s http://127.0.0.1:%d/",
		         cases[i].options, http_port(f.server));
		curl = popen(cmd, "r");
		CHECK(curl != NULL && fgets(got, sizeof got, curl) != NULL && pclose(curl) == 0);
		CHECK_STR(got, cases[i].want);
	}
	teardown(&f);
	sigv4_free(f.sigv4);
	cred_free(f.keys);
	unlink(path);
}

CHECK_MAIN(X(tls_behind_the_same_interface) X(half_of_a_connection_may_be_closed)
           X(an_encrypted_key_wants_its_password_in_a_file) X(curl_signs_what_we_verify))
