#include "template/template_dotenv.h"

#include <string.h>

#define BLANKS " \t"
#define LINE_ENDS "\r\n"

/* Read the value at p, and return the position after it. */
static const char *read_value(const char *p, struct bytes *value)
{
	const char *quote = *p != '\0' && strchr("'\"`", *p) != NULL ? strchr(p + 1, *p) : NULL;
	size_t n = strcspn(p, "#" LINE_ENDS);

	if (quote != NULL) {
		*value = (struct bytes){ (const uint8_t *)p + 1, (size_t)(quote - p) - 1 };
		return quote + 1;
	}
	while (n > 0 && strchr(BLANKS, p[n - 1]) != NULL)
		n--;
	*value = (struct bytes){ (const uint8_t *)p, n };
	return p + n;
}

bool template_dotenv_find(const char *text, const char *name, struct bytes *value)
{
	bool found = false;

	for (const char *p = text; *p != '\0'; p += strcspn(p, LINE_ENDS)) {
		struct bytes key, its;

		p += strspn(p, BLANKS LINE_ENDS);
		if (strncmp(p, "export ", strlen("export ")) == 0)
			p += strlen("export ");
		p += strspn(p, BLANKS);
		key = (struct bytes){ (const uint8_t *)p, strcspn(p, "=#" BLANKS LINE_ENDS) };
		p += key.n + strspn(p + key.n, BLANKS);
		if (*p != '=')
			continue;
		p = read_value(p + 1 + strspn(p + 1, BLANKS), &its);
		if (bytes_is(key, name)) {
			*value = its;
			found = true;
		}
	}
	return found;
}
