/*
 * witness.so: a library for LD_PRELOAD that records what the programs of ddb encrypt and write.  It leaves other
 * programs alone.
 *
 * TEST_NONCES      names a file.  Each encryption appends a line: 8 bytes of the key, the nonce, the tag and the
 *                  program.  The line is there before the ciphertext can be anywhere.  t/tools/nonces judges the file.
 *                  Calls that come from a library, as those of TLS do, are left out.
 * TEST_WRITES      names a directory.  What is written to a regular file is also appended to a file there, whose name
 *                  is the path with % for /.  So unlinked, renamed and overwritten files leave their bytes behind.
 *                  The C library's own calls, as those of stdio, are not seen.  t/tools/marks searches the directory.
 * TEST_SAME_SALTS  plants a bug: all salts that ddb-node draws are equal.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <openssl/evp.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#define NONCE_BYTES 12
#define TAG_BYTES 16
#define SALT_BYTES 32

static const char *nonces, *writes;
static bool same_salts;
static thread_local uint8_t nonce[NONCE_BYTES]; /* of the encryption that this thread has begun last */

__attribute__((constructor)) static void read_environment(void)
{
	if (strncmp(program_invocation_short_name, "ddb", 3) != 0)
		return;
	nonces = getenv("TEST_NONCES");
	writes = getenv("TEST_WRITES");
	same_salts = getenv("TEST_SAME_SALTS") != NULL && strcmp(program_invocation_short_name, "ddb-node") == 0;
}

/* It keeps no descriptor, because the programs close those that they do not know.  A test that has ended has no files. */
static void append(const char *path, const void *p, size_t n)
{
	int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0 && errno == ENOENT)
		return;
	if (fd < 0 || syscall(SYS_write, fd, p, n) != (long)n) {
		fprintf(stderr, "witness.so: %s: %m\n", path);
		abort();
	}
	close(fd);
}

/* --- encryptions */

static bool is_in_program(const void *address)
{
	Dl_info caller, program;

	return dladdr(address, &caller) != 0 && dladdr((const void *)getauxval(AT_ENTRY), &program) != 0 &&
	       caller.dli_fbase == program.dli_fbase;
}

/* A context that is watched has the first bytes of its key as its application data. */
int EVP_CipherInit_ex(EVP_CIPHER_CTX *x, const EVP_CIPHER *cipher, ENGINE *engine, const unsigned char *key,
                      const unsigned char *iv, int encrypt)
{
	static typeof(EVP_CipherInit_ex) *_Atomic real;
	void *name;
	int result;

	if (real == NULL)
		real = (typeof(EVP_CipherInit_ex) *)dlsym(RTLD_NEXT, "EVP_CipherInit_ex");
	result = real(x, cipher, engine, key, iv, encrypt);
	if (nonces != NULL && key != NULL && is_in_program(__builtin_return_address(0))) {
		memcpy(&name, key, sizeof name);
		EVP_CIPHER_CTX_set_app_data(x, name);
	}
	if (nonces != NULL && iv != NULL && EVP_CIPHER_CTX_get_app_data(x) != NULL)
		memcpy(nonce, iv, sizeof nonce);
	return result;
}

static void to_hex(char *out, const uint8_t *p, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		*out++ = "0123456789abcdef"[p[i] >> 4];
		*out++ = "0123456789abcdef"[p[i] & 15];
	}
	*out = '\0';
}

static void note_encryption(const void *key_name, const uint8_t tag[TAG_BYTES])
{
	char nonce_text[2 * NONCE_BYTES + 1], tag_text[2 * TAG_BYTES + 1], line[200];
	int before = errno;

	to_hex(nonce_text, nonce, NONCE_BYTES);
	to_hex(tag_text, tag, TAG_BYTES);
	snprintf(line, sizeof line, "%p %s %s %.40s\n", key_name, nonce_text, tag_text, program_invocation_short_name);
	append(nonces, line, strlen(line));
	errno = before;
}

int EVP_CIPHER_CTX_ctrl(EVP_CIPHER_CTX *x, int type, int n, void *p)
{
	static typeof(EVP_CIPHER_CTX_ctrl) *_Atomic real;
	int result;

	if (real == NULL)
		real = (typeof(EVP_CIPHER_CTX_ctrl) *)dlsym(RTLD_NEXT, "EVP_CIPHER_CTX_ctrl");
	result = real(x, type, n, p);
	if (nonces != NULL && type == EVP_CTRL_GCM_GET_TAG && EVP_CIPHER_CTX_get_app_data(x) != NULL)
		note_encryption(EVP_CIPHER_CTX_get_app_data(x), p);
	return result;
}

ssize_t getrandom(void *out, size_t n, unsigned flags)
{
	if (!same_salts || n != SALT_BYTES)
		return syscall(SYS_getrandom, out, n, flags);
	memset(out, 's', n);
	return (ssize_t)n;
}

/* --- writes */

static bool is_zeros(const uint8_t *p, size_t n)
{
	return n == 0 || (p[0] == 0 && memcmp(p, p + 1, n - 1) == 0);
}

static void copy_write(int fd, const void *p, size_t n)
{
	char link[40], path[NAME_MAX + 1] = "", copy[PATH_MAX];
	struct stat st;

	if (fstat(fd, &st) != 0 || !S_ISREG(st.st_mode) || is_zeros(p, n))
		return;
	snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
	if (readlink(link, path, sizeof path - 1) <= 0 || strncmp(path, "/memfd:", strlen("/memfd:")) == 0)
		return;
	for (char *slash = path; (slash = strchr(slash, '/')) != NULL;)
		*slash = '%';
	snprintf(copy, sizeof copy, "%s/%s", writes, path);
	append(copy, p, n);
}

static void note_write(int fd, const void *p, size_t n)
{
	int before = errno;

	if (writes != NULL)
		copy_write(fd, p, n);
	errno = before;
}

ssize_t write(int fd, const void *p, size_t n)
{
	note_write(fd, p, n);
	return syscall(SYS_write, fd, p, n);
}

ssize_t writev(int fd, const struct iovec *parts, int n)
{
	for (int i = 0; i < n; i++)
		note_write(fd, parts[i].iov_base, parts[i].iov_len);
	return syscall(SYS_writev, fd, parts, n);
}

ssize_t pwrite64(int fd, const void *p, size_t n, off64_t at)
{
	static typeof(pwrite64) *_Atomic real;

	if (real == NULL)
		real = (typeof(pwrite64) *)dlsym(RTLD_NEXT, "pwrite64");
	note_write(fd, p, n);
	return real(fd, p, n, at);
}

ssize_t pwrite(int fd, const void *p, size_t n, off_t at)
{
	return pwrite64(fd, p, n, at);
}
