#include "base/timestamp.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "base/quantity.h"
#include "base/text.h"

#define SECOND 1000000u
#define DURATION_BYTES 128

/* Read exactly n digits, which follow the character `before` (0: none). */
static bool digits(const char **s, char before, unsigned n, int *out)
{
	const char *p = *s;

	if (before != '\0' && *p++ != before)
		return false;
	for (*out = 0; n > 0 && text_is_digit(*p); n--)
		*out = *out * 10 + (*p++ - '0');
	if (n == 0)
		*s = p;
	return n == 0;
}

/* The digits after a point or a comma, as microseconds; further digits are ignored. */
static uint64_t fraction(const char **s)
{
	uint64_t us = 0, unit = SECOND / 10;

	if ((**s != '.' && **s != ',') || !text_is_digit((*s)[1]))
		return 0;
	for (++*s; text_is_digit(**s); ++*s, unit /= 10)
		us += unit * (uint64_t)(**s - '0');
	return us;
}

static bool before_now(const char *duration, uint64_t now_us, uint64_t *out)
{
	uint64_t ms;

	if (quantity_lacks_unit(duration) || !quantity_duration(duration, &ms))
		return false;
	*out = ms <= now_us / 1000 ? now_us - ms * 1000 : 0;
	return true;
}

/* All words may be in any case, so 10M is ten minutes here. */
static bool ago(const char *s, uint64_t now_us, uint64_t *out)
{
	const char *last = strrchr(s, ' ');
	char duration[DURATION_BYTES];

	if (last == NULL || strcasecmp(last, " ago") != 0 ||
	    !text_to_string(text_trim((struct bytes){ (const uint8_t *)s, (size_t)(last - s) }), duration,
	                    sizeof duration))
		return false;
	for (char *c = duration; *c != '\0'; c++)
		*c = (char)tolower((unsigned char)*c);
	return before_now(duration, now_us, out);
}

/* Z, UTC, +HH:MM, +HHMM, +HH or nothing.  With nothing, *here is set: the time is local. */
static bool offset(const char *s, int *seconds, bool *here)
{
	int hours = 0, minutes = 0, sign = *s == '-' ? -1 : 1;

	*seconds = 0;
	*here = *s == '\0';
	if (*here || strcasecmp(s, "Z") == 0 || strcasecmp(s, "UTC") == 0 || strcasecmp(s, "GMT") == 0)
		return true;
	if (*s != '+' && *s != '-')
		return false;
	s++;
	if (!digits(&s, '\0', 2, &hours) ||
	    (*s != '\0' && !digits(&s, ':', 2, &minutes) && !digits(&s, '\0', 2, &minutes)) || *s != '\0' ||
	    hours > 14 || minutes > 59)
		return false;
	*seconds = (hours * 60 + minutes) * 60 * sign;
	return true;
}

static bool is_day(const struct tm *wanted)
{
	struct tm tm = { .tm_year = wanted->tm_year, .tm_mon = wanted->tm_mon, .tm_mday = wanted->tm_mday };

	return timegm(&tm) >= 0 && tm.tm_mon == wanted->tm_mon && tm.tm_mday == wanted->tm_mday;
}

static bool calendar(const char *s, uint64_t *out)
{
	struct tm tm = { .tm_isdst = -1 };
	uint64_t us = 0;
	int seconds;
	bool here;
	time_t t;

	if (!digits(&s, '\0', 4, &tm.tm_year) || !digits(&s, '-', 2, &tm.tm_mon) || !digits(&s, '-', 2, &tm.tm_mday))
		return false;
	tm.tm_year -= 1900;
	tm.tm_mon--;
	if (*s == 'T' || *s == 't' || (*s == ' ' && text_is_digit(s[1]))) {
		if (!digits(&s, *s, 2, &tm.tm_hour) || !digits(&s, ':', 2, &tm.tm_min))
			return false;
		if (digits(&s, ':', 2, &tm.tm_sec))
			us = fraction(&s);
	}
	s += *s == ' ' && s[1] != '\0';
	if (!offset(s, &seconds, &here) || !is_day(&tm) || tm.tm_hour > 23 || tm.tm_min > 59 || tm.tm_sec > 60)
		return false;
	t = here ? mktime(&tm) : timegm(&tm) - seconds;
	if (t < 0)
		return false;
	*out = (uint64_t)t * SECOND + us;
	return *out <= TIMESTAMP_MAX;
}

/* Seconds have 9 to 11 digits from 1973 to the year 5138. */
static bool since_1970(const char *s, uint64_t *out)
{
	size_t n = strspn(s, "0123456789");
	uint64_t unit = n >= 9 && n <= 11 ? SECOND : n == 13 ? 1000 : n == 16 ? 1 : 0;

	if (unit == 0)
		return false;
	*out = strtoull(s, NULL, 10) * unit;
	s += n;
	if (unit == SECOND)
		*out += fraction(&s);
	return *s == '\0';
}

bool timestamp_parse(const char *text, uint64_t now_us, uint64_t *out)
{
	if (strcasecmp(text, "now") == 0) {
		*out = now_us;
		return true;
	}
	if (text[0] == '-')
		return before_now(text + 1, now_us, out);
	return since_1970(text + (text[0] == '@'), out) || ago(text, now_us, out) || calendar(text, out);
}

static void print_without_zone(struct buf *out, uint64_t us)
{
	time_t t = (time_t)((us < TIMESTAMP_MAX ? us : TIMESTAMP_MAX) / SECOND);
	char text[32];
	struct tm tm;

	strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", gmtime_r(&t, &tm));
	buf_str(out, text);
}

void timestamp_print(struct buf *out, uint64_t us)
{
	print_without_zone(out, us);
	buf_fmt(out, ".%06uZ", (unsigned)(us % SECOND));
}

void timestamp_print_seconds(struct buf *out, uint64_t us)
{
	print_without_zone(out, us);
	buf_u8(out, 'Z');
}
