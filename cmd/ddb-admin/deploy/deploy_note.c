#include "deploy/deploy_note.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"

#define FILE_BYTES_MAX (1u << 20)
#define FRESH_S 3600

static char *path_of(const char *home)
{
	return mem_fmt("%s/deploying", home);
}

void deploy_note_fini(struct deploy_note *n)
{
	free(n->to);
	free(n->from);
	free(n->watching);
	latency_fini(&n->before);
	*n = (struct deploy_note){ 0 };
}

/* The rest of the line if its first word is `word`; else NULL. */
static const char *rest_of(const char *line, const char *word)
{
	size_t n = strlen(word);

	return strncmp(line, word, n) == 0 && line[n] == ' ' && line[n + 1] != '\0' ? line + n + 1 : NULL;
}

static void replace_string(char **to, const char *text)
{
	free(*to);
	*to = mem_str(text);
}

static void read_line(struct deploy_note *n, const char *line)
{
	const char *rest;
	struct latency_op s;

	if ((rest = rest_of(line, "to")) != NULL)
		replace_string(&n->to, rest);
	else if ((rest = rest_of(line, "from")) != NULL)
		replace_string(&n->from, rest);
	else if ((rest = rest_of(line, "watching")) != NULL)
		replace_string(&n->watching, rest);
	else if (sscanf(line, "speed %63s %lf %lf", s.op, &s.requests, &s.ms) == 3)
		MEM_PUSH(n->before.v, n->before.n, s);
	else
		sscanf(line, "requests %lf %lf", &n->before.requests, &n->before.failed);
}

bool deploy_note_read(const char *home, const char *to, struct deploy_note *out)
{
	char *path = path_of(home), *rest, *line;
	struct buf text;
	struct stat st;
	bool good;

	*out = (struct deploy_note){ 0 };
	buf_init(&text, FILE_BYTES_MAX);
	good = stat(path, &st) == 0 && st.st_mtime + FRESH_S > time(NULL) && file_read(path, &text) == 0;
	buf_u8(&text, 0);
	for (rest = (char *)text.p; good && (line = strsep(&rest, "\n")) != NULL;)
		read_line(out, line);
	good = good && out->to != NULL && out->from != NULL && strcmp(out->to, to) == 0;
	if (!good)
		deploy_note_fini(out);
	buf_fini(&text);
	free(path);
	return good;
}

int deploy_note_write(const char *home, const struct deploy_note *n)
{
	char *path = path_of(home);
	struct buf text = { 0 };
	int rc;

	buf_fmt(&text, "to %s\nfrom %s\nrequests %.0f %.0f\n", n->to, n->from, n->before.requests, n->before.failed);
	for (size_t i = 0; i < n->before.n; i++)
		buf_fmt(&text, "speed %s %.0f %.3f\n", n->before.v[i].op, n->before.v[i].requests, n->before.v[i].ms);
	if (n->watching != NULL)
		buf_fmt(&text, "watching %s\n", n->watching);
	rc = file_replace(path, buf_view(&text), 0);
	buf_fini(&text);
	free(path);
	return rc;
}

void deploy_note_remove(const char *home)
{
	char *path = path_of(home);

	unlink(path);
	free(path);
}
