#include "notices.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/file.h"
#include "base/mem.h"
#include "home/home.h"

#define LOOK_EVERY_US 500000u
#define RESUME "resume"
#define DIVERGED "diverged-"

static uint32_t find_diverged(const char *dir)
{
	DIR *d = opendir(dir);
	unsigned found = 0, incarnation;
	struct dirent *e;
	char rest;

	while (d != NULL && (e = readdir(d)) != NULL)
		if (sscanf(e->d_name, DIVERGED "%8u%c", &incarnation, &rest) == 1 && incarnation > found)
			found = incarnation;
	if (d != NULL)
		closedir(d);
	return found;
}

int notices_note_diverged(const char *dir, uint32_t incarnation)
{
	char *path = mem_fmt("%s/" DIVERGED "%u", dir, incarnation);
	char *text = mem_fmt("The files lost-%u-* may be the only copy of acknowledged writes.\n"
	                     "See COPIES OF A NODE in ddb-node(8).  `ddb status` fails until this file is removed.\n",
	                     incarnation);
	int rc = file_replace(path, bytes_str(text), FILE_DURABLE);

	free(path);
	free(text);
	return rc;
}

void notices_open(struct notices *s, const char *dir, const char *name, struct node *n)
{
	*s = (struct notices){ .dir = dir, .name = name };
	if (home_has(dir, HOME_NOTICE))
		home_write_line(dir, HOME_NOTICE, NULL);
	standing_set_diverged(n, find_diverged(dir));
}

/* Why the cluster may have no quorum; NULL: this node knows no reason. */
static const char *notice_of(const struct node *n)
{
	if (standing_of(n) == MSG_STANDING_PUT_BACK)
		return "was put back from an older copy, and does not vote: start all other nodes";
	if (standing_of(n) == MSG_STANDING_RESUMED)
		return "was put back from an older copy, as were other nodes: start all nodes";
	if (standing_of(n) == MSG_STANDING_DIVERGED)
		return "has another history than the cluster, and does not vote: start all other nodes";
	return standing_troubled_peer(n) != 0
	               ? "has a peer that runs from an older copy, or has another history: start "
	                 "all nodes"
	               : NULL;
}

static void write_notice(struct notices *s, const char *notice)
{
	char *line = notice != NULL ? mem_fmt("node %s %s; see COPIES OF A NODE in ddb-node(8)", s->name, notice)
	                            : NULL;

	if (home_write_line(s->dir, HOME_NOTICE, line) == 0)
		s->written = notice;
	free(line);
}

/* A sound node without a `diverged-N` touches no file here. */
void notices_tick(struct notices *s, struct node *n, uint64_t now)
{
	if (now < s->look_at)
		return;
	s->look_at = now + LOOK_EVERY_US;
	if (standing_diverged(n) != 0)
		standing_set_diverged(n, find_diverged(s->dir));
	if (standing_of(n) != MSG_STANDING_SOUND && home_has(s->dir, RESUME) &&
	    home_write_line(s->dir, RESUME, NULL) == 0)
		standing_overrule(n);
	if (notice_of(n) != s->written)
		write_notice(s, notice_of(n));
}
