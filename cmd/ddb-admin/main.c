/* ddb-admin: the commands that watch and change the cluster of a home.  See ddb-admin(1). */
#include "grammar/dispatch.h"

#undef DISPATCH_ADMIN
#define DISPATCH_ADMIN(run) run

static const struct opt_command commands[] = {
#include "grammar/commands.def"
	{ NULL, NULL, NULL },
};

int main(int argc, char **argv)
{
	return dispatch_main("ddb-admin", commands, argc, argv);
}
