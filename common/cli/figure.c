#include "cli/figure.h"

#include <stdio.h>

static struct figure with_unit(double v, int decimals, const char *unit)
{
	struct figure f;

	snprintf(f.text, sizeof f.text, "%.*f%s", decimals, v, unit);
	return f;
}

static struct figure two_digits(double v, const char *unit)
{
	return with_unit(v, v == 0 || v >= 9.95 ? 0 : v >= 0.995 ? 1 : 2, unit);
}

struct figure figure_bytes(uint64_t bytes)
{
	static const char *const units[] = { "", "K", "M", "G", "T", "P", "E" };
	double v = (double)bytes;
	int unit = 0;

	for (; v >= 1024; unit++)
		v /= 1024;
	return with_unit(v, unit > 0 && v < 10, units[unit]);
}

struct figure figure_seconds(uint64_t s)
{
	if (s < 100)
		return with_unit((double)s, 0, "s");
	if (s < 6000)
		return with_unit((double)s / 60, 0, "m");
	return s < 48 * 3600 ? with_unit((double)s / 3600, 0, "h") : with_unit((double)s / 86400, 0, "d");
}

struct figure figure_us(uint64_t us)
{
	return us < 999500 ? two_digits((double)us / 1e3, "ms") : two_digits((double)us / 1e6, "s");
}

struct figure figure_rate(double n)
{
	return n < 9999.5 ? two_digits(n, "") : n < 999500 ? two_digits(n / 1e3, "k") : two_digits(n / 1e6, "M");
}
