/* tls: whatever a stranger sends to the end that accepts ends in a refusal with a reason, or waits; he never gets in. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <openssl/x509.h>

#include "tls/cert.h"
#include "base/file.h"
#include "base/log.h"
#include "tls/tls.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);

static const uint8_t cluster[16] = { 1 };

static void put(char path[64], const char *dir, const char *name, struct bytes text)
{
	snprintf(path, 64, "%s/%s", dir, name);
	assert(file_replace(path, text, 0) == 0);
}

static struct tls_ctx *make(void)
{
	static const char *const names[] = { "127.0.0.1" }, *const roles[] = { "node/1/a" };
	struct buf ca = { 0 }, key = { 0 }, host = { 0 }, why = { 0 };
	char dir[] = "/tmp/ddb-fuzz-XXXXXX", authority[64], own[64];
	struct tls_ctx *c;

	assert(mkdtemp(dir) != NULL);
	cert_authority(cluster, 100, &ca, &key);
	assert(cert_issue(buf_view(&ca), buf_view(&key), cluster, &(struct cert_host){ names, 1, roles, 1, BYTES_NONE }, 100, &host, &why));
	put(authority, dir, "ca.pem", buf_view(&ca));
	put(own, dir, "host.pem", buf_view(&host));
	c = tls_ctx_mutual(authority, own);
	assert(c != NULL && unlink(authority) == 0 && unlink(own) == 0 && rmdir(dir) == 0);
	buf_fini(&ca);
	buf_fini(&key);
	buf_fini(&host);
	return c;
}

/* Certificates are read only when the authority has issued them, but nothing in them may do harm even so. */
static void read_certificate(const uint8_t *data, size_t n)
{
	X509 *x = d2i_X509(NULL, &data, (long)n);
	uint32_t number = 0;

	if (x == NULL)
		return;
	if (cert_permits(x, cluster, "node", NULL, &number))
		assert(number > 0 && cert_is_of(x, cluster));
	cert_permits(x, cluster, "router", NULL, NULL);
	X509_free(x);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	static struct tls_ctx *ctx;
	struct tls *t;
	uint8_t plain[4096];
	size_t at = 0, step = n > 0 ? data[0] % 64 * 64 + 1 : 1;
	int rc = 0;

	if (ctx == NULL)
		ctx = make();
	t = tls_new(ctx);
	while (at < n && rc == 0) {
		size_t k = n - at < step ? n - at : step;

		tls_feed(t, (struct bytes){ data + at, k });
		at += k;
		rc = tls_read(t, plain, sizeof plain);
		buf_clear(tls_out(t));
	}
	assert(rc <= 0 && !tls_is_open(t) && tls_peer(t) == NULL);
	assert(rc != TLS_BROKEN || tls_why(t)[0] != '\0');
	tls_free(t);
	read_certificate(data, n);
	return 0;
}
