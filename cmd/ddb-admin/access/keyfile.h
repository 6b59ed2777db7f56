/*
 * keyfile: the files that `ddb key import` reads, and the one that `ddb key export` writes.  ddb-key(1) describes them.
 * A message never quotes the input, because any part of a malformed file may be a secret.
 * Does not: do I/O, log, decode UTF-16 (text_decode does).
 */
#ifndef ADMIN_ACCESS_KEYFILE_H
#define ADMIN_ACCESS_KEYFILE_H

#include "access/access_record.h"

#define KEYFILE_BYTES_MAX ((size_t)64 << 20)

enum keyfile_form {
	KEYFILE_UNKNOWN,
	KEYFILE_CREDENTIALS,
	KEYFILE_CSV,
	KEYFILE_IAM, /* the answer of CreateAccessKey */
	KEYFILE_EXPORT,
};

/* Its views are valid during the call that gets it. */
struct keyfile_entry {
	unsigned line;
	/*
	 * A user or role is valid, with its policies.  A key has a valid name and no sealed secret.  Unless it comes
	 * from an export, it has no times, and its user may be empty or invalid.
	 */
	struct access_record record;
	struct bytes secret;
};

struct keyfile_reader {
	const char *section;                              /* the only one of a credentials file to read; or NULL */
	bool (*take)(void *arg, struct keyfile_entry *e); /* false ends the reading */
	void *arg;
};

enum keyfile_form keyfile_form(struct bytes text);
/* False: take has refused an entry, or why says what is wrong.  Earlier entries have been taken then. */
bool keyfile_read(struct bytes text, const struct keyfile_reader *reader, char why[ACCESS_WHY_MAX]);

void keyfile_write_begin(struct buf *out);
void keyfile_write(struct buf *out, const struct access_record *r, struct bytes secret); /* a key after its user */
void keyfile_write_end(struct buf *out, size_t records);

#endif
