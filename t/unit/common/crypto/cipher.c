/* cipher: it is AES-256-GCM, and it opens nothing that was altered. */
#include "crypto/cipher.h"

#include "check.h"

/* Test case 16 of McGrew and Viega's specification of GCM, which NIST publishes. */
#define KEY "feffe9928665731c6d6a8f9467308308feffe9928665731c6d6a8f9467308308"
#define NONCE "cafebabefacedbaddecaf888"
#define ASSOCIATED "feedfacedeadbeeffeedfacedeadbeefabaddad2"
#define PLAIN                                                              \
	"d9313225f88406e5a55909c5aff5269a86a7a9531534f7da2e4c303d8a318a72" \
	"1c3c0c95956809532fcf0e2449a6b525b16aedf5aa0de657ba637b39"
#define SEALED                                                             \
	"522dc1f099567d07f47f37a32a84427d643a8cdcbfe5c0c97598a2bd2555d1aa" \
	"8cb08e48590dbb3da7b08b1056828838c5f61e6393ba7a0abcc9f662"         \
	"76fc6ece0f4e1768cddf8853bb2d551b"
#define VIEW(array) ((struct bytes){ array, sizeof(array) })

static uint8_t key[CIPHER_KEY_BYTES], associated[20], plain[60], sealed[60 + CIPHER_TAG_BYTES];
static struct cipher_nonce nonce;

static struct cipher *published(void)
{
	CHECK(bytes_hex(BYTES_LIT(KEY), key, sizeof key) && bytes_hex(BYTES_LIT(NONCE), nonce.v, sizeof nonce.v));
	CHECK(bytes_hex(BYTES_LIT(ASSOCIATED), associated, sizeof associated));
	CHECK(bytes_hex(BYTES_LIT(PLAIN), plain, sizeof plain) && bytes_hex(BYTES_LIT(SEALED), sealed, sizeof sealed));
	return cipher_new(key);
}

TEST(it_gives_the_published_bytes_also_in_place)
{
	struct cipher *c = published();
	uint8_t out[sizeof sealed];

	memcpy(out, plain, sizeof plain);
	cipher_seal(c, nonce, VIEW(associated), (struct bytes){ out, sizeof plain }, out);
	CHECK(bytes_eq(VIEW(out), VIEW(sealed)));
	CHECK(cipher_open(c, nonce, VIEW(associated), VIEW(out), out) && memcmp(out, plain, sizeof plain) == 0);
	memset(out, 0, sizeof out);
	cipher_peek(c, nonce, (struct bytes){ sealed, 21 }, out);
	CHECK(memcmp(out, plain, 21) == 0 && out[21] == 0);
	cipher_seal(c, nonce, VIEW(associated), VIEW(plain), out); /* a peek leaves nothing behind */
	CHECK(bytes_eq(VIEW(out), VIEW(sealed)));
	cipher_free(c);
}

/* Test case 13: all zeros, and no text. */
TEST(an_empty_text_has_a_tag)
{
	struct cipher *c = cipher_new((const uint8_t[CIPHER_KEY_BYTES]){ 0 });
	uint8_t tag[CIPHER_TAG_BYTES], out[CIPHER_TAG_BYTES];

	CHECK(bytes_hex(BYTES_LIT("530f8afbc74536b9a963b4f1c4cb738b"), tag, sizeof tag));
	cipher_seal(c, cipher_nonce_at(0), BYTES_NONE, BYTES_NONE, out);
	CHECK(bytes_eq(VIEW(out), VIEW(tag)) && cipher_open(c, cipher_nonce_at(0), BYTES_NONE, VIEW(tag), out));
	CHECK(!cipher_open(c, cipher_nonce_at(UINT64_C(1) << 63), BYTES_NONE, VIEW(tag), out));
	cipher_free(c);
}

static void flip_each_bit(struct cipher *c, uint8_t *p, size_t n)
{
	static const uint8_t zeros[sizeof plain];
	uint8_t out[sizeof plain];

	for (size_t bit = 0; bit < 8 * n; bit++) {
		p[bit / 8] ^= 1u << bit % 8;
		CHECK(!cipher_open(c, nonce, VIEW(associated), VIEW(sealed), out) && bytes_eq(VIEW(out), VIEW(zeros)));
		p[bit / 8] ^= 1u << bit % 8;
	}
}

TEST(any_change_is_refused_and_gives_zeros)
{
	struct cipher *c = published(), *other = cipher_new_random();
	uint8_t out[sizeof plain];

	flip_each_bit(c, sealed, sizeof sealed);
	flip_each_bit(c, associated, sizeof associated);
	flip_each_bit(c, nonce.v, sizeof nonce.v);
	for (size_t n = 0; n < sizeof sealed; n++)
		CHECK(!cipher_open(c, nonce, VIEW(associated), (struct bytes){ sealed, n }, out));
	CHECK(!cipher_open(other, nonce, VIEW(associated), VIEW(sealed), out));
	CHECK(cipher_open(c, nonce, VIEW(associated), VIEW(sealed), out));
	cipher_free(other);
	cipher_free(c);
}

TEST(values_have_nonces_of_their_own_and_append)
{
	struct cipher *c = cipher_new_random(), *other = cipher_new_random();
	struct buf one = { 0 }, two = { 0 }, out = { 0 }, small = { .max = CIPHER_VALUE_OVERHEAD };

	cipher_put_value(c, BYTES_LIT("name"), BYTES_LIT("value"), &one);
	cipher_put_value(c, BYTES_LIT("name"), BYTES_LIT("value"), &two);
	CHECK(one.n == CIPHER_VALUE_OVERHEAD + 5 && !bytes_eq(buf_view(&one), buf_view(&two)));
	buf_str(&out, "a ");
	CHECK(!cipher_get_value(c, BYTES_LIT("other"), buf_view(&one), &out));
	CHECK(!cipher_get_value(other, BYTES_LIT("name"), buf_view(&one), &out));
	for (size_t n = 0; n < one.n; n++)
		CHECK(!cipher_get_value(c, BYTES_LIT("name"), (struct bytes){ one.p, n }, &out));
	CHECK(cipher_get_value(c, BYTES_LIT("name"), buf_view(&one), &out) && bytes_is(buf_view(&out), "a value"));
	buf_clear(&two);
	cipher_put_value(c, BYTES_NONE, BYTES_NONE, &two);
	CHECK(cipher_get_value(c, BYTES_NONE, buf_view(&two), &out) && out.n == 7);
	cipher_put_value(c, BYTES_NONE, BYTES_LIT("value"), &small);
	CHECK(small.over && small.n == 0);
	buf_fini(&one);
	buf_fini(&two);
	buf_fini(&out);
	buf_fini(&small);
	cipher_free(other);
	cipher_free(c);
}

CHECK_MAIN(X(it_gives_the_published_bytes_also_in_place) X(an_empty_text_has_a_tag)
                   X(any_change_is_refused_and_gives_zeros) X(values_have_nonces_of_their_own_and_append))
