#include "home/host_cert.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "crypto/sealed_file.h"
#include "home/home.h"
#include "tls/cert.h"

#define FILE_BYTES_MAX ((size_t)1 << 20)
#define ROLE "host"
#define DAY_S 86400

/* --- files */

static bool get(const char *home, const char *file, struct buf *out)
{
	char *path = mem_fmt("%s/%s", home, file);
	struct buf why = { 0 };
	bool ok;

	buf_init(out, FILE_BYTES_MAX);
	ok = sealed_file_read(path, out, &why) == 1;
	if (!ok)
		log_err("%.*s", BYTES_ARG(why));
	else if (out->n == 0)
		log_err("%s: the file is empty", path);
	buf_fini(&why);
	free(path);
	return ok && out->n > 0;
}

static bool put(const char *home, const char *file, struct bytes text)
{
	char *dir = cluster_tls(home), *path = mem_fmt("%s/%s", home, file);
	bool ok = mkdir(dir, 0700) == 0 ? file_sync_parent(dir) == 0 : errno == EEXIST;

	if (!ok)
		log_err("%s: %m", dir);
	else if (strcmp(file, HOST_CERT_AUTHORITY) == 0) /* it has no secret, and OpenSSL reads it by its name */
		ok = file_replace(path, text, FILE_DURABLE | FILE_SECRET) == 0;
	else
		ok = sealed_file_replace(home, path, text, FILE_DURABLE | FILE_SECRET) == 0;
	free(dir);
	free(path);
	return ok;
}

/* --- keys */

/* The key is written first: a certificate without its key could not issue anything. */
bool host_cert_put_authority(const char *home, struct bytes pem, struct bytes key)
{
	return put(home, HOST_CERT_AUTHORITY_KEY, key) && put(home, HOST_CERT_AUTHORITY, pem);
}

bool host_cert_make_authority(const char *home, const uint8_t cluster[16])
{
	struct buf pem = { 0 }, key = { 0 };
	bool ok;

	if (home_has(home, HOST_CERT_AUTHORITY))
		return true;
	cert_authority(cluster, CERT_AUTHORITY_DAYS, &pem, &key);
	ok = host_cert_put_authority(home, buf_view(&pem), buf_view(&key));
	text_forget(&key);
	buf_fini(&pem);
	return ok;
}

bool host_cert_make_key(const char *home, uint8_t hash[CLUSTER_KEY_BYTES])
{
	struct buf key = { 0 };
	bool ok;

	if (home_has(home, HOST_CERT_OWN))
		return host_cert_hash(home, HOST_CERT_OWN, hash);
	cert_key(&key);
	ok = cert_hash(buf_view(&key), hash) && put(home, HOST_CERT_OWN, buf_view(&key));
	text_forget(&key);
	return ok;
}

bool host_cert_hash(const char *home, const char *file, uint8_t hash[CLUSTER_KEY_BYTES])
{
	struct buf pem = { 0 };
	bool ok = home_has(home, file) && get(home, file, &pem);

	if (ok && !cert_hash(buf_view(&pem), hash)) {
		log_err("%s/%s: the file has neither a certificate nor a TLS key", home, file);
		ok = false;
	}
	text_forget(&pem);
	return ok;
}

const struct cluster_host *host_cert_self(const char *home, const struct cluster *c)
{
	uint8_t key[CLUSTER_KEY_BYTES];

	return c->hosts_n > 0 && host_cert_hash(home, HOST_CERT_OWN, key) ? cluster_host_with(c, key) : NULL;
}

/* --- certificates */

char *host_cert_addr(const char *home)
{
	struct buf pem = { 0 };
	char *addr = NULL;
	struct cert x;

	if (home_has(home, HOST_CERT_OWN) && get(home, HOST_CERT_OWN, &pem) && cert_read(buf_view(&pem), &x)) {
		if (bytes_is(buf_view(&x.roles), ROLE))
			addr = mem_copy(x.names.p, x.names.n);
		cert_fini(&x);
	}
	text_forget(&pem);
	return addr;
}

/* Replace the certificate of the host at addr, or the authority's if addr is NULL. */
static bool sign(const char *home, const uint8_t cluster[16], const char *addr)
{
	struct buf ca = { 0 }, ca_key = { 0 }, own = { 0 }, pem = { 0 }, why = { 0 };
	bool ok = get(home, HOST_CERT_AUTHORITY, &ca) && get(home, HOST_CERT_AUTHORITY_KEY, &ca_key) &&
	          (addr == NULL || get(home, HOST_CERT_OWN, &own));
	const struct cert_host host = { &addr, 1, (const char *[]){ ROLE }, 1, buf_view(&own) };

	if (ok && addr != NULL)
		ok = cert_issue(buf_view(&ca), buf_view(&ca_key), cluster, &host, HOST_CERT_DAYS, &pem, &why);
	else if (ok)
		ok = cert_prolong(buf_view(&ca), buf_view(&ca_key), cluster, CERT_AUTHORITY_DAYS, &pem, &why);
	if (why.n > 0)
		log_err("%s/tls: %.*s", home, BYTES_ARG(why));
	ok = ok && put(home, addr != NULL ? HOST_CERT_OWN : HOST_CERT_AUTHORITY, buf_view(&pem));
	buf_fini(&ca);
	buf_fini(&why);
	text_forget(&ca_key);
	text_forget(&own);
	text_forget(&pem);
	return ok;
}

bool host_cert_for_clients(const char *home, const struct cluster *c, const char *name, struct buf *pem)
{
	char *addr = host_cert_addr(home);
	const struct cert_host host = { .names = (const char *[]){ addr, name }, .names_n = name != NULL ? 2 : 1 };
	struct buf ca = { 0 }, ca_key = { 0 }, why = { 0 };
	bool ok = addr != NULL && cert_name_ok(addr);

	if (!ok)
		buf_str(&why, "this host's certificate does not contain its address");
	ok = ok && get(home, HOST_CERT_AUTHORITY, &ca) && get(home, HOST_CERT_AUTHORITY_KEY, &ca_key) &&
	     cert_issue(buf_view(&ca), buf_view(&ca_key), c->id, &host, HOST_CERT_DAYS, pem, &why);
	if (why.n > 0)
		log_err("%s/tls: %.*s", home, BYTES_ARG(why));
	buf_fini(&ca);
	buf_fini(&why);
	text_forget(&ca_key);
	free(addr);
	return ok;
}

/* A certificate that is not valid yet was made when a clock was ahead.  One that is missing is due, too. */
static bool is_renewal_due(const char *home, const char *file)
{
	int64_t now = (int64_t)time(NULL);
	struct buf pem;
	struct cert x;
	bool due = true;

	if (get(home, file, &pem) && cert_read(buf_view(&pem), &x)) {
		due = x.from > now || x.until - now < (int64_t)HOST_CERT_RENEW_DAYS * DAY_S;
		cert_fini(&x);
	}
	text_forget(&pem);
	return due;
}

/* The authority comes first, because no certificate outlives the one that it was issued under. */
bool host_cert_issue(const char *home, const uint8_t cluster[16], const char *addr)
{
	return (!is_renewal_due(home, HOST_CERT_AUTHORITY) || sign(home, cluster, NULL)) && sign(home, cluster, addr);
}

static bool any_is_due(const char *home)
{
	return is_renewal_due(home, HOST_CERT_OWN) || is_renewal_due(home, HOST_CERT_AUTHORITY);
}

bool host_cert_renew(const char *home, const struct cluster *c, bool wait)
{
	const struct cluster_host *self = host_cert_self(home, c);
	char *dir;
	int lock;
	bool ok;

	if (self == NULL || !any_is_due(home))
		return true;
	dir = cluster_tls(home);
	lock = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	ok = lock >= 0 && flock(lock, wait ? LOCK_EX : LOCK_EX | LOCK_NB) == 0;
	if (!ok) {
		ok = errno == EWOULDBLOCK;
		if (!ok)
			log_err("%s: %m", dir);
	} else if (any_is_due(home)) {
		ok = host_cert_issue(home, c->id, self->addr);
		if (ok)
			log_info("renewed this host's certificate");
		else
			log_warn("this host's certificate cannot be renewed, and other hosts will reject it when it "
			         "expires; copy " HOST_CERT_AUTHORITY " and " HOST_CERT_AUTHORITY_KEY
			         " from another host");
	}
	if (lock >= 0)
		close(lock);
	free(dir);
	return ok;
}
