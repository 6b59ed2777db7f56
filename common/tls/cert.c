#include "tls/cert.h"

#include <arpa/inet.h>
#include <assert.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/hash.h"
#include "base/text.h"

#define EARLY_S 86400 /* certificates are backdated by a day, because clocks differ */
#define DAY_S 86400
#define SERIAL_BYTES 16
#define PREFIX "ddb:"
#define PREFIX_BYTES (sizeof PREFIX - 1 + 32 + 1) /* with the cluster's identity and a slash */

bool cert_name_ok(const char *name)
{
	size_t n = strlen(name);
	uint8_t address[16];

	if (inet_pton(AF_INET, name, address) == 1 || inet_pton(AF_INET6, name, address) == 1)
		return true;
	return n > 0 && n <= CERT_NAME_MAX && name[0] != '-' && name[0] != '.' && name[n - 1] != '.' &&
	       strstr(name, "..") == NULL &&
	       strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-.") == n;
}

/* --- making ------------------------------------------------------------------------------------------------------- */

static void prefix(const uint8_t cluster[16], char out[PREFIX_BYTES + 1])
{
	memcpy(out, PREFIX, sizeof PREFIX);
	for (size_t i = 0; i < 16; i++)
		snprintf(out + sizeof PREFIX - 1 + 2 * i, 3, "%02x", cluster[i]);
	strcpy(out + PREFIX_BYTES - 1, "/");
}

static void extend(X509 *x, X509 *issuer, int id, const char *value)
{
	X509V3_CTX ctx;
	X509_EXTENSION *e;

	X509V3_set_ctx(&ctx, issuer, x, NULL, NULL, 0);
	e = X509V3_EXT_nconf_nid(NULL, &ctx, id, value);
	assert(e != NULL && X509_add_ext(x, e, -1) == 1);
	X509_EXTENSION_free(e);
}

/* A certificate that lacks only its extensions, its issuer and its signature. */
static X509 *begin(EVP_PKEY *key, const char *unit, const char *name, unsigned days)
{
	X509 *x = X509_new();
	X509_NAME *subject = X509_NAME_new();
	BIGNUM *serial = BN_new();
	uint8_t random[SERIAL_BYTES];

	assert(x != NULL && serial != NULL && RAND_bytes(random, sizeof random) == 1);
	random[0] &= 0x7f;
	assert(BN_bin2bn(random, sizeof random, serial) != NULL &&
	       BN_to_ASN1_INTEGER(serial, X509_get_serialNumber(x)) != NULL);
	BN_free(serial);
	assert(X509_set_version(x, X509_VERSION_3) == 1 && X509_set_pubkey(x, key) == 1);
	assert(X509_gmtime_adj(X509_getm_notBefore(x), -EARLY_S) != NULL);
	assert(X509_time_adj_ex(X509_getm_notAfter(x), (int)days, 0, NULL) != NULL);
	assert(subject != NULL);
	assert(X509_NAME_add_entry_by_txt(subject, "OU", MBSTRING_UTF8, (const unsigned char *)unit, -1, -1, 0) == 1);
	/* A common name has 64 bytes at most.  It is never compared. */
	assert(X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_UTF8, (const unsigned char *)name,
	                                  (int)strnlen(name, 64), -1, 0) == 1);
	assert(X509_set_subject_name(x, subject) == 1);
	X509_NAME_free(subject);
	return x;
}

static void write_pem(BIO *from, struct buf *out)
{
	char *p;
	long n = BIO_get_mem_data(from, &p);

	buf_put(out, p, (size_t)n);
	BIO_free(from);
}

static void put_cert(X509 *x, struct buf *out)
{
	BIO *b = BIO_new(BIO_s_mem());

	assert(b != NULL && PEM_write_bio_X509(b, x) == 1);
	write_pem(b, out);
}

static void put_key(EVP_PKEY *key, struct buf *out)
{
	BIO *b = BIO_new(BIO_s_secmem());

	assert(b != NULL && PEM_write_bio_PrivateKey(b, key, NULL, NULL, 0, NULL, NULL) == 1);
	write_pem(b, out);
}

static X509 *begin_authority(EVP_PKEY *key, const uint8_t cluster[16], unsigned days)
{
	char unit[PREFIX_BYTES + 1];
	X509 *x;

	prefix(cluster, unit);
	unit[PREFIX_BYTES - 1] = '\0';
	x = begin(key, unit, "authority of a ddb cluster", days);
	assert(X509_set_issuer_name(x, X509_get_subject_name(x)) == 1);
	extend(x, x, NID_basic_constraints, "critical,CA:TRUE,pathlen:0");
	extend(x, x, NID_key_usage, "critical,keyCertSign");
	extend(x, x, NID_subject_key_identifier, "hash");
	return x;
}

static EVP_PKEY *new_key(void)
{
	EVP_PKEY *k = EVP_EC_gen("P-256");

	assert(k != NULL);
	return k;
}

void cert_key(struct buf *pem)
{
	EVP_PKEY *k = new_key();

	put_key(k, pem);
	EVP_PKEY_free(k);
}

void cert_authority(const uint8_t cluster[16], unsigned days, struct buf *pem, struct buf *key)
{
	EVP_PKEY *k = new_key();
	X509 *x = begin_authority(k, cluster, days);

	assert(X509_sign(x, k, EVP_sha256()) > 0);
	put_cert(x, pem);
	put_key(k, key);
	X509_free(x);
	EVP_PKEY_free(k);
}

static X509 *get_cert(struct bytes pem)
{
	BIO *b = BIO_new_mem_buf(pem.p, (int)pem.n);
	X509 *x = PEM_read_bio_X509(b, NULL, NULL, NULL);

	BIO_free(b);
	ERR_clear_error();
	return x;
}

/* Refuse an encrypted key, because there is no user to ask for the password. */
static int no_password(char *out, int size, int writing, void *arg)
{
	(void)out, (void)size, (void)writing, (void)arg;
	return -1;
}

static EVP_PKEY *get_key(struct bytes pem)
{
	BIO *b = BIO_new_mem_buf(pem.p, (int)pem.n);
	EVP_PKEY *k = PEM_read_bio_PrivateKey(b, NULL, no_password, NULL);

	BIO_free(b);
	ERR_clear_error();
	return k;
}

/* Names and roles in OpenSSL's notation.  All have been validated, so none has a comma. */
static void put_names(const uint8_t cluster[16], const struct cert_host *h, struct buf *out)
{
	char uri[PREFIX_BYTES + 1];
	uint8_t address[16];

	prefix(cluster, uri);
	for (size_t i = 0; i < h->names_n; i++) {
		bool ip = inet_pton(AF_INET, h->names[i], address) == 1 ||
		          inet_pton(AF_INET6, h->names[i], address) == 1;

		assert(cert_name_ok(h->names[i]));
		buf_fmt(out, "%s%s:%s", i > 0 ? "," : "", ip ? "IP" : "DNS", h->names[i]);
	}
	for (size_t i = 0; i < h->roles_n; i++) {
		assert(strlen(h->roles[i]) <= CERT_ROLE_MAX && strpbrk(h->roles[i], ", ") == NULL);
		buf_fmt(out, ",URI:%s%s", uri, h->roles[i]);
	}
	buf_u8(out, 0);
}

static bool has_unit(const X509 *x, const char *unit)
{
	const X509_NAME *subject = X509_get_subject_name(x);
	int at = X509_NAME_get_index_by_NID(subject, NID_organizationalUnitName, -1);
	const ASN1_STRING *text = at >= 0 ? X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)) : NULL;

	return text != NULL &&
	       bytes_is((struct bytes){ ASN1_STRING_get0_data(text), (size_t)ASN1_STRING_length(text) }, unit);
}

static bool fits(X509 *ca, EVP_PKEY *key, const uint8_t cluster[16], struct buf *why)
{
	char unit[PREFIX_BYTES + 1];

	prefix(cluster, unit);
	unit[PREFIX_BYTES - 1] = '\0';
	if (ca == NULL || X509_check_ca(ca) != 1)
		buf_str(why, "the authority's certificate is not a valid CA certificate");
	else if (key == NULL || X509_check_private_key(ca, key) != 1)
		buf_str(why, "the authority's key does not belong to its certificate");
	else if (!has_unit(ca, unit))
		buf_str(why, "this is another cluster's authority");
	ERR_clear_error();
	return why->n == 0;
}

bool cert_prolong(struct bytes authority, struct bytes authority_key, const uint8_t cluster[16], unsigned days,
                  struct buf *pem, struct buf *why)
{
	X509 *old = get_cert(authority), *x = NULL;
	EVP_PKEY *key = get_key(authority_key);
	bool ok = fits(old, key, cluster, why);

	if (ok) {
		x = begin_authority(key, cluster, days);
		assert(ASN1_TIME_set(X509_getm_notBefore(x), 0) != NULL && X509_sign(x, key, EVP_sha256()) > 0);
		put_cert(x, pem);
	}
	X509_free(x);
	X509_free(old);
	EVP_PKEY_free(key);
	return ok;
}

/* A certificate must not outlive its authority's: no peer would accept it. */
static void cap_validity(X509 *x, const X509 *ca)
{
	if (ASN1_TIME_compare(X509_get0_notAfter(x), X509_get0_notAfter(ca)) > 0)
		assert(X509_set1_notAfter(x, X509_get0_notAfter(ca)) == 1);
}

bool cert_issue(struct bytes authority, struct bytes authority_key, const uint8_t cluster[16],
                const struct cert_host *h, unsigned days, struct buf *pem, struct buf *why)
{
	X509 *ca = get_cert(authority), *x = NULL;
	EVP_PKEY *ca_key = get_key(authority_key), *key = NULL;
	struct buf names = { 0 };
	bool ok;

	assert(h->names_n > 0 && why->n == 0);
	key = h->key.n > 0 ? get_key(h->key) : new_key();
	if (key == NULL)
		buf_str(why, "the host's private key cannot be read");
	else if (fits(ca, ca_key, cluster, why) && ASN1_TIME_cmp_time_t(X509_get0_notAfter(ca), time(NULL)) <= 0)
		buf_str(why, "the authority's certificate has expired");
	ok = why->n == 0;
	if (ok) {
		put_names(cluster, h, &names);
		x = begin(key, "host of a ddb cluster", h->names[0], days);
		cap_validity(x, ca);
		if (h->key.n > 0)
			assert(ASN1_TIME_set(X509_getm_notBefore(x), 0) != NULL);
		assert(X509_set_issuer_name(x, X509_get_subject_name(ca)) == 1);
		extend(x, ca, NID_basic_constraints, "critical,CA:FALSE");
		extend(x, ca, NID_key_usage, "critical,digitalSignature");
		extend(x, ca, NID_ext_key_usage, "serverAuth,clientAuth");
		extend(x, ca, NID_authority_key_identifier, "keyid:always");
		extend(x, ca, NID_subject_alt_name, (const char *)names.p);
		assert(X509_sign(x, ca_key, EVP_sha256()) > 0);
		put_cert(x, pem);
		put_key(key, pem);
	}
	buf_fini(&names);
	X509_free(x);
	X509_free(ca);
	EVP_PKEY_free(key);
	EVP_PKEY_free(ca_key);
	return ok;
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

static bool hash_key(const EVP_PKEY *key, uint8_t out[CERT_HASH_BYTES])
{
	unsigned char *der = NULL;
	int n = key != NULL ? i2d_PUBKEY(key, &der) : 0;

	if (n > 0)
		hash_sha256((struct bytes){ der, (size_t)n }, out);
	OPENSSL_free(der);
	ERR_clear_error();
	return n > 0;
}

bool cert_hash_of(const struct x509_st *x, uint8_t out[CERT_HASH_BYTES])
{
	return hash_key(X509_get0_pubkey(x), out);
}

bool cert_hash(struct bytes pem, uint8_t out[CERT_HASH_BYTES])
{
	X509 *x = pem.n > 0 ? get_cert(pem) : NULL;
	EVP_PKEY *key = pem.n > 0 && x == NULL ? get_key(pem) : NULL;
	bool ok = x != NULL ? cert_hash_of(x, out) : hash_key(key, out);

	X509_free(x);
	EVP_PKEY_free(key);
	return ok;
}

static struct bytes text_of(const ASN1_STRING *s)
{
	return (struct bytes){ ASN1_STRING_get0_data(s), (size_t)ASN1_STRING_length(s) };
}

/* The role in a URI of ours, or nothing. */
static struct bytes role_of(const GENERAL_NAME *g, uint8_t cluster[16])
{
	struct bytes uri = g->type == GEN_URI ? text_of(g->d.uniformResourceIdentifier) : BYTES_NONE;

	if (uri.n <= PREFIX_BYTES || uri.n > PREFIX_BYTES + CERT_ROLE_MAX || !bytes_starts(uri, BYTES_LIT(PREFIX)) ||
	    uri.p[PREFIX_BYTES - 1] != '/' || !bytes_hex((struct bytes){ uri.p + sizeof PREFIX - 1, 32 }, cluster, 16))
		return BYTES_NONE;
	return (struct bytes){ uri.p + PREFIX_BYTES, uri.n - PREFIX_BYTES };
}

static void put_name(const GENERAL_NAME *g, struct buf *out)
{
	char text[INET6_ADDRSTRLEN];

	if (g->type == GEN_DNS) {
		buf_str(out, out->n > 0 ? " " : "");
		buf_bytes(out, text_of(g->d.dNSName));
	} else if (g->type == GEN_IPADD) {
		struct bytes ip = text_of(g->d.iPAddress);

		if ((ip.n == 4 || ip.n == 16) &&
		    inet_ntop(ip.n == 4 ? AF_INET : AF_INET6, ip.p, text, sizeof text) != NULL)
			buf_fmt(out, "%s%s", out->n > 0 ? " " : "", text);
	}
}

static int64_t seconds(const ASN1_TIME *t)
{
	struct tm tm;

	return ASN1_TIME_to_tm(t, &tm) == 1 ? (int64_t)timegm(&tm) : 0;
}

bool cert_read(struct bytes pem, struct cert *out)
{
	X509 *x = get_cert(pem);
	GENERAL_NAMES *names;
	uint8_t cluster[16];

	*out = (struct cert){ 0 };
	if (x == NULL)
		return false;
	out->from = seconds(X509_get0_notBefore(x));
	out->until = seconds(X509_get0_notAfter(x));
	names = X509_get_ext_d2i(x, NID_subject_alt_name, NULL, NULL);
	for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
		const GENERAL_NAME *g = sk_GENERAL_NAME_value(names, i);
		struct bytes role = role_of(g, cluster);

		put_name(g, &out->names);
		if (role.n == 0)
			continue;
		memcpy(out->cluster, cluster, sizeof cluster);
		buf_str(&out->roles, out->roles.n > 0 ? " " : "");
		buf_bytes(&out->roles, role);
	}
	GENERAL_NAMES_free(names);
	X509_free(x);
	return true;
}

void cert_fini(struct cert *c)
{
	buf_fini(&c->names);
	buf_fini(&c->roles);
}

/* "node/NUMBER/NAME" */
static bool is_node(struct bytes role, const char *name, uint32_t *number)
{
	struct bytes rest = role, kind = text_take_until(&rest, '/'), digits = text_take_until(&rest, '/');
	uint64_t n;

	if (!bytes_is(kind, "node") || !bytes_u64(digits, UINT32_MAX, &n) || n == 0 ||
	    digits.p + digits.n == role.p + role.n || (name != NULL && !bytes_is(rest, name)))
		return false;
	if (number != NULL)
		*number = (uint32_t)n;
	return true;
}

/* role NULL: any */
static bool search(const X509 *x, const uint8_t cluster[16], const char *role, const char *name, uint32_t *number)
{
	GENERAL_NAMES *names = X509_get_ext_d2i(x, NID_subject_alt_name, NULL, NULL);
	bool found = false;

	for (int i = 0; i < sk_GENERAL_NAME_num(names) && !found; i++) {
		uint8_t of[16];
		struct bytes is = role_of(sk_GENERAL_NAME_value(names, i), of);

		if (is.n == 0 || memcmp(of, cluster, sizeof of) != 0)
			continue;
		found = role == NULL || (strcmp(role, "node") == 0 ? is_node(is, name, number) : bytes_is(is, role));
	}
	GENERAL_NAMES_free(names);
	return found;
}

bool cert_permits(const struct x509_st *x, const uint8_t cluster[16], const char *role, const char *name,
                  uint32_t *number)
{
	return search(x, cluster, role, name, number);
}

bool cert_is_of(const struct x509_st *x, const uint8_t cluster[16])
{
	return search(x, cluster, NULL, NULL, NULL);
}
