#include "input/input_decode.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zstd_errors.h>

#include "base/mem.h"
#include "base/text.h"

#define MARK_BYTES 4          /* the most bytes that are needed to detect an encoding */
#define GZIP_WINDOW (15 + 16) /* zlib: the largest window, and a gzip header */

bool input_decode_init(struct input_decode *d, int fd, struct bytes text, const char *encoding)
{
	*d = (struct input_decode){
		.fd = fd,
		.text = text,
		.block = INPUT_DECODE_BLOCK,
		.stop_fd = -1,
		.encoding = encoding,
	};
	buf_room(&d->raw, 1); /* C allows no offset from NULL, not even 0 */
	buf_room(&d->plain, 1);
	if (encoding == NULL)
		return true;
	d->converter = iconv_open("UTF-8", encoding);
	d->converts = d->converter != (iconv_t)-1;
	return d->converts;
}

void input_decode_fini(struct input_decode *d)
{
	if (d->zipped)
		inflateEnd(&d->zip);
	ZSTD_freeDStream(d->zstd);
	d->zstd = NULL;
	if (d->converts)
		iconv_close(d->converter);
	buf_fini(&d->raw);
	buf_fini(&d->plain);
	d->zipped = d->converts = false;
}

static enum input_decode_result fail(struct input_decode *d, const char *what)
{
	snprintf(d->message, sizeof d->message, "%s", what);
	return INPUT_DECODE_FAILED;
}

/* --- raw bytes ---------------------------------------------------------------------------------------------------- */

/* Wait until the file or stop_fd can be read.  True: stop_fd can. */
static bool is_stopped(const struct input_decode *d)
{
	struct pollfd fds[2] = { { .fd = d->fd, .events = POLLIN }, { .fd = d->stop_fd, .events = POLLIN } };

	if (d->stop_fd < 0)
		return false;
	while (poll(fds, 2, -1) < 0 && errno == EINTR)
		;
	return fds[1].revents != 0;
}

/* Read more, and append it to raw. */
static enum input_decode_result read_raw(struct input_decode *d)
{
	size_t n = d->text.n < d->block ? d->text.n : d->block;
	ssize_t got;

	if (d->raw_end)
		return INPUT_DECODE_END;
	buf_drop(&d->raw, d->raw_at);
	d->raw_at = 0;
	if (d->fd < 0 && d->more == NULL) {
		buf_put(&d->raw, d->text.p, n);
		d->text.p += n;
		d->text.n -= n;
		d->raw_end = n == 0;
		return n > 0 ? INPUT_DECODE_MORE : INPUT_DECODE_END;
	}
	if (is_stopped(d))
		return INPUT_DECODE_STOPPED;
	do
		got = d->more != NULL ? d->more(d->more_arg, buf_room(&d->raw, d->block), d->block)
		                      : read(d->fd, buf_room(&d->raw, d->block), d->block);
	while (got < 0 && errno == EINTR);
	if (got < 0)
		return fail(d, strerror(errno));
	d->raw.n += (size_t)got;
	d->raw_end = got == 0;
	return got > 0 ? INPUT_DECODE_MORE : INPUT_DECODE_END;
}

/* Read until raw has n bytes, or the input ends. */
static enum input_decode_result want_raw(struct input_decode *d, size_t n)
{
	enum input_decode_result r = INPUT_DECODE_MORE;

	while (d->raw.n - d->raw_at < n && r == INPUT_DECODE_MORE)
		r = read_raw(d);
	return r == INPUT_DECODE_END && d->raw.n > d->raw_at ? INPUT_DECODE_MORE : r;
}

/* --- decompression ------------------------------------------------------------------------------------------------ */

#define MAGIC_BYTES_MAX 16
#define ION "$ion_1_0"

/* No magic number here consists only of letters, because the name of a first column could begin with those. */
static const struct {
	struct bytes mark;
	const char *what;
} foreign[] = {
	{ BYTES_LIT("PK\x03\x04"),
	  "this is an Excel workbook or a ZIP archive: save the sheet as CSV UTF-8, or unzip the file first" },
	{ BYTES_LIT("\xd0\xcf\x11\xe0"), "an old Excel workbook: save the sheet as CSV" },
	{ BYTES_LIT("\xfd"
	            "7zXZ"),
	  "compressed by xz: xz -dc FILE | ddb ..." },
	{ BYTES_LIT("\xe0\x01\x00\xea"), "Amazon Ion: export the table as DynamoDB JSON" },
	{ BYTES_LIT(ION), "Amazon Ion: export the table as DynamoDB JSON" },
	{ BYTES_LIT("PAR1\x15"), "Parquet: convert the file to JSON lines or CSV" },
	{ BYTES_LIT("SQLite format 3\0"), "an SQLite database: export a table as CSV" },
};

/* "BZh", the block size, and the magic number of a block. */
static bool is_bzip2(struct bytes head)
{
	return head.n >= 10 && bytes_starts(head, BYTES_LIT("BZh")) && memcmp(head.p + 4, "1AY&SY", 6) == 0;
}

/* A frame of data, or a skippable one, which pzstd writes first (RFC 8878, section 3.1.2). */
static bool is_zstd(struct bytes head)
{
	uint32_t magic = head.n >= 4 ? load_u32(head.p) : 0;

	return magic == ZSTD_MAGICNUMBER || (magic & ZSTD_MAGIC_SKIPPABLE_MASK) == ZSTD_MAGIC_SKIPPABLE_START;
}

/* No magic number has a newline, so a short first line need not wait for the next. */
static enum input_decode_result want_magic(struct input_decode *d)
{
	enum input_decode_result r = want_raw(d, 1);

	while (r == INPUT_DECODE_MORE && !d->raw_end && d->raw.n < MAGIC_BYTES_MAX &&
	       memchr(d->raw.p, '\n', d->raw.n) == NULL)
		r = want_raw(d, d->raw.n + 1);
	return r;
}

static enum input_decode_result begin(struct input_decode *d)
{
	enum input_decode_result r = want_magic(d);
	struct bytes head = { d->raw.p + d->raw_at, d->raw.n - d->raw_at };

	if (r != INPUT_DECODE_MORE)
		return r;
	d->begun = true;
	for (size_t i = 0; i < ARRAY_LEN(foreign); i++)
		if (bytes_starts(head, foreign[i].mark) && !(d->ion && bytes_is(foreign[i].mark, ION)))
			return fail(d, foreign[i].what);
	if (is_bzip2(head))
		return fail(d, "compressed by bzip2: bzip2 -dc FILE | ddb ...");
	d->zipped = bytes_starts(head, BYTES_LIT("\x1f\x8b"));
	if (d->zipped && inflateInit2(&d->zip, GZIP_WINDOW) != Z_OK) {
		d->zipped = false;
		return fail(d, "cannot initialize zlib");
	}
	d->member = d->zipped;
	if (is_zstd(head) && (d->zstd = ZSTD_createDStream()) == NULL)
		return fail(d, "cannot initialize zstd");
	return INPUT_DECODE_MORE;
}

/* After a gzip member comes another one, or the end.  Tape drives and some tools pad with zeros before either. */
static enum input_decode_result next_member(struct input_decode *d)
{
	enum input_decode_result r;

	while ((r = want_raw(d, 2)) == INPUT_DECODE_MORE && d->raw.p[d->raw_at] == 0)
		d->raw_at++;
	if (r != INPUT_DECODE_MORE)
		return r;
	if (!bytes_starts((struct bytes){ d->raw.p + d->raw_at, d->raw.n - d->raw_at }, BYTES_LIT("\x1f\x8b")))
		return fail(d, "other data follows the gzip data");
	inflateReset(&d->zip);
	d->member = true;
	return INPUT_DECODE_MORE;
}

static enum input_decode_result unzip(struct input_decode *d, struct buf *out)
{
	uint8_t *room = buf_room(out, INPUT_DECODE_BLOCK);
	enum input_decode_result r;
	size_t got = 0;
	int z;

	while (got == 0) {
		r = d->member ? want_raw(d, 1) : next_member(d);
		if (r == INPUT_DECODE_END && d->member)
			return fail(d, "the gzip data is cut off");
		if (r != INPUT_DECODE_MORE)
			return r;
		d->zip.next_in = d->raw.p + d->raw_at;
		d->zip.avail_in = (uInt)(d->raw.n - d->raw_at);
		d->zip.next_out = room;
		d->zip.avail_out = (uInt)INPUT_DECODE_BLOCK;
		z = inflate(&d->zip, Z_NO_FLUSH);
		d->raw_at = d->raw.n - d->zip.avail_in;
		got = INPUT_DECODE_BLOCK - d->zip.avail_out;
		if (z == Z_STREAM_END)
			d->member = false;
		else if (z != Z_OK && z != Z_BUF_ERROR)
			return fail(d, "the gzip data is damaged");
	}
	out->n += got;
	d->plain_bytes += got;
	return INPUT_DECODE_MORE;
}

static enum input_decode_result unzstd(struct input_decode *d, struct buf *out)
{
	ZSTD_outBuffer to = { buf_room(out, INPUT_DECODE_BLOCK), INPUT_DECODE_BLOCK, 0 };

	while (to.pos == 0) {
		enum input_decode_result r = d->full ? INPUT_DECODE_MORE : want_raw(d, 1);
		ZSTD_inBuffer from = { d->raw.p + d->raw_at, d->raw.n - d->raw_at, 0 };
		size_t left;

		if (r == INPUT_DECODE_END && d->member)
			return fail(d, "the zstd data is cut off");
		if (r != INPUT_DECODE_MORE)
			return r;
		left = ZSTD_decompressStream(d->zstd, &to, &from);
		if (ZSTD_getErrorCode(left) == ZSTD_error_frameParameter_windowTooLarge)
			return fail(
				d, "the zstd data has a window of more than 128 MB: zstd -dc --long=31 FILE | ddb ...");
		if (ZSTD_isError(left))
			return fail(d, "the zstd data is damaged");
		d->raw_at += from.pos;
		d->member = left > 0; /* 0: a frame has ended, and another one may follow */
		d->full = d->member && to.pos == to.size;
	}
	out->n += to.pos;
	d->plain_bytes += to.pos;
	return INPUT_DECODE_MORE;
}

static enum input_decode_result read_plain(struct input_decode *d, struct buf *out)
{
	enum input_decode_result r = d->begun ? INPUT_DECODE_MORE : begin(d);

	if (r != INPUT_DECODE_MORE)
		return r;
	if (d->zipped)
		return unzip(d, out);
	if (d->zstd != NULL)
		return unzstd(d, out);
	r = want_raw(d, 1);
	if (r != INPUT_DECODE_MORE)
		return r;
	buf_put(out, d->raw.p + d->raw_at, d->raw.n - d->raw_at);
	d->plain_bytes += d->raw.n - d->raw_at;
	d->raw_at = d->raw.n;
	return r;
}

/* --- conversion to UTF-8 ------------------------------------------------------------------------------------------ */

/*
 * Detect the encoding from the first bytes; *mark gets the length of the byte order mark.  NULL: UTF-8, or another
 * superset of ASCII.
 */
static const char *encoding_of(struct bytes head, size_t *mark)
{
	static const struct {
		struct bytes mark;
		const char *encoding;
	} marks[] = {
		{ BYTES_LIT("\xff\xfe\0\0"), "UTF-32LE" },
		{ BYTES_LIT("\0\0\xfe\xff"), "UTF-32BE" },
		{ BYTES_LIT("\xff\xfe"), "UTF-16LE" },
		{ BYTES_LIT("\xfe\xff"), "UTF-16BE" },
	};

	for (size_t i = 0; i < ARRAY_LEN(marks); i++) {
		if (bytes_starts(head, marks[i].mark)) {
			*mark = marks[i].mark.n;
			return marks[i].encoding;
		}
	}
	*mark = 0;
	/* Without a byte order mark, assume that the text begins with an ASCII character. */
	if (head.n < MARK_BYTES || (head.p[0] == 0) == (head.p[1] == 0) || (head.p[2] == 0) == (head.p[3] == 0))
		return NULL;
	return head.p[0] == 0 ? "UTF-16BE" : "UTF-16LE";
}

/* A short line of ASCII is enough, so a slow producer need not send the next. */
static bool shows_encoding(struct bytes head)
{
	return head.n >= MARK_BYTES || (head.n > 1 && head.p[head.n - 1] == '\n' &&
	                                text_is_token((struct bytes){ head.p, head.n - 1 }, MARK_BYTES));
}

/* Choose the encoding from the first bytes, which are in plain. */
static enum input_decode_result choose(struct input_decode *d)
{
	enum input_decode_result r = INPUT_DECODE_MORE;
	const char *encoding;
	size_t mark;

	while (d->encoding == NULL && !shows_encoding(buf_view(&d->plain)) && r == INPUT_DECODE_MORE)
		r = read_plain(d, &d->plain);
	if (r == INPUT_DECODE_FAILED || r == INPUT_DECODE_STOPPED)
		return r;
	d->plain_end = r == INPUT_DECODE_END;
	d->chosen = true;
	if (d->encoding != NULL)
		return INPUT_DECODE_MORE;
	encoding = encoding_of(buf_view(&d->plain), &mark);
	buf_drop(&d->plain, mark);
	if (encoding == NULL)
		return INPUT_DECODE_MORE;
	d->converter = iconv_open("UTF-8", encoding);
	d->converts = d->converter != (iconv_t)-1;
	return d->converts ? INPUT_DECODE_MORE : fail(d, "this system's iconv does not support UTF-16");
}

/* Convert all complete characters in plain. */
static enum input_decode_result convert(struct input_decode *d, struct buf *out)
{
	size_t before = out->n, left = d->plain.n, room_n = 4 * left + MARK_BYTES;
	char *in = (char *)d->plain.p, *room = (char *)buf_room(out, room_n);
	size_t rc;

	if (room == NULL)
		return fail(d, "the text grows too much when it is converted to UTF-8");
	rc = iconv(d->converter, &in, &left, &room, &room_n);
	out->n = (size_t)((uint8_t *)room - out->p);
	buf_drop(&d->plain, d->plain.n - left);
	if (rc == (size_t)-1 && errno == EILSEQ && out->n == before)
		return fail(d, d->encoding != NULL ? "the input is not valid in the encoding given by --encoding"
		                                   : "invalid UTF-16 in a file that begins as UTF-16");
	return INPUT_DECODE_MORE;
}

enum input_decode_result input_decode_read(struct input_decode *d, struct buf *out)
{
	size_t before = out->n;
	enum input_decode_result r = d->chosen ? INPUT_DECODE_MORE : choose(d);

	if (r != INPUT_DECODE_MORE)
		return r;
	if (!d->converts) {
		if (d->plain.n == 0)
			return d->plain_end ? INPUT_DECODE_END : read_plain(d, out);
		buf_bytes(out, buf_view(&d->plain));
		buf_clear(&d->plain);
		return INPUT_DECODE_MORE;
	}
	while (out->n == before) {
		r = d->plain_end ? INPUT_DECODE_END : read_plain(d, &d->plain);
		if (r != INPUT_DECODE_MORE && r != INPUT_DECODE_END)
			return r;
		d->plain_end = r == INPUT_DECODE_END;
		if (d->plain.n == 0)
			return INPUT_DECODE_END;
		if (convert(d, out) != INPUT_DECODE_MORE)
			return INPUT_DECODE_FAILED;
		if (d->plain_end && out->n == before)
			return fail(d, "the last character is cut off");
	}
	return INPUT_DECODE_MORE;
}

bool input_decode_position(const struct input_decode *d, size_t unused, uint64_t *at, uint64_t *size)
{
	double used = d->plain_bytes > unused ? 1 - (double)unused / (double)d->plain_bytes : 0;
	off_t decoded = lseek(d->fd, 0, SEEK_CUR) - (off_t)(d->raw.n - d->raw_at);
	struct stat st;

	if (decoded < 0 || fstat(d->fd, &st) != 0 || !S_ISREG(st.st_mode))
		return false;
	*at = (uint64_t)((double)decoded * used);
	*size = (uint64_t)st.st_size;
	return true;
}

const char *input_decode_guess(struct bytes text)
{
	/* Five bytes have no meaning in Windows-1252. */
	for (size_t i = 0; i < text.n; i++)
		if (text.p[i] != 0 && strchr("\x81\x8d\x8f\x90\x9d", text.p[i]) != NULL)
			return NULL;
	return "cp1252";
}

bool input_decode_blame(struct bytes text, size_t *at, char message[INPUT_DECODE_MESSAGE_MAX])
{
	const char *guess;
	size_t n;

	if (bytes_utf8(text))
		return false;
	for (*at = 0; (n = bytes_char((struct bytes){ text.p + *at, text.n - *at })) > 0; *at += n)
		;
	guess = input_decode_guess(text);
	if (guess != NULL)
		snprintf(message, INPUT_DECODE_MESSAGE_MAX,
		         "not UTF-8 but perhaps Windows-1252: --encoding %s reads it", guess);
	else
		snprintf(message, INPUT_DECODE_MESSAGE_MAX, "not UTF-8: specify the encoding with --encoding");
	return true;
}
