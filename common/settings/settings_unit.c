#include "settings/settings_unit.h"

#include "base/text.h"

bool settings_unit_is_missing(struct bytes text)
{
	bool zero = true;

	text = text_trim(text);
	for (size_t i = 0; i < text.n; i++) {
		if ((text.p[i] < '0' || text.p[i] > '9') && text.p[i] != '.')
			return false;
		zero &= text.p[i] == '0' || text.p[i] == '.';
	}
	return !zero;
}

bool settings_unit_check(const struct setting_info *s, struct bytes text, struct buf *why)
{
	if (s->type != SETTING_IS_TIME || !settings_unit_is_missing(text))
		return true;
	buf_fmt(why, "%s: \"%.*s\" needs a unit: ms, s, m, h or d", s->name, BYTES_ARG(text));
	return false;
}
