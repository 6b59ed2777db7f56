#include "access/access_seal.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/hash.h"
#include "base/mem.h"
#include "base/text.h"
#include "crypto/cipher.h"
#include "crypto/key_list.h"
#include "crypto/sealed_file.h"
#include "os/secret.h"

#define FORMAT 1
#define FILE_BYTES_MAX 8192 /* file_read needs room for a further piece of 4 KB */

static_assert(ACCESS_SEAL_OVERHEAD == 1 + CIPHER_VALUE_OVERHEAD, "the format of what is sealed");
static_assert(ACCESS_SEAL_KEY_BYTES == CIPHER_KEY_BYTES, "the file is a key_list of one key");

/* --- the file ----------------------------------------------------------------------------------------------------- */

int access_seal_create(const char *home, char why[ACCESS_WHY_MAX])
{
	char *path = mem_fmt("%s/" ACCESS_SEAL_FILE, home);
	struct buf text = { 0 }, reason = { 0 };
	int rc;

	key_list_generate(&text);
	rc = sealed_file_create(home, path, buf_view(&text), &reason);
	if (rc < 0)
		snprintf(why, ACCESS_WHY_MAX, "%.*s", BYTES_ARG(reason));
	text_forget(&text);
	buf_fini(&reason);
	free(path);
	return rc;
}

static bool parse_file(struct buf *text, struct access_seal *out)
{
	struct bytes rest;

	text_decode(text);
	rest = buf_view(text);
	return rest.n > 0 && bytes_hex(text_trim(text_line(&rest)), out->key, sizeof out->key);
}

int access_seal_read_file(const char *path, struct access_seal *out, char why[ACCESS_WHY_MAX])
{
	struct buf text = { .max = FILE_BYTES_MAX }, unread = { 0 };
	char reason[SECRET_WHY_MAX];
	struct stat st;
	int rc = -1;

	if (stat(path, &st) != 0) {
		rc = errno == ENOENT ? 0 : -1;
		snprintf(why, ACCESS_WHY_MAX, "%s: %m", path);
	} else if (!S_ISREG(st.st_mode)) {
		snprintf(why, ACCESS_WHY_MAX, "%s: not a file", path);
	} else if (!secret_is_trusted(&st, reason)) {
		snprintf(why, ACCESS_WHY_MAX, "%s: %s", path, reason);
	} else if (sealed_file_read(path, &text, &unread) != 1) {
		snprintf(why, ACCESS_WHY_MAX, "%.*s", BYTES_ARG(unread));
	} else if (!parse_file(&text, out)) {
		snprintf(why, ACCESS_WHY_MAX, "%s: not 64 hexadecimal digits; copy it from another host or a backup",
		         path);
	} else {
		rc = 1;
	}
	text_forget(&text);
	buf_fini(&unread);
	return rc;
}

int access_seal_read(const char *home, struct access_seal *out, char why[ACCESS_WHY_MAX])
{
	char *path = mem_fmt("%s/" ACCESS_SEAL_FILE, home);
	int rc = access_seal_read_file(path, out, why);

	free(path);
	return rc;
}

int access_seal_read_for(const char *home, struct bytes fingerprint, struct access_seal *out, char why[ACCESS_WHY_MAX])
{
	static const char advice[] = "copy it from another host of the cluster or from a backup; see ddb-access(7)";
	char own[ACCESS_FINGERPRINT_BYTES + 1];
	int rc = access_seal_read(home, out, why);

	if (rc == 0 && fingerprint.n > 0)
		snprintf(why, ACCESS_WHY_MAX, "%s/" ACCESS_SEAL_FILE " is missing; %s", home, advice);
	if (rc != 1 || fingerprint.n == 0)
		return rc;
	access_seal_fingerprint(out, own);
	if (bytes_is(fingerprint, own))
		return 1;
	access_seal_wipe(out);
	snprintf(why, ACCESS_WHY_MAX,
	         "%s/" ACCESS_SEAL_FILE " is not the cluster's (its fingerprint is %s, not %.*s); %s", home, own,
	         BYTES_ARG(fingerprint), advice);
	return -1;
}

void access_seal_wipe(struct access_seal *s)
{
	explicit_bzero(s, sizeof *s);
}

/* --- derived keys ------------------------------------------------------------------------------------------------- */

void access_seal_derive(const struct access_seal *file, const char *purpose, struct access_seal *out)
{
	struct hash_hmac m;

	hash_hmac_init(&m, (struct bytes){ file->key, sizeof file->key });
	hash_hmac(&m, bytes_str(purpose), out->key);
	explicit_bzero(&m, sizeof m);
}

void access_seal_fingerprint(const struct access_seal *file, char out[ACCESS_FINGERPRINT_BYTES + 1])
{
	struct access_seal s;

	access_seal_derive(file, "fingerprint", &s);
	snprintf(out, ACCESS_FINGERPRINT_BYTES + 1, "%016llx", (unsigned long long)load_be64(s.key));
}

/* --- sealing ------------------------------------------------------------------------------------------------------ */

void access_seal_put(const struct access_seal *derived, struct bytes associated, struct bytes plain, struct buf *out)
{
	struct cipher *c;

	if (buf_room(out, ACCESS_SEAL_OVERHEAD + plain.n) == NULL)
		return;
	c = cipher_new(derived->key);
	buf_u8(out, FORMAT);
	cipher_put_value(c, associated, plain, out);
	cipher_free(c);
}

bool access_seal_get(const struct access_seal *derived, struct bytes associated, struct bytes sealed, struct buf *out)
{
	struct cipher *c;
	bool ok;

	if (sealed.n == 0 || sealed.p[0] != FORMAT)
		return false;
	c = cipher_new(derived->key);
	ok = cipher_get_value(c, associated, (struct bytes){ sealed.p + 1, sealed.n - 1 }, out);
	cipher_free(c);
	return ok;
}

void access_seal_put_secret(const struct access_seal *file, struct bytes key_id, struct bytes secret, struct buf *out)
{
	struct access_seal s;

	access_seal_derive(file, "secrets", &s);
	access_seal_put(&s, key_id, secret, out);
	access_seal_wipe(&s);
}

bool access_seal_get_secret(const struct access_seal *file, struct bytes key_id, struct bytes sealed, struct buf *out)
{
	struct access_seal s;
	bool ok;

	access_seal_derive(file, "secrets", &s);
	ok = access_seal_get(&s, key_id, sealed, out);
	access_seal_wipe(&s);
	return ok;
}
