/* ddb-web: shows the tables and the cluster in a browser.  See ddb-web(1). */
#include "grammar/dispatch.h"
#include "web.h"

int web_run(int argc, char **argv)
{
	return web_serve(embedded_files, argc, argv);
}

#undef DISPATCH_WEB
#define DISPATCH_WEB(run) run

static const struct opt_command commands[] = {
#include "grammar/commands.def"
	{ NULL, NULL, NULL },
};

int main(int argc, char **argv)
{
	return dispatch_main("ddb-web", commands, argc, argv);
}
