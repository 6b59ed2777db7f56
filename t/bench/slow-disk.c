/*
 * slow-disk: mounts a FUSE file system of one file over the file MOUNTPOINT.  It has the bytes of IMAGE, and answers each
 * read after a delay, hundreds at once.  A loop device with direct I/O makes a disk of it (t/bench/large_disk.py).
 * Writes are not delayed, and syncs do nothing, so the disk is only for copies.  Needs root.
 * It prints a line when it is mounted, and ends when the file is unmounted and closed.  SIGINT and SIGTERM do not end it,
 * because a file system on the disk must be unmounted first.
 *
 *	slow-disk [--delay TIME] IMAGE MOUNTPOINT
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"

#define READS_MAX 1024 /* that wait; further requests stay in the kernel */
#define PAGES_MAX 256
#define DATA_BYTES_MAX (PAGES_MAX * 4096)
#define REQUEST_BYTES_MAX (DATA_BYTES_MAX + 4096)

struct waiting_read {
	uint64_t unique, offset, due_us;
	uint32_t size;
};

struct disk {
	int fuse, image;
	uint64_t bytes, delay_us;
	struct waiting_read reads[READS_MAX]; /* a ring, in the order of due_us */
	size_t first, n;
	uint8_t *request, *data;
};

/* A write fails only if nobody waits for the answer any more. */
static void answer(struct disk *d, uint64_t unique, int error, void *body, size_t n)
{
	struct fuse_out_header head = { (uint32_t)(sizeof head + n), -error, unique };
	struct iovec parts[] = { { &head, sizeof head }, { body, n } };

	if (writev(d->fuse, parts, 2) < 0 && errno != ENOENT && errno != ENODEV)
		log_err("/dev/fuse: write: %m");
}

static void answer_init(struct disk *d, uint64_t unique, const struct fuse_init_in *in)
{
	struct fuse_init_out out = {
		.major = FUSE_KERNEL_VERSION,
		.minor = FUSE_KERNEL_MINOR_VERSION,
		.flags = in->flags & (FUSE_ASYNC_READ | FUSE_ASYNC_DIO | FUSE_BIG_WRITES | FUSE_MAX_PAGES),
		.max_background = READS_MAX,
		.congestion_threshold = READS_MAX,
		.max_write = DATA_BYTES_MAX,
		.max_pages = PAGES_MAX,
	};

	answer(d, unique, 0, &out, sizeof out);
}

static void answer_getattr(struct disk *d, uint64_t unique)
{
	struct fuse_attr_out out = {
		.attr_valid = 86400,
		.attr = { .ino = FUSE_ROOT_ID, .size = d->bytes, .mode = S_IFREG | 0600, .nlink = 1 },
	};

	answer(d, unique, 0, &out, sizeof out);
}

static void answer_write(struct disk *d, uint64_t unique, const struct fuse_write_in *in)
{
	ssize_t n = pwrite(d->image, in + 1, in->size, (off_t)in->offset);
	struct fuse_write_out out = { .size = (uint32_t)n };

	answer(d, unique, n < 0 ? errno : 0, &out, n < 0 ? 0 : sizeof out);
}

/* The image's own disk works during the delay, so it holds up no other read. */
static void begin_read(struct disk *d, uint64_t unique, const struct fuse_read_in *in)
{
	d->reads[(d->first + d->n++) % READS_MAX] = (struct waiting_read){ unique, in->offset, clock_us() + d->delay_us, in->size };
	posix_fadvise(d->image, (off_t)in->offset, in->size, POSIX_FADV_WILLNEED);
}

static void finish_due_reads(struct disk *d)
{
	for (; d->n > 0 && d->reads[d->first].due_us <= clock_us(); d->first = (d->first + 1) % READS_MAX, d->n--) {
		const struct waiting_read *r = &d->reads[d->first];
		ssize_t n = pread(d->image, d->data, r->size < DATA_BYTES_MAX ? r->size : DATA_BYTES_MAX, (off_t)r->offset);

		answer(d, r->unique, n < 0 ? errno : 0, d->data, n < 0 ? 0 : (size_t)n);
	}
}

static void handle_request(struct disk *d)
{
	const struct fuse_in_header *head = (const void *)d->request;
	const void *body = head + 1;

	switch (head->opcode) {
	case FUSE_INIT:
		answer_init(d, head->unique, body);
		break;
	case FUSE_GETATTR:
		answer_getattr(d, head->unique);
		break;
	case FUSE_OPEN:
		answer(d, head->unique, 0, &(struct fuse_open_out){ 0 }, sizeof(struct fuse_open_out));
		break;
	case FUSE_READ:
		begin_read(d, head->unique, body);
		break;
	case FUSE_WRITE:
		answer_write(d, head->unique, body);
		break;
	case FUSE_FSYNC:
	case FUSE_FLUSH:
	case FUSE_RELEASE:
		answer(d, head->unique, 0, NULL, 0);
		break;
	case FUSE_FORGET:
	case FUSE_BATCH_FORGET:
	case FUSE_INTERRUPT:
		break;
	default:
		answer(d, head->unique, ENOSYS, NULL, 0);
	}
}

static void await_work(struct disk *d)
{
	struct pollfd p = { d->fuse, d->n < READS_MAX ? POLLIN : 0, 0 };
	uint64_t now = clock_us(), due = d->reads[d->first].due_us, us = due > now ? due - now : 0;
	struct timespec limit = { (time_t)(us / 1000000), (long)(us % 1000000 * 1000) };

	ppoll(&p, 1, d->n > 0 ? &limit : NULL, NULL);
}

static int serve(struct disk *d)
{
	for (;;) {
		finish_due_reads(d);
		if (d->n == READS_MAX) {
			await_work(d);
		} else if (read(d->fuse, d->request, REQUEST_BYTES_MAX) > 0) {
			handle_request(d);
		} else if (errno == EAGAIN || errno == EINTR || errno == ENOENT) {
			await_work(d);
		} else if (errno == ENODEV) {
			return DDB_EXIT_DONE;
		} else {
			log_err("/dev/fuse: read: %m");
			return DDB_EXIT_IO;
		}
	}
}

static bool mount_image(struct disk *d, const char *image, const char *mountpoint)
{
	char options[128];
	struct stat st;

	d->image = open(image, O_RDWR | O_CLOEXEC);
	if (d->image < 0 || fstat(d->image, &st) != 0) {
		log_err("%s: %m", image);
		return false;
	}
	d->bytes = (uint64_t)st.st_size;
	d->fuse = open("/dev/fuse", O_RDWR | O_CLOEXEC | O_NONBLOCK);
	snprintf(options, sizeof options, "fd=%d,rootmode=%o,user_id=%u,group_id=%u,allow_other", d->fuse, S_IFREG, getuid(), getgid());
	if (d->fuse < 0 || mount("slow-disk", mountpoint, "fuse", MS_NOSUID | MS_NODEV, options) != 0) {
		log_err("%s: cannot mount a FUSE file system: %m; that needs root and /dev/fuse", mountpoint);
		return false;
	}
	return true;
}

int main(int argc, char **argv)
{
	static struct disk d;
	static uint64_t delay_ms = 1;
	static const struct opt opts[] = {
		OPT_MS(0, "delay", "TIME", "of each read (1ms)", &delay_ms, 0, 60000),
		OPT_END,
	};
	static const struct opt_usage usage = {
		.program = "slow-disk",
		.operands = "IMAGE MOUNTPOINT",
		.what = "serve a file with slow reads",
		.opts = opts,
		.operands_min = 2,
		.operands_max = 2,
	};
	int i, code;

	log_open("slow-disk");
	i = opt_parse(&usage, argc, argv);
	signal(SIGINT, SIG_IGN);
	signal(SIGTERM, SIG_IGN);
	prctl(PR_SET_TIMERSLACK, 1UL);
	if (!mount_image(&d, argv[i], argv[i + 1]))
		return DDB_EXIT_IO;
	puts("mounted");
	fflush(stdout);
	d.delay_us = delay_ms * 1000;
	d.request = mem_new(REQUEST_BYTES_MAX);
	d.data = mem_new(DATA_BYTES_MAX);
	code = serve(&d);
	free(d.request);
	free(d.data);
	return code;
}
