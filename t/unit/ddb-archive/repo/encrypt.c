/* encrypt: encrypted objects, and the keys that open them. */
#include "cmd/ddb-archive/repo/encrypt.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "check.h"
#include "base/file.h"
#include "golden.h"
#include "base/mem.h"

#define GOLDEN "t/golden/seal-v1.txt"
#define KEY "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f\n"
#define OTHER "ffeeddccbbaa99887766554433221100ffeeddccbbaa99887766554433221100\n"

static char dir[] = "/tmp/ddb-seal.XXXXXX";

static void open_dir(void)
{
	memcpy(strrchr(dir, '.') + 1, "XXXXXX", 6);
	if (mkdtemp(dir) == NULL)
		abort();
}

static void close_dir(void)
{
	char *remove = mem_fmt("rm -rf %s", dir);

	CHECK(system(remove) == 0);
	free(remove);
}

static struct encrypt_keys *open_keys(const char *text, unsigned mode, const char *expected)
{
	char *path = mem_fmt("%s/key", dir);
	struct buf why = { 0 };
	struct encrypt_keys *s;

	CHECK_INT(file_replace(path, bytes_str(text), 0), 0);
	CHECK_INT(chmod(path, mode), 0);
	s = encrypt_open(path, &why);
	buf_u8(&why, 0);
	CHECK((s == NULL) == (expected != NULL) && (expected == NULL || strstr((char *)why.p, expected) != NULL));
	buf_fini(&why);
	free(path);
	return s;
}

static struct encrypt_keys *one_key(void)
{
	open_dir();
	return open_keys(KEY, 0600, NULL);
}

static bool opens(const struct encrypt_keys *s, const char *name, struct bytes raw, const char *wanted)
{
	struct buf out = { 0 };
	bool same = encrypt_decrypt(s, name, raw, &out) == ENCRYPT_OK && bytes_is(buf_view(&out), wanted);

	buf_fini(&out);
	return same;
}

TEST(an_object_comes_back_and_is_always_sealed_alike)
{
	struct encrypt_keys *s = one_key();
	struct buf a = { 0 }, b = { 0 }, c = { 0 };

	encrypt_object(s, encrypt_id(s, 0), "a/1", BYTES_LIT("what is in it"), &a);
	encrypt_object(s, encrypt_id(s, 0), "a/1", BYTES_LIT("what is in it"), &b);
	encrypt_object(s, encrypt_id(s, 0), "a/2", BYTES_LIT("what is in it"), &c);
	CHECK_INT(a.n, strlen("what is in it") + ENCRYPT_BYTES);
	CHECK(bytes_eq(buf_view(&a), buf_view(&b)));
	CHECK(memcmp(a.p + ENCRYPT_HEAD_BYTES, c.p + ENCRYPT_HEAD_BYTES, 13) != 0);
	CHECK(opens(s, "a/1", buf_view(&a), "what is in it"));
	CHECK(!opens(s, "a/2", buf_view(&a), "what is in it"));
	buf_clear(&b);
	encrypt_object(s, encrypt_id(s, 0), "none", BYTES_NONE, &b);
	CHECK(opens(s, "none", buf_view(&b), ""));
	buf_fini(&a);
	buf_fini(&b);
	buf_fini(&c);
	encrypt_close(s);
	close_dir();
}

TEST(damage_is_noticed_at_every_byte_also_without_a_key)
{
	struct encrypt_keys *s = one_key();
	struct buf a = { 0 }, out = { 0 };

	encrypt_object(s, encrypt_id(s, 0), "a", BYTES_LIT("text"), &a);
	CHECK_INT(encrypt_check(buf_view(&a)), ENCRYPT_OK);
	for (size_t i = 0; i < a.n; i++) {
		a.p[i] ^= 1;
		CHECK(encrypt_check(buf_view(&a)) != ENCRYPT_OK);
		CHECK(encrypt_decrypt(s, "a", buf_view(&a), &out) != ENCRYPT_OK);
		a.p[i] ^= 1;
	}
	for (size_t n = 0; n < a.n; n++)
		CHECK(encrypt_decrypt(s, "a", (struct bytes){ a.p, n }, &out) != ENCRYPT_OK);
	CHECK_INT(out.n, 0);
	buf_fini(&a);
	buf_fini(&out);
	encrypt_close(s);
	close_dir();
}

TEST(the_beginning_can_be_read_alone)
{
	struct encrypt_keys *s = one_key();
	struct buf a = { 0 }, out = { 0 };

	encrypt_object(s, encrypt_id(s, 0), "a", BYTES_LIT("a head and a long rest"), &a);
	CHECK_INT(encrypt_peek(s, (struct bytes){ a.p, ENCRYPT_HEAD_BYTES + 6 }, &out), ENCRYPT_OK);
	CHECK(bytes_is(buf_view(&out), "a head"));
	CHECK_INT(encrypt_peek(s, BYTES_LIT("ddb archive 1\n and nothing that is sealed"), &out), ENCRYPT_NONE);
	CHECK_INT(encrypt_peek(NULL, buf_view(&a), &out), ENCRYPT_NO_KEY);
	buf_fini(&a);
	buf_fini(&out);
	encrypt_close(s);
	close_dir();
}

TEST(a_new_key_is_used_and_the_old_one_still_opens)
{
	struct encrypt_keys *s = one_key();
	char *path = mem_fmt("%s/key", dir);
	struct buf old = { 0 }, new = { 0 }, why = { 0 }, out = { 0 };
	struct stat st;

	encrypt_object(s, encrypt_id(s, 0), "a", BYTES_LIT("old"), &old);
	encrypt_close(s);
	CHECK_INT(encrypt_edit_keys(NULL, path, &(struct encrypt_edit){ .generate = true }, &why), 0);
	CHECK(stat(path, &st) == 0 && (st.st_mode & 0777) == 0600);
	s = encrypt_open(path, &why);
	CHECK(s != NULL && opens(s, "a", buf_view(&old), "old"));
	encrypt_object(s, encrypt_id(s, 0), "b", BYTES_LIT("new"), &new);
	CHECK(encrypt_id_of(buf_view(&new)) == encrypt_id(s, 0));
	CHECK(encrypt_id_of(buf_view(&old)) == encrypt_id(s, 1));
	encrypt_close(s);
	s = open_keys(KEY, 0600, NULL);
	CHECK_INT(encrypt_decrypt(s, "b", buf_view(&new), &out), ENCRYPT_NO_KEY);
	encrypt_close(s);
	buf_fini(&old);
	buf_fini(&new);
	buf_fini(&why);
	buf_fini(&out);
	free(path);
	close_dir();
}

TEST(key_files_that_make_no_sense_are_refused)
{
	open_dir();
	open_keys("", 0600, "64 hexadecimal digits");
	open_keys("0011\n", 0600, "64 hexadecimal digits");
	open_keys(KEY "x\n", 0600, "64 hexadecimal digits");
	encrypt_close(open_keys("\xef\xbb\xbf\r\n " KEY "\r\n", 0600, NULL));
	open_keys(KEY, 0644, "others may read");
	encrypt_close(open_keys(OTHER KEY, 0400, NULL));
	close_dir();
}

/* What an earlier version has written stays readable. */
TEST(the_golden_object_opens)
{
	struct encrypt_keys *s = one_key();
	struct buf a = { 0 }, text = { 0 };

	encrypt_object(s, encrypt_id(s, 0), "0001/t/5", BYTES_LIT("ddb archive 1\n..."), &a);
	golden_line(&text, "sealed", buf_view(&a));
	CHECK(golden_same(GOLDEN, &text));
	buf_fini(&a);
	buf_fini(&text);
	encrypt_close(s);
	close_dir();
}

CHECK_MAIN(X(an_object_comes_back_and_is_always_sealed_alike) X(damage_is_noticed_at_every_byte_also_without_a_key)
	X(the_beginning_can_be_read_alone) X(a_new_key_is_used_and_the_old_one_still_opens) X(key_files_that_make_no_sense_are_refused)
	X(the_golden_object_opens))
