#include "access/access_seal.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/text.h"
#include "os/entropy.h"
#include "os/secret.h"

#define FORMAT 1
#define NONCE_BYTES 12
#define TAG_BYTES 16
#define FILE_BYTES_MAX 8192 /* file_read needs room for a further piece of 4 KB */

_Static_assert(ACCESS_SEAL_OVERHEAD == 1 + NONCE_BYTES + TAG_BYTES, "the format of what is sealed");

/* --- the file ----------------------------------------------------------------------------------------------------- */

static bool write_fresh(int fd)
{
	struct access_seal s;
	struct buf text = { 0 };
	bool ok;

	entropy_fill(s.key, sizeof s.key);
	buf_room(&text, 2 * sizeof s.key + 1); /* so that no realloc leaves a copy */
	buf_hex(&text, (struct bytes){ s.key, sizeof s.key });
	buf_u8(&text, '\n');
	ok = file_write_all(fd, buf_view(&text)) == 0 && file_sync_fd(fd) == 0;
	text_forget(&text);
	access_seal_wipe(&s);
	return ok;
}

/* Use link, not rename: if another process has created the file meanwhile, its key is in use. */
static int create_file(const char *path)
{
	char *temporary = mem_fmt("%s.XXXXXX", path);
	int fd = mkostemp(temporary, O_CLOEXEC), rc = -1, error; /* mode 0600 */

	if (fd >= 0 && write_fresh(fd))
		rc = link(temporary, path) == 0 ? 1 : errno == EEXIST ? 0 : -1;
	error = errno;
	if (fd >= 0) {
		close(fd);
		unlink(temporary);
	}
	free(temporary);
	errno = error;
	return rc >= 0 && file_sync_parent(path) == 0 ? rc : -1;
}

int access_seal_create(const char *home, char why[ACCESS_WHY_MAX])
{
	char *path = mem_fmt("%s/" ACCESS_SEAL_FILE, home);
	int rc = access(path, F_OK) == 0 ? 0 : create_file(path);

	if (rc < 0)
		snprintf(why, ACCESS_WHY_MAX, "%s: %m", path);
	free(path);
	return rc;
}

static bool parse_file(struct bytes text, struct access_seal *out)
{
	return text.n > 0 && bytes_hex(text_trim(text_line(&text)), out->key, sizeof out->key);
}

int access_seal_read_file(const char *path, struct access_seal *out, char why[ACCESS_WHY_MAX])
{
	struct buf text = { .max = FILE_BYTES_MAX };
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
	} else if (file_read_text(path, &text) != 0) {
		snprintf(why, ACCESS_WHY_MAX, "%s: %m", path);
	} else if (!parse_file(buf_view(&text), out)) {
		snprintf(why, ACCESS_WHY_MAX, "%s: not 64 hexadecimal digits; copy it from another host or a backup",
		         path);
	} else {
		rc = 1;
	}
	text_forget(&text);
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

/* Writes in.n bytes to out.  The tag is written if `encrypt`, else checked. */
static bool run_cipher(bool encrypt, const struct access_seal *s, const uint8_t *nonce, struct bytes associated,
                       struct bytes in, uint8_t *out, uint8_t tag[TAG_BYTES])
{
	EVP_CIPHER_CTX *c = EVP_CIPHER_CTX_new();
	int n;
	bool ok = c != NULL && associated.n <= INT_MAX && in.n <= INT_MAX &&
	          EVP_CipherInit_ex(c, EVP_aes_256_gcm(), NULL, s->key, nonce, encrypt) == 1 &&
	          (associated.n == 0 || EVP_CipherUpdate(c, NULL, &n, associated.p, (int)associated.n) == 1) &&
	          (in.n == 0 || EVP_CipherUpdate(c, out, &n, in.p, (int)in.n) == 1) &&
	          (encrypt || EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_GCM_SET_TAG, TAG_BYTES, tag) == 1) &&
	          EVP_CipherFinal_ex(c, out + in.n, &n) == 1 &&
	          (!encrypt || EVP_CIPHER_CTX_ctrl(c, EVP_CTRL_GCM_GET_TAG, TAG_BYTES, tag) == 1);

	EVP_CIPHER_CTX_free(c);
	return ok;
}

void access_seal_put(const struct access_seal *derived, struct bytes associated, struct bytes plain, struct buf *out)
{
	uint8_t *p = buf_room(out, ACCESS_SEAL_OVERHEAD + plain.n), *nonce, *text;

	if (p == NULL)
		return;
	p[0] = FORMAT;
	nonce = p + 1;
	text = nonce + NONCE_BYTES;
	entropy_fill(nonce, NONCE_BYTES);
	assert(run_cipher(true, derived, nonce, associated, plain, text, text + plain.n));
	out->n += ACCESS_SEAL_OVERHEAD + plain.n;
}

bool access_seal_get(const struct access_seal *derived, struct bytes associated, struct bytes sealed, struct buf *out)
{
	struct bytes text;
	uint8_t tag[TAG_BYTES], *p;

	if (sealed.n < ACCESS_SEAL_OVERHEAD || sealed.p[0] != FORMAT)
		return false;
	text = (struct bytes){ sealed.p + 1 + NONCE_BYTES, sealed.n - ACCESS_SEAL_OVERHEAD };
	memcpy(tag, text.p + text.n, sizeof tag);
	p = buf_room(out, text.n > 0 ? text.n : 1);
	if (p == NULL)
		return false;
	if (!run_cipher(false, derived, sealed.p + 1, associated, text, p, tag)) {
		explicit_bzero(p, text.n);
		return false;
	}
	out->n += text.n;
	return true;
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
