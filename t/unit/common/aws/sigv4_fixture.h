/* sigv4_fixture.h: a signed request, and the keys that verify it. */
#ifndef T_SIGV4_FIXTURE_H
#define T_SIGV4_FIXTURE_H

#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

#include "aws/sigv4.h"
#include "base/mem.h"
#include "check.h"

#define NOW 1709251199                                   /* 20240229T235959Z */

static struct bytes B(const char *s)
{
	return bytes_str(s);
}

/* Name, value pairs up to a NULL. */
static size_t headers(struct httpmsg_header *h, ...)
{
	size_t n = 0;
	const char *name;
	va_list ap;

	va_start(ap, h);
	while ((name = va_arg(ap, const char *)) != NULL)
		h[n++] = (struct httpmsg_header){ B(name), B(va_arg(ap, const char *)) };
	va_end(ap);
	return n;
}

static const struct cred_key *find_key(void *keys, struct bytes id, struct bytes token)
{
	(void)token;
	return cred_find(keys, id);
}

static struct cred *keys_of(const char *text)
{
	char path[] = "/tmp/ddb-sigv4-XXXXXX", error[CRED_ERROR_MAX] = "";
	int fd = mkstemp(path);
	struct cred *c;

	CHECK(write(fd, text, strlen(text)) == (ssize_t)strlen(text));
	close(fd);
	c = cred_open(path, true, error);
	CHECK_STR(error, "");
	unlink(path);
	return c;
}

#define KEYS "[default]\naws_access_key_id = AKIAEXAMPLE\naws_secret_access_key = secret/one\n" \
             "[other]\naws_access_key_id = AKIAOTHER\naws_secret_access_key = secret/two\n" \
             "[brief]\naws_access_key_id = ASIABRIEF\naws_secret_access_key = secret/six\naws_session_token = token/one\n"
#define BODY "{\"TableName\":\"t\"}"

/* A signed request whose parts a test may spoil. */
struct fixture {
	struct sigv4 *s;
	struct cred *keys;
	struct httpmsg_header h[10];
	struct sigv4_req r;
	struct sigv4_scope scope;
	struct buf auth;
	char hash[SIGV4_HASH_BYTES], date[SIGV4_DATE_BYTES];
	struct sigv4_verdict v;
};

static void resign(struct fixture *f, const char *id, const char *secret, int64_t now_s)
{
	struct cred_key key = { .id = B(id), .secret = B(secret) };

	sigv4_date(now_s, f->date);
	f->r.headers_n = headers(f->h, "Host", "localhost:8000", "X-Amz-Date", f->date, "X-Amz-Target",
	                         "DynamoDB_20120810.DescribeTable", "Content-Type", "application/x-amz-json-1.0", NULL);
	buf_clear(&f->auth);
	sigv4_sign(f->s, &f->r, &key, f->scope, now_s, &f->auth);
	f->h[f->r.headers_n++] = (struct httpmsg_header){ BYTES_LIT("Authorization"), buf_view(&f->auth) };
}

static void setup(struct fixture *f)
{
	memset(f, 0, sizeof *f);
	f->s = sigv4_new();
	f->keys = keys_of(KEYS);
	f->r.method = B("POST");
	f->r.path = B("/");
	f->r.headers = f->h;
	f->scope = (struct sigv4_scope){ B("us-east-1"), B("dynamodb") };
	sigv4_hash(B(BODY), f->hash);
	f->r.body_hash = B(f->hash);
	resign(f, "AKIAEXAMPLE", "secret/one", NOW);
}

static void teardown(struct fixture *f)
{
	buf_fini(&f->auth);
	cred_free(f->keys);
	sigv4_free(f->s);
}

static enum sigv4_result verify(struct fixture *f, int64_t now_s)
{
	return sigv4_verify(f->s, &f->r, (struct sigv4_keys){ find_key, f->keys }, f->scope, now_s, &f->v);
}

#endif
