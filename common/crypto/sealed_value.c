#include "crypto/sealed_value.h"

#include <assert.h>

#include "base/log.h"
#include "crypto/host_keys.h"

void sealed_value_put(struct buf *out, uint64_t key, struct sealed_value_place place, struct bytes plain)
{
	struct keyring_stamp stamp = keyring_stamp_new(key);
	struct cipher *c = keyring_cipher(&stamp, place.purpose);
	uint8_t number[8], *p = buf_room(out, plain.n + SEALED_VALUE_OVERHEAD);

	assert(c != NULL);
	if (p != NULL) {
		store_u64(number, place.number);
		cipher_seal(c, cipher_nonce_at(0), (struct bytes){ number, sizeof number }, plain, p);
		keyring_stamp_put(p + plain.n + CIPHER_TAG_BYTES, &stamp);
		out->n += plain.n + SEALED_VALUE_OVERHEAD;
	}
	cipher_free(c);
}

void sealed_value_say_altered(const char *path)
{
	log_err("%s has valid checksums, but does not decrypt: somebody has altered it, or the memory was faulty; "
	        "nothing was changed; see A FILE THAT DOES NOT DECRYPT in ddb-encryption(7)",
	        path);
}

bool sealed_value_open(const char *path, struct sealed_value_place place, struct bytes value, uint8_t *out)
{
	struct keyring_stamp stamp;
	uint8_t number[8];
	struct cipher *c;
	bool ok;

	if (value.n < SEALED_VALUE_OVERHEAD) {
		sealed_value_say_altered(path);
		return false;
	}
	value.n -= KEYRING_STAMP_BYTES;
	stamp = keyring_stamp_get(value.p + value.n);
	store_u64(number, place.number);
	c = host_keys_cipher(path, &stamp, place.purpose);
	ok = c != NULL && cipher_open(c, cipher_nonce_at(0), (struct bytes){ number, sizeof number }, value, out);
	if (c != NULL && !ok)
		sealed_value_say_altered(path);
	cipher_free(c);
	return ok;
}
