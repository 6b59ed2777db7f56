/* web: the options, the start and the end of `ddb web`. */
#ifndef WEB_WEB_H
#define WEB_WEB_H

#include "embedded.h"

int web_serve(const struct embedded_file *page, int argc, char **argv); /* returns an exit code */

#endif
