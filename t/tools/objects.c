/* objects REPOSITORY: print all objects of an archive, as t/unit/ddb-archive/archive_text.h says.  Exits 1 if one cannot be read. */
#include <stdio.h>

#include "t/unit/ddb-archive/archive_text.h"

int main(int argc, char **argv)
{
	struct buf text = { 0 }, why = { 0 };
	struct repo *r = argc == 2 ? repo_open(&(struct repo_options){ .url = argv[1] }, &why) : NULL;
	bool good = r != NULL && archive_text(r, &text);

	fwrite(text.p, 1, text.n, stdout);
	repo_close(r);
	buf_fini(&text);
	buf_fini(&why);
	return !good;
}
