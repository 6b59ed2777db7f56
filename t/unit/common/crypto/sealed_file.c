/* sealed_file: its bytes, what it refuses, and writers that meet a change of the key. */
#include <errno.h>
#include <libdeflate.h>
#include <sys/wait.h>

#include "t/unit/common/crypto/crypto_fixture.h"

#define GOLDEN "t/golden/sealed_file-v9.bin" /* made with Python, by the description in sealed_file.h */

static bool is_refused(struct bytes raw, int error, const char *words)
{
	struct buf out = { 0 };
	bool refused = file_replace(in_home("f"), raw, 0) == 0 && sealed_file_read(in_home("f"), &out, &why) == -1 &&
	               errno == error && out.n == 0;

	buf_fini(&out);
	return said(words) && refused;
}

TEST(the_golden_file_opens_only_with_its_key)
{
	struct buf raw = { 0 };

	host_begin();
	CHECK(file_read(GOLDEN, &raw) == 0);
	use_key(ID_B);
	put_text(key_file, KEY_B);
	CHECK(is_refused(buf_view(&raw), ENOKEY, "/f is encrypted with the key 8adc89f941958303, but the key file"));
	put_text(key_file, KEY_A);
	CHECK(holds(in_home("f"), ID_A, "a secret\n"));
	buf_fini(&raw);
	host_end();
}

TEST(damage_and_edits_are_told_from_forgery)
{
	const size_t magic = SEALED_FILE_HEAD_BYTES - KEYRING_STAMP_BYTES;
	struct buf raw = { 0 };

	host_begin();
	use_key(ID_A);
	CHECK(file_read(GOLDEN, &raw) == 0);
	for (size_t i = magic; i < raw.n; i++) {
		CHECK(is_refused((struct bytes){ raw.p, i }, EBADMSG, "was damaged or edited"));
		raw.p[i] ^= 1;
		CHECK(is_refused(buf_view(&raw), EBADMSG, "was damaged or edited"));
		raw.p[i] ^= 1;
	}
	buf_str(&raw, "[more]\n");
	CHECK(is_refused(buf_view(&raw), EBADMSG, "text was appended to it; undo that with `truncate -s 85`"));
	raw.n = 85;
	raw.p[SEALED_FILE_HEAD_BYTES] ^= 1;
	store_u32(raw.p + raw.n - 4, libdeflate_crc32(0, raw.p, raw.n - 4));
	CHECK(is_refused(buf_view(&raw), ENOKEY, "has a valid checksum, but its key does not decrypt it"));
	buf_fini(&raw);
	host_end();
}

TEST(writers_use_the_current_key_and_write_nothing_without_it)
{
	struct buf out = { 0 };

	host_begin();
	CHECK(sealed_file_read(in_home("f"), &out, &why) == 0 && said("/f: No such file"));
	CHECK(sealed_file_create(home, in_home("f"), BYTES_LIT("the first"), &why) == 1);
	CHECK(sealed_file_renew(home, in_home("f"), &why) && holds(in_home("f"), KEYRING_NONE, "the first"));
	use_key(ID_A);
	CHECK(sealed_file_create(home, in_home("empty"), BYTES_NONE, &why) == 1 && holds(in_home("empty"), ID_A, ""));
	CHECK(sealed_file_replace(home, in_home("f"), BYTES_LIT("the second"), FILE_SECRET) == 0);
	keyring_clear();
	CHECK(unlink(key_file) == 0);
	CHECK(sealed_file_create(home, in_home("f"), BYTES_LIT("the third"), &why) == 0);
	CHECK(sealed_file_create(home, in_home("g"), BYTES_LIT("the third"), &why) == -1 && said("/g is not written"));
	CHECK(sealed_file_replace(home, in_home("f"), BYTES_LIT("the third"), FILE_SECRET) == -1 && errno == ENOKEY);
	CHECK(!home_has(home, "g") && !home_has(home, "g.new") && !home_has(home, "f.new"));
	put_text(key_file, KEY_A);
	CHECK(holds(in_home("f"), ID_A, "the second"));
	buf_fini(&out);
	host_end();
}

TEST(a_link_that_a_crash_left_as_the_temporary_file_is_not_followed)
{
	host_begin();
	CHECK(symlink(key_file, in_home("f.new")) == 0);
	CHECK(sealed_file_replace(home, in_home("f"), BYTES_LIT("contents"), FILE_SECRET) == 0);
	CHECK(holds(in_home("f"), KEYRING_NONE, "contents") && holds(key_file, KEYRING_NONE, KEY_A "\n" KEY_B "\n"));
	host_end();
}

/* Before each write, the file must still have what was written last. */
static bool count_up(void)
{
	struct buf text = { 0 }, found = { 0 };
	bool ok = true;

	for (int i = 1; ok && i <= 1000; i++) {
		buf_clear(&found);
		ok = sealed_file_read(in_home("f"), &found, &why) == 1 && bytes_eq(buf_view(&found), buf_view(&text));
		buf_clear(&text);
		buf_fmt(&text, "number %d", i);
		ok = ok && sealed_file_replace(home, in_home("f"), buf_view(&text), FILE_SECRET) == 0;
	}
	buf_fini(&text);
	buf_fini(&found);
	return ok;
}

TEST(a_change_of_the_key_loses_no_write_of_another_process)
{
	uint64_t key = ID_A;
	int status = -1;
	pid_t writer;

	host_begin();
	put_text(in_home("f"), "");
	writer = fork();
	if (writer == 0)
		_exit(count_up() ? 0 : 1);
	do {
		key = key == ID_A ? ID_B : ID_A;
		use_key(key);
		CHECK(sealed_file_renew(home, in_home("f"), &why));
	} while (waitpid(writer, &status, WNOHANG) == 0);
	CHECK(status == 0 && holds(in_home("f"), key, "number 1000"));
	host_end();
}

CHECK_MAIN(X(the_golden_file_opens_only_with_its_key) X(damage_and_edits_are_told_from_forgery)
                   X(writers_use_the_current_key_and_write_nothing_without_it)
                           X(a_link_that_a_crash_left_as_the_temporary_file_is_not_followed)
                                   X(a_change_of_the_key_loses_no_write_of_another_process))
