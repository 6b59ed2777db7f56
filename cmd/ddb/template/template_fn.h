/*
 * template_fn: evaluates the intrinsic functions and the conditions of CloudFormation.
 * What only a deployment knows, such as an attribute of a resource or an export of another stack, can be given as a
 * parameter.
 * Does not: run macros, expand Fn::ForEach.
 */
#ifndef DDB_TEMPLATE_TEMPLATE_FN_H
#define DDB_TEMPLATE_TEMPLATE_FN_H

#include "template/template_given.h"

struct template_fn {
	struct template_tree *tree;
	struct template_given *given;
	const struct template_node *root;           /* has Parameters, Mappings, Conditions and Resources */
	const struct template_node *region, *stack; /* the values of AWS::Region and AWS::StackName; NULL: not known */
};

/* node, with all functions in it replaced by their values. */
const struct template_node *template_fn_resolve(struct template_fn *f, const struct template_node *node);
/* The condition of that name: the word true, the word false, or an unknown. */
const struct template_node *template_fn_condition(struct template_fn *f, const struct template_node *name);

#endif
