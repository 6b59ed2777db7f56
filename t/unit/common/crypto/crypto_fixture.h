/* crypto_fixture: two host keys, and a home with a key file beside it.  The keyring starts empty. */
#ifndef T_CRYPTO_FIXTURE_H
#define T_CRYPTO_FIXTURE_H

#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "check.h"
#include "crypto/host_keys.h"
#include "crypto/sealed_file.h"
#include "home/home.h"

/* The ids are from Python's hmac, by the description in keyring.h. */
#define KEY_A "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"
#define KEY_B "202122232425262728292a2b2c2d2e2f303132333435363738393a3b3c3d3e3f"
#define ID_A UINT64_C(0x8adc89f941958303)
#define ID_B UINT64_C(0x81e9c3ec6107d997)

static char top[32], home[48], key_file[48];
static struct buf why;

/* The path is valid for the next three calls. */
static inline char *in_home(const char *name)
{
	static char paths[4][PATH_MAX];
	static unsigned next;
	char *path = paths[next++ % 4];

	snprintf(path, PATH_MAX, "%s/%s", home, name);
	return path;
}

static inline void put_text(const char *path, const char *text)
{
	CHECK(file_replace(path, bytes_str(text), FILE_SECRET) == 0);
}

static inline void host_begin(void)
{
	file_stop_syncing();
	unsetenv(HOST_KEYS_ENV);
	keyring_clear();
	strcpy(top, "/tmp/ddb-crypto-XXXXXX");
	CHECK(mkdtemp(top) != NULL);
	snprintf(home, sizeof home, "%s/home", top);
	snprintf(key_file, sizeof key_file, "%s/keys", top);
	CHECK(mkdir(home, 0700) == 0);
	put_text(in_home("cluster"), "");
	put_text(key_file, KEY_A "\n" KEY_B "\n");
}

static inline void host_end(void)
{
	CHECK(home_remove(top) == 0);
	keyring_clear();
	buf_fini(&why);
}

static inline void use_key(uint64_t id)
{
	CHECK(host_keys_save_source(home, &(struct host_keys_source){ .file = key_file, .key = id }) == 0);
}

/* Does `why` have these words?  This empties it. */
static inline bool said(const char *words)
{
	bool has = why.n > 0 && memmem(why.p, why.n, words, strlen(words)) != NULL;

	if (!has)
		printf("# it said: %.*s\n", BYTES_ARG(why));
	buf_clear(&why);
	return has;
}

/* Is the file under this key, with these contents?  Unless it is plain, they must not show in it. */
static inline bool holds(const char *path, uint64_t key, const char *contents)
{
	struct buf raw = { 0 };
	bool ok = file_read(path, &raw) == 0 && sealed_file_key(buf_view(&raw)) == key &&
	          (key == KEYRING_NONE || strlen(contents) < 6 ||
	           memmem(raw.p, raw.n, contents, strlen(contents)) == NULL) &&
	          sealed_file_open(path, &raw, &why) && bytes_is(buf_view(&raw), contents);

	buf_fini(&raw);
	return ok;
}

#endif
