#include "base/quantity.h"

#include <stdckdint.h>
#include <string.h>

#include "base/text.h"

#define MILLISECOND ((uint64_t)1000000) /* durations are summed in nanoseconds */
#define SECOND (1000 * MILLISECOND)
#define DAY (86400 * SECOND)
#define YEAR (365 * DAY + DAY / 4) /* as in systemd.time(7) */
#define EXPONENT_MAX 99

typedef unsigned __int128 wide;

struct spelling {
	const char *names; /* separated by spaces; NULL ends a table */
	uint64_t factor;
};

/* The first unit of a table is that of a bare number. */
static const struct spelling sizes[] = {
	{ "b byte bytes", 1 },
	{ "k kb ki kib", (uint64_t)1 << 10 },
	{ "m mb mi mib", (uint64_t)1 << 20 },
	{ "g gb gi gib", (uint64_t)1 << 30 },
	{ "t tb ti tib", (uint64_t)1 << 40 },
	{ "p pb pi pib", (uint64_t)1 << 50 },
	{ "e eb ei eib", (uint64_t)1 << 60 },
	{ NULL, 0 },
};

static const struct spelling durations[] = {
	{ "s sec secs second seconds", SECOND },
	{ "ns nsec", 1 },
	{ "us usec \u00b5s \u03bcs", 1000 },
	{ "ms msec millisecond milliseconds", MILLISECOND },
	{ "m min mins minute minutes", 60 * SECOND },
	{ "h hr hrs hour hours", 3600 * SECOND },
	{ "d day days", DAY },
	{ "w week weeks", 7 * DAY },
	{ "month months", YEAR / 12 },
	{ "y year years", YEAR },
	{ NULL, 0 },
};

struct decimal {
	uint64_t digits;
	int exponent; /* of 10 */
};

/* Append at least one digit to *v. */
static bool take_digits(const char **s, uint64_t *v)
{
	if (!text_is_digit(**s))
		return false;
	for (; text_is_digit(**s); ++*s)
		if (ckd_mul(v, *v, 10) || ckd_add(v, *v, **s - '0'))
			return false;
	return true;
}

/* Helm prints large numbers as 1.073741824e+09.  An E that no digit follows is a unit. */
static bool take_exponent(const char **s, int *exponent)
{
	const char *p = *s;
	uint64_t n = 0;

	if ((*p != 'e' && *p != 'E') || (p[1] != '+' && !text_is_digit(p[1])))
		return true;
	*s += p[1] == '+' ? 2 : 1;
	if (!take_digits(s, &n) || n > EXPONENT_MAX)
		return false;
	*exponent += (int)n;
	return true;
}

static bool take_decimal(const char **s, struct decimal *d)
{
	*d = (struct decimal){ 0 };
	if (**s != '.' && !take_digits(s, &d->digits))
		return false;
	if (**s == '.') {
		const char *fraction = ++*s;

		if (!take_digits(s, &d->digits) || *s - fraction > EXPONENT_MAX)
			return false;
		d->exponent = (int)(fraction - *s);
	}
	return take_exponent(s, &d->exponent);
}

static const struct spelling *take_unit(const char **s, const struct spelling *units)
{
	const char *begin = *s + strspn(*s, " ");
	struct bytes name = { (const uint8_t *)begin, strcspn(begin, " 0123456789") };

	*s = begin + name.n;
	if (units == durations && bytes_is(name, "M"))
		return NULL;
	for (; units->names != NULL; units++)
		for (struct bytes rest = bytes_str(units->names); rest.n > 0;)
			if (text_eq_any_case(text_take_until(&rest, ' '), name))
				return units;
	return NULL;
}

/* A fraction of the smallest unit is a mistake: 1.5 as a size lacks its G. */
static bool add_term(wide *sum, struct decimal d, uint64_t factor)
{
	wide term = (wide)d.digits * factor;

	for (; d.exponent > 0; d.exponent--)
		if (ckd_mul(&term, term, 10u))
			return false;
	for (; d.exponent < 0; d.exponent++, term /= 10)
		if (factor == 1 && term % 10 != 0)
			return false;
	return (term > 0 || d.digits == 0) && !ckd_add(sum, *sum, term);
}

static bool parse(const char *s, const struct spelling *units, uint64_t resolution, uint64_t *out)
{
	wide sum = 0;

	for (bool first = true; first || *s != '\0'; first = false) {
		const struct spelling *unit;
		struct decimal d;

		if (!first)
			s += strspn(s, " ");
		if (!take_decimal(&s, &d))
			return false;
		unit = first && *s == '\0' ? units : take_unit(&s, units);
		if (unit == NULL || !add_term(&sum, d, unit->factor))
			return false;
	}
	if ((sum > 0 && sum < resolution) || sum / resolution > UINT64_MAX)
		return false;
	*out = (uint64_t)(sum / resolution);
	return true;
}

bool quantity_size(const char *text, uint64_t *bytes)
{
	return parse(text, sizes, 1, bytes);
}

bool quantity_duration(const char *text, uint64_t *ms)
{
	return parse(text, durations, MILLISECOND, ms);
}

bool quantity_lacks_unit(const char *text)
{
	struct decimal d;

	return take_decimal(&text, &d) && *text == '\0' && d.digits > 0;
}
