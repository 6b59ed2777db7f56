/*
 * template_dotenv: finds a variable in the text of a .env file.
 * A line is NAME=VALUE, perhaps after `export`.  A value in quotes may span lines; any other ends at a #.
 * Does not: expand $NAME, or escapes.
 */
#ifndef DDB_TEMPLATE_TEMPLATE_DOTENV_H
#define DDB_TEMPLATE_TEMPLATE_DOTENV_H

#include "base/bytes.h"

/* value points into text, without its quotes; the last definition wins.  False: the name is not there. */
bool template_dotenv_find(const char *text, const char *name, struct bytes *value);

#endif
