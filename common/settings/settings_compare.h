/*
 * settings_compare: finds two hosts whose reports differ, for autoadmin and for the commands.
 * Does not: do I/O.
 */
#ifndef COMMON_SETTINGS_SETTINGS_COMPARE_H
#define COMMON_SETTINGS_SETTINGS_COMPARE_H

#include "settings/settings_msg.h"

/*
 * which: an index of a report's fingerprints.  Returns a text that names the two hosts and the remedy, to be freed;
 * NULL if none are known to differ.
 */
char *settings_compare(const struct msg_settings_report *v, size_t n, unsigned which);
const char *settings_compare_subject(unsigned which); /* "the peers" */

#endif
