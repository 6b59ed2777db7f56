#include "grammar/effect.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "home/home_installed.h"

static const struct {
	const char *command, *forms;
} readers[] = {
#define READS(command) { command, "..." },
#define READS_IF(command, forms) { command, forms },
#define CHANGES(command)
#include "grammar/effects.def"
};

static bool has_option(const char *options, const char *option)
{
	char *all = mem_fmt(" %s ", options), *word = mem_fmt(" %s ", option + strlen("--"));
	bool has = strstr(all, word) != NULL;

	free(all);
	free(word);
	return has;
}

static bool has_form(char *form, char *const *operands, const char *options)
{
	bool has = true;

	for (const char *word; has && (word = strsep(&form, " ")) != NULL;) {
		if (strcmp(word, "...") == 0)
			return true;
		if (word[0] == '!')
			has = !has_option(options, word + 1);
		else if (word[0] == '-')
			has = has_option(options, word);
		else if (word[0] != '\0')
			has = *operands != NULL && fnmatch(word, *operands++, 0) == 0;
	}
	return has && *operands == NULL;
}

void effect_declare(const char *command, char *const *operands, const char *options)
{
	for (size_t i = 0; i < ARRAY_LEN(readers); i++) {
		char *forms = strcmp(readers[i].command, command) == 0 ? mem_str(readers[i].forms) : NULL;

		for (char *rest = forms, *form; (form = strsep(&rest, "|")) != NULL;)
			if (has_form(form, operands, options))
				home_installed_allow();
		free(forms);
	}
}
