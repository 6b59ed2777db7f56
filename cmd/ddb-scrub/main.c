/*
 * ddb-scrub: verifies that all replicas have the same data, that disks still hold it, and that the archive has it, too.
 * See ddb-scrub(8). main: finds the sub-command.
 */
#include <string.h>

#include "base/log.h"
#include "base/opt.h"
#include "cmd.h"
#include "grammar/effect.h"
#include "os/reaper.h"

static const struct opt_command commands[] = {
	{ "explain", "explain a finding and how to resolve it", cmd_explain },
	{ "findings", "list the unresolved problems that verification has found", cmd_findings },
	{ "pause", "pause verification", cmd_pause },
	{ "resume", "resume verification after a pause", cmd_resume },
	{ "run", "verify that the replicas agree and that their files are intact", cmd_run },
	{ "status", "show the progress of the current pass", cmd_status },
	{ NULL, NULL, NULL },
};

static bool is_option(const char *arg, const char *name)
{
	return strcspn(arg, "=") == strlen(name) && strncmp(arg, name, strlen(name)) == 0;
}

/* With one of these options the word `run` may be left out. */
static bool implies_run(int argc, char **argv)
{
	for (int i = 1; i < argc && argv[1][0] == '-'; i++)
		if (is_option(argv[i], "--level") || is_option(argv[i], "--repair") || is_option(argv[i], "--trust"))
			return true;
	return false;
}

int main(int argc, char **argv)
{
	log_open_tool("ddb-scrub");
	reaper_start(argv);
	if (implies_run(argc, argv))
		return cmd_run(argc, argv);
	effect_declare("scrub", argv + 1, "");
	return opt_run("ddb-scrub", "verify the data of a cluster", "ddb-scrub run && ddb-scrub status", commands, argc,
	               argv);
}
