#include "os/last_run.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/file.h"
#include "base/mem.h"

bool last_run_read(const char *dir, const char *name, struct last_run *out)
{
	char *path = mem_fmt("%s/%s", dir, name);
	struct buf text = { 0 };
	bool ok = file_read(path, &text) == 0;

	buf_u8(&text, 0);
	ok = ok && !text.over &&
	     sscanf((const char *)text.p, "exit %" SCNu64 "\nran %" SCNu64 "\ndone %" SCNu64, &out->code, &out->ran,
	            &out->done) == 3;
	if (!ok)
		*out = (struct last_run){ 0 };
	buf_fini(&text);
	free(path);
	return ok;
}

int last_run_record(const char *dir, const char *name, int code, uint64_t now, struct last_run *out)
{
	char *path = mem_fmt("%s/%s", dir, name), *text;
	int result;

	last_run_read(dir, name, out);
	*out = (struct last_run){ (uint64_t)code, now, code == 0 ? now : out->done };
	text = mem_fmt("exit %d\nran %" PRIu64 "\ndone %" PRIu64 "\n", code, out->ran, out->done);
	result = file_replace(path, bytes_str(text), FILE_TURNS);
	free(text);
	free(path);
	return result;
}
