#include "token.h"

#include <errno.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/text.h"
#include "os/entropy.h"
#include "os/secret.h"

#define RANDOM_BYTES 16
#define FILE_BYTES_MAX ((size_t)64 << 10)

static int make_token(const char *path, struct buf *text)
{
	uint8_t random[RANDOM_BYTES];

	entropy_fill(random, sizeof random);
	buf_hex(text, (struct bytes){ random, sizeof random });
	buf_str(text, "\n");
	return path == NULL || file_replace(path, buf_view(text), FILE_SECRET | FILE_DURABLE) == 0 ? 0 : DDB_EXIT_IO;
}

static int load_token(const char *path, struct buf *text)
{
	char why[SECRET_WHY_MAX];
	struct stat st;

	if (stat(path, &st) != 0)
		return errno == ENOENT ? make_token(path, text) : file_failed(path);
	if (file_read_text(path, text) != 0)
		return file_failed(path);
	if (!secret_is_trusted(&st, why)) {
		log_err("%s: %s", path, why);
		return DDB_EXIT_USAGE;
	}
	return 0;
}

int token_choose(const char *path, char out[TOKEN_BYTES_MAX + 1])
{
	struct buf text = { .max = FILE_BYTES_MAX };
	int code = path != NULL ? load_token(path, &text) : make_token(NULL, &text);
	struct bytes token = text_trim_space(buf_view(&text));

	if (code == 0 && (token.n < TOKEN_BYTES_MIN || !text_is_word(token, "-_", TOKEN_BYTES_MAX))) {
		log_err("--token-file: invalid token: a token has %d to %d letters, digits, - and _; delete the file "
		        "to get a new one",
		        TOKEN_BYTES_MIN, TOKEN_BYTES_MAX);
		code = DDB_EXIT_USAGE;
	}
	if (code == 0)
		text_to_string(token, out, TOKEN_BYTES_MAX + 1);
	text_forget(&text);
	return code;
}
