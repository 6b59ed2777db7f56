/* keyring, key_list and key_tally: ids and the keys of files, lists of keys, and bytes by key. */
#include "crypto/key_list.h"
#include "crypto/key_tally.h"
#include "t/unit/common/crypto/crypto_fixture.h"

/* From Python's hmac and cryptography: "text" at offset 258, under KEY_A, purpose "run" and the salt 0x80, 0x81, ... */
#define SEALED "2e1ea562f1ddd38bcfe666bcd16e165c0389d6af"

static bool opens(const struct keyring_stamp *s, const char *purpose)
{
	struct cipher *c = keyring_cipher(s, purpose);
	uint8_t raw[sizeof SEALED / 2];
	bool ok = c != NULL && bytes_hex(BYTES_LIT(SEALED), raw, sizeof raw) &&
	          cipher_open(c, cipher_nonce_at(258), BYTES_NONE, (struct bytes){ raw, sizeof raw }, raw) &&
	          memcmp(raw, "text", 4) == 0;

	cipher_free(c);
	return ok;
}

TEST(the_key_of_a_file_follows_from_host_key_purpose_and_salt)
{
	struct keyring_stamp s = { .key = ID_A };

	for (size_t i = 0; i < sizeof s.salt; i++)
		s.salt[i] = (uint8_t)(0x80 + i);
	CHECK(keyring_cipher(&s, "run") == NULL && !keyring_has(ID_A) && keyring_has(KEYRING_NONE));
	CHECK(host_keys_hold(BYTES_LIT(KEY_A "\n" KEY_B "\n")) == ID_A && keyring_has(ID_B));
	CHECK(opens(&s, "run") && !opens(&s, "ru"));
	s.key = ID_B;
	CHECK(!opens(&s, "run"));
	s.key = ID_A;
	s.salt[sizeof s.salt - 1] ^= 1;
	CHECK(!opens(&s, "run"));
	keyring_clear();
	CHECK(!keyring_has(ID_A) && !keyring_has(ID_B));
}

TEST(each_stamp_has_a_new_salt_and_ids_parse_strictly)
{
	struct keyring_stamp one = keyring_stamp_new(ID_A), two = keyring_stamp_new(ID_A);
	uint8_t raw[KEYRING_STAMP_BYTES];
	uint64_t id;

	CHECK(memcmp(one.salt, two.salt, sizeof one.salt) != 0);
	keyring_stamp_put(raw, &one);
	two = keyring_stamp_get(raw);
	CHECK(two.key == ID_A && memcmp(one.salt, two.salt, sizeof one.salt) == 0);
	CHECK(keyring_parse_id(BYTES_LIT("8adc89f941958303"), &id) && id == ID_A);
	CHECK(!keyring_parse_id(BYTES_LIT("8adc89f94195830"), &id) && !keyring_parse_id(BYTES_NONE, &id));
	CHECK(!keyring_parse_id(BYTES_LIT("8adc89f94195830300"), &id));
	CHECK(!keyring_parse_id(BYTES_LIT("0x8adc89f9419583"), &id));
}

TEST(a_list_keeps_its_order_has_no_key_twice_and_has_a_limit)
{
	struct buf list = { 0 }, one = { 0 };

	CHECK(key_list_add(&list, BYTES_LIT(KEY_B "\n" KEY_A "\n" KEY_B)) && key_list_add(&list, BYTES_LIT(KEY_A)));
	CHECK(bytes_is(buf_view(&list), KEY_B "\n" KEY_A "\n"));
	for (size_t n = 2; n <= KEY_LIST_KEYS_MAX; n++) {
		key_list_generate(&one);
		CHECK(key_list_add(&list, buf_view(&one)) == (n < KEY_LIST_KEYS_MAX));
		buf_fini(&one);
	}
	buf_fini(&list);
}

TEST(a_tally_sums_by_key)
{
	struct key_tally t = { 0 }, more = { 0 };

	key_tally_add(&t, ID_B, 0);
	CHECK(key_tally_has(&t, ID_B) && !key_tally_has(&t, KEYRING_NONE) && key_tally_bytes(&t, ID_A) == 0);
	key_tally_add(&more, KEYRING_NONE, 5);
	key_tally_add(&more, ID_B, 7);
	key_tally_merge(&t, &more);
	key_tally_merge(&t, &more);
	CHECK(t.n == 2 && t.v[0].key == ID_B && key_tally_bytes(&t, ID_B) == 14);
	CHECK_INT(key_tally_bytes(&t, KEYRING_NONE), 10);
	key_tally_fini(&t);
	key_tally_fini(&more);
}

CHECK_MAIN(X(the_key_of_a_file_follows_from_host_key_purpose_and_salt)
                   X(each_stamp_has_a_new_salt_and_ids_parse_strictly)
                           X(a_list_keeps_its_order_has_no_key_twice_and_has_a_limit) X(a_tally_sums_by_key))
