/*
 * host_keys: where the keys of a host come from, and how they get into the keyring.  See ddb-encryption(7).
 * A host encrypts what it writes if and only if its home has the file `encryption`, which holds no secret:
 *
 *	format 1
 *	key-file PATH        or: key-command COMMAND.  The file has a key_list; the command prints one
 *	key ID               the key that encrypts new files
 *
 * A process reads the file or runs the command only when its keyring lacks a key.  That may block for a while.
 * A process that has loaded keys dumps no core.  Any thread may call these functions.
 * Functions with `why` do not log.  On failure they append one line that says what is wrong, and what to do.
 */
#ifndef COMMON_CRYPTO_HOST_KEYS_H
#define COMMON_CRYPTO_HOST_KEYS_H

#include "crypto/key_tally.h"

#define HOST_KEYS_FILE "encryption"
#define HOST_KEYS_ENV "DDB_ENCRYPTION_KEY" /* a key file with more keys, for files that were taken from another home */
#define HOST_KEYS_COMMAND_MS_MAX 30000
#define HOST_KEYS_PAUSE_MS 3000 /* after a command was slow to fail, callers get that failure again for so long */
#define HOST_KEYS_HURRY_MS 200

struct host_keys_source {     /* owns its strings; zeroed: the host does not encrypt */
	char *file, *command; /* one of them; neither has a line break.  file is absolute */
	uint64_t key;
};

/* 1: read; 0: the host does not encrypt; -1. */
int host_keys_read_source(const char *home, struct host_keys_source *out, struct buf *why);
int host_keys_save_source(const char *home, const struct host_keys_source *s); /* durably; 0, or -1 after logging why */
bool host_keys_parse_source(struct bytes text, struct host_keys_source *s);    /* s is zeroed; free it in either case */
void host_keys_source_fini(struct host_keys_source *s);
void host_keys_name_source(const struct host_keys_source *s, struct buf *out); /* appends "the key file /etc/keys" */

/* Reads the file or runs the command now, and appends at least one key to an empty key_list.  Ignores s->key. */
bool host_keys_fetch(const struct host_keys_source *s, struct buf *list, struct buf *why);
uint64_t host_keys_hold(struct bytes list); /* puts a key_list into the keyring; returns the id of its first key */

/* *key: the one that encrypts new files of this home, which the keyring then has; or KEYRING_NONE. */
bool host_keys_current(const char *home, uint64_t *key, struct buf *why);
/* Gets this key into the keyring, for the file or directory at path.  The nearest home around path says from where. */
bool host_keys_need(const char *path, uint64_t key, struct buf *why);
bool host_keys_need_all(const char *path, const struct key_tally *keys); /* false after logging why */
/* host_keys_need, then keyring_cipher.  NULL on failure, which the first of the two logs. */
struct cipher *host_keys_cipher(const char *path, const struct keyring_stamp *s, const char *purpose);
struct cipher *host_keys_cipher_why(const char *path, const struct keyring_stamp *s, const char *purpose,
                                    struct buf *why);

/*
 * For a thread that runs an event loop.  While it is hurried, another thread runs the key command for it.  A call that
 * lacks a key waits at most HOST_KEYS_HURRY_MS for that, and else fails; the caller tries again later.  While the
 * command keeps failing, no call waits, and the command is run at most once in HOST_KEYS_PAUSE_MS.
 */
void host_keys_hurry(bool on);

void host_keys_forbid_core(void);            /* for a process that holds items of an encrypting host, but no key */
void host_keys_guard_core(const char *home); /* the same, if this host encrypts */

#endif
