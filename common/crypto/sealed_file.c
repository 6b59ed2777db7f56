#include "crypto/sealed_file.h"

#include <assert.h>
#include <errno.h>
#include <libdeflate.h>
#include <string.h>

#include "base/file.h"
#include "base/log.h"
#include "base/text.h"
#include "crypto/host_keys.h"

#define MAGIC "ddb encrypted 1\n"
#define PURPOSE "file"

enum { STAMP_AT = sizeof MAGIC - 1, TEXT_AT = STAMP_AT + KEYRING_STAMP_BYTES, SUM_BYTES = 4 };

_Static_assert(SEALED_FILE_OVERHEAD == TEXT_AT + CIPHER_TAG_BYTES + SUM_BYTES, "the format");

void sealed_file_put(struct buf *out, uint64_t key, struct bytes contents)
{
	size_t n = SEALED_FILE_OVERHEAD + contents.n;
	struct keyring_stamp stamp;
	struct cipher *c;
	uint8_t *p;

	if (key == KEYRING_NONE) {
		buf_bytes(out, contents);
		return;
	}
	p = buf_room(out, n);
	if (p == NULL)
		return;
	stamp = keyring_stamp_new(key);
	c = keyring_cipher(&stamp, PURPOSE);
	assert(c != NULL);
	memcpy(p, MAGIC, STAMP_AT);
	keyring_stamp_put(p + STAMP_AT, &stamp);
	cipher_seal(c, cipher_nonce_at(0), BYTES_NONE, contents, p + TEXT_AT);
	store_u32(p + n - SUM_BYTES, libdeflate_crc32(0, p, n - SUM_BYTES));
	out->n += n;
	cipher_free(c);
}

uint64_t sealed_file_key(struct bytes raw)
{
	return raw.n >= TEXT_AT && bytes_starts(raw, BYTES_LIT(MAGIC)) ? keyring_stamp_get(raw.p + STAMP_AT).key
	                                                               : KEYRING_NONE;
}

bool sealed_file_open(const char *path, struct buf *raw, struct buf *why)
{
	struct keyring_stamp stamp;
	struct bytes sealed;
	struct cipher *c;
	bool ok;

	if (!bytes_starts(buf_view(raw), BYTES_LIT(MAGIC)))
		return true;
	if (raw->n < SEALED_FILE_OVERHEAD ||
	    load_u32(raw->p + raw->n - SUM_BYTES) != libdeflate_crc32(0, raw->p, raw->n - SUM_BYTES)) {
		buf_fmt(why, "%s is encrypted, and was damaged or edited; put back a copy of it", path);
		return false;
	}
	stamp = keyring_stamp_get(raw->p + STAMP_AT);
	c = host_keys_cipher(path, &stamp, PURPOSE, why);
	sealed = (struct bytes){ raw->p + TEXT_AT, raw->n - TEXT_AT - SUM_BYTES };
	ok = c != NULL && cipher_open(c, cipher_nonce_at(0), BYTES_NONE, sealed, raw->p + TEXT_AT);
	if (ok) {
		raw->n = sealed.n - CIPHER_TAG_BYTES;
		memmove(raw->p, raw->p + TEXT_AT, raw->n);
	} else if (c != NULL) {
		buf_fmt(why, "%s has a sound checksum, but its key does not open it; put back a copy of it", path);
	}
	cipher_free(c);
	return ok;
}

int sealed_file_replace(const char *home, const char *path, struct bytes contents, unsigned flags)
{
	struct buf raw = { .max = SEALED_FILE_OVERHEAD + contents.n + 1 }, why = { 0 };
	uint64_t key;
	int rc = -1;

	if (host_keys_current(home, &key, &why)) {
		sealed_file_put(&raw, key, contents);
		rc = file_replace(path, buf_view(&raw), flags);
	} else {
		log_err("%s is not written: %.*s", path, BYTES_ARG(why));
		errno = ENOKEY;
	}
	text_forget(&raw);
	buf_fini(&why);
	return rc;
}
