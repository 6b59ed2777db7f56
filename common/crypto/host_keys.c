#include "crypto/host_keys.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/signals.h"
#include "base/spawn.h"
#include "base/text.h"
#include "crypto/key_list.h"
#include "os/ancestor.h"
#include "os/privilege.h"
#include "os/secret.h"

#define SOURCE_BYTES_MAX (64u << 10)
#define SLOW_MS 1000 /* of a command that fails */

/* --- the file `encryption` ---------------------------------------------------------------------------------------- */

static bool take_text(char **to, struct bytes value)
{
	if (*to != NULL || value.n == 0 || memchr(value.p, '\0', value.n) != NULL)
		return false;
	*to = mem_copy(value.p, value.n);
	return true;
}

static bool parse_line(struct bytes line, struct host_keys_source *s)
{
	struct bytes name = text_take_until(&line, ' '), value = text_trim(line);

	if (bytes_is(name, "key-file"))
		return take_text(&s->file, value) && s->file[0] == '/';
	if (bytes_is(name, "key-command"))
		return take_text(&s->command, value);
	if (bytes_is(name, "key"))
		return s->key == KEYRING_NONE && keyring_parse_id(value, &s->key);
	return name.n == 0;
}

bool host_keys_parse_source(struct bytes text, struct host_keys_source *s)
{
	bool ok = text.n > 0 && bytes_is(text_trim(text_line(&text)), "format 1");

	while (ok && text.n > 0)
		ok = parse_line(text_trim(text_line(&text)), s);
	return ok && s->key != KEYRING_NONE && (s->file != NULL) != (s->command != NULL);
}

/* Whoever can write the file chooses a command that we run. */
static bool may_run(int fd, const char *path, struct buf *why)
{
	char reason[SECRET_WHY_MAX];
	struct stat st;

	if (fstat(fd, &st) != 0)
		buf_fmt(why, "%s: %s", path, strerror(errno));
	else if (!secret_is_trusted(&st, reason))
		buf_fmt(why, "%s names a command, which is not run: %s", path, reason);
	else
		return true;
	return false;
}

int host_keys_read_source(const char *home, struct host_keys_source *out, struct buf *why)
{
	char *path = mem_fmt("%s/" HOST_KEYS_FILE, home);
	struct buf text = { .max = SOURCE_BYTES_MAX };
	int fd = open(path, O_RDONLY | O_CLOEXEC), rc = -1;
	bool is_read = fd >= 0 && file_read_fd(fd, &text) == 0;

	*out = (struct host_keys_source){ 0 };
	if (is_read)
		text_decode(&text);
	if (!is_read) {
		if (errno == ENOENT)
			rc = 0;
		else
			buf_fmt(why, "%s: %s", path, strerror(errno));
	} else if (!host_keys_parse_source(buf_view(&text), out)) {
		buf_fmt(why, "%s is malformed, or a newer ddb wrote it; ddb-encryption(7) shows its three lines", path);
	} else if (out->command == NULL || may_run(fd, path, why)) {
		rc = 1;
	}
	if (fd >= 0)
		close(fd);
	if (rc != 1)
		host_keys_source_fini(out);
	buf_fini(&text);
	free(path);
	return rc;
}

int host_keys_save_source(const char *home, const struct host_keys_source *s)
{
	char *path = mem_fmt("%s/" HOST_KEYS_FILE, home);
	char *text = mem_fmt("format 1\n%s %s\nkey " KEYRING_ID "\n", s->file != NULL ? "key-file" : "key-command",
	                     s->file != NULL ? s->file : s->command, s->key);
	int rc = file_replace(path, bytes_str(text), FILE_DURABLE | FILE_SECRET | FILE_TURNS);

	free(text);
	free(path);
	return rc;
}

void host_keys_source_fini(struct host_keys_source *s)
{
	free(s->file);
	free(s->command);
	*s = (struct host_keys_source){ 0 };
}

/* --- fetching keys ------------------------------------------------------------------------------------------------ */

void host_keys_name_source(const struct host_keys_source *s, struct buf *out)
{
	if (s->file != NULL)
		buf_fmt(out, "the key file %s", s->file);
	else
		buf_fmt(out, "the key command `%.200s`", s->command);
}

static void explain_unreadable(const char *path, bool is_foreign, struct buf *why)
{
	int error = errno;
	struct passwd entry, *user;
	char room[1024];

	buf_fmt(why, "cannot be read: %s", strerror(error));
	if (error == EACCES && is_foreign && getpwuid_r(geteuid(), &entry, room, sizeof room, &user) == 0 &&
	    user != NULL)
		buf_fmt(why, "; run `chown %s %s`", user->pw_name, path);
}

static bool read_file(const char *path, struct buf *text, struct buf *why)
{
	char reason[SECRET_WHY_MAX];
	struct stat st;
	bool found = stat(path, &st) == 0;

	if (found && !S_ISREG(st.st_mode))
		buf_str(why, "is not a regular file");
	else if (found && !secret_is_private(&st, reason))
		buf_fmt(why, "is not used: %s", reason);
	else if (!found || file_read_text(path, text) != 0)
		explain_unreadable(path, found && st.st_uid != geteuid(), why);
	else
		return true;
	return false;
}

static bool run_command(const char *command, struct buf *text, struct buf *why)
{
	char *whole = privilege_shell_command(command);
	bool ok = spawn_key_command(whole, HOST_KEYS_COMMAND_MS_MAX, text, why) == 0;

	free(whole);
	text_decode(text);
	return ok;
}

bool host_keys_fetch(const struct host_keys_source *s, struct buf *list, struct buf *why)
{
	struct buf text = { .max = KEY_LIST_TEXT_BYTES_MAX };
	size_t before = why->n;
	bool ok;

	host_keys_forbid_core();
	host_keys_name_source(s, why);
	buf_u8(why, ' ');
	ok = s->file != NULL ? read_file(s->file, &text, why) : run_command(s->command, &text, why);
	if (ok && (!key_list_add(list, buf_view(&text)) || list->n == 0)) {
		buf_fmt(why, "must give 1 to %d keys, each as a line of 64 hexadecimal digits, and nothing else",
		        KEY_LIST_KEYS_MAX);
		ok = false;
	}
	if (ok)
		why->n = before;
	text_forget(&text);
	return ok;
}

uint64_t host_keys_hold(struct bytes list)
{
	uint8_t key[CIPHER_KEY_BYTES];
	uint64_t first = KEYRING_NONE;

	while (key_list_next(&list, key)) {
		uint64_t id = keyring_add(key);

		first = first != KEYRING_NONE ? first : id;
	}
	explicit_bzero(key, sizeof key);
	return first;
}

/* The limit does not stop a dump that the kernel pipes to a program.  The filter leaves all memory out of that one. */
void host_keys_forbid_core(void)
{
	struct privilege turn = privilege_as_caller();
	int filter = open("/proc/self/coredump_filter", O_WRONLY | O_CLOEXEC);

	privilege_end(&turn);
	setrlimit(RLIMIT_CORE, &(struct rlimit){ 0 });
	if (filter < 0)
		return;
	file_write_all(filter, BYTES_LIT("0"));
	close(filter);
}

void host_keys_guard_core(const char *home)
{
	if (file_exists(home, HOST_KEYS_FILE))
		host_keys_forbid_core();
}

/* --- loading them into the keyring -------------------------------------------------------------------------------- */

static thread_local bool hurried;

static struct {
	pthread_mutex_t lock;
	bool in_background; /* a thread runs a command for one that is hurried */
	struct failure {    /* of the last command; zeroed if that gave its key */
		char *command;
		uint64_t key; /* that it lacked; KEYRING_NONE: it gave no key at all */
		uint64_t began_ms, ended_ms;
		struct buf why;
	} last;
} commands = { .lock = PTHREAD_MUTEX_INITIALIZER };

static void note_result(const struct failure *f)
{
	pthread_mutex_lock(&commands.lock);
	free(commands.last.command);
	buf_fini(&commands.last.why);
	commands.last = *f;
	pthread_mutex_unlock(&commands.lock);
}

static bool load_now(const struct host_keys_source *s, uint64_t key, struct buf *why)
{
	struct failure f = { .began_ms = clock_ms() };
	struct buf list = { 0 };
	bool fetched = host_keys_fetch(s, &list, &f.why), ok;

	if (fetched)
		host_keys_hold(buf_view(&list));
	text_forget(&list);
	ok = keyring_has(key);
	if (fetched && !ok) {
		f.key = key;
		host_keys_name_source(s, &f.why);
		buf_str(&f.why, " does not contain that key");
	}
	if (!ok)
		buf_bytes(why, buf_view(&f.why));
	if (s->command == NULL) {
		buf_fini(&f.why);
		return ok;
	}
	f.command = ok ? NULL : mem_str(s->command);
	f.ended_ms = clock_ms();
	note_result(&f);
	return ok;
}

/* The caller holds the lock. */
static bool has_failed(const struct host_keys_source *s, uint64_t key)
{
	const struct failure *f = &commands.last;

	return f->command != NULL && strcmp(f->command, s->command) == 0 && (f->key == KEYRING_NONE || f->key == key);
}

/* A process may read dozens of files, and must not wait for a command that hangs at each of them. */
static bool load_patiently(const struct host_keys_source *s, uint64_t key, struct buf *why)
{
	const struct failure *f = &commands.last;
	bool pauses;

	pthread_mutex_lock(&commands.lock);
	pauses = has_failed(s, key) && f->ended_ms - f->began_ms >= SLOW_MS &&
	         clock_ms() < f->ended_ms + HOST_KEYS_PAUSE_MS;
	if (pauses)
		buf_bytes(why, buf_view(&f->why));
	pthread_mutex_unlock(&commands.lock);
	return !pauses && load_now(s, key, why);
}

static void *load_in_background(void *arg)
{
	struct host_keys_source *s = arg;
	struct buf why = { 0 };

	load_now(s, s->key, &why);
	buf_fini(&why);
	host_keys_source_fini(s);
	free(s);
	pthread_mutex_lock(&commands.lock);
	commands.in_background = false;
	pthread_mutex_unlock(&commands.lock);
	return NULL;
}

/* The caller holds the lock. */
static void start_background(const char *command, uint64_t key)
{
	struct host_keys_source *s = mem_new(sizeof *s);
	pthread_t thread;

	*s = (struct host_keys_source){ .command = mem_str(command), .key = key };
	commands.in_background = signals_start_thread(&thread, NULL, 0, load_in_background, s);
	if (commands.in_background) {
		pthread_detach(thread);
		return;
	}
	host_keys_source_fini(s);
	free(s);
}

/* Only the call that starts the command waits, and only if the command has not just failed. */
static bool load_in_a_hurry(const struct host_keys_source *s, uint64_t key, struct buf *why)
{
	uint64_t until_ms = 0;
	bool ok;

	pthread_mutex_lock(&commands.lock);
	if (!commands.in_background && !has_failed(s, key))
		until_ms = clock_ms() + HOST_KEYS_HURRY_MS;
	if (!commands.in_background && (until_ms > 0 || clock_ms() >= commands.last.ended_ms + HOST_KEYS_PAUSE_MS))
		start_background(s->command, key);
	while (commands.in_background && clock_ms() < until_ms) {
		pthread_mutex_unlock(&commands.lock);
		wait_sleep_ms(1);
		pthread_mutex_lock(&commands.lock);
	}
	ok = keyring_has(key);
	if (!ok && has_failed(s, key)) {
		buf_bytes(why, buf_view(&commands.last.why));
	} else if (!ok) {
		host_keys_name_source(s, why);
		buf_str(why, " has not ended yet");
	}
	pthread_mutex_unlock(&commands.lock);
	return ok;
}

void host_keys_hurry(bool on)
{
	hurried = on;
}

static bool load(const struct host_keys_source *s, uint64_t key, struct buf *why)
{
	if (s->command == NULL)
		return load_now(s, key, why);
	return hurried ? load_in_a_hurry(s, key, why) : load_patiently(s, key, why);
}

/* --- needing one -------------------------------------------------------------------------------------------------- */

/* why gets the reason only if `path` stays without its key. */
static bool load_for(const char *path, const struct host_keys_source *s, uint64_t key, struct buf *why)
{
	struct buf reason = { 0 };
	bool ok = keyring_has(key) || load(s, key, &reason);

	if (!ok)
		buf_fmt(why, "%s is encrypted with the key " KEYRING_ID ", but %.*s; restore the key, and try again",
		        path, key, BYTES_ARG(reason));
	buf_fini(&reason);
	return ok;
}

bool host_keys_current(const char *home, uint64_t *key, struct buf *why)
{
	struct host_keys_source s;
	bool ok = host_keys_read_source(home, &s, why) >= 0 && load_for(home, &s, s.key, why);

	*key = s.key;
	host_keys_source_fini(&s);
	return ok;
}

/* A home has directories with a cluster file of their own, such as what a rescue has put aside. */
static char *home_around(const char *path)
{
	char *home = ancestor_with(path, HOST_KEYS_FILE);

	return home != NULL ? home : ancestor_with(path, "cluster");
}

static bool load_from_home(const char *path, uint64_t key, struct buf *why)
{
	struct host_keys_source s = { 0 };
	char *home = home_around(path);
	struct privilege turn = privilege_as_owner(home);
	int found = home != NULL ? host_keys_read_source(home, &s, why) : 0;
	bool ok = found == 1 && load_for(path, &s, key, why);

	privilege_end(&turn);
	if (found == 0 && home != NULL)
		buf_fmt(why,
		        "%s is encrypted with the key " KEYRING_ID ", but %s/" HOST_KEYS_FILE " is missing; "
		        "give `ddb up` the key with --encryption-key",
		        path, key, home);
	else if (found == 0)
		buf_fmt(why,
		        "%s is encrypted with the key " KEYRING_ID ", and is not inside a home; set " HOST_KEYS_ENV
		        " to the file that has this key",
		        path, key);
	host_keys_source_fini(&s);
	free(home);
	return ok;
}

static bool load_from_environment(uint64_t key, struct buf *why)
{
	struct host_keys_source s = { .file = getenv(HOST_KEYS_ENV) };
	struct privilege turn = privilege_for_file(s.file);
	bool ok = s.file != NULL && s.file[0] != '\0' && load(&s, key, why);

	privilege_end(&turn);
	return ok;
}

bool host_keys_need(const char *path, uint64_t key, struct buf *why)
{
	struct buf reason = { 0 }, from_home = { 0 };
	bool ok = keyring_has(key) || load_from_environment(key, &reason) || load_from_home(path, key, &from_home);

	if (!ok)
		buf_bytes(why, buf_view(&from_home));
	if (!ok && reason.n > 0)
		buf_fmt(why, " (" HOST_KEYS_ENV ": %.*s)", BYTES_ARG(reason));
	buf_fini(&reason);
	buf_fini(&from_home);
	return ok;
}

bool host_keys_need_all(const char *path, const struct key_tally *keys)
{
	struct buf why = { 0 };
	bool ok = true;

	for (size_t i = 0; i < keys->n && ok; i++)
		ok = host_keys_need(path, keys->v[i].key, &why);
	return log_unless(ok, &why);
}

struct cipher *host_keys_cipher_why(const char *path, const struct keyring_stamp *s, const char *purpose,
                                    struct buf *why)
{
	struct cipher *c;

	if (!host_keys_need(path, s->key, why))
		return NULL;
	c = keyring_cipher(s, purpose);
	if (c == NULL)
		buf_fmt(why, "%s is marked as encrypted, but names no key", path);
	return c;
}

struct cipher *host_keys_cipher(const char *path, const struct keyring_stamp *s, const char *purpose)
{
	struct buf why = { 0 };
	struct cipher *c = host_keys_cipher_why(path, s, purpose, &why);

	log_unless(c != NULL, &why);
	return c;
}
