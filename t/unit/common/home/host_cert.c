/* host_cert: a host's own certificate, and its renewal. */
#include "home/host_cert.h"

#include <fcntl.h>
#include <openssl/pem.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>

#include "../net/net_world.h"
#include "home/here.h"

#define DAY_S 86400

struct home {
	struct world *w; /* for its directory and its nets */
	const char *dir;
	struct cluster c;
	uint8_t key[CLUSTER_KEY_BYTES];
};

static void home_init(struct home *h)
{
	file_stop_syncing();
	*h = (struct home){ .w = world_new(), .c.level = FORMAT_LEVEL_HOSTS };
	h->dir = h->w->dir;
	memcpy(h->c.id, here_id.cluster, sizeof h->c.id);
	CHECK(host_cert_make_key(h->dir, h->key) && host_cert_make_authority(h->dir, h->c.id));
	CHECK(host_cert_issue(h->dir, h->c.id, own_host()) && cluster_add_host(&h->c, "a", own_host(), h->key) == NULL);
}

static void home_fini(struct home *h)
{
	cluster_fini(&h->c);
	world_free(h->w);
}

static const char *path_of(const struct home *h, const char *file)
{
	static char path[160];

	snprintf(path, sizeof path, "%s/%s", h->dir, file);
	return path;
}

static int days_left(const struct home *h, const char *file)
{
	struct buf pem = { 0 };
	struct cert x;

	CHECK(file_read(path_of(h, file), &pem) == 0 && cert_read(buf_view(&pem), &x));
	cert_fini(&x);
	buf_fini(&pem);
	return (int)((x.until - time(NULL) + DAY_S / 2) / DAY_S);
}

static EVP_PKEY *read_key(const char *path)
{
	BIO *b = BIO_new_file(path, "r");
	EVP_PKEY *key = PEM_read_bio_PrivateKey(b, NULL, NULL, NULL);

	BIO_free(b);
	return key;
}

/* Let a certificate be valid between these days, counted from today. */
static void redate(const struct home *h, const char *file, long from, long until)
{
	EVP_PKEY *ca = read_key(path_of(h, HOST_CERT_AUTHORITY_KEY)), *own = read_key(path_of(h, file));
	BIO *b = BIO_new_file(path_of(h, file), "r");
	X509 *x = PEM_read_bio_X509(b, NULL, NULL, NULL);

	BIO_free(b);
	X509_gmtime_adj(X509_getm_notBefore(x), from * DAY_S);
	X509_gmtime_adj(X509_getm_notAfter(x), until * DAY_S);
	CHECK(X509_sign(x, ca, EVP_sha256()) > 0);
	b = BIO_new_file(path_of(h, file), "w");
	CHECK(PEM_write_bio_X509(b, x) == 1 && (own == NULL || PEM_write_bio_PrivateKey(b, own, NULL, NULL, 0, NULL, NULL) == 1));
	BIO_free(b);
	X509_free(x);
	EVP_PKEY_free(ca);
	EVP_PKEY_free(own);
}

TEST(the_key_stays_and_names_the_host)
{
	uint8_t again[CLUSTER_KEY_BYTES];
	struct home h;
	struct stat st;
	char *addr;

	home_init(&h);
	CHECK(host_cert_make_key(h.dir, again) && memcmp(again, h.key, sizeof again) == 0);
	CHECK(host_cert_self(h.dir, &h.c) == h.c.hosts);
	CHECK(stat(path_of(&h, HOST_CERT_OWN), &st) == 0 && (st.st_mode & 0777) == 0600);
	addr = mem_fmt("tls:%s:1", own_host());
	CHECK(here_has_addr(h.dir, addr) && !here_has_addr(h.dir, "tls:127.0.0.1:1"));
	free(addr);
	home_fini(&h);
}

TEST(renews_what_ends_soon_has_ended_or_has_not_begun)
{
	static const int cases[][3] = {
		{ -1, HOST_CERT_RENEW_DAYS + 1, HOST_CERT_RENEW_DAYS + 1 },
		{ -1, HOST_CERT_RENEW_DAYS - 1, HOST_CERT_DAYS },
		{ -900, -500, HOST_CERT_DAYS },
		{ 30, 500, HOST_CERT_DAYS },
	};
	struct home h;

	home_init(&h);
	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		redate(&h, HOST_CERT_OWN, cases[i][0], cases[i][1]);
		CHECK(host_cert_renew(h.dir, &h.c, true));
		CHECK_INT(days_left(&h, HOST_CERT_OWN), cases[i][2]);
		CHECK(host_cert_self(h.dir, &h.c) == h.c.hosts);
	}
	home_fini(&h);
}

static const char *admit_all(void *arg, const struct net_claim *claim, uint32_t *number)
{
	(void)arg, (void)claim, (void)number;
	return NULL;
}

TEST(a_host_that_has_prolonged_the_authority_talks_to_one_that_has_not)
{
	struct home h;
	struct world *w;
	char *copy;

	home_init(&h);
	w = h.w;
	copy = mem_fmt("cp -r %s/tls %s/other", h.dir, h.dir);
	CHECK_INT(system(copy), 0);
	free(copy);
	redate(&h, HOST_CERT_AUTHORITY, -7000, -1);
	CHECK(host_cert_renew(h.dir, &h.c, true));
	CHECK_INT(days_left(&h, HOST_CERT_AUTHORITY), CERT_AUTHORITY_DAYS);
	CHECK_INT(days_left(&h, HOST_CERT_OWN), HOST_CERT_DAYS);

	net_free(w->here);
	net_free(w->there);
	w->here_id.tls = path_of(&h, "tls");
	w->here_id.role = NET_TOOL;
	w->here = net_new(&w->loop, &w->here_id);
	w->there_id.tls = path_of(&h, "other");
	w->there = net_new(&w->loop, &w->there_id);
	snprintf(w->addr, sizeof w->addr, "tls:%s:7000", own_host());
	net_set_judge(w->there, admit_all, NULL);
	world_connect(w);
	home_fini(&h);
}

TEST(leaves_the_certificate_if_it_cannot_or_need_not_renew)
{
	struct home h;
	int lock;

	home_init(&h);
	redate(&h, HOST_CERT_OWN, -1, 5);
	CHECK(host_cert_renew(h.dir, &(struct cluster){ 0 }, true)); /* a file that was written by hand */
	lock = open(path_of(&h, "tls"), O_RDONLY);
	CHECK(flock(lock, LOCK_EX) == 0 && host_cert_renew(h.dir, &h.c, false));
	close(lock);
	CHECK_INT(unlink(path_of(&h, HOST_CERT_AUTHORITY_KEY)), 0);
	CHECK(!host_cert_renew(h.dir, &h.c, true));
	CHECK_INT(days_left(&h, HOST_CERT_OWN), 5);
	home_fini(&h);
}

#define X CHECK_ONE
CHECK_MAIN(X(the_key_stays_and_names_the_host) X(renews_what_ends_soon_has_ended_or_has_not_begun)
	X(a_host_that_has_prolonged_the_authority_talks_to_one_that_has_not) X(leaves_the_certificate_if_it_cannot_or_need_not_renew))
