/* DynamoDB Local reads its arguments with Apache Commons CLI, which skips every word that is no option. */
#include "up/up_local_args.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/mem.h"

#define ADD_WORD(a, ...) MEM_PUSH((a)->words, (a)->words_n, mem_fmt(__VA_ARGS__))
#define WARN(a, ...) MEM_PUSH((a)->warnings, (a)->warnings_n, mem_fmt(__VA_ARGS__))

/* How many words, beginning with this one, are meant for java. */
static int count_java_words(const char *word)
{
	static const char *const alone[] = { "-D?*",
		                             "-X?*",
		                             "-server",
		                             "-client",
		                             "-d64",
		                             "-ea",
		                             "-noverify",
		                             "-verbose:*",
		                             "-javaagent:*",
		                             "-agentlib:*",
		                             "*.local.main.ServerRunner" };
	static const char *const with_value[] = {
		"-cp",           "-classpath",    "--class-path",          "--add-opens",
		"--add-exports", "--add-modules", "--enable-native-access"
	};
	struct bytes name = { (const uint8_t *)word, strcspn(word, "=") };

	for (size_t i = 0; i < ARRAY_LEN(alone); i++)
		if (fnmatch(alone[i], word, 0) == 0)
			return 1;
	for (size_t i = 0; i < ARRAY_LEN(with_value); i++)
		if (bytes_is(name, with_value[i]))
			return word[name.n] == '=' ? 1 : 2;
	return 0;
}

/* text: NAME or NAME=VALUE. */
static const struct opt *find_option(const struct opt *o, const char *text)
{
	struct bytes name = { (const uint8_t *)text, strcspn(text, "=") };

	for (; o->type != OPT_TYPE_END; o++)
		if (bytes_is(name, o->name) || (name.n == 1 && text[0] == o->letter))
			return o;
	return NULL;
}

static bool is_option(const char *word)
{
	return word[0] == '-' && word[1] != '\0';
}

static bool means_no(const char *word)
{
	return strcasecmp(word, "false") == 0 || strcasecmp(word, "no") == 0 || strcasecmp(word, "off") == 0 ||
	       strcmp(word, "0") == 0;
}

char *up_local_args_unquote(const char *value)
{
	size_t n = strlen(value);

	return value[0] == '"' && strchr(value + 1, '"') == value + n - 1 ? mem_copy(value + 1, n - 2) : mem_str(value);
}

/* A command that was copied from a web page may have a typographic dash before a name. */
static void ignore_word(struct up_local_args *a, const struct opt *theirs, const char *word)
{
	const char *name = word;

	while (*name != '\0' && !isalpha((unsigned char)*name))
		name++;
	if (find_option(theirs, name) != NULL)
		WARN(a, "\"%s\" is ignored, because it is not an option; did you mean -%s, with a plain hyphen?", word,
		     name);
	else
		WARN(a, "\"%s\" is ignored, because it is neither an option nor the value of one", word);
}

/* value may be NULL. */
static void add_their_flag(struct up_local_args *a, const char *name, const char *value)
{
	bool loses_data = strcmp(name, "inMemory") == 0;

	if (value != NULL && loses_data && means_no(value)) {
		WARN(a,
		     "-inMemory %s: ddb keeps the data on disk, but DynamoDB Local would ignore \"%s\" and keep none; "
		     "leave out both words",
		     value, value);
		return;
	}
	if (value != NULL)
		WARN(a, "\"%s\" is ignored: -%s takes no value, and is on%s", value, name,
		     loses_data ? ", so no data is kept after the end" : "");
	ADD_WORD(a, "--%s", name);
}

static void add_their_value(struct up_local_args *a, const char *name, const char *value)
{
	/* Quotes may be part of a directory's name, so the caller decides about those. */
	char *plain = strcmp(name, "dbPath") == 0 ? mem_str(value) : up_local_args_unquote(value);

	if (is_option(value))
		WARN(a, "%s is taken as the value of -%s, not as an option; is that value missing?", value, name);
	ADD_WORD(a, "--%s=%s", name, plain);
	free(plain);
}

/* "false" belongs to a flag of ddb, too: `--open-to-network false` must be refused, and must not open the port. */
static bool is_value_of(const struct opt *o, bool is_theirs, const char *next)
{
	return o->type != OPT_TYPE_FLAG || means_no(next) || (is_theirs && strcasecmp(next, "true") == 0);
}

/* Returns how many words it has used.  next may be NULL. */
static int add_option(struct up_local_args *a, const struct opt *theirs, const struct opt *ours, const char *word,
                      const char *next)
{
	const char *text = word + (word[1] == '-' ? 2 : 1), *equals = strchr(text, '=');
	const struct opt *their = find_option(theirs, text), *o = their != NULL ? their : find_option(ours, text);
	bool uses_next = o != NULL && equals == NULL && next != NULL && is_value_of(o, their != NULL, next);
	const char *value = equals != NULL ? equals + 1 : uses_next ? next : NULL;

	if (their != NULL && their->type == OPT_TYPE_FLAG)
		add_their_flag(a, their->name, value);
	else if (their != NULL && value != NULL)
		add_their_value(a, their->name, value);
	else if (uses_next)
		ADD_WORD(a, "--%s=%s", o->name, value);
	else
		ADD_WORD(a, "%s%s", strlen(word) > 2 ? "--" : "-", text);
	return 1 + uses_next;
}

void up_local_args_init(struct up_local_args *a, const struct opt *theirs, const struct opt *ours, int argc,
                        char **argv)
{
	int i = 1;

	*a = (struct up_local_args){ 0 };
	ADD_WORD(a, "%s", argv[0]);
	while (i < argc && strcmp(argv[i], "--") != 0)
		if (count_java_words(argv[i]) > 0)
			i += count_java_words(argv[i]);
		else if (is_option(argv[i]))
			i += add_option(a, theirs, ours, argv[i], i + 1 < argc ? argv[i + 1] : NULL);
		else
			ignore_word(a, theirs, argv[i++]);
	while (++i < argc)
		WARN(a, "\"%s\" is ignored, because it follows --", argv[i]);
}

void up_local_args_fini(struct up_local_args *a)
{
	for (size_t i = 0; i < a->words_n; i++)
		free(a->words[i]);
	for (size_t i = 0; i < a->warnings_n; i++)
		free(a->warnings[i]);
	free(a->words);
	free(a->warnings);
}
