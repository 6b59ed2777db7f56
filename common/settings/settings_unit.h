/* settings_unit: numbers without a unit.  An option may have one, but a stored value is too easily misread. */
#ifndef COMMON_SETTINGS_SETTINGS_UNIT_H
#define COMMON_SETTINGS_SETTINGS_UNIT_H

#include "settings/settings.h"

bool settings_unit_is_missing(struct bytes text); /* is it a bare number other than 0? */
/* For a value that has passed settings_check.  False, with a line in why, for a time without a unit. */
bool settings_unit_check(const struct setting_info *s, struct bytes text, struct buf *why);

#endif
