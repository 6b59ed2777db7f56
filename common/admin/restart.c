#include "admin/restart.h"

#include <string.h>

#include "base/mem.h"
#include "cli/quote.h"
#include "settings/settings_file.h"

void restart_put_flag(struct buf *out, const struct setting_info *s, const char *value)
{
	buf_fmt(out, " --%s", s->name);
	if (s->type == SETTING_IS_SWITCH && strcmp(value, "on") == 0)
		return;
	buf_str(out, s->type == SETTING_IS_SWITCH ? "=" : " ");
	quote_sh(out, value);
}

static char *restart_by_hand(struct bytes last_flags, const char *home_option)
{
	struct buf line = { 0 }, why = { 0 };
	struct settings_list flags = { 0 };
	char *command = NULL;

	buf_fmt(&line, "ddb down%s && ddb up -d%s", home_option, home_option);
	settings_list_parse(last_flags, &flags, &why);
	for (size_t i = 0; i < flags.n; i++) {
		const struct setting_info *s = settings_find(bytes_str(flags.v[i].name));

		if (s != NULL)
			restart_put_flag(&line, s, flags.v[i].value);
	}
	if (settings_list_get(&flags, SETTINGS_FILE_ANY_KEY) == NULL)
		command = mem_copy(line.p, line.n);
	settings_list_fini(&flags);
	buf_fini(&why);
	buf_fini(&line);
	return command;
}

char *restart_command(const struct msg_process_host *h, const char *home_option)
{
	switch (h->manager) {
	case PROCESS_BY_UNITS:
		return mem_str("systemctl try-restart 'ddb-*.service'");
	case PROCESS_BY_SYSTEMD:
		return mem_str("systemctl restart ddb");
	case PROCESS_BY_KUBERNETES:
		return mem_str("kubectl rollout restart statefulset NAME");
	default:
		return restart_by_hand(h->flags, home_option);
	}
}
