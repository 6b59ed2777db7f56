/* quote: quotes text as one word for a shell. */
#ifndef COMMON_CLI_QUOTE_H
#define COMMON_CLI_QUOTE_H

#include "base/bytes.h"

void quote_sh(struct buf *b, const char *s); /* plain where that is safe, else in single quotes */
void quote_sh_always(struct buf *b, const char *s);
void quote_fish_always(struct buf *b, const char *s); /* fish knows \\ and \' inside single quotes */

#endif
