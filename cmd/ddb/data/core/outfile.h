/*
 * outfile: writes a file atomically.
 * The text goes to NAME.new, which is renamed to NAME when it is complete and synced.  If NAME existed, it is replaced,
 * and the new file gets its permissions.  Pipes and devices are written directly.
 * If the name ends in .gz, the text is compressed.
 *
 *	code = outfile_name(&f, path, false);
 *	if (code == 0)
 *		code = outfile_open(&f);
 *	if (code == 0)
 *		code = outfile_write(&f, &text);
 *	code = outfile_close(&f, code);
 *	outfile_fini(&f);
 *
 * Functions return 0, or an exit code after logging why.
 */
#ifndef DDB_DATA_CORE_OUTFILE_H
#define DDB_DATA_CORE_OUTFILE_H

#include <zlib.h>

#include "base/bytes.h"
#include "base/file.h"

struct outfile {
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
int outfile_name(struct outfile *f, const char *path, bool gzip);
int outfile_open(struct outfile *f);
int outfile_write(struct outfile *f, struct buf *text); /* empties text */
/* If code is 0, give the file its name; otherwise remove what was written.  Returns code, unless closing fails. */
int outfile_close(struct outfile *f, int code);
/* Remove the NAME.new of a process that died before outfile_close, unless another process writes it now. */
void outfile_clean(const struct outfile *f);
void outfile_fini(struct outfile *f);

#endif
