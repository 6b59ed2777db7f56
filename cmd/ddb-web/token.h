/* token: the secret word in the page's address. */
#ifndef WEB_TOKEN_H
#define WEB_TOKEN_H

#define TOKEN_BYTES_MIN 22
#define TOKEN_BYTES_MAX 128

/*
 * A random token, or that in the file unless path is NULL.  A missing file is made.  0, or an exit code after logging
 * why.
 */
int token_choose(const char *path, char out[TOKEN_BYTES_MAX + 1]);

#endif
