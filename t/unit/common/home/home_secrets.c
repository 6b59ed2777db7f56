/* home_secrets: which files are secrets, and what becomes of them when the key changes or is missing. */
#include "home/home_secrets.h"

#include "base/mem.h"
#include "t/unit/common/crypto/crypto_fixture.h"

static const char *const directories[] = {
	"tls",
	"tls/issued",
	"settings.d",
	"scrub",
	"scrub/findings",
	"scrub/resolved",
	"before-rescue-0a1b2c3d",
	"before-rescue-0a1b2c3d/tls",
	"regions",
	"regions/b",
};
static const char *const secrets[] = {
	"credentials",
	"credentials.generated",
	"credentials.before-2",
	"access.key",
	"access.key.Ab3xYz",
	"archive.key",
	"tls/host.pem",
	"tls/ca-key.pem",
	"settings.d/root-keys",
	"settings.d/key-of-archive",
	"settings.d/key-of-peer.eu-west-1",
	"scrub/state",
	"scrub/state-regions",
	"scrub/salt",
	"scrub/findings/0a1b2c3d.json",
	"scrub/resolved/0a1b2c3d.json",
	"before-rescue-0a1b2c3d/tls/ca-key.pem",
};
static const char *const others[] = {
	"settings", "tls/ca.pem", "tls/issued/host.pem", "settings.d/document", "scrub/paused", "regions/b/access.key",
};

/* Each file has its name as its contents.  Returns the bytes of the secrets. */
static uint64_t fill_home(void)
{
	uint64_t bytes = 0;

	host_begin();
	for (size_t i = 0; i < ARRAY_LEN(directories); i++)
		CHECK(mkdir(in_home(directories[i]), 0700) == 0);
	for (size_t i = 0; i < ARRAY_LEN(others); i++)
		put_text(in_home(others[i]), others[i]);
	for (size_t i = 0; i < ARRAY_LEN(secrets); i++) {
		put_text(in_home(secrets[i]), secrets[i]);
		bytes += strlen(secrets[i]);
	}
	return bytes;
}

static void check_all_under(uint64_t key, uint64_t bytes)
{
	struct key_tally t = { 0 };

	keyring_clear();
	home_secrets_tally(home, &t);
	CHECK(t.n == 1 && !keyring_has(ID_A));
	CHECK_INT(key_tally_bytes(&t, key), bytes + (key != KEYRING_NONE) * ARRAY_LEN(secrets) * SEALED_FILE_OVERHEAD);
	for (size_t i = 0; i < ARRAY_LEN(secrets); i++)
		CHECK(holds(in_home(secrets[i]), key, secrets[i]));
	for (size_t i = 0; i < ARRAY_LEN(others); i++)
		CHECK(holds(in_home(others[i]), KEYRING_NONE, others[i]));
	key_tally_fini(&t);
}

static struct stat stat_of(const char *name)
{
	struct stat st = { 0 };

	CHECK(lstat(in_home(name), &st) == 0);
	return st;
}

TEST(all_secrets_and_no_other_files_follow_the_key)
{
	uint64_t bytes = fill_home();
	ino_t before;

	CHECK(home_secrets_encrypt(home, &why) && home_secrets_check(home, &why));
	check_all_under(KEYRING_NONE, bytes);
	use_key(ID_A);
	CHECK(home_secrets_encrypt(home, &why));
	check_all_under(ID_A, bytes);
	use_key(ID_B);
	CHECK(home_secrets_encrypt(home, &why));
	before = stat_of("access.key").st_ino;
	CHECK(home_secrets_encrypt(home, &why) && stat_of("access.key").st_ino == before);
	put_text(in_home("credentials"), "credentials"); /* by hand */
	CHECK(home_secrets_encrypt(home, &why) && why.n == 0);
	check_all_under(ID_B, bytes);
	host_end();
}

TEST(what_a_crash_has_left_is_counted_and_removed)
{
	uint64_t bytes = fill_home();
	struct key_tally t = { 0 };

	use_key(ID_A);
	CHECK(home_secrets_encrypt(home, &why));
	put_text(in_home("access.key.new"), "half");
	put_text(in_home("scrub/findings/ffffffff.json.new"), "half");
	home_secrets_tally(home, &t);
	CHECK_INT(key_tally_bytes(&t, KEYRING_NONE), 8);
	CHECK(home_secrets_encrypt(home, &why) && !home_has(home, "scrub/findings/ffffffff.json"));
	check_all_under(ID_A, bytes);
	key_tally_fini(&t);
	host_end();
}

TEST(mode_and_owner_stay)
{
	uid_t owner = geteuid() == 0 ? 12345 : geteuid();

	fill_home();
	use_key(ID_A);
	CHECK(chown(in_home("access.key"), owner, getegid()) == 0 && chmod(in_home("access.key"), 0440) == 0);
	CHECK(home_secrets_encrypt(home, &why) && holds(in_home("access.key"), ID_A, "access.key"));
	CHECK(stat_of("access.key").st_uid == owner && (stat_of("access.key").st_mode & 0777) == 0440);
	host_end();
}

TEST(what_was_encrypted_through_a_linked_directory_follows_the_key)
{
	struct key_tally t = { 0 };

	host_begin();
	use_key(ID_A);
	CHECK(mkdir(in_home("../elsewhere"), 0700) == 0 && symlink("../elsewhere", in_home("scrub")) == 0);
	CHECK_INT(sealed_file_replace(home, in_home("scrub/salt"), BYTES_LIT("salt"), 0), 0);
	use_key(ID_B);
	home_secrets_tally(home, &t);
	CHECK(t.n == 1 && key_tally_has(&t, ID_A));
	CHECK(home_secrets_encrypt(home, &why) && holds(in_home("scrub/salt"), ID_B, "salt"));
	key_tally_fini(&t);
	host_end();
}

TEST(links_stay_and_nothing_outside_the_home_is_touched)
{
	struct key_tally t = { 0 };

	host_begin();
	use_key(ID_A);
	CHECK(mkdir(in_home("../home2"), 0700) == 0);
	put_text(in_home("../home2/host.pem"), "outside");
	CHECK(symlink("../home2", in_home("tls")) == 0 && symlink("tls/host.pem", in_home("credentials")) == 0);
	CHECK(symlink("nowhere", in_home("archive.key")) == 0 && mkfifo(in_home("access.key"), 0600) == 0);
	home_secrets_tally(home, &t);
	CHECK(t.n == 0 && home_secrets_encrypt(home, &why) && holds(in_home("credentials"), KEYRING_NONE, "outside"));
	put_text(in_home("our keys"), "inside");
	CHECK(unlink(in_home("credentials")) == 0 && symlink("our keys", in_home("credentials")) == 0);
	CHECK(home_secrets_encrypt(home, &why) && holds(in_home("our keys"), ID_A, "inside"));
	CHECK(S_ISLNK(stat_of("credentials").st_mode) && S_ISLNK(stat_of("archive.key").st_mode));
	keyring_clear();
	CHECK(unlink(key_file) == 0 && !home_secrets_need(home, "credentials", &why) && said("cannot be read"));
	CHECK(home_secrets_need(home, "archive.key", &why));
	host_end();
}

TEST(a_secret_whose_key_is_missing_stays_as_it_is)
{
	uint64_t bytes = fill_home();

	use_key(ID_A);
	CHECK(home_secrets_encrypt(home, &why));
	keyring_clear();
	put_text(key_file, KEY_B);
	CHECK(!home_secrets_encrypt(home, &why) && said("does not contain that key"));
	use_key(ID_B);
	CHECK(!home_secrets_check(home, &why) && said("is encrypted with the key 8adc89f941958303"));
	put_text(in_home("archive.key"), "archive.key");
	CHECK(!home_secrets_encrypt(home, &why) && said("is encrypted with the key 8adc89f941958303"));
	CHECK(holds(in_home("archive.key"), ID_B, "archive.key") && !home_has(home, "access.key.new"));
	put_text(key_file, KEY_B "\n" KEY_A);
	CHECK(home_secrets_check(home, &why) && holds(in_home("access.key"), ID_A, "access.key"));
	CHECK(home_secrets_encrypt(home, &why));
	check_all_under(ID_B, bytes);
	host_end();
}

CHECK_MAIN(X(all_secrets_and_no_other_files_follow_the_key) X(what_a_crash_has_left_is_counted_and_removed)
                   X(mode_and_owner_stay) X(what_was_encrypted_through_a_linked_directory_follows_the_key)
                           X(links_stay_and_nothing_outside_the_home_is_touched)
                                   X(a_secret_whose_key_is_missing_stays_as_it_is))
