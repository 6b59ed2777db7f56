/*
 * config_compare: finds two hosts whose reports differ, for autoadmin and for the commands.
 * Does not: do I/O.
 */
#ifndef COMMON_CONFIG_CONFIG_COMPARE_H
#define COMMON_CONFIG_CONFIG_COMPARE_H

#include "config/config_msg.h"

/*
 * which: an index of a report's fingerprints.  Returns a text that names the two hosts and the remedy, to be freed;
 * NULL if none are known to differ.
 */
char *config_compare(const struct config_report *v, size_t n, unsigned which);
const char *config_compare_subject(unsigned which); /* "the peers" */

#endif
