/* said: collects what the code under test writes to stderr. */
#ifndef T_UNIT_SAID_H
#define T_UNIT_SAID_H

#include <stdio.h>
#include <unistd.h>

struct said {
	FILE *file;
	int terminal;
	char text[8192];
};

static inline void said_begin(struct said *s)
{
	*s = (struct said){ .file = tmpfile(), .terminal = dup(STDERR_FILENO) };
	dup2(fileno(s->file), STDERR_FILENO);
}

/* Gives stderr back, and fills s->text. */
static inline void said_end(struct said *s)
{
	dup2(s->terminal, STDERR_FILENO);
	close(s->terminal);
	rewind(s->file);
	s->text[fread(s->text, 1, sizeof s->text - 1, s->file)] = '\0';
	fclose(s->file);
}

#endif
