#include "settings/settings_unit.h"

#include "base/quantity.h"
#include "base/text.h"

bool settings_unit_is_missing(struct bytes text)
{
	char number[SETTINGS_VALUE_BYTES_MAX + 1];

	return text_to_string(text_trim(text), number, sizeof number) && quantity_lacks_unit(number);
}

bool settings_unit_check(const struct setting_info *s, struct bytes text, struct buf *why)
{
	if (s->type != SETTING_IS_TIME || !settings_unit_is_missing(text))
		return true;
	buf_fmt(why, "%s: \"%.*s\" needs a unit: ms, s, m, h or d", s->name, BYTES_ARG(text));
	return false;
}
