#include "crypto/keyring.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/mem.h"
#include "os/entropy.h"

struct key {
	struct key *next;
	uint64_t id;
	struct hash_hmac hmac;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct key *keys;

/* The caller holds the lock. */
static const struct key *find_in_ring(uint64_t id)
{
	const struct key *k = keys;

	while (k != NULL && k->id != id)
		k = k->next;
	return k;
}

uint64_t keyring_id(const uint8_t key[CIPHER_KEY_BYTES])
{
	uint8_t hash[HASH_SHA256_BYTES];
	struct hash_hmac hmac;

	hash_hmac_init(&hmac, (struct bytes){ key, CIPHER_KEY_BYTES });
	hash_hmac(&hmac, BYTES_LIT("id"), hash);
	explicit_bzero(&hmac, sizeof hmac);
	return load_be64(hash) != KEYRING_NONE && load_be64(hash) != KEYRING_UNKNOWN ? load_be64(hash) : 1;
}

bool keyring_parse_id(struct bytes text, uint64_t *id)
{
	uint8_t raw[8];

	if (!bytes_hex(text, raw, sizeof raw))
		return false;
	*id = load_be64(raw);
	return true;
}

struct keyring_name keyring_name(uint64_t id)
{
	struct keyring_name name;

	if (id == KEYRING_NONE || id == KEYRING_UNKNOWN)
		snprintf(name.text, sizeof name.text, "%s", id == KEYRING_NONE ? "none" : "unknown");
	else
		snprintf(name.text, sizeof name.text, KEYRING_ID, id);
	return name;
}

bool keyring_parse_name(struct bytes text, uint64_t *id)
{
	*id = bytes_is(text, "none") ? KEYRING_NONE : KEYRING_UNKNOWN;
	return bytes_is(text, keyring_name(*id).text) || keyring_parse_id(text, id);
}

uint64_t keyring_add(const uint8_t key[CIPHER_KEY_BYTES])
{
	uint64_t id = keyring_id(key);

	pthread_mutex_lock(&lock);
	if (find_in_ring(id) == NULL) {
		keys = mem_copy(&(struct key){ .next = keys, .id = id }, sizeof *keys);
		hash_hmac_init(&keys->hmac, (struct bytes){ key, CIPHER_KEY_BYTES });
	}
	pthread_mutex_unlock(&lock);
	return id;
}

bool keyring_has(uint64_t id)
{
	bool has;

	pthread_mutex_lock(&lock);
	has = id == KEYRING_NONE || find_in_ring(id) != NULL;
	pthread_mutex_unlock(&lock);
	return has;
}

void keyring_clear(void)
{
	pthread_mutex_lock(&lock);
	while (keys != NULL) {
		struct key *k = keys;

		keys = k->next;
		explicit_bzero(k, sizeof *k);
		free(k);
	}
	pthread_mutex_unlock(&lock);
}

struct keyring_stamp keyring_stamp_new(uint64_t key)
{
	struct keyring_stamp s = { .key = key };

	entropy_fill(s.salt, sizeof s.salt);
	return s;
}

void keyring_stamp_put(uint8_t out[KEYRING_STAMP_BYTES], const struct keyring_stamp *s)
{
	store_u64(out, s->key);
	memcpy(out + 8, s->salt, sizeof s->salt);
}

struct keyring_stamp keyring_stamp_get(const uint8_t raw[KEYRING_STAMP_BYTES])
{
	struct keyring_stamp s = { .key = load_u64(raw) };

	memcpy(s.salt, raw + 8, sizeof s.salt);
	return s;
}

struct cipher *keyring_cipher(const struct keyring_stamp *s, const char *purpose)
{
	uint8_t file_key[HASH_SHA256_BYTES];
	struct buf text = { 0 };
	const struct key *k;
	struct cipher *c;

	buf_put(&text, purpose, strlen(purpose) + 1);
	buf_put(&text, s->salt, sizeof s->salt);
	pthread_mutex_lock(&lock);
	k = find_in_ring(s->key);
	if (k != NULL)
		hash_hmac(&k->hmac, buf_view(&text), file_key);
	pthread_mutex_unlock(&lock);
	c = k != NULL ? cipher_new(file_key) : NULL;
	explicit_bzero(file_key, sizeof file_key);
	buf_fini(&text);
	return c;
}
