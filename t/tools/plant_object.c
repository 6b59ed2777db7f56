/*
 * plant_object: give an archive a wrong value under right checksums.
 * usage: plant_object OLD NEW FILE...
 * In the first of these objects of a repository in a directory that has the text OLD in its data, it becomes NEW, which is as long.
 * Prints the file.
 */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "cmd/ddb-archive/format/object.h"
#include "base/file.h"
#include "base/log.h"

static bool replace_all(struct buf *data, const char *old, const char *new)
{
	uint8_t *at = data->p;
	bool found = false;

	while ((at = memmem(at, (size_t)(data->p + data->n - at), old, strlen(old))) != NULL) {
		memcpy(at, new, strlen(new));
		found = true;
	}
	return found;
}

static bool plant(const char *path, const char *old, const char *new)
{
	struct buf raw = { 0 }, data = { 0 }, out = { 0 };
	struct item_build build;
	struct item_iter it;
	struct bytes head, name;
	struct value v;
	bool done;

	item_build_init(&build);
	done = file_read(path, &raw) == 0 && object_open(buf_view(&raw), &head, &data) && data.n > 0 && replace_all(&data, old, new);
	if (done) {
		item_build_item(&build);
		for (it = item_iter(head); item_next_pair(&it, &name, &v);)
			item_build_name(&build, name), item_build_raw(&build, v.raw);
		item_build_close(&build);
		object_make(&build, buf_view(&data), &out);
		chmod(path, 0644);
		done = file_replace(path, buf_view(&out), 0) == 0;
	}
	item_build_fini(&build);
	buf_fini(&raw);
	buf_fini(&data);
	buf_fini(&out);
	return done;
}

int main(int argc, char **argv)
{
	log_open_tool("plant_object");
	if (argc < 4 || strlen(argv[1]) != strlen(argv[2])) {
		fprintf(stderr, "usage: plant_object OLD NEW FILE..., the first two of one length\n");
		return 2;
	}
	for (int i = 3; i < argc; i++)
		if (plant(argv[i], argv[1], argv[2])) {
			printf("%s\n", argv[i]);
			return 0;
		}
	fprintf(stderr, "plant_object: nothing has the text %s\n", argv[1]);
	return 1;
}
