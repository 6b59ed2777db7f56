/* The host key of a start.  cmd/ddb-admin/encrypt/DESIGN has the order of the steps. */
#include <fcntl.h>

#include "admin/levels.h"
#include "encrypt/encrypt_files.h"
#include "encrypt/encrypt_home.h"
#include "grammar/command.h"
#include "settings/settings_file.h"
#include "up/up.h"

int up_encryption_check(struct up *u, const char *home)
{
	bool checked = u->encryption.checked;

	u->encryption.checked = true;
	return checked ? 0 : encrypt_home_check(home, &u->encryption.given, &u->encryption.source);
}

/* A hand-written cluster file may have a lower level.  Hosts that have never served have no version to return to. */
static int raise_new_cluster(const char *home)
{
	struct cluster c = { 0 };
	int code = 0;

	if (home_exists(home) && !home_has(home, "started"))
		code = levels_note(home, &c, FORMAT_LEVEL_ENCRYPTION);
	cluster_fini(&c);
	return code;
}

int up_encryption_begin(const struct up *u, const char *home)
{
	int code;

	/* A region may be started long after the check, and its parent has done this for it. */
	if (u->encryption.source.keys.n == 0 || u->role == UP_REGION)
		return 0;
	code = u->new_cluster ? raise_new_cluster(home) : 0;
	if (code == 0)
		code = encrypt_home_adopt(home, &u->encryption.source);
	return code != 0 ? code : encrypt_home_rewrite_secrets(home);
}

bool up_encryption_is_unfinished(const struct up *u)
{
	if (u->role == UP_LEVEL_ONLY || (u->encryption.source.keys.n == 0 && !encrypt_files_have_source(u->home)))
		return false;
	return !home_has(u->home, HOST_KEYS_FILE) || !settings_file_is_on(u->home, SETTING_ENCRYPTION);
}

/* The command changes the cluster's settings, which the supervisor's code cannot (t/layers). */
void up_encryption_finish(const struct up *u)
{
	const struct host_keys_source *at = &u->encryption.source.at;
	const char *args[] = { "ddb", "encrypt", "on", "--at-start", "--home", u->home, NULL, NULL, NULL, NULL, NULL };
	const char **next = args + 6;

	if (u->role == UP_REGION) {
		*next++ = "--region";
		*next++ = u->cluster.region;
	}
	if (!encrypt_files_have_source(u->home)) {
		*next++ = at->file != NULL ? "--key-file" : "--key-command";
		*next = at->file != NULL ? at->file : at->command;
	}
	command_exec("ddb-admin", args);
}

void up_encryption_describe(const struct up *u, struct buf *out)
{
	struct encrypt_files f;
	bool rewrites = false;

	if (!home_has(u->home, HOST_KEYS_FILE))
		return;
	encrypt_files_read(u->home, &f);
	for (size_t i = 0; i < f.nodes_n; i++)
		rewrites |= !f.nodes[i].removed && f.nodes[i].keys.n > (size_t)key_tally_has(&f.nodes[i].keys, f.key);
	buf_fmt(out, "  files    encrypted with the key " KEYRING_ID "%s\n", f.key,
	        rewrites ? "; older ones are being rewritten, see `ddb encrypt status`" : "");
	encrypt_files_fini(&f);
}
