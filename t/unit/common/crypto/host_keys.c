/* host_keys: the file `encryption`, key files as people save them, key commands, and what is said without a key. */
#include <ctype.h>
#include <sys/resource.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/wait.h"
#include "t/unit/common/crypto/crypto_fixture.h"

#define BOTH KEY_A "\n" KEY_B "\n"

static bool gives(struct host_keys_source s, const char *wanted)
{
	struct buf list = { 0 };
	bool ok = host_keys_fetch(&s, &list, &why) && why.n == 0 && bytes_is(buf_view(&list), wanted);

	buf_fini(&list);
	return ok;
}

static bool file_gives_both(struct bytes text)
{
	return file_replace(key_file, text, FILE_SECRET) == 0 &&
	       gives((struct host_keys_source){ .file = key_file }, BOTH);
}

static bool command_gives_both(const char *command)
{
	return gives((struct host_keys_source){ .command = (char *)command }, BOTH);
}

static void check_golden(const char *golden, const char *file, const char *command)
{
	struct buf old = { 0 }, new = { 0 };
	struct host_keys_source s;

	CHECK(file_read(golden, &old) == 0 && file_replace(in_home(HOST_KEYS_FILE), buf_view(&old), FILE_SECRET) == 0);
	CHECK(host_keys_read_source(home, &s, &why) == 1 && s.key == ID_A);
	CHECK_STR(s.file != NULL ? s.file : "", file);
	CHECK_STR(s.command != NULL ? s.command : "", command);
	CHECK(host_keys_save_source(home, &s) == 0 && file_read(in_home(HOST_KEYS_FILE), &new) == 0);
	CHECK(bytes_eq(buf_view(&old), buf_view(&new)));
	host_keys_source_fini(&s);
	buf_fini(&old);
	buf_fini(&new);
}

TEST(only_an_encrypting_host_forbids_cores)
{
	struct rlimit before, after;
	uint64_t key = ID_A;

	host_begin();
	CHECK(getrlimit(RLIMIT_CORE, &before) == 0);
	host_keys_guard_core(home);
	CHECK(host_keys_current(home, &key, &why) && key == KEYRING_NONE);
	CHECK(getrlimit(RLIMIT_CORE, &after) == 0 && after.rlim_max == before.rlim_max);
	use_key(ID_A);
	host_keys_guard_core(home);
	CHECK(getrlimit(RLIMIT_CORE, &after) == 0 && after.rlim_max == 0);
	host_end();
}

TEST(the_golden_files_are_read_and_written)
{
	host_begin();
	check_golden("t/golden/encryption-file-v9.txt", "/etc/ddb/host key", "");
	check_golden("t/golden/encryption-command-v9.txt", "", "vault read -field=key 'secret/ddb'");
	host_end();
}

TEST(a_malformed_file_never_means_a_host_that_does_not_encrypt)
{
	static const char *const texts[] = {
		"",
		"format 2\nkey-file /k\nkey 8adc89f941958303\n",
		"format 1\nkey-file /k\n",
		"format 1\nkey 8adc89f941958303\n",
		"format 1\nkey-file k\nkey 8adc89f941958303\n",
		"format 1\nkey-file /k\nkey 0000000000000000\n",
		"format 1\nkey-file /k\nkey 8adc89f9\n",
		"format 1\nkey-file /k\nkey-command true\nkey 8adc89f941958303\n",
		"format 1\nkey-file /k\nkey-file /l\nkey 8adc89f941958303\n",
		"format 1\nkey-file /k\nkey 8adc89f941958303\ncipher none\n",
	};
	uint64_t key;

	host_begin();
	for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
		put_text(in_home(HOST_KEYS_FILE), texts[i]);
		CHECK(!host_keys_current(home, &key, &why) && said("encryption is malformed"));
	}
	host_end();
}

TEST(a_key_file_is_read_as_editors_save_it)
{
	struct buf little = { 0 }, big = { 0 }, upper = { 0 };

	host_begin();
	CHECK(file_gives_both(BYTES_LIT(KEY_A "\n" KEY_B)));
	CHECK(file_gives_both(BYTES_LIT(KEY_A "\r\n" KEY_B "\r\n")) &&
	      file_gives_both(BYTES_LIT(KEY_A "\r" KEY_B "\r")));
	CHECK(file_gives_both(BYTES_LIT("\xef\xbb\xbf" BOTH)));
	CHECK(file_gives_both(BYTES_LIT("\n  " KEY_A " \t\n\n" KEY_B "\n" KEY_A "\n\n")));
	buf_str(&little, "\xff\xfe");
	buf_str(&big, "\xfe\xff");
	for (const char *c = KEY_A "\r\n" KEY_B "\r\n"; *c != '\0'; c++) {
		buf_put(&little, (const char[]){ *c, 0 }, 2);
		buf_put(&big, (const char[]){ 0, *c }, 2);
		buf_u8(&upper, (uint8_t)toupper(*c));
	}
	CHECK(file_gives_both(buf_view(&little)) && file_gives_both(buf_view(&big)) &&
	      file_gives_both(buf_view(&upper)));
	buf_fini(&little);
	buf_fini(&big);
	buf_fini(&upper);
	host_end();
}

TEST(a_key_file_with_anything_else_is_refused_and_not_quoted)
{
	static const char *const texts[] = {
		"",         "\n",         KEY_A KEY_B,       KEY_A "0\n",
		"0x" KEY_A, "key=" KEY_A, BOTH "# a note\n", "AAECAwQFBgcICQoLDA0ODw==\n"
	};

	host_begin();
	for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
		CHECK(!file_gives_both(bytes_str(texts[i])) && memmem(why.p, why.n, "0001020304", 10) == NULL);
		CHECK(said("/keys must give 1 to 100 keys, each as a line of 64 hexadecimal digits"));
	}
	host_end();
}

TEST(a_key_file_must_be_a_private_regular_file)
{
	const struct host_keys_source s = { .file = key_file };

	host_begin();
	CHECK(chmod(key_file, 0440) == 0 && gives(s, BOTH));
	CHECK(chmod(key_file, 0644) == 0 && !gives(s, BOTH) && said("give it mode 0600, not 0644"));
	CHECK(unlink(key_file) == 0 && !gives(s, BOTH) && said("/keys cannot be read: No such file"));
	CHECK(mkfifo(key_file, 0600) == 0 && !gives(s, BOTH) && said("/keys is not a regular file"));
	host_end();
}

TEST(a_key_command_must_succeed_and_print_only_keys)
{
	host_begin();
	CHECK(command_gives_both("printf '%s\\r\\n' " KEY_A " " KEY_B));
	CHECK(!command_gives_both("printf '" BOTH "'; exit 3") && said("` ended with code 3"));
	CHECK(!command_gives_both("kill -9 $$") && said("the key command `kill -9 $$` ended with signal 9"));
	CHECK(!command_gives_both("cat") && said("`cat` must give 1 to 100 keys")); /* it has no input to wait for */
	CHECK(!command_gives_both("echo permission denied") && said("must give 1 to 100 keys"));
	CHECK(!command_gives_both("yes") && said("`yes` prints too much output for a key"));
	host_end();
}

/* Each run adds a byte to HOME/runs, and then does this. */
static void use_command(const char *then, uint64_t key)
{
	char *command = mem_fmt("cd %s; echo >>runs; %s", home, then);

	CHECK(host_keys_save_source(home, &(struct host_keys_source){ .command = command, .key = key }) == 0);
	free(command);
}

static long runs(void)
{
	struct stat st;

	return stat(in_home("runs"), &st) == 0 ? (long)st.st_size : 0;
}

TEST(a_command_runs_only_for_a_missing_key_and_only_from_a_private_file)
{
	uint64_t key;

	host_begin();
	use_command("cat ../keys", ID_B);
	CHECK(chmod(in_home(HOST_KEYS_FILE), 0666) == 0);
	CHECK(!host_keys_current(home, &key, &why) && said("names a command, which is not run") && runs() == 0);
	CHECK(chmod(in_home(HOST_KEYS_FILE), 0600) == 0 && host_keys_current(home, &key, &why) && key == ID_B);
	CHECK(host_keys_current(home, &key, &why) && host_keys_need(home, ID_A, &why) && runs() == 1);
	CHECK(!host_keys_need(home, 7, &why) && said("key 0000000000000007, but the key command") && runs() == 2);
	host_end();
}

TEST(a_command_that_was_slow_to_fail_is_not_run_again_at_once)
{
	uint64_t key, began;

	host_begin();
	use_command("exit 4", ID_A);
	CHECK(!host_keys_current(home, &key, &why) && said("code 4"));
	use_command("sleep 1; exit 5", ID_A);
	began = clock_ms();
	CHECK(!host_keys_current(home, &key, &why) && said("code 5"));
	CHECK(!host_keys_need(home, ID_B, &why) && said("code 5"));
	CHECK(runs() == 2 || clock_ms() - began >= HOST_KEYS_PAUSE_MS);
	host_end();
}

/* With words: until it fails with them.  Without: until it succeeds. */
static bool comes_to(const char *words)
{
	uint64_t key;

	for (uint64_t end_ms = clock_ms() + 60000; clock_ms() < end_ms; wait_sleep_ms(10)) {
		buf_clear(&why);
		if (host_keys_current(home, &key, &why))
			return words == NULL;
		if (words != NULL && memmem(why.p, why.n, words, strlen(words)) != NULL)
			return true;
	}
	return false;
}

TEST(a_hurried_thread_goes_on_while_the_command_hangs_or_fails)
{
	uint64_t key, began;

	host_begin();
	use_command("while [ -e hang ]; do sleep 0.02; done; cat ../keys 2>/dev/null", ID_A);
	put_text(in_home("hang"), "");
	host_keys_hurry(true);
	began = clock_ms();
	for (int i = 0; i < 100; i++)
		CHECK(!host_keys_current(home, &key, &why) && said("has not ended yet"));
	CHECK(clock_ms() - began < 50 * HOST_KEYS_HURRY_MS);
	CHECK(unlink(key_file) == 0 && unlink(in_home("hang")) == 0 && comes_to("ended with code 1"));
	for (int i = 0; i < 100; i++)
		CHECK(!host_keys_current(home, &key, &why) && said("ended with code 1"));
	CHECK(runs() <= 1 + (long)((clock_ms() - began) / HOST_KEYS_PAUSE_MS));
	put_text(key_file, KEY_A);
	CHECK(comes_to(NULL));
	host_keys_hurry(false);
	host_end();
}

TEST(a_file_gets_its_key_from_the_home_around_it_or_from_the_environment)
{
	host_begin();
	CHECK(mkdir(in_home("aside"), 0700) == 0);
	put_text(in_home("aside/cluster"), "");
	CHECK(!host_keys_need(in_home("cluster"), ID_A, &why) && said("/home/encryption is missing"));
	CHECK(!host_keys_need(key_file, ID_A, &why) && said("is not inside a home; set " HOST_KEYS_ENV));
	setenv(HOST_KEYS_ENV, "/nowhere", 1);
	CHECK(!host_keys_need(key_file, ID_A, &why) && said("the key file /nowhere cannot be read"));
	setenv(HOST_KEYS_ENV, key_file, 1);
	CHECK(host_keys_need(key_file, ID_A, &why));
	unsetenv(HOST_KEYS_ENV);
	keyring_clear();
	use_key(ID_A);
	put_text(key_file, KEY_B);
	CHECK(!host_keys_need(in_home("cluster"), ID_A, &why) && said("/keys does not contain that key; restore the key"));
	put_text(key_file, BOTH);
	CHECK(host_keys_need(in_home("aside/cluster"), ID_A, &why) && why.n == 0);
	CHECK(host_keys_cipher_why(home, &(struct keyring_stamp){ 0 }, "file", &why) == NULL && said("names no key"));
	host_end();
}

CHECK_MAIN(X(only_an_encrypting_host_forbids_cores) X(the_golden_files_are_read_and_written) X(
	a_malformed_file_never_means_a_host_that_does_not_encrypt) X(a_key_file_is_read_as_editors_save_it)
                   X(a_key_file_with_anything_else_is_refused_and_not_quoted) X(
			   a_key_file_must_be_a_private_regular_file) X(a_key_command_must_succeed_and_print_only_keys)
                           X(a_command_runs_only_for_a_missing_key_and_only_from_a_private_file)
                                   X(a_command_that_was_slow_to_fail_is_not_run_again_at_once)
                                           X(a_hurried_thread_goes_on_while_the_command_hangs_or_fails) X(
						   a_file_gets_its_key_from_the_home_around_it_or_from_the_environment))
