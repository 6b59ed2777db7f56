/* embedded: the files of page/.  make writes their table with the script `embed`, and links it into the program. */
#ifndef WEB_EMBEDDED_H
#define WEB_EMBEDDED_H

#include "base/bytes.h"

struct embedded_file {
	const char *path; /* below page/; NULL ends the table */
	struct bytes text;
};

extern const struct embedded_file embedded_files[];

#endif
