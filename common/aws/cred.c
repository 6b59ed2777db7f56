#include "aws/cred.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"
#include "base/text.h"
#include "crypto/sealed_file.h"
#include "os/file_watch.h"
#include "os/privilege.h"
#include "os/secret.h"

struct cred {
	char *path; /* NULL for a set from cred_of */
	bool own;
	struct buf text; /* the keys are views of this */
	struct cred_key *keys;
	size_t n;
	struct file_watch watch;
	char *failure; /* of the last reload; NULL: it has succeeded */
};

static int fail(char *error, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

static int fail(char *error, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(error, CRED_ERROR_MAX, fmt, ap);
	va_end(ap);
	return -1;
}

/* --- parsing ------------------------------------------------------------------------------------------------------ */

struct parse {
	const char *path;
	char *error;
	struct cred_key *keys;
	size_t n;
	bool section; /* a section is open: keys[n] is being filled */
};

static int section_end(struct parse *p)
{
	struct cred_key *k = &p->keys[p->n];

	if (!p->section || (k->id.n == 0 && k->secret.n == 0)) {
		p->section = false;
		return 0;
	}
	if (k->id.n == 0 || k->secret.n == 0)
		return fail(p->error, "%s: [%.*s] has no %s", p->path, BYTES_ARG(k->profile),
		            k->id.n == 0 ? "aws_access_key_id" : "aws_secret_access_key");
	for (const struct cred_key *other = p->keys; other < k; other++)
		if (bytes_eq(other->id, k->id) &&
		    !(bytes_eq(other->secret, k->secret) && bytes_eq(other->token, k->token)))
			return fail(p->error, "%s: [%.*s] has the key id of [%.*s], but another secret or token",
			            p->path, BYTES_ARG(k->profile), BYTES_ARG(other->profile));
	p->section = false;
	p->n++;
	return 0;
}

static int section_start(struct parse *p, const struct profile_lines *l)
{
	if (!l->whole || l->name.n == 0 || l->name.n > CRED_ID_BYTES_MAX)
		return fail(p->error, "%s:%u: not a [profile] line", p->path, l->number);
	if (section_end(p) != 0)
		return -1;
	for (size_t i = 0; i < p->n; i++)
		if (bytes_eq(p->keys[i].profile, l->name))
			return fail(p->error, "%s:%u: a second [%.*s]", p->path, l->number, BYTES_ARG(l->name));
	if (p->n == CRED_KEYS_MAX)
		return fail(p->error, "%s:%u: more than %d keys", p->path, l->number, CRED_KEYS_MAX);
	p->keys[p->n] = (struct cred_key){ .profile = l->name };
	p->section = true;
	return 0;
}

/* Why a value cannot be a part of a key, or NULL. */
static const char *flaw_of(struct bytes v, size_t max)
{
	struct bytes word = { v.p, 0 }, rest;

	if (text_is_token(v, max))
		return NULL;
	while (word.n < v.n && v.p[word.n] != ' ' && v.p[word.n] != '\t')
		word.n++;
	rest = text_trim((struct bytes){ v.p + word.n, v.n - word.n });
	if (rest.n > 0 && (rest.p[0] == '#' || rest.p[0] == ';'))
		return "has a comment after it, which AWS's tools read as part of the value; move the comment to its "
		       "own line";
	return rest.n > 0  ? "has blanks in it"
	       : v.n > max ? "is too long"
	                   : "has a character that is not printable ASCII";
}

static int setting(struct parse *p, const struct profile_lines *l)
{
	struct cred_key *k = &p->keys[p->n];
	struct bytes *into;
	const char *flaw;
	size_t max;

	if (!l->whole)
		return fail(p->error, "%s:%u: neither [profile], name = value nor a # comment", p->path, l->number);
	if (!p->section)
		return fail(p->error, "%s:%u: a setting before the first profile; write [default] above it", p->path,
		            l->number);
	if (profile_is(l, "aws_access_key_id")) {
		into = &k->id;
		max = CRED_ID_BYTES_MAX;
	} else if (profile_is(l, "aws_secret_access_key")) {
		into = &k->secret;
		max = CRED_SECRET_BYTES_MAX;
	} else if (profile_is(l, "aws_session_token")) {
		into = &k->token;
		max = CRED_TOKEN_BYTES_MAX;
	} else {
		return 0;
	}
	if (into->n > 0)
		return fail(p->error, "%s:%u: a second %.*s", p->path, l->number, BYTES_ARG(l->name));
	flaw = l->value.n > 0 ? flaw_of(l->value, max) : NULL;
	if (flaw != NULL)
		return fail(p->error, "%s:%u: %.*s %s", p->path, l->number, BYTES_ARG(l->name), flaw);
	*into = l->value;
	return 0;
}

/* Fills keys and n of c from c->text. */
static int parse(struct cred *c, char *error)
{
	struct parse p = { c->path, error, mem_new((CRED_KEYS_MAX + 1) * sizeof *p.keys), 0, false };
	int rc = 0;

	text_decode(&c->text);
	for (struct profile_lines l = profile_lines(buf_view(&c->text)); rc == 0 && profile_next(&l);)
		if (l.kind != PROFILE_NESTED)
			rc = l.kind == PROFILE_SECTION ? section_start(&p, &l) : setting(&p, &l);
	if (rc == 0)
		rc = section_end(&p);
	if (rc == 0 && p.n == 0)
		rc = fail(error, "%s: no key in it", c->path);
	if (rc != 0) {
		free(p.keys);
		return -1;
	}
	c->keys = p.keys;
	c->n = p.n;
	return 0;
}

static int read_file(struct cred *c, char *error)
{
	int fd = open(c->path, O_RDONLY | O_CLOEXEC), rc = -1;
	char why[SECRET_WHY_MAX];
	struct stat st;

	if (fd < 0 || fstat(fd, &st) != 0) {
		fail(error, "%s: %s", c->path, strerror(errno));
		goto out;
	}
	if (!S_ISREG(st.st_mode) || (uint64_t)st.st_size > CRED_FILE_BYTES_MAX) {
		fail(error, "%s: not a file, or larger than 1 MB", c->path);
		goto out;
	}
	if (c->own && !secret_is_trusted(&st, why)) {
		fail(error, "%s: %s", c->path, why);
		goto out;
	}
	for (;;) {
		uint8_t *p = buf_room(&c->text, 4096);
		ssize_t n;

		if (p == NULL) {
			fail(error, "%s: larger than 1 MB", c->path);
			goto out;
		}
		n = read(fd, p, 4096);
		if (n < 0) {
			fail(error, "%s: %s", c->path, strerror(errno));
			goto out;
		}
		if (n == 0)
			break;
		c->text.n += (size_t)n;
	}
	rc = 0;
out:
	if (fd >= 0)
		close(fd);
	return rc;
}

/* Root reads the keys of a home as its owner, who may have made the file a link. */
static int read_as_owner(struct cred *c, char *error)
{
	char *dir = file_dir_of(c->path);
	struct privilege turn = privilege_as_owner(file_exists(dir, "cluster") ? dir : NULL);
	int rc = read_file(c, error);

	privilege_end(&turn);
	free(dir);
	return rc;
}

static int decrypt(struct cred *c, char *error)
{
	struct buf why = { 0 };
	int rc = sealed_file_open(c->path, &c->text, &why) ? 0 : fail(error, "%.*s", BYTES_ARG(why));

	buf_fini(&why);
	return rc;
}

/* --- sets --------------------------------------------------------------------------------------------------------- */

void cred_free(struct cred *c)
{
	if (c == NULL)
		return;
	text_forget(&c->text);
	free(c->keys);
	free(c->path);
	free(c->failure);
	free(c);
}

struct cred *cred_open(const char *path, bool own, char *error)
{
	struct cred *c = mem_new(sizeof *c);

	c->path = mem_str(path);
	c->own = own;
	file_watch_has_changed(&c->watch, path);
	buf_init(&c->text, CRED_FILE_BYTES_MAX + 4096);
	if (read_as_owner(c, error) != 0 || decrypt(c, error) != 0 || parse(c, error) != 0) {
		cred_free(c);
		return NULL;
	}
	return c;
}

struct cred *cred_parse(struct bytes text, const char *name, char *error)
{
	struct cred *c = mem_new(sizeof *c);
	int rc;

	c->path = mem_str(name); /* only for the errors */
	buf_bytes(&c->text, text);
	rc = parse(c, error);
	free(c->path);
	c->path = NULL;
	if (rc == 0)
		return c;
	cred_free(c);
	return NULL;
}

int cred_reload(struct cred *c, char *error)
{
	bool changed = c->path != NULL && file_watch_has_changed(&c->watch, c->path);
	struct cred *fresh, old;

	if (!changed && c->failure == NULL)
		return 0;
	fresh = cred_open(c->path, c->own, error);
	if (fresh == NULL) {
		if (!changed && strcmp(error, c->failure) == 0)
			return 0;
		free(c->failure);
		c->failure = mem_str(error);
		return -1;
	}
	old = *c;
	*c = *fresh;
	*fresh = old;
	cred_free(fresh);
	return 1;
}

bool cred_is_stale(const struct cred *c)
{
	return c->failure != NULL;
}

const struct cred_key *cred_first(const struct cred *c)
{
	return c->n > 0 ? &c->keys[0] : NULL;
}

const struct cred_key *cred_find(const struct cred *c, struct bytes id)
{
	for (size_t i = 0; i < c->n; i++)
		if (bytes_eq(c->keys[i].id, id))
			return &c->keys[i];
	return NULL;
}

const struct cred_key *cred_profile(const struct cred *c, const char *profile)
{
	for (size_t i = 0; i < c->n; i++)
		if (bytes_is(c->keys[i].profile, profile))
			return &c->keys[i];
	return NULL;
}

size_t cred_count(const struct cred *c)
{
	return c->n;
}

const struct cred_key *cred_at(const struct cred *c, size_t i)
{
	return &c->keys[i];
}

/* --- creating ----------------------------------------------------------------------------------------------------- */

/* n characters of the alphabet, each equally likely. */
static int random_text(char *out, size_t n, const char *alphabet)
{
	size_t letters = strlen(alphabet);

	for (size_t i = 0; i < n;) {
		uint8_t c;

		if (getrandom(&c, 1, 0) != 1)
			return -1;
		if (c < 256 / letters * letters)
			out[i++] = alphabet[c % letters];
	}
	out[n] = '\0';
	return 0;
}

int cred_make(struct cred_fresh *out)
{
	char *random_id = stpcpy(out->id, "AKIA");

	if (random_text(random_id, sizeof out->id - sizeof "AKIA", "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567") != 0)
		return -1;
	return random_text(out->secret, sizeof out->secret - 1,
	                   "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789");
}

int cred_create(const char *path, char *error)
{
	struct buf text = { 0 }, why = { 0 };
	struct cred_fresh key;
	char *home;
	int rc;

	if (cred_make(&key) != 0)
		return fail(error, "%s: %s", path, strerror(errno));
	home = file_dir_of(path);
	buf_room(&text, 256); /* so that no realloc leaves a copy */
	buf_fmt(&text, "[default]\naws_access_key_id = %s\naws_secret_access_key = %s\n", key.id, key.secret);
	rc = sealed_file_create(home, path, buf_view(&text), &why);
	if (rc < 0)
		fail(error, "%.*s", BYTES_ARG(why));
	explicit_bzero(&key, sizeof key);
	text_forget(&text);
	buf_fini(&why);
	free(home);
	return rc;
}

/* --- the client's side -------------------------------------------------------------------------------------------- */

static struct bytes next_part(struct cur *c, struct bytes like)
{
	return like.n > 0 ? cur_bytes(c, like.n) : BYTES_NONE;
}

struct cred *cred_of(struct cred_key key)
{
	struct cred *c;
	struct cur text;

	if (!text_is_token(key.id, CRED_ID_BYTES_MAX) || !text_is_token(key.secret, CRED_SECRET_BYTES_MAX) ||
	    (key.token.n > 0 && !text_is_token(key.token, CRED_TOKEN_BYTES_MAX)))
		return NULL;
	c = mem_new(sizeof *c);
	/* reserve all at once, so that no realloc leaves a copy of the secret */
	buf_room(&c->text, key.profile.n + key.id.n + key.secret.n + key.token.n);
	buf_bytes(&c->text, key.profile);
	buf_bytes(&c->text, key.id);
	buf_bytes(&c->text, key.secret);
	buf_bytes(&c->text, key.token);
	text = cur_of(buf_view(&c->text));
	c->keys = mem_new(sizeof *c->keys);
	c->n = 1;
	c->keys->profile = next_part(&text, key.profile);
	c->keys->id = next_part(&text, key.id);
	c->keys->secret = next_part(&text, key.secret);
	c->keys->token = next_part(&text, key.token);
	return c;
}

static struct cred *from_env(char *error)
{
	const char *id = profile_env("AWS_ACCESS_KEY_ID"), *secret = profile_env("AWS_SECRET_ACCESS_KEY");
	const char *token = profile_env("AWS_SESSION_TOKEN");
	struct cred *c;

	if (id == NULL || secret == NULL) {
		fail(error, "%s is set, but %s is not", id != NULL ? "AWS_ACCESS_KEY_ID" : "AWS_SECRET_ACCESS_KEY",
		     id != NULL ? "AWS_SECRET_ACCESS_KEY" : "AWS_ACCESS_KEY_ID");
		return NULL;
	}
	c = cred_of((struct cred_key){ BYTES_LIT("environment"), bytes_str(id), bytes_str(secret),
	                               token != NULL ? bytes_str(token) : BYTES_NONE });
	if (c == NULL)
		fail(error, "AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY or AWS_SESSION_TOKEN is too long or has blanks");
	return c;
}

static struct cred *from_text(struct bytes text, const char *path, const char *kind, const char *name, char *error)
{
	struct cred_key k = { bytes_str(name), profile_find(text, kind, name, "aws_access_key_id"),
		              profile_find(text, kind, name, "aws_secret_access_key"),
		              profile_find(text, kind, name, "aws_session_token") };
	struct cred *c;

	if (k.token.n == 0)
		k.token = profile_find(text, kind, name, "aws_security_token");
	c = cred_of(k);
	if (k.id.n == 0 && k.secret.n == 0)
		fail(error, "%s: no profile [%.100s] with a key in it", path, name);
	else if (k.id.n == 0 || k.secret.n == 0)
		fail(error, "%s: [%.100s] has no %s", path, name,
		     k.id.n == 0 ? "aws_access_key_id" : "aws_secret_access_key");
	else if (c == NULL)
		fail(error, "%s: the key, the secret or the token of [%.100s] is too long or has blanks in it", path,
		     name);
	return c;
}

struct cred *cred_from(enum profile_file file, const char *profile, char *error)
{
	char *path = profile_path(file);
	struct buf text = { 0 }, why = { 0 };
	struct cred *c = NULL;

	if (path == NULL)
		fail(error, "no credentials: AWS_ACCESS_KEY_ID, AWS_SHARED_CREDENTIALS_FILE and HOME are all unset");
	else if (profile_read_why(file, &text, &why) != 0)
		fail(error, "%.*s", BYTES_ARG(why));
	else
		c = from_text(buf_view(&text), path, file == PROFILE_CONFIG ? "profile" : "", profile_name(profile),
		              error);
	text_forget(&text);
	buf_fini(&why);
	free(path);
	return c;
}

/* Or a part of one.  unreadable: the answer for a file that is there, but cannot be read. */
static bool has_key(enum profile_file file, const char *name, bool unreadable)
{
	const char *kind = file == PROFILE_CONFIG ? "profile" : "";
	struct buf text;
	bool has = profile_read(file, &text) != 0
	                   ? unreadable && errno != ENOENT && errno != ENOTDIR
	                   : profile_find(buf_view(&text), kind, name, "aws_access_key_id").n > 0 ||
	                             profile_find(buf_view(&text), kind, name, "aws_secret_access_key").n > 0;

	text_forget(&text);
	return has;
}

static void say_no_key(const char *name, char *error)
{
	char *missing = profile_missing(name), *files = profile_files();

	if (missing != NULL)
		fail(error, "%s", missing);
	else
		fail(error, "the profile [%.100s] has no key in %s", name, files);
	free(missing);
	free(files);
}

bool cred_is_in_env(const char *profile)
{
	return profile == NULL &&
	       (profile_env("AWS_ACCESS_KEY_ID") != NULL || profile_env("AWS_SECRET_ACCESS_KEY") != NULL);
}

struct cred *cred_stored(const char *profile, char *error)
{
	const char *name = profile_name(profile);
	struct cred *c;

	if (cred_is_in_env(profile))
		return from_env(error);
	c = cred_from(PROFILE_CREDENTIALS, profile, error);
	if (c != NULL || profile_has(profile, "credential_process"))
		return c;
	if (has_key(PROFILE_CONFIG, name, false))
		return cred_from(PROFILE_CONFIG, profile, error);
	if (strcmp(name, "default") != 0 && !has_key(PROFILE_CREDENTIALS, name, true))
		say_no_key(name, error);
	return NULL;
}

const char *cred_region(void)
{
	if (profile_env("AWS_REGION") != NULL)
		return profile_env("AWS_REGION");
	return profile_env("AWS_DEFAULT_REGION") != NULL ? profile_env("AWS_DEFAULT_REGION") : "us-east-1";
}
