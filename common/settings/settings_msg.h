/*
 * settings_msg: the document with the cluster's settings, and checks of the messages of autoadmin's verbs for it.
 * DESIGN says what the names in a document mean.
 * Does not: do I/O.
 */
#ifndef COMMON_SETTINGS_SETTINGS_MSG_H
#define COMMON_SETTINGS_SETTINGS_MSG_H

#include "proto/msg.h"
#include "settings/settings.h"

#define SETTINGS_DOC_BYTES_MAX ((size_t)256 << 10) /* of a document */
#define SETTINGS_DOC_PAIRS_MAX 2048
#define SETTINGS_TEXT_MAX 700 /* of each text of a report, and of an event */
#define SETTINGS_POLL_MS 1000 /* between two reports of a process */

#define SETTINGS_DOC_ARCHIVE "archive"
#define SETTINGS_DOC_PEER "peer."
#define SETTINGS_DOC_ROOT_KEY "root-key."
#define SETTINGS_DOC_FILE "file."
#define SETTINGS_DOC_SEALED "sealed."
#define SETTINGS_DOC_KEPT "kept."

/* What homes had for themselves before the catalogue had settings. */
enum settings_part { SETTINGS_PART_ARCHIVE, SETTINGS_PART_PEERS, SETTINGS_PART_ROOT_KEYS, SETTINGS_PARTS };
/* A report has a fingerprint of each part, and these (settings_archive.h). */
enum { SETTINGS_OF_ARCHIVE_DIRECTORY = SETTINGS_PARTS, SETTINGS_OF_ARCHIVE_KEYS, SETTINGS_FINGERPRINTS };

struct settings_doc {              /* owns everything; zeroed is the document of a catalogue that has no settings */
	struct settings_list list; /* its version counts the changes */
	uint64_t stamp; /* random, and new with each change: a catalogue that was put back repeats versions */
};

void settings_msg_fini(struct settings_doc *d); /* leaves d zeroed */
void settings_msg_unset_all(struct settings_doc *d, const char *prefix);
/* What follows the prefix in name; NULL if name does not begin with it. */
const char *settings_msg_after(const char *name, const char *prefix);
bool settings_msg_is_name(struct bytes name);
bool settings_msg_is_setting(const char *name); /* or is it a file or a mark? */

const char *settings_msg_part_name(enum settings_part part); /* "archive", "peers", "root-keys" */
bool settings_msg_keeps(const struct settings_doc *d,
                        enum settings_part part);            /* does d decide this part for all hosts? */
bool settings_msg_demands_key(const struct settings_doc *d); /* is the setting `encryption` on? */
void settings_msg_keep(struct settings_doc *d, enum settings_part part);

void settings_msg_put_doc(struct buf *b, const struct settings_doc *d);
bool settings_msg_get_doc(struct bytes body, struct settings_doc *out); /* false leaves *out zeroed */

enum settings_flag {
	SETTINGS_OF_ROUTER =
		1, /* the process is a router.  Only then do the other members but stamp and problem count */
	SETTINGS_NO_ARCHIVE = 2,    /* its host archives nothing */
	SETTINGS_FLAG_WINS = 4,     /* the problem is only that a flag of the supervisor overrides a setting */
	SETTINGS_DIRECTORY_DUE = 8, /* the fingerprint of the archive's directory will follow */
};

/* The texts of reports and changes are UTF-8 without control characters.  This makes one in room, from any bytes. */
struct bytes settings_msg_text(struct bytes raw, uint8_t room[SETTINGS_TEXT_MAX]);
bool settings_msg_is_text(struct bytes text);
bool settings_msg_is_report(const struct msg_settings_report *r);

#endif
