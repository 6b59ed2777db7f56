#include "tls/tls.h"

#include <assert.h>
#include <errno.h>
#include <openssl/bio.h>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "crypto/sealed_file.h"
#include "os/file_watch.h"

#define CIPHER_BYTES_MAX ((size_t)1 << 30) /* more than http.c ever buffers */
#define CHAIN_BYTES_MAX 16384              /* the largest certificate chain that an unauthenticated peer may send */
#define OWN_BYTES_MAX ((size_t)1 << 20)    /* of the file with this side's certificate and key */
#define RECORD_BYTES 16384
#define KEY_RECORDS_MAX (1u << 23) /* under one key; RFC 8446, 5.5 allows AES-GCM three times as many */
#define SOON_S (30 * 86400)        /* warn of a certificate that expires within this time */
#define MAKE_IT "; create it with `ddb cert host`; see ddb-cert(1)"

struct tls_ctx {
	SSL_CTX *ssl;
	char *cert, *key, *password; /* files; password may be NULL */
	char *authority;             /* file; NULL: a server for HTTPS */
	struct file_watch cert_watch, authority_watch;
};

struct tls {
	SSL *ssl;
	BIO *in, *out; /* owned by ssl */
	struct buf cipher;
	uint64_t records; /* the approximate number sent under the current key */
	char why[160];
	bool foreign;
};

static const char *reason(void)
{
	unsigned long e = ERR_peek_last_error();
	const char *text = e != 0 ? ERR_reason_error_string(e) : NULL;

	ERR_clear_error();
	return text != NULL ? text : "unknown error";
}

/* ALPN.  HTTP/2 is not supported, so a client that offers only that gets no protocol selected. */
static int choose_protocol(SSL *ssl, const unsigned char **out, unsigned char *out_n, const unsigned char *in,
                           unsigned in_n, void *arg)
{
	static const unsigned char ours[] = "\x08http/1.1";
	int rc = SSL_select_next_proto((unsigned char **)out, out_n, ours, sizeof ours - 1, in, in_n);

	(void)ssl;
	(void)arg;
	return rc == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_NOACK;
}

/* The password of an encrypted key. */
struct password {
	char text[PEM_BUFSIZE]; /* as long as OpenSSL takes them */
	size_t n;
	bool asked;
};

/* By default OpenSSL would prompt on the terminal, which a daemon may not have. */
static int on_password(char *out, int size, int writing, void *arg)
{
	struct password *p = arg;

	(void)writing;
	p->asked = true;
	if (p->n == 0 || p->n > (size_t)size)
		return -1;
	memcpy(out, p->text, p->n);
	return (int)p->n;
}

/* The first line of the file.  False after logging what is wrong. */
static bool read_password(const char *path, struct password *p)
{
	FILE *f = fopen(path, "re");
	bool ok = f != NULL && fgets(p->text, sizeof p->text, f) != NULL;

	if (f == NULL || ferror(f))
		log_err("%s: %m", path);
	else if (!ok)
		log_err("%s: the password file is empty", path);
	if (f != NULL)
		fclose(f);
	p->n = ok ? strcspn(p->text, "\r\n") : 0;
	return ok;
}

static bool load_key(SSL_CTX *ssl, const char *key, struct password *p)
{
	if (SSL_CTX_use_PrivateKey_file(ssl, key, SSL_FILETYPE_PEM) == 1 && SSL_CTX_check_private_key(ssl) == 1)
		return true;
	if (p->asked && p->n == 0)
		log_err("%s: the TLS key is encrypted: name a file with its password (--tls-password), or decrypt the "
		        "key (openssl pkey)",
		        key);
	else if (p->asked)
		log_err("%s: the password does not decrypt the TLS key", key);
	else
		log_err("%s: %s", key, reason());
	ERR_clear_error();
	return false;
}

static SSL_CTX *new_https(void)
{
	SSL_CTX *ssl = SSL_CTX_new(TLS_server_method());

	assert(ssl != NULL);
	SSL_CTX_set_min_proto_version(ssl, TLS1_2_VERSION);
	SSL_CTX_set_options(ssl, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_CIPHER_SERVER_PREFERENCE);
	SSL_CTX_set_mode(ssl, SSL_MODE_RELEASE_BUFFERS);
	SSL_CTX_set_alpn_select_cb(ssl, choose_protocol, NULL);
	return ssl;
}

static SSL_CTX *load_https(const char *cert, const char *key, const char *password)
{
	SSL_CTX *ssl = new_https();
	struct password p = { .n = 0 };
	bool ok;

	SSL_CTX_set_default_passwd_cb(ssl, on_password);
	SSL_CTX_set_default_passwd_cb_userdata(ssl, &p);
	ok = password == NULL || read_password(password, &p);
	if (ok && SSL_CTX_use_certificate_chain_file(ssl, cert) != 1) {
		log_err("%s: %s", cert, reason());
		ok = false;
	}
	ok = ok && load_key(ssl, key, &p);
	SSL_CTX_set_default_passwd_cb_userdata(ssl, NULL);
	OPENSSL_cleanse(&p, sizeof p);
	if (ok)
		return ssl;
	SSL_CTX_free(ssl);
	return NULL;
}

/* --- between processes -------------------------------------------------------------------------------------------- */

static void format_date(const ASN1_TIME *t, char *out, size_t n)
{
	struct tm tm;

	if (ASN1_TIME_to_tm(t, &tm) != 1 || strftime(out, n, "%Y-%m-%d %H:%M UTC", &tm) == 0)
		snprintf(out, n, "an unknown time");
}

/* OpenSSL calls this for each certificate of the chain.  Record the error in words, and leave the verdict unchanged. */
static int on_verdict(int ok, X509_STORE_CTX *s)
{
	SSL *ssl = X509_STORE_CTX_get_ex_data(s, SSL_get_ex_data_X509_STORE_CTX_idx());
	struct tls *t = SSL_get_app_data(ssl);
	const X509 *x = X509_STORE_CTX_get_current_cert(s);
	int error = X509_STORE_CTX_get_error(s);
	char date[40];

	if (ok)
		return ok;
	switch (error) {
	case X509_V_ERR_CERT_HAS_EXPIRED:
		format_date(X509_get0_notAfter(x), date, sizeof date);
		snprintf(t->why, sizeof t->why, "its certificate expired at %s", date);
		break;
	case X509_V_ERR_CERT_NOT_YET_VALID:
		format_date(X509_get0_notBefore(x), date, sizeof date);
		snprintf(t->why, sizeof t->why, "its certificate is not valid until %s; check both clocks", date);
		break;
	case X509_V_ERR_HOSTNAME_MISMATCH:
	case X509_V_ERR_IP_ADDRESS_MISMATCH:
		snprintf(t->why, sizeof t->why, "its certificate is for another host");
		break;
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
	case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
	case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
	case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
	case X509_V_ERR_CERT_SIGNATURE_FAILURE:
		t->foreign = true;
		snprintf(t->why, sizeof t->why,
		         "its certificate belongs to another cluster: this cluster's authority did not issue it");
		break;
	default:
		snprintf(t->why, sizeof t->why, "its certificate: %s", X509_verify_cert_error_string(error));
	}
	return ok;
}

/* The host may have encrypted the file, so OpenSSL gets its contents from memory.  False after logging why. */
static bool read_own(const char *own, struct buf *pem, const char *advice)
{
	struct buf why = { 0 };
	bool ok;

	buf_init(pem, OWN_BYTES_MAX);
	ok = sealed_file_read(own, pem, &why) == 1;
	if (!ok)
		log_err("%.*s%s", BYTES_ARG(why), errno != ENOKEY ? advice : "");
	buf_fini(&why);
	return ok;
}

static BIO *open_text(struct bytes text)
{
	return BIO_new_mem_buf(text.n > 0 ? (const void *)text.p : "", (int)text.n);
}

static bool use_key(SSL_CTX *ssl, struct bytes pem)
{
	struct password none = { .n = 0 };
	BIO *in = open_text(pem);
	EVP_PKEY *key = in != NULL ? PEM_read_bio_PrivateKey(in, NULL, on_password, &none) : NULL;
	bool ok = key != NULL && SSL_CTX_use_PrivateKey(ssl, key) == 1;

	EVP_PKEY_free(key);
	BIO_free(in);
	return ok;
}

/* This side's certificate comes first, and its chain may follow. */
static bool use_certificates(SSL_CTX *ssl, struct bytes pem)
{
	struct password none = { .n = 0 };
	BIO *in = open_text(pem);
	X509 *x = in != NULL ? PEM_read_bio_X509_AUX(in, NULL, on_password, &none) : NULL;
	bool ok = x != NULL && SSL_CTX_use_certificate(ssl, x) == 1;

	X509_free(x);
	while (ok && (x = PEM_read_bio_X509(in, NULL, on_password, &none)) != NULL) {
		ok = SSL_CTX_add1_chain_cert(ssl, x) == 1;
		X509_free(x);
	}
	BIO_free(in);
	if (!ok || ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE)
		return false;
	ERR_clear_error(); /* that was the end of the file */
	return true;
}

static bool use_authority(SSL_CTX *ssl, const char *authority)
{
	if (SSL_CTX_load_verify_locations(ssl, authority, NULL) == 1)
		return true;
	if (access(authority, R_OK) != 0)
		log_err("%s: %m" MAKE_IT, authority);
	else
		log_err("%s: %s", authority, reason());
	ERR_clear_error();
	return false;
}

static bool use_own(SSL_CTX *ssl, const char *own)
{
	struct buf pem;
	bool ok = read_own(own, &pem, MAKE_IT);

	if (ok && !(use_certificates(ssl, buf_view(&pem)) && use_key(ssl, buf_view(&pem)) &&
	            SSL_CTX_check_private_key(ssl) == 1)) {
		log_err("%s: %s", own, reason());
		ok = false;
	}
	text_forget(&pem);
	return ok;
}

static SSL_CTX *load_mutual(const char *authority, const char *own)
{
	SSL_CTX *ssl = SSL_CTX_new(TLS_method());

	assert(ssl != NULL);
	SSL_CTX_set_min_proto_version(ssl, TLS1_3_VERSION);
	SSL_CTX_set_num_tickets(ssl, 0);
	SSL_CTX_set_max_cert_list(ssl, CHAIN_BYTES_MAX);
	SSL_CTX_set_verify(ssl, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, on_verdict);
	if (use_authority(ssl, authority) && use_own(ssl, own))
		return ssl;
	SSL_CTX_free(ssl);
	return NULL;
}

/* --- contexts ----------------------------------------------------------------------------------------------------- */

int64_t tls_ctx_end(const struct tls_ctx *c)
{
	struct tm tm;

	return ASN1_TIME_to_tm(X509_get0_notAfter(SSL_CTX_get0_certificate(c->ssl)), &tm) == 1 ? (int64_t)timegm(&tm)
	                                                                                       : 0;
}

static bool is_reload_due(struct tls_ctx *c)
{
	bool new_authority = c->authority != NULL && file_watch_has_changed(&c->authority_watch, c->authority);

	return file_watch_is_due(&c->cert_watch, c->cert, clock_ms()) || new_authority;
}

int tls_ctx_reload(struct tls_ctx *c)
{
	SSL_CTX *ssl = c->authority != NULL ? load_mutual(c->authority, c->cert)
	                                    : load_https(c->cert, c->key, c->password);
	int64_t left;

	if (ssl == NULL)
		return -1;
	SSL_CTX_free(c->ssl); /* connections hold it by reference */
	c->ssl = ssl;
	left = tls_ctx_end(c) - (int64_t)time(NULL);
	if (c->authority != NULL && left < SOON_S)
		log_warn("%s: the certificate %s; `ddb cert host` renews it", c->cert,
		         left < 0 ? "has expired, so other hosts reject it" : "expires within 30 days");
	return 0;
}

static struct tls_ctx *new_ctx(const char *cert, const char *key, const char *password, const char *authority)
{
	struct tls_ctx *c = mem_new(sizeof *c);

	c->cert = mem_str(cert);
	c->key = mem_str_or_null(key);
	c->password = mem_str_or_null(password);
	c->authority = mem_str_or_null(authority);
	is_reload_due(c);
	if (tls_ctx_reload(c) == 0)
		return c;
	tls_ctx_free(c);
	return NULL;
}

struct tls_ctx *tls_ctx_new(const char *cert, const char *key, const char *password)
{
	return new_ctx(cert, key, password, NULL);
}

bool tls_ctx_replace(struct tls_ctx *c, struct bytes pem)
{
	SSL_CTX *ssl = new_https();

	if (!use_certificates(ssl, pem) || !use_key(ssl, pem)) {
		log_err("cannot use the certificate or key for HTTPS: %s", reason());
		SSL_CTX_free(ssl);
		return false;
	}
	SSL_CTX_free(c->ssl);
	c->ssl = ssl;
	return true;
}

struct tls_ctx *tls_ctx_of(struct bytes pem)
{
	struct tls_ctx *c = mem_new(sizeof *c);

	if (tls_ctx_replace(c, pem))
		return c;
	tls_ctx_free(c);
	return NULL;
}

struct tls_ctx *tls_ctx_mutual(const char *authority, const char *own)
{
	return new_ctx(own, NULL, NULL, authority);
}

static int accept_any(X509_STORE_CTX *s, void *arg)
{
	(void)s, (void)arg;
	return 1;
}

static bool use_own_signature(SSL_CTX *ssl)
{
	EVP_PKEY *key = SSL_CTX_get0_privatekey(ssl);
	X509 *x = X509_new();
	bool ok = x != NULL && X509_set_pubkey(x, key) == 1 && ASN1_TIME_set(X509_getm_notBefore(x), 0) != NULL &&
	          ASN1_TIME_set(X509_getm_notAfter(x), 0) != NULL && X509_sign(x, key, EVP_sha256()) > 0 &&
	          SSL_CTX_use_certificate(ssl, x) == 1;

	X509_free(x);
	return ok;
}

struct tls_ctx *tls_ctx_by_key(const char *own)
{
	struct tls_ctx *c = mem_new(sizeof *c);
	struct buf pem;
	bool ok;

	c->ssl = SSL_CTX_new(TLS_method());
	assert(c->ssl != NULL);
	SSL_CTX_set_min_proto_version(c->ssl, TLS1_3_VERSION);
	SSL_CTX_set_num_tickets(c->ssl, 0);
	SSL_CTX_set_max_cert_list(c->ssl, CHAIN_BYTES_MAX);
	SSL_CTX_set_verify(c->ssl, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
	SSL_CTX_set_cert_verify_callback(c->ssl, accept_any, NULL);
	ok = read_own(own, &pem, "");
	if (ok && !(use_key(c->ssl, buf_view(&pem)) && use_own_signature(c->ssl))) {
		log_err("%s: cannot read a private key from this file: %s", own, reason());
		ok = false;
	}
	text_forget(&pem);
	if (ok)
		return c;
	tls_ctx_free(c);
	return NULL;
}

void tls_ctx_look(struct tls_ctx *c)
{
	if (!is_reload_due(c))
		return;
	if (tls_ctx_reload(c) == 0)
		log_info("%s: loaded a new certificate", c->cert);
	else
		file_watch_failed(&c->cert_watch, clock_ms());
}

void tls_ctx_free(struct tls_ctx *c)
{
	if (c == NULL)
		return;
	SSL_CTX_free(c->ssl);
	free(c->cert);
	free(c->key);
	free(c->password);
	free(c->authority);
	free(c);
}

/* --- connections -------------------------------------------------------------------------------------------------- */

static struct tls *begin_session(struct tls_ctx *c)
{
	struct tls *t = mem_new(sizeof *t);

	t->ssl = SSL_new(c->ssl);
	t->in = BIO_new(BIO_s_mem());
	t->out = BIO_new(BIO_s_mem());
	assert(t->ssl != NULL && t->in != NULL && t->out != NULL);
	BIO_set_mem_eof_return(t->in, -1); /* empty means "later", not "closed" */
	SSL_set_bio(t->ssl, t->in, t->out);
	SSL_set_app_data(t->ssl, t);
	buf_init(&t->cipher, CIPHER_BYTES_MAX);
	return t;
}

struct tls *tls_new(struct tls_ctx *c)
{
	struct tls *t = begin_session(c);

	SSL_set_accept_state(t->ssl);
	return t;
}

struct tls *tls_dial(struct tls_ctx *c, const char *host)
{
	struct tls *t = begin_session(c);
	X509_VERIFY_PARAM *p = SSL_get0_param(t->ssl);

	X509_VERIFY_PARAM_set_hostflags(p, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT | X509_CHECK_FLAG_NO_WILDCARDS);
	if (X509_VERIFY_PARAM_set1_ip_asc(p, host) != 1) /* not an address, so a name */
		assert(X509_VERIFY_PARAM_set1_host(p, host, 0) == 1);
	ERR_clear_error();
	SSL_set_connect_state(t->ssl);
	return t;
}

void tls_free(struct tls *t)
{
	if (t == NULL)
		return;
	SSL_free(t->ssl);
	buf_fini(&t->cipher);
	free(t);
}

void tls_feed(struct tls *t, struct bytes cipher)
{
	int n = BIO_write(t->in, cipher.p, (int)cipher.n);

	assert(n == (int)cipher.n);
}

/*
 * The other side's rejection arrives as an alert (RFC 8446, 6.2); any other error means that its bytes are malformed.
 */
static const char *error_text(unsigned long e)
{
	switch (ERR_GET_REASON(e)) {
	case SSL_AD_REASON_OFFSET + SSL_AD_CERTIFICATE_EXPIRED:
		return "it rejects this host's certificate, which has expired";
	case SSL_AD_REASON_OFFSET + SSL_AD_UNKNOWN_CA:
		return "it rejects this host's certificate, which belongs to another cluster";
	case SSL_AD_REASON_OFFSET + SSL_AD_BAD_CERTIFICATE:
		return "it rejects this host's certificate, which is for another host or not valid yet";
	case SSL_AD_REASON_OFFSET + SSL_AD_CERTIFICATE_REQUIRED:
		return "it requires a client certificate";
	case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
		return "it has no certificate";
	}
	return NULL;
}

static void record_error(struct tls *t)
{
	unsigned long e = ERR_peek_last_error();
	const char *text = error_text(e);

	if (t->why[0] != '\0')
		return;
	t->foreign = ERR_GET_REASON(e) == SSL_AD_REASON_OFFSET + SSL_AD_UNKNOWN_CA;
	if (text == NULL)
		text = e != 0 ? ERR_reason_error_string(e) : NULL;
	snprintf(t->why, sizeof t->why, "%s%s", error_text(e) != NULL ? "" : "TLS: ", text != NULL ? text : "broken");
}

int tls_read(struct tls *t, uint8_t *p, size_t n)
{
	int got = SSL_read(t->ssl, p, (int)n), why;

	if (got > 0)
		return got;
	why = SSL_get_error(t->ssl, got);
	if (why != SSL_ERROR_ZERO_RETURN && why != SSL_ERROR_WANT_READ && why != SSL_ERROR_WANT_WRITE)
		record_error(t);
	ERR_clear_error();
	if (why == SSL_ERROR_ZERO_RETURN)
		return TLS_CLOSED;
	return why == SSL_ERROR_WANT_READ || why == SSL_ERROR_WANT_WRITE ? 0 : TLS_BROKEN;
}

bool tls_is_foreign(const struct tls *t)
{
	return t->foreign;
}

const char *tls_why(const struct tls *t)
{
	return t->why;
}

bool tls_is_open(const struct tls *t)
{
	return SSL_is_init_finished(t->ssl);
}

struct x509_st *tls_peer(const struct tls *t)
{
	return SSL_get0_peer_certificate(t->ssl);
}

int tls_write(struct tls *t, struct bytes plain)
{
	if (plain.n == 0)
		return 0;
	t->records += plain.n / RECORD_BYTES + 1;
	if (t->records > KEY_RECORDS_MAX && SSL_version(t->ssl) == TLS1_3_VERSION) {
		SSL_key_update(t->ssl, SSL_KEY_UPDATE_NOT_REQUESTED);
		t->records = 0;
	}
	if (SSL_write(t->ssl, plain.p, (int)plain.n) == (int)plain.n)
		return 0;
	record_error(t);
	ERR_clear_error();
	return -1;
}

void tls_close(struct tls *t)
{
	if (SSL_is_init_finished(t->ssl))
		SSL_shutdown(t->ssl);
	ERR_clear_error();
}

struct buf *tls_out(struct tls *t)
{
	size_t n = BIO_ctrl_pending(t->out);

	if (n > 0) {
		uint8_t *p = buf_room(&t->cipher, n);

		assert(p != NULL && BIO_read(t->out, p, (int)n) == (int)n);
		t->cipher.n += n;
	}
	return &t->cipher;
}
