/*
 * settings: the table of settings (settings.def), the check of a value, and lists of values with their text form.
 * ddb-settings(5) describes that form.  Does no I/O.
 */
#ifndef COMMON_SETTINGS_SETTINGS_H
#define COMMON_SETTINGS_SETTINGS_H

#include "base/bytes.h"

#define SETTINGS_NAME_BYTES_MAX 160
#define SETTINGS_VALUE_BYTES_MAX 8192
#define SETTINGS_PAIRS_MAX 1024 /* in a text that is parsed */
#define SETTINGS_AUTO "auto"

enum setting {
#define SETTING(id, ...) SETTING_##id,
#include "settings/settings.def"
#undef SETTING
	SETTINGS_N
};

enum setting_scope { SETTING_OF_CLUSTER, SETTING_OF_HOST };

enum setting_type {
	SETTING_IS_SWITCH, /* on or off */
	SETTING_IS_NUMBER,
	SETTING_IS_TIME,
	SETTING_IS_SIZE,
	SETTING_IS_LEVEL,   /* of logs */
	SETTING_IS_ADDRESS, /* HOST:PORT; min and max are of the port */
	SETTING_IS_HOST,    /* a DNS name or an IP address */
	SETTING_IS_FILE,    /* an absolute path */
	SETTING_IS_TEXT,
	SETTING_IS_SECRET,
};

/* Bits of a set. */
enum setting_program {
	SETTING_BY_NONE = 0,
	SETTING_BY_UP = 1,
	SETTING_BY_ROUTER = 2,
	SETTING_BY_NODE = 4,
	SETTING_BY_AUTOADMIN = 8,
	SETTING_BY_RELAY = 16,
	SETTING_BY_ARCHIVE = 32,
	SETTING_BY_OTHER = 64, /* a daemon that has no setting of its own */
	SETTING_BY_ALL = 127,
};

/* The headings in the help of `ddb up`. */
enum setting_group {
	SETTING_IN_COMMON,
	SETTING_IN_CLIENTS,
	SETTING_IN_THROUGHPUT,
	SETTING_IN_TABLES,
	SETTING_IN_SIZING,
	SETTING_IN_SPACE,
	SETTING_IN_ARCHIVE,
	SETTING_IN_FAILOVER,
	SETTING_IN_REGIONS,
	SETTING_GROUPS,
};

struct setting_info {
	enum setting id;
	const char *name, *fallback, *help; /* fallback: the default in its canonical form, or NULL */
	const char *option;                 /* of the daemons; NULL: name */
	enum setting_type type;
	uint64_t min, max;
	enum setting_scope scope;
	bool restart, secret, family;
	bool automatic; /* a NUMBER that may also be SETTINGS_AUTO, which counts as 0 */
	unsigned programs;
	enum setting_group group;
};

const struct setting_info *settings_info(enum setting id);
const struct setting_info *settings_find(struct bytes name); /* also a member of a family; NULL: unknown */
/* Says that there is no such setting, and what may be meant. */
void settings_put_unknown(struct bytes name, struct buf *why);

/*
 * Is text a value of this setting?  If so, appends its canonical form, such as "1m" for "60s".  If not, appends to why
 * one line that begins with the name, and shows no secret.
 */
bool settings_check(struct bytes name, struct bytes text, struct buf *canonical, struct buf *why);
/* A checked value: milliseconds, bytes, 1 for on, or an enum log_level.  0 for NULL and for types without a number. */
uint64_t settings_number(const struct setting_info *s, const char *canonical);
bool settings_is_auto(const char *text);                                             /* false for NULL */
void settings_put_number(const struct setting_info *s, uint64_t v, struct buf *out); /* of a NUMBER, TIME or SIZE */
const char *settings_type_word(const struct setting_info *s); /* "TIME", as in --help; NULL for a switch */

struct settings_list { /* owns everything; zeroed, it is empty */
	struct settings_pair {
		char *name, *value;
		struct bytes whole; /* a view of value, which in the cluster's document may contain a 0 */
	} *v;                       /* sorted by name */
	size_t n;
	uint64_t version; /* 0: it has none */
};

const struct bytes *settings_list_find(const struct settings_list *l, const char *name); /* NULL: not there */
void settings_list_put(struct settings_list *l, const char *name, struct bytes value);   /* copies both */
/* The same two for strings. */
const char *settings_list_get(const struct settings_list *l, const char *name);
void settings_list_set(struct settings_list *l, const char *name, const char *value);
bool settings_list_unset(struct settings_list *l, const char *name); /* false: it was not there */
void settings_list_fini(struct settings_list *l);                    /* wipes the values, and leaves an empty list */

/*
 * Both parsers overwrite *out.  After a mistake it is empty, and why has "line N: ...".
 * settings_list_parse is for what programs have written: it checks no value, and keeps names that this version lacks.
 * settings_list_parse_host is for HOME/settings, which people edit: it takes only good values of the host's settings.
 */
bool settings_list_parse(struct bytes text, struct settings_list *out, struct buf *why);
bool settings_list_parse_host(struct bytes text, struct settings_list *out, struct buf *why);
void settings_list_print(const struct settings_list *l, struct buf *out);

/*
 * Appends text to out with the line of name replaced, added, or, if value is NULL, removed.  Comments and all other
 * lines stay, right or wrong.  Returns whether text had such a line.
 */
bool settings_list_edit(struct bytes text, const char *name, const char *value, struct buf *out);

#endif
