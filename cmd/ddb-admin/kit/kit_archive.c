#include "kit/kit_archive.h"

#include <stdlib.h>

#include "base/log.h"
#include "base/spawn.h"

#define COUNT_MS 15000 /* a kit must be saved even while the bucket does not respond */
#define OUTPUT_BYTES_MAX ((size_t)1 << 20)

/* Runs `ddb-archive COMMAND OPTION`, and appends its output.  Returns true if it succeeded. */
static bool ask(const char *home, const char *command, const char *option, uint64_t limit_ms, struct buf *out)
{
	char *program = spawn_sibling("ddb-archive");
	const char *const args[] = { program, command, option, "--home", home, NULL };
	const struct spawn_opts o = { .args = args,
		                      .in = SPAWN_NULL,
		                      .out = SPAWN_PIPE,
		                      .err = limit_ms == WAIT_FOREVER ? SPAWN_INHERIT : SPAWN_NULL };
	int status;
	bool ok = spawn_run(&o, limit_ms, out, &status) == 0 && status == 0;

	free(program);
	return ok;
}

/* The other columns of a count are hexadecimal ids and sizes, so they cannot contain the name of a state. */
static bool has_state(const struct buf *count, const char *state)
{
	return bytes_contains(buf_view(count), bytes_str(state));
}

bool kit_archive_misses_key(const char *home)
{
	struct buf count = { .max = OUTPUT_BYTES_MAX };
	bool misses = ask(home, "key", "--count", COUNT_MS, &count) && has_state(&count, "missing");

	buf_fini(&count);
	return misses;
}

/* A count of an archive that has vanished finds no missing key, but verify fails in that case. */
bool kit_archive_needs_only_own_keys(const char *home)
{
	struct buf out = { .max = OUTPUT_BYTES_MAX };
	bool counted = ask(home, "key", "--count", WAIT_FOREVER, &out), certain = false;

	if (counted && has_state(&out, "missing"))
		log_err("the archive needs a key that this cluster does not have; add it with `ddb kit load FILE`");
	else if (!counted || has_state(&out, "unsure") || !ask(home, "verify", "--quick", WAIT_FOREVER, &out))
		log_err("cannot tell which keys the archive needs, because it is unreadable or incomplete; see `ddb "
		        "status`");
	else
		certain = true;
	buf_fini(&out);
	return certain;
}
