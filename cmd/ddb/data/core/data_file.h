/*
 * data_file: writes a file atomically.
 * The text goes to NAME.new, which is renamed to NAME when it is complete and synced.  If NAME existed, it is replaced,
 * and the new file gets its permissions.  Pipes and devices are written directly.
 * If the name ends in .gz, the text is compressed.
 *
 *	code = data_file_name(&f, path, false);
 *	if (code == 0)
 *		code = data_file_open(&f);
 *	if (code == 0)
 *		code = data_file_write(&f, &text);
 *	code = data_file_close(&f, code);
 *	data_file_fini(&f);
 *
 * Functions return 0, or an exit code after logging why.
 */
#ifndef DDB_DATA_CORE_DATA_FILE_H
#define DDB_DATA_CORE_DATA_FILE_H

#include <zlib.h>

#include "base/bytes.h"
#include "base/file.h"

struct data_file {
	const char *name;          /* for messages */
	int fd;                    /* -1: not open */
	char *path, *beside;       /* beside: NAME.new, or NULL if the text goes to path directly.  Owned */
	struct file_writer writer; /* of NAME.new, while fd is open */
	bool gzip;
	bool packing; /* z and packed are in use */
	z_stream z;
	struct buf packed;
};

/* Choose the destination; opens nothing yet. path NULL or "-": standard output. path must stay valid. */
int data_file_name(struct data_file *f, const char *path, bool gzip);
int data_file_open(struct data_file *f);
int data_file_write(struct data_file *f, struct buf *text); /* empties text */
/* If code is 0, give the file its name; otherwise remove what was written.  Returns code, unless closing fails. */
int data_file_close(struct data_file *f, int code);
/* Remove the NAME.new of a process that died before data_file_close, unless another process writes it now. */
void data_file_clean(const struct data_file *f);
void data_file_fini(struct data_file *f);

#endif
