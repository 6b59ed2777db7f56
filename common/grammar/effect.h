/* effect: whether a command line only reads, by the table effects.def. */
#ifndef COMMON_GRAMMAR_EFFECT_H
#define COMMON_GRAMMAR_EFFECT_H

/*
 * Let a command that only reads use the installed home.
 *   operands   ends with NULL
 *   options    the names of those that are given, with blanks between them
 */
void effect_declare(const char *command, char *const *operands, const char *options);

#endif
