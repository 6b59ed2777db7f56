/*
 * template_parse: reads JSON or YAML into a tree.
 *
 * A text that begins with { or [ is JSON, which may have comments, and a comma after a last member.
 * YAML may have anchors, merge keys and CloudFormation's short tags: !Ref x becomes {"Ref": x}, !Sub x {"Fn::Sub": x}.
 * Several documents become a list.  Markdown's backticks around a text are ignored.
 * A key that a map has twice is no error here: the tree's `repeats` has it.
 */
#ifndef DDB_TEMPLATE_TEMPLATE_PARSE_H
#define DDB_TEMPLATE_TEMPLATE_PARSE_H

#include "template/template_node.h"

/* text is UTF-8; file names it in messages, and is borrowed by the nodes.  NULL after an error in t. */
const struct template_node *template_parse(struct template_tree *t, const char *file, struct bytes text);

#endif
