/* aws_fixture: a home directory with AWS's files, in an environment that has nothing else. */
#ifndef T_AWS_FIXTURE_H
#define T_AWS_FIXTURE_H

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "check.h"

struct aws {
	char home[32], config[64];
};

static inline void aws_config(const struct aws *a, const char *text)
{
	FILE *f = fopen(a->config, "w");

	CHECK(f != NULL && fputs(text, f) >= 0 && fclose(f) == 0);
}

static inline void aws_begin(struct aws *a)
{
	clearenv();
	strcpy(a->home, "/tmp/ddb-aws-XXXXXX");
	CHECK(mkdtemp(a->home) != NULL);
	snprintf(a->config, sizeof a->config, "%s/config", a->home);
	setenv("HOME", a->home, 1);
	setenv("PATH", "/usr/bin:/bin", 1);
	setenv("AWS_CONFIG_FILE", a->config, 1);
	aws_config(a, "");
}

static inline void aws_end(const struct aws *a)
{
	CHECK(unlink(a->config) == 0 && rmdir(a->home) == 0);
}

#endif
