/* access_seal: access.key, and what opens a sealed secret. */
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"
#include "t/unit/common/access/access_fixture.h"

/* From Python's hmac and cryptography, by the description in access_seal.h. */
#define FINGERPRINT "a20506ae18188113"
#define SEALED "016e6f6e63652e6e6f6e63652e29f42038ad66d52dbf1f9d76df1665d8dbda466f37ab"

TEST(a_secret_opens_only_unaltered_with_its_key_and_id)
{
	uint8_t raw[sizeof SEALED / 2];
	const struct bytes sealed = { raw, sizeof raw }, id = BYTES_LIT("AKIA1");
	struct buf plain = { 0 };

	CHECK(bytes_hex(BYTES_LIT(SEALED), raw, sizeof raw));
	CHECK(!access_seal_get_secret(&other_seal, id, sealed, &plain));
	CHECK(!access_seal_get_secret(&fixture_seal, BYTES_LIT("AKIA2"), sealed, &plain));
	for (size_t i = 0; i < sizeof raw; i++) {
		CHECK(!access_seal_get_secret(&fixture_seal, id, (struct bytes){ raw, i }, &plain));
		raw[i] ^= 1;
		CHECK(!access_seal_get_secret(&fixture_seal, id, sealed, &plain));
		raw[i] ^= 1;
	}
	CHECK(access_seal_get_secret(&fixture_seal, id, sealed, &plain) && bytes_is(buf_view(&plain), "secret"));
	buf_fini(&plain);
}

TEST(each_sealing_has_its_own_nonce)
{
	CHECK(!bytes_eq(key_item("AKIA1", "app", 0), key_item("AKIA1", "app", 0)));
}

TEST(the_file_is_made_once_and_refused_if_it_is_open_damaged_or_another)
{
	char home[] = "/tmp/ddb-access.XXXXXX", why[ACCESS_WHY_MAX], *path;
	struct access_seal first, again;

	CHECK(mkdtemp(home) != NULL);
	path = mem_fmt("%s/access.key", home);
	CHECK(access_seal_read_for(home, BYTES_LIT(FINGERPRINT), &first, why) == 0 && strstr(why, "is missing; copy it") != NULL);
	CHECK(access_seal_create(home, why) == 1 && access_seal_read(home, &first, why) == 1);
	CHECK(access_seal_create(home, why) == 0 && access_seal_read(home, &again, why) == 1 && memcmp(&first, &again, sizeof first) == 0);
	CHECK(access_seal_read_for(home, BYTES_LIT(FINGERPRINT), &again, why) == -1 && strstr(why, "not " FINGERPRINT) != NULL);
	CHECK(chmod(path, 0644) == 0 && access_seal_read(home, &again, why) == -1 && strstr(why, "mode 0600, not 0644") != NULL);
	CHECK(file_replace(path, BYTES_LIT("3031\n"), FILE_SECRET) == 0);
	CHECK(access_seal_read(home, &again, why) == -1 && strstr(why, "not 64 hexadecimal digits") != NULL);
	CHECK(file_replace(path, BYTES_LIT("\xef\xbb\xbf" "3031323334353637383961626364656630313233343536373839616263646500\r\n"), FILE_SECRET) == 0);
	CHECK_INT(access_seal_read_for(home, BYTES_LIT(FINGERPRINT), &again, why), 1);
	CHECK(unlink(path) == 0 && rmdir(home) == 0);
	free(path);
}

CHECK_MAIN(X(a_secret_opens_only_unaltered_with_its_key_and_id) X(each_sealing_has_its_own_nonce)
           X(the_file_is_made_once_and_refused_if_it_is_open_damaged_or_another))
