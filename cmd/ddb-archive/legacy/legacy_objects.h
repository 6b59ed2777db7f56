/*
 * legacy_objects: the objects of a folder of format 1: their names, their listing, and their heads.
 * Names are within the folder a->id.
 * Does not: log.  A failure sets repo_why.
 */
#ifndef ARCHIVE_LEGACY_LEGACY_OBJECTS_H
#define ARCHIVE_LEGACY_LEGACY_OBJECTS_H

#include "format/archive.h"
#include "manifest/row_list.h"

#define LEGACY_MERGED "t/#/g/#/merged/#-#" /* for archive_match: table, group, last slot, first slot */

enum legacy_kind {
	LEGACY_FOREIGN,        /* ddb has never used such a name in format 1 */
	LEGACY_DATA,           /* the row has the object's name as its key, and refers to the object */
	LEGACY_MERGED_SEGMENT, /* the same, but the key is that of a plain segment */
	LEGACY_HEAD,           /* the object is only the head of its row */
	LEGACY_NAME,           /* the same, and that head is empty */
	LEGACY_MARKER,         /* a part of the row of a table, by its name alone */
	LEGACY_MARKER_HEAD,    /* the same, with a head that matters */
	LEGACY_OTHER,          /* no row stands for it */
};

enum legacy_kind legacy_objects_kind(const char *name);

/* Add a row for each object that is not foreign, with its name as the key.  Names below `from` may be left out. */
enum repo_result legacy_objects_list(struct archive *a, const char *prefix, const char *from, struct row_list *out);
/* The same for one object that the caller has listed. */
void legacy_objects_add(struct archive *a, const char *whole_name, uint64_t bytes, struct row_list *out);

/* The heads that a process has read.  Any thread may use it. */
struct legacy_heads *legacy_heads_new(void);
void legacy_heads_free(struct legacy_heads *h);

/*
 * Give the rows of small objects their heads.  A row stays without one if its object is gone, damaged, or has another
 * key.
 */
enum repo_result legacy_objects_read_heads(struct archive *a, struct legacy_heads *heads, struct row_list *rows);
/* Replace *head by that of the row's object.  Of a data object only the beginning is read, which shows no damage. */
enum repo_result legacy_objects_read_head(const struct archive *a, const struct manifest_row *row, struct buf *head);

enum repo_result legacy_objects_put(const struct archive *a, const char *name, struct bytes head, bool overwrite);
enum repo_result legacy_objects_delete(const struct archive *a, const char *name);

#endif
