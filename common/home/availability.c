#include "home/availability.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/timestamp.h"

#define DIRECTORY "availability"

void availability_put(struct buf *out, const struct availability *a)
{
	timestamp_print_seconds(out, a->begin * 1000000);
	buf_fmt(out, " %s %s %llu %llu %llu %llu %.3f %.3f\n", a->zone, a->op, (unsigned long long)a->sent,
	        (unsigned long long)a->failed, (unsigned long long)a->wrong, (unsigned long long)a->refused,
	        (double)a->p50_us / 1000, (double)a->p99_us / 1000);
}

bool availability_get(struct bytes line, struct availability *out)
{
	char *text = mem_copy(line.p, line.n), when[32];
	unsigned long long n[4];
	double p50, p99;
	struct tm tm = { 0 };
	const char *end;
	int used = 0;
	bool ok;

	*out = (struct availability){ 0 };
	ok = sscanf(text, "%31s %63s %63s %llu %llu %llu %llu %lf %lf %n", when, out->zone, out->op, &n[0], &n[1],
	            &n[2], &n[3], &p50, &p99, &used) == 9 &&
	     text[used] == '\0' && (end = strptime(when, "%Y-%m-%dT%H:%M:%SZ", &tm)) != NULL && *end == '\0' &&
	     p50 >= 0 && p99 >= 0;
	free(text);
	if (!ok)
		return false;
	out->begin = (uint64_t)timegm(&tm);
	out->sent = n[0];
	out->failed = n[1];
	out->wrong = n[2];
	out->refused = n[3];
	out->p50_us = (uint64_t)(p50 * 1000 + 0.5);
	out->p99_us = (uint64_t)(p99 * 1000 + 0.5);
	return true;
}

void availability_date(uint64_t seconds, char out[AVAILABILITY_DATE_BYTES])
{
	time_t t = (time_t)seconds;
	struct tm tm;

	strftime(out, AVAILABILITY_DATE_BYTES, "%Y-%m-%d", gmtime_r(&t, &tm));
}

static char *path_of(const char *home, uint64_t day)
{
	char date[AVAILABILITY_DATE_BYTES];

	availability_date(day, date);
	return mem_fmt("%s/" DIRECTORY "/%s", home, date);
}

int availability_note(const char *home, uint64_t day, struct bytes lines)
{
	char *dir = mem_fmt("%s/" DIRECTORY, home), *path = path_of(home, day);
	int fd, r = -1;

	if (mkdir(dir, 0700) != 0 && errno != EEXIST) {
		log_err("%s: %m", dir);
	} else if ((fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600)) < 0) {
		log_err("%s: %m", path);
	} else {
		r = write(fd, lines.p, lines.n) == (ssize_t)lines.n ? 0 : -1;
		if (r != 0)
			log_err("%s: %m", path);
		close(fd);
	}
	free(path);
	free(dir);
	return r;
}

int availability_read(const char *home, uint64_t day, void (*each)(void *arg, const struct availability *a), void *arg)
{
	char *path = path_of(home, day);
	struct buf text = { 0 };
	struct availability a;
	struct bytes rest;
	int r = file_read(path, &text);

	if (r != 0 && errno == ENOENT)
		r = 0;
	if (r != 0)
		log_err("%s: %m", path);
	for (rest = buf_view(&text); r == 0 && rest.n > 0;) {
		const uint8_t *end = memchr(rest.p, '\n', rest.n);
		size_t n = end != NULL ? (size_t)(end - rest.p) : rest.n;

		if (availability_get((struct bytes){ rest.p, n }, &a))
			each(arg, &a);
		n += end != NULL;
		rest = (struct bytes){ rest.p + n, rest.n - n };
	}
	buf_fini(&text);
	free(path);
	return r;
}

void availability_forget(const char *home, uint64_t now, unsigned days)
{
	char *dir = mem_fmt("%s/" DIRECTORY, home), oldest[AVAILABILITY_DATE_BYTES];
	DIR *d = opendir(dir);
	struct dirent *e;

	availability_date(now - (uint64_t)days * AVAILABILITY_DAY_SECONDS, oldest);
	while (d != NULL && (e = readdir(d)) != NULL) {
		int year, month, day, n = 0;

		if (sscanf(e->d_name, "%4d-%2d-%2d%n", &year, &month, &day, &n) == 3 && e->d_name[n] == '\0' &&
		    strcmp(e->d_name, oldest) < 0 && unlinkat(dirfd(d), e->d_name, 0) != 0)
			log_warn("%s/%s: %m", dir, e->d_name);
	}
	if (d != NULL)
		closedir(d);
	free(dir);
}
