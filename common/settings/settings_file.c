#include "settings/settings_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "crypto/host_keys.h"
#include "home/home_region.h"

static bool is_of_host(const char *file)
{
	return strcmp(file, SETTINGS_FILE_HOST) == 0;
}

char *settings_file_path(const char *home, const char *file)
{
	char *first = is_of_host(file) ? home_region_first(home) : mem_str(home), *path = mem_fmt("%s/%s", first, file);

	free(first);
	return path;
}

int settings_file_read(const char *home, const char *file, struct settings_list *out, struct buf *why)
{
	struct buf text = { .max = SETTINGS_FILE_BYTES_MAX }, mistake = { 0 };
	char *path = settings_file_path(home, file);
	bool is_checked = is_of_host(file) || strcmp(file, SETTINGS_FILE_DEFAULTS) == 0;
	int rc = 0;

	*out = (struct settings_list){ 0 };
	if (file_read_text(path, &text) != 0) {
		rc = errno == ENOENT || errno == ENOTDIR ? 1 : -1;
		if (rc < 0)
			buf_fmt(why, "%s: %s", path, strerror(errno));
	} else if (!(is_checked ? settings_list_parse_host : settings_list_parse)(buf_view(&text), out, &mistake)) {
		buf_fmt(why, "%s, %.*s", path, BYTES_ARG(mistake));
		rc = -1;
	}
	buf_fini(&mistake);
	text_forget(&text);
	free(path);
	return rc;
}

int settings_file_load(const char *home, const char *file, struct settings_list *out)
{
	struct buf why = { 0 };
	int rc = settings_file_read(home, file, out, &why);

	log_unless(rc >= 0, &why);
	return rc;
}

uint64_t settings_file_number(const char *home, enum setting id)
{
	const struct setting_info *s = settings_info(id);
	struct settings_list list;
	struct buf unused = { 0 };
	bool is_read = settings_file_read(home, SETTINGS_FILE_CLUSTER, &list, &unused) == 0;
	const char *value = is_read ? settings_list_get(&list, s->name) : NULL;
	uint64_t number = settings_number(s, value != NULL ? value : s->fallback);

	settings_list_fini(&list);
	buf_fini(&unused);
	return number;
}

bool settings_file_is_on(const char *home, enum setting id)
{
	return settings_file_number(home, id) != 0;
}

bool settings_file_lacks_host_key(const char *home)
{
	return !home_has(home, HOST_KEYS_FILE) && settings_file_is_on(home, SETTING_ENCRYPTION);
}

int settings_file_write(const char *home, const char *file, struct bytes text)
{
	char *path = settings_file_path(home, file);
	struct file_writer w;
	int rc = file_begin(&w, path, FILE_DURABLE | FILE_SECRET);

	if (rc == 0)
		rc = file_write_all(w.fd, text) == 0 ? file_commit(&w) : -1;
	if (rc != 0)
		log_err("%s: %m", path);
	file_abort(&w);
	free(path);
	return rc;
}

int settings_file_save(const char *home, const char *file, const struct settings_list *l)
{
	struct buf text = { 0 };
	int rc;

	settings_list_print(l, &text);
	rc = settings_file_write(home, file, buf_view(&text));
	text_forget(&text);
	return rc;
}
