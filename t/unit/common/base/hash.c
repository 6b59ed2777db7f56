/* hash: the same results as OpenSSL's EVP, for all lengths around the size of a block. */
#include "base/hash.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "check.h"

#define BYTES_MAX 200

static struct bytes text_of(uint8_t room[BYTES_MAX], size_t n, unsigned salt)
{
	for (size_t i = 0; i < n; i++)
		room[i] = (uint8_t)(i * 131 + salt);
	return (struct bytes){ room, n };
}

TEST(sha256_and_md5_agree_with_evp_however_the_text_is_cut)
{
	uint8_t room[BYTES_MAX], is[HASH_SHA256_BYTES], wanted[EVP_MAX_MD_SIZE];

	for (size_t n = 0; n <= BYTES_MAX; n++) {
		struct bytes all = text_of(room, n, 1), head = { room, n / 3 }, tail = { room + n / 3, n - n / 3 };
		struct hash_sha256 sha;
		struct hash_md5 md5;

		CHECK(EVP_Digest(all.p, all.n, wanted, NULL, EVP_sha256(), NULL) == 1);
		hash_sha256(all, is);
		CHECK(memcmp(is, wanted, HASH_SHA256_BYTES) == 0);
		hash_sha256_init(&sha);
		hash_sha256_add(&sha, head);
		hash_sha256_add(&sha, BYTES_NONE);
		hash_sha256_add(&sha, tail);
		hash_sha256_end(&sha, is);
		CHECK(memcmp(is, wanted, HASH_SHA256_BYTES) == 0);

		CHECK(EVP_Digest(all.p, all.n, wanted, NULL, EVP_md5(), NULL) == 1);
		hash_md5_init(&md5);
		hash_md5_add(&md5, head);
		hash_md5_add(&md5, tail);
		hash_md5_end(&md5, is);
		CHECK(memcmp(is, wanted, HASH_MD5_BYTES) == 0);
	}
}

TEST(a_prepared_key_of_any_length_signs_many_messages)
{
	uint8_t key_room[BYTES_MAX], room[BYTES_MAX], is[HASH_SHA256_BYTES], wanted[EVP_MAX_MD_SIZE];

	for (size_t key_n = 0; key_n <= BYTES_MAX; key_n++) {
		struct bytes key = text_of(key_room, key_n, 2);
		struct hash_hmac m;

		hash_hmac_init(&m, key);
		for (size_t n = 0; n <= BYTES_MAX; n += 28) {
			struct bytes v = text_of(room, n, 3);

			CHECK(HMAC(EVP_sha256(), key.p, (int)key.n, v.p, v.n, wanted, NULL) != NULL);
			hash_hmac(&m, v, is);
			CHECK(memcmp(is, wanted, sizeof is) == 0);
		}
	}
}

CHECK_MAIN(X(sha256_and_md5_agree_with_evp_however_the_text_is_cut) X(a_prepared_key_of_any_length_signs_many_messages))
