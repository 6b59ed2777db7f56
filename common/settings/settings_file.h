/*
 * settings_file: the files of a home that hold lists of settings.
 * The regions of a home share one SETTINGS_FILE_HOST, that of the first.  Does not: lock.
 */
#ifndef COMMON_SETTINGS_SETTINGS_FILE_H
#define COMMON_SETTINGS_SETTINGS_FILE_H

#include "settings/settings.h"

#define SETTINGS_FILE_HOST "settings"
#define SETTINGS_FILE_CLUSTER "settings.cluster"   /* this host's copy of the catalogue's settings */
#define SETTINGS_FILE_DEFAULTS "settings.defaults" /* of a host of `ddb init` or `ddb join` */
#define SETTINGS_FILE_FLAGS "last-flags"           /* of the last start that became ready; never applied */
#define SETTINGS_FILE_ANY_KEY "any-key"            /* is among those flags if the routers check no signatures */
#define SETTINGS_FILE_BYTES_MAX ((size_t)4 << 20)

char *settings_file_path(const char *home, const char *file); /* to be freed */

/* Overwrites *out.  0; 1 if there is no such file; -1 after logging why, with the line of a mistake. */
int settings_file_load(const char *home, const char *file, struct settings_list *out);
/* The same, but appends the reason to why instead of logging it. */
int settings_file_read(const char *home, const char *file, struct settings_list *out, struct buf *why);

/* The value in the home's copy of the cluster's settings, or else the default.  Both log nothing. */
uint64_t settings_file_number(const char *home, enum setting id);
bool settings_file_is_on(const char *home, enum setting id);
bool settings_file_lacks_host_key(const char *home); /* that copy demands encryption, and the host has no key */
#define SETTINGS_FILE_NO_HOST_KEY                                                                                     \
	"the cluster demands encryption, but this host has no key; give it one with `ddb up --encryption-key FILE`, " \
	"or while it runs with `ddb encrypt on --key-file FILE`"

/* Durable, with mode 0600.  If root writes it, the owner of the home gets it.  0, or -1 after logging why. */
int settings_file_save(const char *home, const char *file, const struct settings_list *l);
int settings_file_write(const char *home, const char *file, struct bytes text);

#endif
