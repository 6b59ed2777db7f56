/*
 * import_condition: the condition that a record of a bulk put may have beside its Item.  The readers of JSON and Ion
 * fill in its members, and this module compiles them.
 *
 *	{"Item":{..},"ConditionExpression":"#v < :v","ExpressionAttributeNames":{..},"ExpressionAttributeValues":{..}}
 */
#ifndef ARCHIVE_IMPORT_IMPORT_CONDITION_H
#define ARCHIVE_IMPORT_IMPORT_CONDITION_H

#include "item/item_build.h"

#define IMPORT_CONDITION_MEMBERS                                                                                  \
	"a record needs an Item, and may also have ConditionExpression (a string), ExpressionAttributeNames and " \
	"ExpressionAttributeValues, each once"

enum import_member { IMPORT_ITEM, IMPORT_EXPRESSION, IMPORT_NAMES, IMPORT_VALUES, IMPORT_MEMBERS };

struct import_condition {
	bool has[IMPORT_MEMBERS]; /* the reader sets these */
	struct buf expression;
	struct item_build names, values;
	struct buf program; /* empty: the record has no condition */
	struct buf why;
};

void import_condition_init(struct import_condition *c);
void import_condition_fini(struct import_condition *c);
void import_condition_reset(struct import_condition *c); /* before each record */

/* Note that the record has this member.  Returns IMPORT_MEMBERS if the name is unknown, or was noted before. */
enum import_member import_condition_member(struct import_condition *c, struct bytes name);
/* After the last member: make c->program.  Returns NULL, or why the record is refused, valid until the next call. */
const char *import_condition_compile(struct import_condition *c);

#endif
